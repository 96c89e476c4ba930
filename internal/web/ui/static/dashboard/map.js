// The map: racks, hosts and OSDs. A PG has the same position on every OSD's card, which makes its replicas easy to
// spot. With many OSDs, a card shows only its own replicas, worst first. With hundreds, each OSD shrinks to one cell,
// and with thousands, each host does.
import { card, stateOf } from './card.js'
import { copiesByOSD, countIncoming, worst, worstByOSD, worstFirst } from './copies.js'
import { $, draw, h, lazy } from '../shared/dom.js'
import { heatLegend, heatOf } from './heat.js'
import { icon, upmapIcon } from './shapes.js'
import { shardLegend } from './shards.js'
import { positions, resizes } from './splits.js'
import { kinds } from '../shared/states.js'
import { unnoticedIn } from './unnoticed.js'
import { clock, count } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('./card.js').Grid} Grid
 * @typedef {import('./copies.js').Copy} Copy
 * @typedef {{name: string, osds: TreeNode[]}} Host
 * @typedef {{name: string, title: string, hosts: Host[]}} Rack
 */

/** The largest number of OSDs for each level of detail. */
const most = { cards: 12, wideCards: 16, smallCards: 200, cells: 2000 }

/** @type {Map<number, Grid>} each OSD's grid from the last render */
let grids = new Map()

/** The width of the room for cells on a card, divided by its height, as last measured. */
let aspect = 2

/** The cells keep their places until that changes by this factor, which one more line in the headline does not do. */
const reflowAt = 1.25

/** @param {number} osd */
export const gridOf = osd => grids.get(osd)

/** @param {Page} page */
export const hasLargeCards = ({ moment: { frame } }) => (frame.tree?.nodes.filter(n => n.type === 'osd').length ?? 0) <= most.cards

/** @param {Page} page */
export function drawMap(page) {
  const { tree } = page.moment.frame
  drawLegend(page)
  if (!tree) return
  $('racks').style.setProperty('--side', String(Math.sqrt(page.moment.pgs.length)))
  drawRacks(page, tree)
  const room = document.querySelector('.cards .osd svg')?.getBoundingClientRect()
  if (!room?.width || !room.height) return
  const measured = room.width / room.height
  if (Math.max(measured / aspect, aspect / measured) < reflowAt) return
  aspect = measured
  drawRacks(page, tree)
}

/**
 * @param {Page} page
 * @param {OSDTree} tree
 */
function drawRacks(page, tree) {
  const racks = racksOf(tree)
  const osds = racks.flatMap(rack => rack.hosts.flatMap(host => host.osds))
  const detail = osds.length <= most.cards ? 'cards' : osds.length <= most.smallCards ? 'small' : osds.length <= most.cells ? 'cells' : 'hosts'
  const units = detail === 'cells' || detail === 'hosts'
  if (detail !== 'cards') brokenFirst(racks)
  const tallest = racks.reduce((n, rack) => rack.hosts.reduce((n, host) => Math.max(n, host.osds.length), n), 1)
  const rows = detail === 'cards' && tallest === 1 ? Math.ceil(osds.length / 4) : 1 // one row of many hosts would be narrow
  const columns = (/** @type {Rack} */ rack) => Math.ceil(rack.hosts.length / rows)
  grids = new Map()
  const worstOf = units ? worstByOSD(page) : new Map()
  if (!units) {
    const copies = copiesByOSD(page)
    const grid = detail === 'cards' ? wholeGrids(page) : packedGrid
    for (const osd of osds) grids.set(osd.id, grid(copies.get(osd.id) ?? []))
  }
  /** @param {Host} host */
  const content = host => {
    if (detail === 'hosts') return [cell(page, host.name, host.osds, worstOf)]
    if (detail === 'cells') return [h('div', { class: 'cells' }, ...host.osds.map(osd => cell(page, osd.name, [osd], worstOf)))]
    return host.osds.map(osd => card(page, osd, grids.get(osd.id) ?? { columns: 1, rows: 1, places: [] }, detail === 'small'))
  }
  const cutClass = (/** @type {TreeNode[]} */ osds) => osds.every(osd => stateOf(page, osd).cut) ? ' cut' : ''
  $('racks').className = units ? 'units' : detail
  const gridTemplateRows = detail === 'cards' ? `auto repeat(${tallest}, 1fr)` : '' // gives all cards the same height
  const least = osds.length <= most.wideCards ? 140 : 84 // the width of a small card, in pixels
  const hostsStyle = (/** @type {Rack} */ rack) => ({ gridTemplateColumns: detail === 'cards' ? `repeat(${columns(rack)}, minmax(0, 1fr))` : `repeat(auto-fill, minmax(${least}px, 1fr))` })
  // Racks of small cards share a row if all of their hosts fit, with the gaps between them.
  const rackStyle = (/** @type {Rack} */ rack) => ({ flexGrow: String(columns(rack)), flexBasis: detail === 'small' ? `${rack.hosts.length * (least + 10) + 12}px` : '' })
  draw($('racks'), ...racks.map(rack => h('div', { key: rack.name, class: `rack${chosenClass(page, rack.name)}${cutClass(rack.hosts.flatMap(host => host.osds))}`, style: rackStyle(rack) },
    rack.name && title(page, rack.name, rack.title),
    h('div', { class: 'hosts', style: hostsStyle(rack) }, ...rack.hosts.map(host => h('div', { key: host.name, class: `host${chosenClass(page, host.name)}${cutClass(host.osds)}`, style: { gridTemplateRows } },
      title(page, host.name, units ? host.name : `host ${host.name}`), ...content(host)))))))
}

