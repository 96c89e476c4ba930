// Lines drawn over the map: recovery traffic, or the replicas of the selected PG.
import { $, draw, h } from '../shared/dom.js'
import { gridOf } from './map.js'
import { pitch } from './shapes.js'
import { isCopying, lacks } from '../shared/states.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {[number, number]} Point
 */

/** @param {Page} page */
export function drawArrows(page) {
  const parts = page.chosen && 'pg' in page.chosen ? ties(page, page.chosen.pg) : flows(page)
  const tip = h('marker', { id: 'tip-of-arrow', viewBox: '0 0 10 10', refX: 6, refY: 5, markerWidth: 15, markerHeight: 15, markerUnits: 'userSpaceOnUse', orient: 'auto' },
    h('path', { class: 'tip', d: 'M0 0 10 5 0 10z' }))
  draw($('arrows'), tip, ...parts)
}

/**
 * ties connects each replica of a PG to its primary.
 * @param {Page} page
 * @param {string} name
 */
function ties(page, name) {
  const { pgs, home } = page.moment
  const pg = pgs.find(p => p.pg === name)
  const from = pg && middleOf(pg.primary, name)
  if (!pg || !from) return []
  const ids = new Set([...pg.acting, ...pg.up, ...(home[name] ?? [])])
  ids.delete(pg.primary)
  return [...ids].flatMap(id => {
    const to = middleOf(id, name)
    return to ? [arc(from, to, 0.08, { class: 'tie' })] : []
  })
}

/**
 * flows returns an arrow for each pair of OSDs with recovery between them.
 * @param {Page} page
 */
function flows(page) {
  /** @type {Map<string, number>} */
  const pairs = new Map()
  for (const pg of page.moment.pgs) {
    if (!isCopying(pg.state)) continue
    for (const id of new Set([...pg.acting, ...pg.up])) {
      if (id === pg.primary || !lacks(pg, id)) continue
      const pair = `${pg.primary} ${id}`
      pairs.set(pair, (pairs.get(pair) ?? 0) + 1)
    }
  }
  return [...pairs].flatMap(([pair, n]) => {
    const [from, to] = pair.split(' ').map(id => cardOf(+id))
    if (!from || !to) return []
    return [arc(edge(from, to, 6), edge(to, from, 1), 0.16, { class: 'flow', 'stroke-width': 3 + Math.min(3, n / 2), 'marker-end': 'url(#tip-of-arrow)' })]
  })
}

/** @param {number} osd */
const cardOf = osd => document.querySelector(`[data-osd="${osd}"]`)?.getBoundingClientRect()

/** @returns {Point} */
const origin = () => {
  const box = $('arrows').getBoundingClientRect()
  return [box.x, box.y]
}

/**
 * middleOf returns the middle of a PG's cell on an OSD.
 * @param {number} osd
 * @param {string} pg
 * @returns {Point | null}
 */
function middleOf(osd, pg) {
  const grid = gridOf(osd)
  const place = grid?.places.findIndex(copy => copy?.pg.pg === pg) ?? -1
  const svg = document.querySelector(`[data-osd="${osd}"] svg`)
  if (!(svg instanceof SVGSVGElement)) return null
  const { width, height } = svg.viewBox.baseVal
  const middle = grid && place >= 0 ? new DOMPoint((place % grid.columns) * pitch + 8, Math.floor(place / grid.columns) * pitch + 8) : new DOMPoint(width / 2, height / 2)
  const { x, y } = middle.matrixTransform(svg.getScreenCTM() ?? undefined)
  const [x0, y0] = origin()
  return [x - x0, y - y0]
}

/**
 * edge returns where the line between the centers of two boxes leaves the first one.
 * @param {DOMRect} from
 * @param {DOMRect} to
 * @param {number} inset
 * @returns {Point}
 */
function edge(from, to, inset) {
  const x = from.x + from.width / 2
  const y = from.y + from.height / 2
  const dx = to.x + to.width / 2 - x
  const dy = to.y + to.height / 2 - y
  const share = Math.min(Math.abs((from.width / 2 - inset) / (dx || 1e-9)), Math.abs((from.height / 2 - inset) / (dy || 1e-9)))
  const [x0, y0] = origin()
  return [x + dx * share - x0, y + dy * share - y0]
}

/**
 * @param {Point} a
 * @param {Point} b
 * @param {number} bend
 * @param {import('../shared/dom.js').Props} props
 */
function arc(a, b, bend, props) {
  const dx = b[0] - a[0]
  const dy = b[1] - a[1]
  return h('path', { d: `M${a} Q${(a[0] + b[0]) / 2 - dy * bend},${(a[1] + b[1]) / 2 + dx * bend} ${b}`, ...props })
}
