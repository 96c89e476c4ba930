// The shape of each kind of cell, 16 by 16, as a path that starts at its upper left corner. One path element draws all
// cells of a kind on an OSD, which keeps a map with thousands of cells fast.
import { h } from '../shared/dom.js'

/** @typedef {import('../shared/states.js').Kind | 'source' | 'incoming' | 'planned' | 'missing' | 'away' | 'leaves' | 'arrives' | 'none'} Cell */

const square = 'm4.25 2.25h7.5a2 2 0 0 1 2 2v7.5a2 2 0 0 1-2 2h-7.5a2 2 0 0 1-2-2v-7.5a2 2 0 0 1 2-2z'

/** @type {Record<Cell, string>} */
const shapes = {
  clean: square,
  source: square,
  away: square,
  misplaced: square,
  degraded: 'm3 1h10a2 2 0 0 1 2 2v4.5l-7.5 7.5h-4.5a2 2 0 0 1-2-2v-10a2 2 0 0 1 2-2z',
  planned: 'm3.8 1.8h8.4a2 2 0 0 1 2 2v3.4l-7 7h-3.4a2 2 0 0 1-2-2v-8.4a2 2 0 0 1 2-2z',
  recovering: 'm3.8 1.8h8.4a2 2 0 0 1 2 2v8.4a2 2 0 0 1-2 2h-8.4a2 2 0 0 1-2-2v-8.4a2 2 0 0 1 2-2zm4.2 2.7v6.6m-3-3l3 3l3-3',
  incoming: 'm3.8 1.8h8.4a2 2 0 0 1 2 2v8.4a2 2 0 0 1-2 2h-8.4a2 2 0 0 1-2-2v-8.4a2 2 0 0 1 2-2z',
  inactive: 'm3 1h10a2 2 0 0 1 2 2v10a2 2 0 0 1-2 2h-10a2 2 0 0 1-2-2v-10a2 2 0 0 1 2-2zm2 4.2v5.6h2v-5.6zm4 0v5.6h2v-5.6z',
  inconsistent: 'm8 .5l7.5 7.5l-7.5 7.5l-7.5-7.5z',
  unknown: 'm13.5 8a5.5 5.5 0 1 1-11 0a5.5 5.5 0 1 1 11 0',
  missing: 'm4 4l8 8m0-8l-8 8',
  leaves: 'm3 1h10a2 2 0 0 1 2 2v10a2 2 0 0 1-2 2h-10a2 2 0 0 1-2-2v-10a2 2 0 0 1 2-2zm1 6v2h8v-2z',
  arrives: 'm3 1h10a2 2 0 0 1 2 2v10a2 2 0 0 1-2 2h-10a2 2 0 0 1-2-2v-10a2 2 0 0 1 2-2zm1 6v2h3v3h2v-3h3v-2h-3v-3h-2v3z',
  none: 'm9.1 8a1.1 1.1 0 1 1-2.2 0a1.1 1.1 0 1 1 2.2 0z',
}

/** pitch is the distance from one cell to the next. */
export const pitch = 18

/**
 * cellPath returns the path of a cell at a grid position.
 * @param {Cell} cell
 * @param {number} column
 * @param {number} row
 */
export const cellPath = (cell, column, row) => `M${column * pitch} ${row * pitch}${shapes[cell]}`

/**
 * icon describes a single cell, for the legend.
 * @param {Cell} cell
 */
export const icon = cell =>
  h('svg', { viewBox: '0 0 16 16', class: 'icon', 'aria-hidden': 'true' }, h('path', { class: `cell ${cell}`, d: cellPath(cell, 0, 0) }))

/**
 * upmapPath returns the path of the line under an upmapped replica.
 * @param {number} column
 * @param {number} row
 */
export const upmapPath = (column, row) => `M${column * pitch} ${row * pitch}m3.5 16.2h9`

/** upmapIcon describes an upmapped replica, for the legend. */
export const upmapIcon = () => h('svg', { viewBox: '-1 -1 18 18', class: 'icon', 'aria-hidden': 'true' },
  h('path', { class: 'cell clean', d: cellPath('clean', 0, 0) }), h('path', { class: 'upmap', d: upmapPath(0, 0) }))
