// Shading for hot PGs, which serve many more client operations than the average PG.
import { h } from '../shared/dom.js'
import { cellPath, pitch } from './shapes.js'

/** @typedef {import('../shared/page.js').Page} Page */

/** @type {WeakMap<Frame, {pgs: Map<string, number>, osds: Set<number>}>} */
const known = new WeakMap()

/**
 * heatOf returns the heat of each hot PG, from 1 to 3, and the OSDs that are their primaries.
 * @param {Page} page
 */
export function heatOf({ moment: { frame, pgs } }) {
  let heat = known.get(frame)
  if (!heat) {
    const hot = new Map(frame.hot?.map(pg => [pg.pg, pg.heat]))
    heat = { pgs: hot, osds: new Set(hot.size > 0 ? pgs.filter(pg => hot.has(pg.pg)).map(pg => pg.primary) : []) }
    known.set(frame, heat)
  }
  return heat
}

/**
 * heatPath returns the path of the shade behind a cell.
 * @param {number} column
 * @param {number} row
 */
export const heatPath = (column, row) => `M${column * pitch} ${row * pitch}m3 0h10a3 3 0 0 1 3 3v10a3 3 0 0 1-3 3h-10a3 3 0 0 1-3-3v-10a3 3 0 0 1 3-3z`

/**
 * heatLegend renders the legend's entry for hot PGs, which selects the hottest one.
 * @param {Page} page
 */
export function heatLegend(page) {
  const hot = page.moment.frame.hot ?? []
  const rates = hot.slice(0, 5).map(pg => `${pg.pg}: ${pg.ops_per_second.toLocaleString('en')} op/s`).join(', ')
  return hot.length > 0 && h('button', {
    key: 'hot', class: 'hot', title: `PGs with at least twice the average load (${rates}); zeph top shows the objects and clients`,
    onclick: () => page.choose({ pg: hot[0].pg }),
  }, h('svg', { viewBox: '0 0 16 16', class: 'icon', 'aria-hidden': 'true' },
    h('path', { class: 'heat heat3', d: heatPath(0, 0) }), h('path', { class: 'cell clean', d: cellPath('clean', 0, 0) })),
  h('b', {}, hot.length.toLocaleString('en')), ' hot')
}
