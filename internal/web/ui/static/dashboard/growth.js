// What moved after OSDs were added, and why they are still not equally full.
import { osdsBelow } from './tree.js'
import { h } from '../shared/dom.js'
import { isOSD } from './shards.js'
import { hasReported, kindOf } from '../shared/states.js'
import { count, list, osdName, sentence, size } from '../shared/words.js'

/** @typedef {import('../sources/history.js').Moment} Moment */

/** OSDs count as equally full while each is within this fraction of its share. */
const even = 0.05

/** The balancer counts each PG as at least this many bytes. */
const leastLoad = 2 ** 20

/** @param {Moment['pgs'][number]} pg */
const loadOf = pg => Math.max(leastLoad, pg.footprint_bytes || pg.bytes / (pg.k || 1))

/**
 * countsPGs reports whether all PGs are so small that an OSD's share is a number of PGs, and not of bytes.
 * @param {Moment['pgs']} pgs
 */
export const countsPGs = pgs => pgs.every(pg => loadOf(pg) === leastLoad)

/**
 * growthNote renders the effect of the latest addition of OSDs, until something else moves data.
 * @param {Moment} moment
 */
export function growthNote(moment) {
  if (!moment.growth || !moment.pgs.every(hasReported)) return false
  const moved = movedText(moment, moment.growth)
  return moved !== '' && h('li', { key: 'growth', class: 'growth' }, h('b', {}, sentence(moved)), ' ', sentence(unevenText(moment)))
}

/**
 * @param {Moment} moment
 * @param {import('../sources/joins.js').Growth} growth
 */
function movedText({ pgs, home }, { added, before }) {
  const all = { replicas: 0, moved: 0, toAdded: 0, bytes: 0 }
  for (const pg of pgs) {
    for (const osd of (home[pg.pg] ?? []).filter(isOSD)) {
      all.replicas++
      if (before[pg.pg]?.includes(osd) ?? true) continue
      all.moved++
      all.toAdded += Number(added.includes(osd))
      all.bytes += pg.bytes / (pg.k || 1)
    }
  }
  if (all.toAdded === 0) return '' // they have got nothing yet, or have been drained again
  const who = added.length > 3 ? count(added.length, 'OSD') : list(added.map(osdName))
  const rest = all.moved - all.toAdded
  return `${who} joined, so ${all.moved} of ${count(all.replicas, 'replica')} (${size(Math.round(all.bytes))}) ` +
    `${pgs.some(pg => kindOf(pg.state) !== 'clean') ? 'are moving' : 'moved'}` +
    (rest > 0 ? `: ${all.toAdded} to the new ${added.length > 1 ? 'OSDs' : 'OSD'}, and ${rest} between the others` : ` to ${added.length > 1 ? 'them' : 'it'}`)
}

/** @param {Moment} moment */
function unevenText({ frame, pgs, home }) {
  const nodes = frame.tree?.nodes ?? []
  const weight = (/** @type {TreeNode[]} */ osds) => osds.reduce((sum, osd) => sum + osd.crush_weight * osd.reweight, 0)
  const osds = nodes.filter(n => n.type === 'osd' && weight([n]) > 0)
  const sets = pgs.map(pg => ({ load: loadOf(pg), osds: (home[pg.pg] ?? []).filter(isOSD) }))
  const isByCount = countsPGs(pgs)
  const measure = isByCount ? 'PGs' : 'bytes'
  /** @type {Map<number, number>} */
  const load = new Map()
  for (const set of sets) for (const osd of set.osds) load.set(osd, (load.get(osd) ?? 0) + set.load)
  const perWeight = [...load.values()].reduce((a, b) => a + b, 0) / weight(osds)
  if (osds.every(osd => Math.abs((load.get(osd.id) ?? 0) / weight([osd]) / perWeight - 1) <= even)) {
    const hasSmall = pgs.some(pg => loadOf(pg) === leastLoad)
    return `each OSD gets its share of the ${measure}${hasSmall ? '. PGs under 1 MiB count as equal, so the bytes on disk can differ' : ''}`
  }

  // A host that deserves more than one replica of every PG cannot get it, unless a rule allows several on one host.
  const replicas = sets.reduce((n, set) => n + set.osds.length, 0)
  const capped = nodes.filter(n => n.type === 'host').find(host => {
    const own = osdsBelow(nodes, host)
    const ids = new Set(own.map(osd => osd.id))
    return weight(own) / weight(osds) * replicas > (1 + even) * sets.length && sets.every(set => set.osds.filter(id => ids.has(id)).length < 2)
  })
  if (capped) {
    return `the ${measure} per OSD stay uneven, because a host holds at most one replica of each PG, so host ${capped.name} cannot use all of its weight. ` +
      'The balancer cannot change that; add a host, or OSDs to the smaller hosts'
  }
  return `the ${measure} per OSD are still uneven, because CRUSH places whole PGs by hash, and ${count(Math.round(replicas / osds.length), 'PG')} per OSD ` +
    `${isByCount ? '' : 'of different sizes '}do not average out. ${remedy(frame)}`
}

/**
 * remedy says how the OSDs can get more even. Only labs and the simulator report whether the balancer is on.
 * @param {Frame} frame
 */
function remedy({ balancer }) {
  if (!balancer) return 'The balancer improves that while it is on (see “zeph balancer status”), and more PGs help it'
  if (balancer.active) return 'The balancer evens out what it can; for more, double the PGs'
  return 'Double the PGs, or turn the balancer on'
}
