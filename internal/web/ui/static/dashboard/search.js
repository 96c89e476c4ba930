// The search box, which finds daemons, PGs, hosts, racks, zones, pools and objects.
import { accessTo } from '../sources/access.js'
import { h } from '../shared/dom.js'
import { messageOf } from '../shared/query.js'
import { poolsOf } from './transfers.js'
import { blockedText, count, printable, sentence } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('../shared/page.js').Choice} Choice
 * @typedef {import('../sources/access.js').Access} Access
 *
 * Hit is something that a search has found, and what to call it if there are several.
 * @typedef {{label: string, choice: Choice}} Hit
 *
 * Result has the hits, of which the first is selected, and what to tell the user.
 * @typedef {{hits: Hit[], says: string}} Result
 */

/** The most pages of a pool that one search reads. A page covers up to 5,000 objects. */
const mostPages = 20

/** @type {Result} */
const silence = { hits: [], says: '' }

/** the latest search: the text, and what is shown of its result */
let latest = { text: '', result: silence }

/** @param {Page} page */
export function searchBox(page) {
  const textOf = (/** @type {Event} */ e) => /** @type {HTMLInputElement} */ (e.target).value.trim()
  const hush = () => {
    latest = { text: latest.text, result: silence }
    page.changed()
  }
  const onblur = (/** @type {FocusEvent} */ { relatedTarget }) => { // unlike hush, this lets a search in progress finish
    if (relatedTarget instanceof Element && relatedTarget.closest('.search')) return
    latest.result = silence
    page.changed()
  }
  const { hits, says } = latest.result
  const button = (/** @type {Hit} */ { label, choice }) => h('button', {
    class: 'plain', onblur, onclick: () => select(page, choice),
    onmousedown: (/** @type {Event} */ e) => e.preventDefault(), // Safari would move the focus to the body
  }, label)
  return h('span', { class: 'search' },
    h('input', {
      id: 'find', type: 'search', 'aria-label': 'find an OSD, a PG, a host, a pool or an object', placeholder: 'find by name',
      onchange: (/** @type {Event} */ e) => find(page, textOf(e)),
      onkeydown: (/** @type {KeyboardEvent} */ e) => { // the browser reports no change if the text is the same
        if (e.key === 'Enter' && textOf(e) === latest.text) find(page, latest.text)
        else if (e.key === 'Escape') hush()
      },
      oninput: hush,
      onblur,
    }),
    h('span', { id: 'found', role: 'status', onclick: hush }, says || null, ...hits.length > 1 ? hits.map(button) : []))
}

/**
 * find selects what the user typed, or says that it does not exist.
 * @param {Page} page
 * @param {string} text
 */
