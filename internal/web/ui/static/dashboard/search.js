// The search box, which finds daemons, PGs, hosts, racks, zones, pools and objects.
import { accessTo } from '../sources/access.js'
import { h } from '../shared/dom.js'
import { messageOf } from '../shared/query.js'
import { poolsOf } from './transfers.js'
import { count, printable, sentence } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('../shared/page.js').Choice} Choice
 * @typedef {import('../sources/access.js').Access} Access
 */

/** The most pages of a pool that one search reads. A page covers up to 5,000 objects. */
const mostPages = 20

/** the latest search: the text, and what to tell the user about it */
let latest = { text: '', says: '' }

/** @param {Page} page */
export function searchBox(page) {
  const textOf = (/** @type {Event} */ e) => /** @type {HTMLInputElement} */ (e.target).value.trim()
  const hush = () => {
    latest = { text: latest.text, says: '' }
    page.changed()
  }
  return h('span', { class: 'search' },
    h('input', {
      id: 'find', type: 'search', 'aria-label': 'find an OSD, a PG, a host, a pool or an object', placeholder: 'find by name',
      onchange: (/** @type {Event} */ e) => find(page, textOf(e)),
      onkeydown: (/** @type {KeyboardEvent} */ e) => { // the browser reports no change if the text is the same
        if (e.key === 'Enter' && textOf(e) === latest.text) find(page, latest.text)
        else if (e.key === 'Escape') hush()
      },
      oninput: hush,
      onblur: () => { // unlike hush, this lets a search in progress finish
        latest.says = ''
        page.changed()
      },
    }),
    h('span', { id: 'found', role: 'status', onclick: hush }, latest.says || null))
}

/**
 * find selects what the user typed, or says that it does not exist.
 * @param {Page} page
 * @param {string} text
 */
async function find(page, text) {
  if (text === '') return
  const search = latest = { text, says: 'Searching…' }
  page.changed()
  const found = await lookUp(page, text, () => search === latest)
  if (search !== latest) return
  search.says = typeof found === 'string' ? found : ''
  if (typeof found !== 'string') select(page, found)
  page.changed()
}

/**
 * @param {Page} page
 * @param {Choice} choice
 */
function select(page, choice) {
  if (JSON.stringify(choice) !== JSON.stringify(page.chosen)) page.choose(choice)
}

/**
 * lookUp returns what a text names, or what to say instead. It accepts osd.3 or 3, mon.a, a PG such as 1.c, a host, a
 * rack, a zone, a pool, or all or part of an object's name, with or without POOL/ before it.
 * @param {Page} page
 * @param {string} text
 * @param {() => boolean} isWanted is false once another search has started
 * @returns {Promise<Choice | string>}
 */
async function lookUp(page, text, isWanted) {
  const pools = [...poolsOf(page).keys()]
  const known = inFrame(page, pools, text)
  if (known) return known
  if (page.moment.reported === null) return 'The search is incomplete, because the monitors do not reply.'
  const access = accessTo(page)
  const pool = pools.find(name => text.startsWith(`${name}/`))
  if (pool && access) {
    const object = text.slice(pool.length + 1) || undefined
    if (!object || !page.about.max_upload) return { browse: pool, object }
    select(page, { browse: pool, object }) // where it belongs is known at once, even if its PG is blocked
    const shown = page.chosen
    const { found, gaps } = await findObject(access, [pool], object, isWanted)
    if (page.chosen !== shown) return ''
    return found ?? (gaps.length > 0 ? incomplete(gaps) : '')
  }
  const nothing = `There is no OSD, PG, monitor, host or pool named “${printable(text)}”`
  if (!access) return `${nothing}.`
  if (!page.about.max_upload) return `${nothing}. To see where an object belongs, search for POOL/OBJECT.`
  const { found, gaps } = await findObject(access, pools, text, isWanted)
  const newer = page.history.moments[page.last].pgs.find(pg => !pools.includes(pg.pool))
  if (newer) gaps.push(`pool ${printable(newer.pool)} is newer than the moment that is shown, and was not searched`)
  return found ?? (gaps.length > 0 ? incomplete(gaps) : `${nothing}, and no such object exists.`)
}

/** @param {string[]} gaps */
const incomplete = gaps => `Nothing was found, but the search is incomplete. ${sentence(gaps[0])}`

/**
 * findObject returns the object with a name, or else a list of objects whose names contain it.
 * @param {Access} access
 * @param {string[]} pools
 * @param {string} name
 * @param {() => boolean} isWanted
 * @returns {Promise<{found?: Choice, gaps: string[]}>} gaps says why parts of the pools could not be searched
 */
async function findObject(access, pools, name, isWanted) {
  /** @type {string[]} */
  const gaps = []
  /** @param {(pool: string) => Promise<Choice | undefined>} look */
  const inAnyPool = async look => {
    const attempts = pools.map(pool => look(pool).catch(error => {
      gaps.push(`pool ${printable(pool)}: ${messageOf(error)}`)
    }))
    return (await Promise.all(attempts)).find(Boolean) ?? undefined
  }
  const exact = await inAnyPool(async pool => {
    const { object } = await access.ask('stat', pool, { object: name })
    return object ? { browse: pool, object: name } : undefined
  })
  return { found: exact ?? await inAnyPool(pool => firstMatches(access, pool, name, isWanted)), gaps }
}

/**
 * firstMatches returns the first page of a pool's list that has a match. It throws unless it has seen the whole pool.
 * @param {Access} access
 * @param {string} pool
 * @param {string} match
 * @param {() => boolean} isWanted
 * @returns {Promise<Choice | undefined>}
 */
async function firstMatches(access, pool, match, isWanted) {
  /** @type {string[]} */
  const pages = []
  let scanned = 0
  while (pages.length < mostPages && isWanted()) {
    /** @type {Listing} */
    const list = await access.ask('list', pool, { match, after: pages.at(-1) ?? '' })
    if (list.objects.length > 0) return { browse: pool, match, pages }
    if (list.trouble) throw new Error(list.trouble)
    if (!list.more) return undefined
    scanned += list.scanned
    pages.push(list.last ?? '')
  }
  throw new Error(`only the first ${count(scanned, 'object')} were searched; zeph ls lists them all`)
}

/**
 * inFrame returns the daemon, PG, bucket or pool that a text names, if any.
 * @param {Page} page
 * @param {string[]} pools
 * @param {string} text
 * @returns {Choice | null}
 */
function inFrame({ moment: { frame, pgs } }, pools, text) {
  const nodes = frame.tree?.nodes ?? []
  const named = (/** @type {string} */ type, /** @type {string} */ name) => text === name || text === `${type} ${name}`
  const osd = nodes.find(n => n.type === 'osd' && (text === n.name || text === String(n.id)))
  if (osd) return { osd: osd.id }
  const pg = pgs.find(p => [p.pg, `pg ${p.pg}`].includes(text.toLowerCase()))
  if (pg) return { pg: pg.pg }
  const mon = frame.mons?.find(name => text === `mon.${name}`)
  if (mon) return { mon }
  const bucket = nodes.find(n => ['host', 'rack', 'zone'].includes(n.type) && named(n.type, n.name))
  if (bucket) return { bucket: bucket.name }
  const pool = pools.find(name => named('pool', name))
  return pool === undefined ? null : { browse: pool }
}
