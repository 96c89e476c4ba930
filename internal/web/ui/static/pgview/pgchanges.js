// Says in words how two states of the followed PG differ.
import { isBlocked, outcomeOf, versionOf, wayOf } from './pgwords.js'
import { list, printable } from '../shared/words.js'

/**
 * Event is something that has happened, with its reason if that is not obvious.
 * @typedef {{what: string, why?: string}} Event
 */

/**
 * changesBetween lists the differences between two states, the most important first.
 * @param {Snapshot} before
 * @param {Snapshot} after
 * @returns {Event[]}
 */
export function changesBetween(before, after) {
  const daemons = [...after.mons, ...after.osds]
  const elected = after.mons.filter(mon => mon.role && !earlier(before, mon).role)
  return [
    ...(after.operations ?? []).flatMap(op => operationChanges(before, op)),
    ...daemons.flatMap(daemon => processChanges(earlier(before, daemon), daemon)),
    ...linkChanges(before, after),
    ...mapChanges(before, after),
    ...elected.map(mon => ({ what: `${mon.name} is elected leader` })),
    ...after.osds.flatMap(osd => droppedEntries(earlier(before, osd), osd)),
    ...after.osds.flatMap(osd => changedEntries(earlier(before, osd), osd)),
    ...after.osds.flatMap(osd => roleChanges(earlier(before, osd), osd)),
  ]
}

/**
 * earlier returns a daemon as it was in an earlier state. One that was not shown then counts as unchanged.
 * @param {Snapshot} before
 * @param {Participant} daemon
 */
const earlier = (before, daemon) => [...before.mons, ...before.osds].find(n => n.name === daemon.name) ?? daemon

/**
 * @param {Snapshot} before
 * @param {Operation} op
 * @returns {Event[]}
 */
function operationChanges(before, op) {
  const was = before.operations?.find(other => other.number === op.number)
  if (op.done && !was?.done) return [{ what: outcomeOf(op) }]
  if (was) return []
  return [{
    what: `the client starts to ${op.verb} ${printable(op.object)}`,
    why: 'It computes the PG’s primary from its map, and connects to that OSD.',
  }]
}

/**
 * @param {Participant} before
 * @param {Participant} after
 * @returns {Event[]}
 */
function processChanges(before, { name, process }) {
  if (process === before.process) return []
  if (process === 'dead') {
    return [{ what: `${name} is dead`, why: 'Its disk keeps what was durable. The others do not know yet.' }]
  }
  if (process !== 'runs') {
    return [{ what: `${name} is ${process}`, why: 'Its peers cannot tell that from a slow network.' }]
  }
  return [{ what: before.process === 'dead' ? `${name} restarts from its disk` : `${name} continues` }]
}

/**
 * @param {Snapshot} before
 * @param {Snapshot} after
 * @returns {Event[]}
 */
function linkChanges(before, after) {
  const blocked = (after.blocked ?? []).filter(link => !isBlocked(before, link.from, link.to))
  const released = (before.blocked ?? []).filter(link => !isBlocked(after, link.from, link.to))
  const why = 'They wait in order, as they do in TCP when packets are lost. After 5 s, their connection is reset.'
  return [
    ...blocked.map(link => ({ what: `messages ${wayOf(link)} are ${link.held ? 'held' : 'blocked'}`, why })),
    ...released.map(link => ({ what: `messages ${wayOf(link)} get through again` })),
  ]
}

/**
 * @param {Snapshot} before
 * @param {Snapshot} after
 * @returns {Event[]}
 */
function mapChanges(before, after) {
  if (after.epoch === before.epoch) return []
  const marked = after.osds.filter(osd => osd.down !== earlier(before, osd).down)
  const news = list(marked.map(osd => `${osd.name} is ${osd.down ? 'down' : 'up'}`))
  return [{
    what: `the monitors commit map ${after.epoch}${news && `: ${news}`}`,
    why: 'The monitors agree on each map through Raft, whose messages the simulator does not model.',
  }]
}

/**
 * entryIn returns the entry with the same version in an OSD's log.
 * @param {Participant} osd
 * @param {Entry} entry
 */
const entryIn = ({ log }, entry) => log?.find(other => versionOf(other) === versionOf(entry))

/**
 * droppedEntries tells of the entries that have left a log, except for those that were merely too old to be shown.
 * @param {Participant} before
 * @param {Participant} after
 */
function droppedEntries(before, after) {
  const { name, log = [] } = after
  const newest = Math.max(0, ...log.map(entry => entry.seq))
  /** @type {Event[]} */
  const events = []
  for (const entry of before.log ?? []) {
    if (entryIn(after, entry)) continue
    if (entry.state === 'pending') {
      events.push({ what: `${name} loses entry ${versionOf(entry)}`, why: 'It was not durable yet.' })
    } else if (entry.state === 'divergent' || entry.seq > newest) {
      events.push({
        what: `${name} has dropped entry ${versionOf(entry)}`,
        why: 'The log that has won does not have it, and no client was ever told that it succeeded.',
      })
    }
  }
  return events
}

/**
 * @param {Participant} before
 * @param {Participant} after
 */
function changedEntries(before, after) {
  const changed = (after.log ?? []).filter(entry => entryIn(before, entry)?.state !== entry.state)
  return changed.map(entry => entryChange(after.name, entry, entryIn(before, entry)))
}

/**
 * @param {string} osd
 * @param {Entry} entry
 * @param {Entry} [was]
 * @returns {Event}
 */
function entryChange(osd, entry, was) {
  const version = versionOf(entry)
  switch (entry.state) {
    case 'pending':
      return { what: `${osd} appends entry ${version}` }
    case 'divergent':
      return {
        what: `entry ${version} on ${osd} is divergent`,
        why: 'Peering has chosen a log without this entry, so the OSD has to undo it.',
      }
    case 'missing':
      return {
        what: `${osd} has entry ${version}, but is missing its data`,
        why: 'Peering copies only the log. Recovery then brings the data.',
      }
  }
  if (was?.state === 'missing') return { what: `${osd} is no longer missing ${printable(entry.object)}` }
  return { what: `entry ${version} is durable on ${osd}` }
}

/**
 * @param {Participant} before
 * @param {Participant} after
 * @returns {Event[]}
 */
function roleChanges(before, after) {
  const { name, process, epoch, role, state = '' } = after
  if (process === 'dead') return []
  if (role === 'primary' && before.role !== role) return [{ what: `${name} is the primary in its map ${epoch}` }]
  if (role === 'primary' && state !== before.state) {
    const what = `the PG is ${state} on ${name}`
    const awaitsLease = after.older_lease_us && state.includes('wait')
    if (!awaitsLease) return [{ what }]
    return [{ what, why: 'The old primary may still be serving reads, so the new one waits for its lease to expire.' }]
  }
  return []
}
