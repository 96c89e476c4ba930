// The box for objects: the list of a pool's objects, or the path of one object from its name to the disks.
import { accessTo } from '../sources/access.js'
import { $, draw, h } from '../shared/dom.js'
import { crushDraws } from './draws.js'
import { followButton } from '../pgview/pgopen.js'
import { Query } from '../shared/query.js'
import { isOSD } from './shards.js'
import { hasReported, kindOf, kinds } from '../shared/states.js'
import { timeline } from './timeline.js'
import { browse, currentPool, download, forgetDone, obstacle, poolsOf, storedCount, transferLines, upload } from './transfers.js'
import { blockedText, clock, count, mib, osdName, printable, sentence, size } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('../shared/page.js').Browse} Browse
 * @typedef {import('../sources/access.js').Access} Access
 * @typedef {import('../shared/dom.js').Child} Child
 */

/** @type {Query<Listing>} */
const listing = new Query()
/** @type {Query<Explanation>} */
const placing = new Query()
/** @type {Query<{object: StoredObject | null}>} */
const stating = new Query()
/** @type {Query<Trace>} */
const tracing = new Query()

/** @type {string[]} for each page of the list after the first, the name after which it starts */
let pages = []
/** @type {Browse | null} what the previous render showed */
let shown = null

/**
 * objectsButton renders the toolbar's button that opens and closes the box.
 * @param {Page} page
 */
export function objectsButton(page) {
  const open = page.chosen !== null && 'browse' in page.chosen
  const onclick = () => {
    const pool = currentPool(page)
    if (pool === undefined) page.notices.push(obstacle(page))
    page.choose(open || pool === undefined ? null : { browse: pool })
  }
  return !!page.about.max_upload && h('button', { key: 'browse', id: 'browse', 'aria-pressed': String(open), onclick }, 'Browse objects')
}

/** @param {Page} page */
export function drawObjects(page) {
  const chosen = page.chosen && 'browse' in page.chosen ? page.chosen : null
  const box = $('objects')
  const moved = chosen !== shown
  if (moved) for (const query of [listing, placing, stating, tracing]) query.clear()
  if (moved && chosen?.object === undefined && (shown?.object === undefined || chosen?.browse !== shown.browse)) pages = []
  if (moved && (!chosen || chosen.object !== undefined)) forgetDone()
  if (moved && chosen?.pages) pages = chosen.pages
  shown = chosen
  box.hidden = !chosen
  if (!chosen) return draw(box)
  const focused = box.contains(document.activeElement)
  const past = page.about.max_upload && page.past && !page.playing && h('p', {}, 'Objects are shown as they are now, not as of the selected moment.')
  const [head, ...body] = chosen.object === undefined ? ofPool(page, chosen) : ofObject(page, chosen, chosen.object)
  draw(box, head, transferLines(page), past || null, ...body)
  if (focused && document.activeElement === document.body) box.focus() // keep the tab order if the button is gone
  if (!moved) return
  box.scrollTop = 0
  if (box.getBoundingClientRect().top > innerHeight / 2 || box.getBoundingClientRect().top < 0) box.scrollIntoView()
}

/** @param {Page} page */
const closeButton = page => h('button', { class: 'plain', 'aria-label': 'close', onclick: () => page.choose(null) }, '×')

/** @param {string} name */
const nameText = name => h('bdi', {}, printable(name))

/**
 * failure renders the error of a query, with a button that repeats it.
 * @param {Page} page
 * @param {Query<any>} query
 * @param {string} text
 */
const failure = (page, query, text) => h('p', { class: 'refusal', role: 'alert' }, sentence(text), ' ',
  h('button', { class: 'plain', onclick: () => {
    query.clear()
    page.changed()
  } }, 'retry'))

/**
 * ofPool describes a pool and lists one page of its objects.
 * @param {Page} page
 * @param {Browse} chosen
 * @returns {Child[]}
 */
