// Erasure-coded PGs: which OSD holds which shard, and how a degraded read is decoded.
import { h } from '../shared/dom.js'
import { isActive, knowsLacking, lacks } from '../shared/states.js'
import { count, list, osdName } from '../shared/words.js'

/** @typedef {import('../shared/page.js').Page} Page */

/**
 * isOSD reports whether a position in an up or acting set is filled. An erasure pool's sets may have holes.
 * @param {number} id
 */
export const isOSD = id => id >= 0 && id < 2 ** 31 - 1

/**
 * withoutHoles returns a PG whose up and acting sets list only OSDs.
 * @param {PG} pg
 * @returns {PG}
 */
export const withoutHoles = pg => !pg.k ? pg : {
  ...pg, up: pg.up.filter(isOSD), acting: pg.acting.filter(isOSD), shards: pg.shards?.filter((_, i) => isOSD(pg.acting[i])),
}

/**
 * shardOn returns the number of the shard that an OSD holds of a PG, or 0 if there is none.
 * @param {PG} pg
 * @param {number} osd
 */
export const shardOn = (pg, osd) => pg.shards?.[pg.acting.indexOf(osd)] ?? 0

/**
 * @param {PG} pg
 * @param {number} shard
 */
export const isParity = (pg, shard) => shard > (pg.k ?? Infinity)

/**
 * shardName returns a shard's number, followed by p for parity as in zeph pg ls.
 * @param {PG} pg
 * @param {number} shard
 */
export const shardName = (pg, shard) => `${shard}${isParity(pg, shard) ? 'p' : ''}`

/**
 * shardLegend explains the numbers in the cells. It is empty unless the cluster has an erasure pool.
 * @param {PG[]} pgs
 */
export function shardLegend(pgs) {
  const pg = pgs.find(pg => pg.k)
  if (!pg?.k) return []
  return [h('span', { class: 'key', title: 'data shards hold parts of each object, and parity shards are computed from them' },
    'shard', h('b', {}, '1'), 'is data,', h('b', { class: 'parity' }, shardName(pg, pg.k + 1)), 'is parity')]
}

/**
 * shardList renders a PG's shards in order, each with the OSD that it is assigned to. Only the primary of an active PG
 * knows which OSDs have all of their shard.
 * @param {Page} page
 * @param {PG} pg
 */
export function shardList({ moment: { frame, home } }, pg) {
  const isDead = (/** @type {number} */ id) => frame.daemons?.some(d => d.name === osdName(id) && d.state === 'dead')
  const holders = new Map(pg.acting.filter(id => shardOn(pg, id) > 0 && !isDead(id)).map(id => [shardOn(pg, id), id]))
  if (holders.size === 0) return [] // the primary has not reported the numbers yet
  const size = Math.max(home[pg.pg]?.length ?? 0, ...holders.keys())
  const complete = [...holders.values()].filter(osd => !lacks(pg, osd)).length
  const unknown = isActive(pg.state) ? 'has not been reported' : 'is not known while the PG is not active'
  const summary = knowsLacking(pg)
    ? `${complete} of ${size} shards ${complete === 1 ? 'is' : 'are'} complete.`
    : `${holders.size} of ${size} shards have an OSD, but which are complete ${unknown}.`
  return [
    h('ol', { class: 'shards', 'aria-label': 'shards' }, ...Array.from({ length: size }, (_, i) => {
      const [shard, osd] = [i + 1, holders.get(i + 1)]
      const isIncomplete = osd !== undefined && lacks(pg, osd)
      return h('li', { class: osd === undefined ? 'absent' : isIncomplete ? 'incomplete' : '' },
        h('b', { class: isParity(pg, shard) ? 'parity' : '' }, shardName(pg, shard)),
        h('span', { class: 'unseen' }, isParity(pg, shard) ? ' parity, ' : ' data, '),
        osd === undefined ? 'missing' : osdName(osd), isIncomplete && h('small', {}, ' incomplete'))
    })),
    h('p', {}, `${summary} Reads need any ${pg.k}, and min_size is ${pg.min_size}.`),
  ]
}

/**
 * decoding explains how the primary computed the missing bytes of a degraded read.
 * @param {PG} pg
 * @param {DegradedRead} read
 */
export function decoding(pg, { decoded, sources, messages }) {
  const names = (/** @type {number[]} */ shards) => `shard${shards.length > 1 ? 's' : ''} ${list(shards.map(n => shardName(pg, n)))}`
  const empty = (pg.k ?? 0) - sources.length
  return h('p', { class: 'decoding' }, `${messages[0].to} decoded `, h('b', {}, names(decoded)), ` from ${names(sources)}.`,
    empty > 0 && ` The object is short, so ${count(empty, 'more shard counts', 'more shards count')} as zeros.`)
}
