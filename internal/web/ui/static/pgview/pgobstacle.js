// Says why the followed PG cannot go on until the student does something.
import { isBlocked, ownClient, primaryOf, wayOf } from './pgwords.js'
import { count, list } from '../shared/words.js'

/**
 * obstacleIn returns what stands in the way and what would help, or '' if the cluster can go on by itself.
 * @param {Snapshot} state
 * @param {number} minSize
 */
export const obstacleIn = (state, minSize) => withoutQuorum(state) || inPG(state, minSize) || forClient(state)

/** @param {Participant} daemon */
const runs = daemon => daemon.process === 'runs'

/**
 * @param {Snapshot} state
 * @param {string} a
 * @param {string} b
 */
const blockBetween = (state, a, b) => isBlocked(state, a, b) ?? isBlocked(state, b, a)

/** @param {Snapshot} state */
function withoutQuorum(state) {
  const running = state.mons.filter(runs)
  const majority = Math.floor(state.mons.length / 2) + 1
  const reached = (/** @type {Participant} */ mon) => running.filter(peer => !blockBetween(state, mon.name, peer.name))
  if (running.some(mon => reached(mon).length >= majority)) return ''
  const needed = `No quorum: ${majority} of the ${state.mons.length} monitors must agree on each new map`
  const effect = effectOfFixedMap(state)
  if (running.length >= majority) return `${needed}, but they cannot reach each other. ${effect} Restore a link.`
  const left = running.length === 0 ? 'none is' : `only ${count(running.length, 'is', 'are')}`
  return `${needed}, but ${left} running. ${effect} Restart or resume a monitor.`
}

/** @param {Snapshot} state */
function effectOfFixedMap({ osds }) {
  const stopped = osds.filter(osd => !runs(osd) && !osd.down).map(osd => osd.name)
  if (stopped.length > 0) return `So ${list(stopped)} cannot be marked down, and nobody takes over.`
  const returned = osds.filter(osd => runs(osd) && osd.down).map(osd => osd.name)
  if (returned.length > 0) return `So ${list(returned)} cannot be marked up.`
  return 'The PG goes on only as long as it needs no new map.'
}

/**
 * @param {Snapshot} state
 * @param {number} minSize
 */
function inPG(state, minSize) {
  if (!state.osds.some(runs)) return 'None of the PG’s OSDs is running. Restart or resume one.'
  const primary = primaryOf(state)
  if (!primary) return ''
  const words = (primary.state ?? '').split('+')
  if (words.includes('down')) {
    return `The PG is down: an OSD that is out of reach may have writes that ${primary.name} does not know of. ` +
      'Bring that OSD back.'
  }
  if (words.includes('incomplete')) {
    return 'The PG is incomplete: no OSD within reach is sure to have every acknowledged write. Bring the others back.'
  }
  const members = state.osds.filter(osd => !osd.down && osd.role !== 'stray')
  if (words.includes('peered') && members.length < minSize) {
    return `The PG has only ${count(members.length, 'OSD')}, and its min_size is ${minSize}, so reads and writes ` +
      'wait. Bring an OSD back.'
  }
  return ''
}

/** @param {Snapshot} state */
function forClient(state) {
  const primary = primaryOf(state)
  const link = primary && blockBetween(state, ownClient, primary.name)
  const isWaiting = state.operations?.some(op => !op.done)
  if (!link || !isWaiting) return ''
  return `No message gets ${wayOf(link)}. The client may use only the primary, and the other OSDs have no reason to ` +
    'replace it. Release the link.'
}
