// An OSD's card on the map: its name, state and replicas.
import { h, lazy } from '../shared/dom.js'
import { countsPGs } from './growth.js'
import { heatOf, heatPath } from './heat.js'
import { cellPath, pitch, upmapPath } from './shapes.js'
import { isParity, shardOn } from './shards.js'
import { kindOf } from '../shared/states.js'
import { count, printable, size } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('./copies.js').Copy} Copy
 *
 * Grid says where the cells of a card are.
 * @typedef {object} Grid
 * @property {number} columns
 * @property {number} rows
 * @property {(Copy | null)[]} places row by row
 * @property {import('./splits.js').Label[]} [labels] the pools' names, each in an empty row
 */

/** A shard's number fills its cell. Unless it is clean, its shape goes into the corner at this scale. */
const shrunk = 0.5

/** With more columns than this, cells are too small for shard numbers. */
const mostNumbered = 24

/** The average width of a letter in a pool's name, in the units of `pitch`. */
const letterWidth = 7.5

/**
 * isCutOff reports whether a daemon works, but a partition keeps it out of the cluster. Unless the fault has separated
 * it from all others, that shows only once the monitors miss it.
 * @param {Daemon | undefined} process
 * @param {boolean} [missed]
 */
export const isCutOff = (process, missed) =>
  process?.state === 'runs' && process.disk !== 'stuck' && (missed ? process.cut !== undefined : process.cut === 'off')

/**
 * isSlowIn reports whether a health check blames an OSD for slow round trips.
 * @param {Check} check
 * @param {number} id
 */
export const isSlowIn = (check, id) => check.slow_pings?.osds?.includes(id) ?? false

/**
 * stateOf returns the state of an OSD in a word, and the card's style. In a lab or the simulator, this includes
 * failures that the monitors have not noticed yet, and `cut` is set if the OSD is running behind a partition.
 * @param {Page} page
 * @param {TreeNode} osd
 * @returns {{tag: string, look: string, cut?: boolean}}
 */
export function stateOf({ moment: { frame } }, osd) {
  const down = osd.status !== 'up'
  const out = osd.reweight === 0
  const process = frame.daemons?.find(d => d.name === osd.name)
  const cut = isCutOff(process, down)
  const isJoining = frame.status?.osds.joining?.includes(osd.id) && (process?.state ?? 'runs') === 'runs'
  if (process?.state === 'starting' || (isJoining && !cut)) return { tag: 'starting', look: 'leaving' }
  if (down && cut) return out ? { tag: 'cut off, out', look: 'out', cut } : { tag: 'cut off, down', look: 'down', cut }
  if (down) return out ? { tag: 'down, out', look: 'out' } : { tag: 'down', look: 'down' }
  const member = out ? { tag: 'out', look: 'leaving' } : osd.crush_weight === 0 ? { tag: 'weight 0', look: 'leaving' } : { tag: '', look: '' }
  if (process && process.state !== 'runs') return { tag: process.state, look: 'dead' }
  if (cut) return { tag: 'cut off', look: 'dead', cut }
  if (process?.disk) return { tag: `${process.disk} disk`, look: 'slow' }
  if (process?.delayed || frame.status?.health.checks.some(check => isSlowIn(check, osd.id))) return { tag: 'slow network', look: 'slow' }
  return member
}

/**
 * showsShares reports whether cards compare their OSD's data with its fair share. A lesson on another subject omits
 * that until the student adds OSDs or turns the balancer on, because with so little data the differences are large,
 * and look like a fault.
 * @param {Page} page
 */
export function showsShares({ source, moment: { frame, growth } }) {
  const isRelevant = (source.lesson?.()?.shares ?? true) || growth !== undefined || frame.balancer?.active
  return Boolean(isRelevant && frame.use?.osds.some(u => u.deviation_share !== undefined))
}

/**
 * card renders an OSD.
 * @param {Page} page
 * @param {TreeNode} osd
 * @param {Grid} grid
 * @param {boolean} small
 */