function ofPool(page, chosen) {
  const pool = chosen.browse
  const pools = poolsOf(page)
  const pgs = page.moment.pgs.filter(pg => pg.pool === pool)
  const head = h('div', { key: 'head', class: 'title' },
    h('h2', {}, 'Pool'),
    h('select', { 'aria-label': 'pool', onchange: (/** @type {Event} */ e) => browse(page, { browse: valueOf(e) }) },
      ...[...new Set([...pools.keys(), pool])].map(name => h('option', { key: `${name} ${name === pool}`, value: name, selected: name === pool }, name))),
    h('small', {}, `${contents(pgs)}, ${count(pgs.length, 'PG')}`),
    closeButton(page))
  const access = accessTo(page)
  if (page.about.link_command) return [head, h('p', {}, 'A visitor cannot list objects.')]
  if (!access || !page.about.max_upload) return [head, h('p', {}, 'The web UI lists objects only on a lab that allows faults, and in the simulator.')]
  const match = chosen.match ?? ''
  const after = pages.at(-1) ?? ''
  const newest = page.history.moments[page.last]
  const states = newest.pgs.filter(pg => pg.pool === pool).map(pg => `${pg.state} ${pg.version}`)
  listing.need(page, [pool, after, match], [storedCount(), states, newest.frame.unnoticed], () => access.ask('list', pool, { after, match }))
  const filter = (/** @type {Event} */ e) => {
    chosen.match = valueOf(e)
    pages = []
    page.changed()
  }
  return [
    head,
    h('label', { key: 'drop', class: 'drop' },
      h('input', { type: 'file', multiple: true, class: 'unseen', onchange: (/** @type {Event} */ e) => picked(page, e) }),
      h('b', {}, 'Choose a file to store'), ` or drop it anywhere, up to ${mib(page.about.max_upload)}`),
    h('input', { key: 'filter', id: 'filter', type: 'search', 'aria-label': 'filter by name', placeholder: 'filter by name', value: match, oninput: filter }),
    ...listing.value ? rows(page, pool, listing.value, match) : [listing.error ? failure(page, listing, listing.error) : h('p', {}, 'Listing…')],
  ]
}

/**
 * contents says how much a pool holds, which is known only once all of its PGs have reported.
 * @param {PG[]} pgs
 */
function contents(pgs) {
  if (pgs.length === 0 || !pgs.every(hasReported)) return 'size unknown'
  const objects = pgs.reduce((sum, pg) => sum + pg.objects, 0)
  const bytes = pgs.reduce((sum, pg) => sum + pg.bytes, 0)
  return `${count(objects, 'object')} including chunks, ${size(bytes)}`
}

/** @param {Event} event */
const valueOf = event => /** @type {HTMLInputElement} */ (event.target).value

/**
 * @param {Page} page
 * @param {Event} event
 */
function picked(page, event) {
  const input = /** @type {HTMLInputElement} */ (event.target)
  upload(page, [...input.files ?? []])
  input.value = '' // so that choosing the same file again is a change
}

/**
 * rows renders a page of objects. A pool that fits on one page is sorted by name.
 * @param {Page} page
 * @param {string} pool
 * @param {Listing} list
 * @param {string} match
 * @returns {Child[]}
 */
function rows(page, pool, { objects, more, last, scanned, trouble, blocked }, match) {
  const whole = !more && pages.length === 0
  const sorted = whole ? [...objects].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })) : objects
  const turn = (/** @type {string[]} */ to) => () => {
    pages = to
    page.changed()
  }
  const none = match ? `No name contains “${printable(match)}”.` : 'This pool has no objects yet.'
  const found = match ? `${count(objects.length, 'match', 'matches')} among ${count(scanned, 'object')}` : count(objects.length, 'object')
  return [
    trouble ? failure(page, listing, `the list is incomplete: ${trouble}`) : null,
    blocked ? failure(page, listing, `the list is incomplete: ${blockedText(blocked)}`) : null,
    whole && !blocked && objects.length === 0 && h('p', {}, none),
    !whole && h('div', { key: 'pages', class: 'pages' },
      h('span', {}, `Page ${pages.length + 1}, in hash order: ${found}`),
      h('button', { class: 'plain', disabled: pages.length === 0, onclick: turn(pages.slice(0, -1)) }, 'previous page'),
      h('button', { class: 'plain next-page', disabled: !more || !last, onclick: turn([...pages, last ?? '']) }, 'next page')),
    h('ul', { key: 'rows', class: 'rows' }, ...sorted.map(o => h('li', { key: o.name },
      h('button', { class: 'open', onclick: () => browse(page, { browse: pool, object: o.name, match }) }, nameText(o.name)),
      h('span', {}, o.corrupt ? 'corrupt' : size(o.size)),
      h('button', { class: 'plain get', 'aria-label': `download ${printable(o.name)}`, onclick: () => download(page, pool, o.name) }, 'download')))),
  ]
}

/**
 * ofObject follows an object from its name to its OSDs. The object need not exist.
 * @param {Page} page
 * @param {Browse} chosen
 * @param {string} object
 * @returns {Child[]}
 */
