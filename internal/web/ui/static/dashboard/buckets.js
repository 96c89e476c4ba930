// Hosts, racks and zones: the panel of a selected one.
import { osdsBelow } from './tree.js'
import { h } from '../shared/dom.js'
import { actionGrid, faultsOf, movesOf } from './faults.js'
import { hasReported } from '../shared/states.js'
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
 * ofBucket describes a host, a rack or a zone.
 * @param {Page} page
 * @param {string} name
 * @returns {import('../shared/dom.js').Child[]}
 */
export function ofBucket(page, name) {
  const { frame, pgs, home } = page.moment
  const nodes = frame.tree?.nodes ?? []
  const bucket = nodes.find(n => n.type !== 'osd' && n.name === name)
  if (!bucket) return [h('h2', {}, name), h('p', {}, 'There is no such host, rack or zone at this moment.')]
  const osds = osdsBelow(nodes, bucket)
  const target = { name: `${bucket.type} ${name}`, daemons: osds.map(osd => osd.name), site: bucket.type === 'zone' && Boolean(page.source.call) }
  const ids = new Set(osds.map(osd => osd.id))
  const here = (/** @type {PG} */ pg) => (home[pg.pg] ?? pg.acting).filter(id => ids.has(id)).length
  const up = osds.filter(osd => osd.status === 'up').length
  const held = pgs.filter(pg => here(pg) > 0)
  const needed = held.filter(pg => pg.acting.filter(id => !ids.has(id)).length < (pg.min_size ?? 1)).length
  const stored = held.every(hasReported) ? size(held.reduce((sum, pg) => sum + here(pg) * pg.bytes / (pg.k || 1), 0)) : 'size unknown'
  return [
    h('h2', {}, target.name, h('small', {}, `${up} of ${count(osds.length, 'OSD')} up`)),
    osds.length > 0 && actionGrid(page, [...faultsOf(page, target), ...movesOf(target, osds), bucket.type === 'host' && adding('Add OSD', name, 1)], target),
    h('p', {}, `Replicas of ${count(held.length, 'PG')}, ${stored}` +
      `${osds.length > 0 && osds.length <= 8 ? `, on ${list(target.daemons)}` : ''}. CRUSH weight ${bucket.crush_weight}.`),
    up > 0 && held.length > 0 && h('p', {}, needed > 0 ? `If it fails, ${count(needed, 'PG')} would have fewer replicas than min_size and stop serving.` : 'If it fails, its PGs keep enough replicas to serve.'),
  ]
}
