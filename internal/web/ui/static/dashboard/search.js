// The search box, which finds daemons, PGs, hosts, racks, zones, pools and objects.
import { accessTo } from '../sources/access.js'
import { h } from '../shared/dom.js'
import { messageOf } from '../shared/query.js'
import { poolsOf } from './transfers.js'
import { printable } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('../shared/page.js').Choice} Choice
 */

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
  const found = await lookUp(page, text).catch(error => `The search for “${printable(text)}” failed: ${messageOf(error)}`)
  if (search !== latest) return
  search.says = typeof found === 'string' ? found : ''
  if (typeof found !== 'string' && JSON.stringify(found) !== JSON.stringify(page.chosen)) page.choose(found)
  page.changed()
}

/**
 * lookUp returns what a text names, or a sentence that says why nothing was found. It accepts osd.3 or 3, mon.a, a PG
 * such as 1.c, a host, a rack, a zone, a pool, POOL/OBJECT, or all or part of an object's name.
 * @param {Page} page
 * @param {string} text
 * @returns {Promise<Choice | string>}
 */
async function lookUp(page, text) {
  const pools = [...poolsOf(page).keys()]
  const known = inFrame(page, pools, text)
  if (known) return known
  const access = accessTo(page)
  const pool = pools.find(name => text.startsWith(`${name}/`))
  if (pool && access) return { browse: pool, object: text.slice(pool.length + 1) || undefined }
  const nothing = `There is no OSD, PG, monitor, host or pool named “${printable(text)}”`
  if (!access) return `${nothing}.`
  if (!page.about.max_upload) return `${nothing}. To see where an object belongs, search for POOL/OBJECT.`
  const stats = await Promise.allSettled(pools.map(name => access.ask('stat', name, { object: text })))
  const exact = stats.findIndex(s => s.status === 'fulfilled' && s.value.object)
  if (exact >= 0) return { browse: pools[exact], object: text }
  for (const s of stats) if (s.status === 'rejected') throw s.reason
  /** @type {Listing[]} */
  const lists = await Promise.all(pools.map(name => access.ask('list', name, { match: text })))
  const similar = lists.findIndex(list => list.objects.length > 0)
  return similar >= 0 ? { browse: pools[similar], match: text } : `${nothing}, and no such object exists.`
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