/**
 * @param {Page} page
 * @param {string} bucket
 */
const chosenClass = ({ chosen }, bucket) => chosen && 'bucket' in chosen && chosen.bucket === bucket ? ' chosen' : ''

/**
 * title renders the heading of a host or rack, which selects it.
 * @param {Page} page
 * @param {string} bucket
 * @param {string} text
 */
const title = (page, bucket, text) => h('h3', {}, bucket &&
  h('button', { 'data-bucket': bucket, 'aria-pressed': String(chosenClass(page, bucket) !== ''), onclick: () => page.choose({ bucket }) }, text))

/** @param {Page} page */
function drawLegend(page) {
  const { frame, pgs, tally, reported } = page.moment
  if (reported === null) {
    draw($('legend'), h('span', { class: 'total' }, 'The OSDs and PGs are unknown until the monitors reply.'))
    draw($('resizes'))
    return
  }
  const unnoticed = unnoticedIn(page, pgs)
  const upmapped = pgs.reduce((n, pg) => n + (pg.upmapped?.length ?? 0), 0)
  const incoming = tally.misplaced > 0 ? countIncoming(page) : 0
  const savesSpace = (/** @type {string} */ kind) => kind === 'misplaced' || incoming > 0 || unnoticed !== ''
  const listed = kinds.filter(({ kind }) => !savesSpace(kind) || tally[kind] > 0 || page.only === kind)
  draw($('legend'), h('span', { class: 'total' }, count(pgs.length, 'PG')), ...listed.reverse().map(({ kind, name, means }) =>
    h('button', { class: tally[kind] ? '' : 'none', title: `${means}; click to highlight these PGs`, 'aria-pressed': String(page.only === kind), onclick: () => page.light(kind) },
      icon(kind), h('b', {}, tally[kind].toLocaleString('en')), ` ${name}`)),
  incoming > 0 && h('span', { class: 'key', title: 'where the misplaced PGs are being copied to' },
    icon('incoming'), h('b', {}, incoming.toLocaleString('en')), ` incoming ${incoming === 1 ? 'replica' : 'replicas'}`),
  upmapped > 0 && h('span', { class: 'upmapped', title: 'replicas that an upmap has placed instead of CRUSH' },
    upmapIcon(), h('b', {}, upmapped.toLocaleString('en')), ' upmapped'),
  heatLegend(page), ...shardLegend(pgs),
  unnoticed !== '' && h('p', { class: 'unnoticed' }, unnoticed))
  draw($('resizes'), ...resizes(page),
    !frame.status && h('p', { key: 'old', class: 'resize' }, `The monitors do not reply, so placement and sizes are as of ${clock(reported)}.`))
}

/**
 * racksOf returns the hosts of each rack. Hosts without a rack are grouped by zone, or else go in an unnamed one.
 * @param {OSDTree} tree
 * @returns {Rack[]}
 */