function ofObject(page, chosen, object) {
  const pool = chosen.browse
  const access = accessTo(page)
  if (!access) return [h('p', {}, 'A recording has no objects.')]
  const newest = page.history.moments[page.last]
  const place = placing.need(page, [pool, object], [newest.frame.status?.epoch], () => access.ask('place', pool, { object })).value
  const pg = newest.pgs.find(p => p.pg === place?.pg)
  if (page.about.max_upload) stating.need(page, [pool, object], [pg?.state, pg?.version], () => access.ask('stat', pool, { object }))
  const info = stating.value?.object
  if (place && !('pg' in chosen && chosen.pg === place.pg)) {
    Object.assign(chosen, { pg: place.pg }) // highlights the PG on the map
    page.changed()
  }
  return [
    h('div', { key: 'head', class: 'title' },
      h('button', { class: 'plain back', onclick: () => browse(page, { browse: pool, match: chosen.match }) }, `‹ pool ${pool}`),
      h('h2', {}, nameText(object)),
      info && h('button', { class: 'plain get', onclick: () => download(page, pool, object) }, 'download'),
      closeButton(page)),
    stating.error ? failure(page, stating, `cannot tell whether this object exists: ${stating.error}`) : existence(page, pg),
    placing.error ? failure(page, placing, placing.error) : null,
    place && chain(page, place),
    place && followButton(page, { pool, object }),
    info && !info.corrupt ? lastWrite(page, access, pool, info) : null,
    place && crushDraws(page, place),
  ]
}

/**
 * existence says whether the object exists. The state of its PG is mentioned only if it does.
 * @param {Page} page
 * @param {PG | undefined} pg
 */
function existence(page, pg) {
  if (!page.about.max_upload) return h('p', { class: 'absent' }, 'This object may not exist: this page cannot read the cluster’s objects, but zeph stat can. The name maps as follows.')
  if (!stating.value) return h('p', {}, 'Asking its primary…')
  const info = stating.value.object
  if (!info) return h('p', { class: 'absent' }, 'This object does not exist. If it were stored, it would be placed as follows.')
  if (info.corrupt) return h('p', { class: 'refusal' }, 'The object’s record is corrupt.')
  const state = pg && kinds.find(k => k.kind === kindOf(pg.state))?.means
  return h('p', { class: 'exists' }, `${size(info.size)}, version ${info.version}.`, state && ` PG ${pg.pg}: ${state}.`,
    info.striped && ' Its data is split into chunks, each in its own PG; this is the path of the record that lists them.')
}

/** @param {number} n */
const hex = n => `0x${n.toString(16).padStart(8, '0')}`

/**
 * chain renders name → hash → PG → OSDs.
 * @param {Page} page
 * @param {Explanation} place
 */
function chain(page, { object, hash, pg, pg_num, acting }) {
  const link = (/** @type {string} */ label, /** @type {Child[]} */ ...value) => h('li', {}, h('small', {}, label), h('span', {}, ...value))
  const select = (/** @type {import('../shared/page.js').Choice} */ what, /** @type {string} */ text, primary = false) =>
    h('button', { class: primary ? 'leads' : '', onclick: () => page.choose(what) }, text)
  return h('ol', { key: 'chain', class: 'chain' },
    link('name', nameText(object)),
    link('hash', h('code', { class: 'mono' }, hex(hash))),
    link(`PG, of ${pg_num}`, select({ pg }, pg)),
    link(acting.primary < 0 ? 'OSDs' : `OSDs, primary ${osdName(acting.primary)}`,
      ...acting.osds.some(isOSD) ? acting.osds.filter(isOSD).map(osd => select({ osd }, osdName(osd), osd === acting.primary)) : ['none is up']))
}

/**
 * lastWrite renders the timeline of a write. The simulator knows the object's own last write. A lab has to send a probe,
 * so it does not repeat that unless asked.
 * @param {Page} page
 * @param {Access} access
 * @param {string} pool
 * @param {StoredObject} info
 */
function lastWrite(page, access, pool, { name, version }) {
  const probe = page.about.kind !== 'simulator'
  const trace = tracing.need(page, [pool, name], probe ? [] : [version], () => access.ask('trace', pool, { object: name })).value
  const again = () => {
    tracing.clear()
    page.changed()
  }
  return h('section', { key: 'write', class: 'write' },
    h('h3', {}, 'Its write', h('small', {}, probe ? 'timed with a probe in its PG' : trace ? `at ${clock(trace.time_ms)}` : ''),
      probe && trace && h('button', { class: 'plain', onclick: again }, 'time another write')),
    ...trace ? timeline(trace, $('objects').clientWidth - 32) : [tracing.error ? failure(page, tracing, tracing.error) : h('p', {}, 'Timing…')])
}
