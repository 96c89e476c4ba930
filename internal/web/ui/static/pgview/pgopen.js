// Opens and closes the PG view, which follows one PG of the simulator message by message. While it is closed, it draws
// nothing, and the simulator records nothing for it.
import { asked } from '../shared/address.js'
import { unreachable } from '../sources/cluster.js'
import { h } from '../shared/dom.js'
import { isTelling, lessonOf } from '../lessons/focus.js'
import { messageOf } from '../shared/query.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 *
 * Target names a PG, either by its id or by one of its objects.
 * @typedef {object} Target
 * @property {string} [pg]
 * @property {string} [pool]
 * @property {string} [object]
 * @property {boolean} [followsAll] all PGs instead of one, which only a story can show
 * @property {string} [story] the lesson whose story is to be told
 * @property {URLSearchParams} [link] the parameters of a link, whose steps are to be repeated
 */

/** @type {import('./pgview.js').View | null} */
let view = null
let serial = 0 // counts the calls of openPG and closePG, of which only the latest may take effect
let starts = -1 // the simulator's number of starts at the latest redraw; -1 until the URL has been handled

/** followedPG returns the id of the PG that the view shows, or '' if it is closed. */
export const followedPG = () => view?.tape.pg ?? ''

/** currentView returns the view, if it is open. */
export const currentView = () => view

/** loadPG fetches the view, which only the simulator needs. From then on, the static site works without its server. */
export function loadPG() {
  const styles = ['pgview/pgview.css', 'lessons/pgstory.css', 'lessons/pictures/pgboard.css', 'raftview/raftview.css'].map(href => new Promise((onload, reject) => {
    const onerror = () => reject(new Error(`${href} cannot be loaded: reload this page`))
    document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href, onload, onerror }))
  }))
  return Promise.all([import('./pgview.js').catch(unreachable), ...styles])
}

/**
 * openPG opens the view. It reports errors in the status line.
 * @param {Page} page
 * @param {Target} target
 */
export async function openPG(page, target) {
  closePG()
  const own = { serial, starts: page.source.run?.().starts }
  const isWanted = () => own.serial === serial && own.starts === page.source.run?.().starts
  page.playing = false
  try {
    const { View } = await import('./pgview.js')
    if (!isWanted()) return
    const opened = await View.load(page, target)
    if (!isWanted()) return await opened.abandon()
    view = opened
    view.mount()
  } catch (error) {
    if (!isWanted()) return
    page.showsAll = true // a story hides the status line
    page.report('error', `Cannot follow the PG: ${messageOf(error)}`)
  }
}

export function closePG() {
  const closing = view
  serial++
  view = null
  closing?.close()
}

/**
 * openLinkedPG opens the view if the URL or its lesson asks for that.
 * @param {Page} page
 */
export function openLinkedPG(page) {
  const link = asked()
  const run = page.source.run?.()
  if (!run) return
  const isAsked = ['follow', 'object', 'steps'].some(name => link.has(name))
  starts = run.starts
  const [, pool, object] = /^([^/]*)\/?(.*)$/s.exec(link.get('object') ?? '') ?? []
  if (link.has('object') && !object) page.notices.push(`The URL has object=${pool}, which is not POOL/NAME.`)
  else if (isAsked) openPG(page, { pg: link.get('follow') || (object ? '' : '1.0'), pool, object, link })
  else openLesson(page, link)
}

/**
 * syncPG is called for each redraw. A restart closes the view, unless the lesson is about it.
 * @param {Page} page
 */
export function syncPG(page) {
  const run = page.source.run?.()
  if (!run || starts < 0 || run.starts === starts) return view?.sync()
  starts = run.starts
  openLesson(page)
}

/**
 * openLesson tells the lesson's story. If all controls are wanted instead, a story about one PG starts in free play.
 * @param {Page} page
 * @param {URLSearchParams} [link]
 */
function openLesson(page, link) {
  const { name, follows } = lessonOf(page) ?? {}
  if (isTelling(page)) openPG(page, { pg: '1.0', followsAll: follows === 'all', story: name })
  else if (follows === 'one') openPG(page, { pg: '1.0', link })
  else closePG()
}

/**
 * followButton renders the button that opens the view, in the simulator only.
 * @param {Page} page
 * @param {Target} target
 */
export const followButton = (page, target) => page.source.drive &&
  h('p', { key: 'follow' }, h('button', { class: 'plain', onclick: () => openPG(page, target) }, 'Follow messages'))