function racksOf(tree) {
  /** @type {Map<string, Map<string, TreeNode[]>>} */
  const racks = new Map()
  /** @type {Map<string, string>} */
  const titles = new Map()
  /** @type {TreeNode[]} */
  const above = []
  for (const node of tree.nodes) {
    above.length = node.depth
    above[node.depth] = node
    if (node.type !== 'osd') continue
    const name = (/** @type {string} */ type) => above.find(n => n?.type === type)?.name ?? ''
    const group = name('rack') || name('zone')
    const hosts = racks.get(group) ?? new Map()
    racks.set(group, hosts)
    titles.set(group, ['rack', 'zone'].filter(name).map(type => `${type} ${name(type)}`).join(' in '))
    hosts.set(name('host'), [...(hosts.get(name('host')) ?? []), node])
  }
  const byName = (/** @type {{name: string}} */ a, /** @type {{name: string}} */ b) => a.name.localeCompare(b.name, 'en', { numeric: true })
  return [...racks].map(([name, hosts]) => ({ name, title: titles.get(name) ?? '', hosts: [...hosts].map(([name, osds]) => ({ name, osds })).sort(byName) })).sort(byName)
}

/**
 * brokenFirst sorts down OSDs first, along with their hosts and racks.
 * @param {Rack[]} racks
 */
function brokenFirst(racks) {
  const isDown = (/** @type {TreeNode} */ osd) => Number(osd.status !== 'up')
  const isBroken = (/** @type {Host} */ host) => Number(host.osds.some(isDown))
  for (const rack of racks) {
    for (const host of rack.hosts) host.osds.sort((a, b) => isDown(b) - isDown(a))
    rack.hosts.sort((a, b) => isBroken(b) - isBroken(a))
  }
  racks.sort((a, b) => isBroken(b.hosts[0]) - isBroken(a.hosts[0]))
}

/**
 * wholeGrids returns a function that puts an OSD's replicas into a grid with a position for every PG in the cluster.
 * @param {Page} page
 * @returns {(copies: Copy[]) => Grid}
 */
function wholeGrids({ history, moment: { pgs } }) {
  const { columns, rows, at, labels } = positions(pgs, history.firstPGNum, aspect)
  const length = at.reduce((last, place) => Math.max(last, place), -1) + 1
  return copies => {
    const byPG = new Map(copies.map(copy => [copy.pg, copy]))
    const places = Array(length).fill(null)
    pgs.forEach((pg, i) => { places[at[i]] = byPG.get(pg) ?? null })
    return { columns, rows, places, labels }
  }
}

/**
 * packedGrid returns a grid with only one OSD's replicas.
 * @param {Copy[]} copies
 * @returns {Grid}
 */
function packedGrid(copies) {
  const columns = copies.length > 48 ? 12 : 8
  return { columns, rows: Math.max(3, Math.ceil(copies.length / columns)), places: [...copies].sort(worstFirst) }
}

/**
 * cell renders OSDs as a single cell that shows their worst state.
 * @param {Page} page
 * @param {string} name
 * @param {TreeNode[]} osds
 * @param {Map<number, import('./shapes.js').Cell>} cells each OSD's worst replica
 */
function cell(page, name, osds, cells) {
  const states = osds.map(osd => stateOf(page, osd))
  const look = states.find(s => s.look === 'down' || s.look === 'dead')?.look ?? ''
  const kind = states.some(s => s.cut) && !states.some(s => !s.cut && s.look === look) ? 'away' : look ? 'missing' : worst(osds.map(osd => cells.get(osd.id) ?? 'none'))
  const chosen = page.chosen !== null && 'osd' in page.chosen && osds.some(osd => page.chosen && 'osd' in page.chosen && osd.id === page.chosen.osd)
  const hot = osds.some(osd => heatOf(page).osds.has(osd.id)) ? ' hot' : ''
  const label = `${name}${hot} ${states.find(s => s.tag)?.tag ?? kinds.find(k => k.kind === kind)?.name ?? ''}`.trim()
  return lazy('button', {
    key: name, same: `${label} ${kind} ${chosen}`, class: `unit ${look}${hot}`, title: label, 'aria-label': label, 'aria-pressed': String(chosen), 'data-osd': osds[0].id,
    onclick: () => page.choose({ osd: osds[0].id }),
  }, () => [icon(kind)])
}
