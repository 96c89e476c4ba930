// Computes the map's cells: the replicas that each OSD holds, is missing or is receiving.
import { kindOf, lacks } from '../shared/states.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('./shapes.js').Cell} Cell
 *
 * Copy is a replica: a PG on one OSD.
 * @typedef {{pg: PG, cell: Cell}} Copy
 */

/**
 * copiesByOSD returns each OSD's replicas, including those that the previewed step would move to it.
 * @param {Page} page
 */
export function copiesByOSD(page) {
  /** @type {Map<number, Copy[]>} */
  const copies = new Map()
  /** @type {(osd: number, pg: PG, cell: Cell) => void} */
  const add = (osd, pg, cell) => {
    const list = copies.get(osd)
    if (list) list.push({ pg, cell })
    else copies.set(osd, [{ pg, cell }])
  }
  const previewed = page.aim?.preview?.up ?? {}
  eachCopy(page, (osd, pg, cell) => add(osd, pg, pg.up.includes(osd) && previewed[pg.pg]?.includes(osd) === false ? 'leaves' : cell))
  for (const pg of page.moment.pgs) {
    for (const osd of previewed[pg.pg] ?? []) if (!pg.up.includes(osd) && !pg.acting.includes(osd)) add(osd, pg, 'arrives')
  }
  return copies
}

/**
 * worstByOSD returns the state of each OSD's least healthy replica.
 * @param {Page} page
 */
export function worstByOSD(page) {
  /** @type {Map<number, Cell>} */
  const worst = new Map()
  eachCopy(page, (osd, _, cell) => {
    const before = worst.get(osd)
    if (before === undefined || badness[cell] < badness[before]) worst.set(osd, cell)
  })
  return worst
}

/**
 * countIncoming counts the replicas that misplaced PGs have yet to complete on their new OSDs.
 * @param {Page} page
 */
export function countIncoming(page) {
  let n = 0
  eachCopy(page, (_osd, _pg, cell) => {
    if (cell === 'incoming') n++
  })
  return n
}

/**
 * eachCopy calls visit for each replica that an OSD has, should have or will get.
 * @param {Page} page
 * @param {(osd: number, pg: PG, cell: Cell) => void} visit
 */
function eachCopy({ moment: { frame, pgs, home } }, visit) {
  /** @type {Map<number, boolean>} whether each down OSD is still in */
  const down = new Map(frame.status?.osds.down.map(d => [d.osd, d.in]))
  for (const { name, state } of frame.daemons ?? []) { // the map may not show yet that a process is dead
    const id = Number(name.slice('osd.'.length))
    if (state === 'dead' && name.startsWith('osd.') && !down.has(id)) down.set(id, true)
  }
  for (const pg of pgs) {
    const kind = kindOf(pg.state)
    const { acting, up } = pg
    for (const osd of acting) {
      if (down.has(osd)) {
        if (down.get(osd)) visit(osd, pg, 'missing')
      } else if ((kind === 'recovering' || kind === 'degraded') && lacks(pg, osd)) visit(osd, pg, kind === 'degraded' ? 'planned' : kind)
      else visit(osd, pg, kind === 'recovering' ? 'source' : kind)
    }
    for (const osd of up) if (!acting.includes(osd) && !down.has(osd)) visit(osd, pg, kind === 'misplaced' ? 'incoming' : 'planned')
    if (down.size === 0) continue
    for (const osd of home[pg.pg] ?? []) if (down.get(osd) && !acting.includes(osd)) visit(osd, pg, 'missing')
  }
}

/** @type {Record<Cell, number>} */
const badness = {
  missing: 0, away: 0, inconsistent: 1, unknown: 2, inactive: 3, recovering: 4, planned: 5, source: 6, degraded: 7,
  incoming: 8, misplaced: 9, leaves: 10, arrives: 11, clean: 12, none: 13,
}

/**
 * worstFirst orders replicas from least to most healthy.
 * @param {Copy} a
 * @param {Copy} b
 */
export const worstFirst = (a, b) => badness[a.cell] - badness[b.cell]

/**
 * worst returns the worst of some cells.
 * @param {Cell[]} cells
 */
export const worst = cells => cells.reduce((a, b) => badness[b] < badness[a] ? b : a, /** @type {Cell} */ ('none'))