async function find(page, text) {
  if (text === '') return
  const search = latest = { text, result: saying('Searching…') }
  page.changed()
  const result = await lookUp(page, text, () => search === latest)
  if (search !== latest) return
  search.result = result
  if (result.hits.length > 0) select(page, result.hits[0].choice)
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
 * lookUp returns everything that a text names. It accepts osd.3 or 3, mon.a, a PG such as 1.c, a host, a
 * rack, a zone, a pool, or all or part of an object's name, with or without POOL/ before it.
 * @param {Page} page
 * @param {string} text
 * @param {() => boolean} isWanted is false once another search has started
 * @returns {Promise<Result>}
 */
async function lookUp(page, text, isWanted) {
  const pools = [...poolsOf(page).keys()]
  const known = inFrame(page, pools, text)
  if (known.length > 0) return resultOf(known, [])
  if (page.moment.reported === null) return saying('The search is incomplete, because the monitors do not reply.')
  const access = accessTo(page)
  const pool = pools.find(name => text.startsWith(`${name}/`))
  if (pool && access) {
    const object = text.slice(pool.length + 1) || undefined
    select(page, { browse: pool, object }) // where it belongs is known at once, even if its PG is blocked
    if (!object || !page.about.max_upload) return silence
    const shown = page.chosen
    const { hits, gaps } = await findObject(access, [pool], object, isWanted)
    return page.chosen === shown ? resultOf(hits, gaps) : silence
  }
  const nothing = `There is no OSD, PG, monitor, host or pool named “${printable(text)}”`
  if (!access) return saying(`${nothing}.`)
  if (!page.about.max_upload) return saying(`${nothing}. To see where an object belongs, search for POOL/OBJECT.`)
  const { hits, gaps } = await findObject(access, pools, text, isWanted)
  const newer = page.history.moments[page.last].pgs.find(pg => !pools.includes(pg.pool))
  if (newer) gaps.push(`pool ${printable(newer.pool)} is newer than the moment that is shown, and was not searched`)
  return hits.length + gaps.length > 0 ? resultOf(hits, gaps) : saying(`${nothing}, and no such object exists.`)
}

/**
 * @param {string} says
 * @returns {Result}
 */
const saying = says => ({ hits: [], says })

/**
 * @param {Hit[]} hits
 * @param {string[]} gaps why parts of the pools could not be searched
 * @returns {Result}
 */
function resultOf(hits, gaps) {
  const outcome = hits.length > 0 ? 'There may be more, because' : 'Nothing was found, but'
  const caveat = gaps.length > 0 && `${outcome} the search is incomplete. ${sentence(gaps[0])}`
  const several = hits.length > 1 && `Found in ${hits.length} places; the first is shown:`
  return { hits, says: [caveat, several].filter(Boolean).join(' ') }
}

/**
 * findObject returns the objects with a name, or else a list for each pool that has names which contain it.
 * @param {Access} access
 * @param {string[]} pools
 * @param {string} name
 * @param {() => boolean} isWanted
 * @returns {Promise<{hits: Hit[], gaps: string[]}>} gaps says why parts of the pools could not be searched
 */
async function findObject(access, pools, name, isWanted) {
  /** @type {string[]} */
  const gaps = []
  /** @param {(pool: string) => Promise<Choice | undefined>} look */
  const inAllPools = async look => {
    const choices = await Promise.all(pools.map(pool => look(pool).catch(error => {
      gaps.push(`pool ${printable(pool)}: ${messageOf(error)}`)
    })))
    return choices.flatMap((choice, i) => choice ? { label: `pool ${printable(pools[i])}`, choice } : [])
  }
  const exact = await inAllPools(async pool => {
    const { object } = await access.ask('stat', pool, { object: name })
    return object ? { browse: pool, object: name } : undefined
  })
  return { hits: exact.length > 0 ? exact : await inAllPools(pool => firstMatches(access, pool, name, isWanted)), gaps }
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
  /** @type {Set<string>} */
  const blocked = new Set()
  let scanned = 0
  while (pages.length < mostPages && isWanted()) {
    /** @type {Listing} */
    const list = await access.ask('list', pool, { match, after: pages.at(-1) ?? '' })
    if (list.objects.length > 0) return { browse: pool, match, pages }
    if (list.trouble) throw new Error(list.trouble)
    for (const pg of list.blocked ?? []) blocked.add(pg)
    if (!list.more && blocked.size > 0) throw new Error(blockedText([...blocked]))
    if (!list.more) return undefined
    scanned += list.scanned
    pages.push(list.last ?? '')
  }
  throw new Error(`only the first ${count(scanned, 'object')} were searched; zeph ls lists them all`)
}

/**
 * inFrame returns the daemons, PGs, buckets and pools that a text names.
 * @param {Page} page
 * @param {string[]} pools
 * @param {string} text
 * @returns {Hit[]}
 */
function inFrame({ moment: { frame, pgs } }, pools, text) {
  const nodes = frame.tree?.nodes ?? []
  const named = (/** @type {string} */ type, /** @type {string} */ name) => text === name || text === `${type} ${name}`
  const osds = nodes.filter(n => n.type === 'osd' && (text === n.name || text === String(n.id)))
  const buckets = nodes.filter(n => ['host', 'rack', 'zone'].includes(n.type) && named(n.type, n.name))
  return [
    ...osds.map(({ name, id }) => ({ label: name, choice: { osd: id } })),
    ...pgs.filter(({ pg }) => [pg, `pg ${pg}`].includes(text.toLowerCase())).map(({ pg }) => ({ label: `PG ${pg}`, choice: { pg } })),
    ...(frame.mons ?? []).filter(mon => text === `mon.${mon}`).map(mon => ({ label: text, choice: { mon } })),
    ...buckets.map(({ type, name }) => ({ label: `${type} ${printable(name)}`, choice: { bucket: name } })),
    ...pools.filter(name => named('pool', name)).map(name => ({ label: `pool ${printable(name)}`, choice: { browse: name } })),
  ]
}
