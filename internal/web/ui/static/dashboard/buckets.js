// Hosts, racks and zones: the panel of a selected one.
import { osdsBelow } from './tree.js'
import { h } from '../shared/dom.js'
import { actionGrid, faultsOf, movesOf } from './faults.js'
import { count, list, size } from '../shared/words.js'

/** @typedef {import('../shared/page.js').Page} Page */

/**
 * adding returns the action that adds OSDs to a host, which need not exist yet.
 * @param {string} label
 * @param {string} host
 * @param {number} n
 * @returns {import('./actions.js').Action | false} false for a name that a scenario cannot express
 */
export const adding = (label, host, n) => /^h\d+$/.test(host) &&
  { label, step: { do: 'add', on: `host ${host}`, count: n }, done: `added ${count(n, 'OSD')} on host ${host}`, harmless: true }

/**
 * holdings says what some OSDs have on their disks, by their own reports. The osdmap says only what they should have,
 * which is nothing from the moment that a drain starts.
 * @param {Frame} frame
 * @param {TreeNode[]} osds
 */
export function holdings({ use }, osds) {
  const ids = new Set(osds.map(osd => osd.id))
  const reports = use?.osds.filter(u => ids.has(u.id) && u.held_pgs !== undefined) ?? []
  if (reports.length < osds.length) return 'What it holds is not known yet.'
  const sum = (/** @type {(u: OSDUse) => number} */ of) => reports.reduce((total, u) => total + of(u), 0)
  const replicas = count(sum(u => u.held_pgs ?? 0), 'PG replica')
  const capacity = reports.every(u => u.known) ? ` of ${size(sum(u => u.size_bytes))}` : '' // a simulated disk may have no limit
  return `As last reported, it holds ${replicas}, and uses ${size(sum(u => u.used_bytes))}${capacity}.`
}

/**
 * ofBucket describes a host, a rack or a zone.
 * @param {Page} page
 * @param {string} name
 * @returns {import('../shared/dom.js').Child[]}
 */
export function ofBucket(page, name) {
  const { frame, pgs } = page.moment
  const nodes = frame.tree?.nodes ?? []
  const bucket = nodes.find(n => n.type !== 'osd' && n.name === name)
  if (!bucket) return [h('h2', {}, name), h('p', {}, 'There is no such host, rack or zone at this moment.')]
  const osds = osdsBelow(nodes, bucket)
  const target = { name: `${bucket.type} ${name}`, daemons: osds.map(osd => osd.name), site: bucket.type === 'zone' && Boolean(page.source.call) }
  const ids = new Set(osds.map(osd => osd.id))
  const up = osds.filter(osd => osd.status === 'up').length
  const served = pgs.filter(pg => pg.acting.some(id => ids.has(id)))
  const needed = served.filter(pg => pg.acting.filter(id => !ids.has(id)).length < (pg.min_size ?? 1)).length
  return [
    h('h2', {}, target.name, h('small', {}, `${up} of ${count(osds.length, 'OSD')} up`)),
    osds.length > 0 && actionGrid(page, [...faultsOf(page, target), ...movesOf(target, osds), bucket.type === 'host' && adding('Add OSD', name, 1)], target),
    h('p', {}, `${osds.length > 0 && osds.length <= 8 ? `It has ${list(target.daemons)}. ` : ''}${holdings(frame, osds)} ` +
      `CRUSH weight ${bucket.crush_weight}.`),
    up > 0 && served.length > 0 && h('p', {}, needed > 0
      ? `If it fails, ${count(needed, 'PG')} would have fewer OSDs than min_size and stop serving.`
      : 'If it fails, its PGs keep at least min_size OSDs.'),
  ]
}