export function card(page, osd, grid, small) {
  const { tag, look, cut } = stateOf(page, osd)
  const use = page.moment.frame.use?.osds.find(u => u.id === osd.id)
  const chosen = page.chosen !== null && 'osd' in page.chosen && page.chosen.osd === osd.id
  const cursor = page.cursor?.osd === osd.id ? page.cursor.place : -1
  const share = use?.known && osd.status === 'up' ? Math.round(100 * use.used_share) : -1
  const heat = heatOf(page).pgs
  const cells = grid.places.map(copy => copy ? copy.cell + (isLit(page, copy) ? '!' : '') + (isUpmapped(copy, osd) ? '^' : '') + `${shardOn(copy.pg, osd.id)}~${heat.get(copy.pg.pg)}` : '').join()
  const deviation = use?.deviation_share === undefined ? null : Math.round(100 * use.deviation_share)
  const change = page.aim?.preview?.changes?.find(c => c.osd === osd.id)
  const shares = !small && showsShares(page)
  const isByCount = shares && countsPGs(page.moment.pgs)
  const same = [shares, isByCount, change?.gains, change?.loses, tag, chosen, cursor, share, deviation, cells, grid.columns, JSON.stringify(grid.labels), small, page.only ?? '', pgOf(page)].join('|')
  return lazy('button', {
    key: osd.name, same, class: `osd ${look}${cut ? ' cut' : ''}`, 'data-osd': osd.id, 'aria-pressed': String(chosen),
    onclick: (/** @type {MouseEvent} */ event) => {
      const pg = event.detail === 0 ? pgAtCursor(page, osd, grid) : pgUnder(event, grid) // 0 for a key press
      page.choose(pg ? { pg } : { osd: osd.id })
    },
  }, () => {
    const here = grid.places.filter(copy => copy !== null && copy.cell !== 'missing' && copy.cell !== 'arrives')
    const leads = here.filter(copy => copy?.pg.primary === osd.id).length
    const up = osd.status === 'up' && tag !== 'dead' // a dead OSD's replicas are all missing, so it would count zero
    return [
      h('span', { class: 'name' }, osd.name, tag && h('span', { class: 'tag' }, tag),
        change ? changeOf(change) : up && h('small', {}, small ? String(here.length) : count(here.length, 'PG'))),
      up && h('span', { class: 'unseen' }, `, ${tag ? '' : 'up, '}primary for ${leads}${shardsText(grid, osd)}`),
      cellsOf(page, osd, grid, cursor, !small && grid.columns <= mostNumbered, cut),
      !small && h('span', { class: 'gauges' },
        shares && loadBar(deviation, isByCount),
        page.moment.frame.use?.osds.some(u => u.known) && h('span', { class: `use${share > 85 ? ' full' : ''}`, title: use && share >= 0 && `${size(use.used_bytes)} of ${size(use.size_bytes)}` },
          ...(share >= 0 ? [h('span', { class: 'line' }, h('i', { style: { width: `${Math.max(1, share)}%` } })), `${share} % full`] : ['\u00a0']))),
    ]
  })
}

/**
 * shardsText counts an OSD's data and parity shards for screen readers. It is empty if the OSD has no shards.
 * @param {Grid} grid
 * @param {TreeNode} osd
 */
function shardsText({ places }, osd) {
  const parity = places.flatMap(copy => copy && shardOn(copy.pg, osd.id) > 0 ? [isParity(copy.pg, shardOn(copy.pg, osd.id))] : [])
  const n = parity.filter(Boolean).length
  return parity.length > 0 ? `, ${count(parity.length - n, 'data shard')}, ${count(n, 'parity shard')}` : ''
}

/**
 * changeOf renders the numbers of replicas that the previewed step would move to and from an OSD.
 * @param {Change} change
 */
const changeOf = ({ gains, loses }) => h('small', { class: 'change' },
  gains > 0 && h('b', { class: 'arrives' }, `+${gains}`), loses > 0 && h('b', { class: 'leaves' }, `−${loses}`))

/**
 * loadBar compares the size of an OSD's PGs with its share, which is the mark in the middle of the bar.
 * @param {number | null} deviation in percent
 * @param {boolean} isByCount
 */
function loadBar(deviation, isByCount) {
  if (deviation === null) return h('span', { class: 'load' }, '\u00a0')
  const title = `the ${isByCount ? 'number' : 'bytes'} of its PGs, compared with its share by weight; PGs under 1 MiB count as equal`
  return h('span', { class: 'load', title },
    h('span', { class: 'line' }, h('i', { style: { width: `${Math.min(100, 50 + deviation / 2)}%` } })),
    h('span', { class: 'deviation' }, `${deviation > 0 ? '+' : deviation < 0 ? '−' : '±'}${Math.abs(deviation)} %${isByCount ? ' PGs' : ''}`))
}

/**
 * @param {Copy} copy
 * @param {TreeNode} osd
 */
const isUpmapped = (copy, osd) => copy.pg.upmapped?.includes(osd.id) ?? false

/** @param {Page} page */
const pgOf = page => page.chosen && 'pg' in page.chosen ? page.chosen.pg : ''

/**
 * isLit reports whether a replica is highlighted while others are dimmed.
 * @param {Page} page
 * @param {Copy} copy
 */
const isLit = (page, copy) => pgOf(page) ? pgOf(page) === copy.pg.pg : page.only === kindOf(copy.pg.state)

/**
 * cellsOf draws the replicas, using one path for all cells of the same kind.
 * @param {Page} page
 * @param {TreeNode} osd
 * @param {Grid} grid
 * @param {number} cursor
 * @param {boolean} numbered whether there is room for shard numbers
 * @param {boolean} [cut] whether the replicas that the cluster misses are intact behind a partition
 */
function cellsOf(page, osd, { columns, rows, places, labels = [] }, cursor, numbered, cut) {
  const dimmed = pgOf(page) !== '' || page.only !== null
  /** @type {Map<string, string>} */
  const paths = new Map([1, 2, 3].map(heat => [`heat heat${heat}`, ''])) // first, so that they are behind the cells
  const extend = (/** @type {string} */ name, /** @type {string} */ d) => paths.set(name, (paths.get(name) ?? '') + d)
  /** @type {import('../shared/dom.js').Child[]} */
  const numbers = []
  places.forEach((copy, i) => {
    const cell = cut && copy?.cell === 'missing' ? 'away' : copy?.cell ?? 'none'
    const dim = dimmed && !(copy && isLit(page, copy)) ? ' dim' : ''
    const [column, row] = [i % columns, Math.floor(i / columns)]
    if (labels.some(label => label.row === row)) return
    const heat = copy && heatOf(page).pgs.get(copy.pg.pg)
    if (heat && !dim) extend(`heat heat${heat}`, heatPath(column, row))
    const shard = copy && numbered && copy.cell !== 'missing' ? shardOn(copy.pg, osd.id) : 0
    if (copy && shard > 0) {
      const [x, y] = [column * pitch + 8, row * pitch + 13.5]
      if (cell !== 'clean') extend(`cell shard ${cell}${dim}`, cellPath(cell, (column + 10 / pitch) / shrunk, (row - 1 / pitch) / shrunk))
      numbers.push(h('text', { key: copy.pg.pg, class: `number${isParity(copy.pg, shard) ? ' parity' : ''}${dim}`, x: cell === 'clean' ? x : x - 3, y },
        String(shard), isParity(copy.pg, shard) && h('tspan', {}, 'p')))
    } else extend(`cell ${cell}${dim}`, cellPath(cell, column, row))
    if (copy && isUpmapped(copy, osd)) extend(`upmap${dim}`, upmapPath(column, row))
  })
  return h('svg', { viewBox: `0 0 ${columns * pitch - 2} ${rows * pitch - 2}`, 'aria-hidden': 'true' },
    ...[...paths].map(([name, d]) => d !== '' && h('path', { key: name, class: name, d, transform: name.startsWith('cell shard') && `scale(${shrunk})` })),
    ...numbers,
    ...labels.map(label => poolLabel(label, columns)),
    cursor >= 0 && h('rect', { key: 'cursor', class: 'cursor', x: (cursor % columns) * pitch - 1.5, y: Math.floor(cursor / columns) * pitch - 1.5, width: 19, height: 19, rx: 4 }))
}

/**
 * poolLabel renders a pool's name above its cells, shortened to their width.
 * @param {import('./splits.js').Label} label
 * @param {number} columns
 */
function poolLabel({ pool, row }, columns) {
  const letters = [...`pool ${printable(pool)}`]
  const room = Math.floor(columns * pitch / letterWidth)
  const text = letters.length > room ? `${letters.slice(0, room - 1).join('')}…` : letters.join('')
  return h('text', { key: `pool ${pool}`, class: 'pool', x: 0, y: row * pitch + 13 }, text)
}

/**
 * pgAtCursor returns the PG that the arrow keys moved to, or undefined.
 * @param {Page} page
 * @param {TreeNode} osd
 * @param {Grid} grid
 */
const pgAtCursor = ({ cursor }, osd, grid) => cursor?.osd === osd.id ? grid.places[cursor.place]?.pg.pg : undefined

/**
 * pgUnder returns the PG whose cell is under the pointer, or null.
 * @param {MouseEvent} event
 * @param {Grid} grid
 */
export function pgUnder(event, { columns, places }) {
  const svg = event.target instanceof Element ? event.target.closest('svg') : null
  const toScreen = svg?.getScreenCTM()
  if (!toScreen) return null
  const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(toScreen.inverse())
  const [column, row] = [Math.floor(x / pitch), Math.floor(y / pitch)]
  return column >= 0 && column < columns ? places[row * columns + column]?.pg.pg ?? null : null
}
