// Opens the view of the monitors' Raft. Only real monitors run Raft, so the simulator and recordings never load it.
import { asksForRaft } from '../shared/address.js'
import { unreachable } from '../sources/cluster.js'
import { h } from '../shared/dom.js'
import { messageOf } from '../shared/query.js'

/** @typedef {import('../shared/page.js').Page} Page */

/** @type {import('./raftview.js').View | null} */
let view = null

/** @param {Page} page */
async function openRaft(page) {
  try {
    const { View } = await import('./raftview.js').catch(unreachable)
    view ??= new View(page)
    view.open()
  } catch (error) {
    page.report('error', `Cannot show the monitors: ${messageOf(error)}`)
  }
}

/**
 * openLinkedRaft opens the view if the URL asks for that.
 * @param {Page} page
 */
export function openLinkedRaft(page) {
  if (page.isReal && asksForRaft()) openRaft(page)
}

/** drawRaft redraws the view, if it is open. */
export const drawRaft = () => view?.draw()

/**
 * raftButton renders the button that opens and closes the view.
 * @param {Page} page
 */
export const raftButton = page => page.isReal && h('button', {
  key: 'raft', id: 'raft', class: 'plain', title: "The monitors' elections and log", 'aria-pressed': String(Boolean(view?.isOpen)),
  onclick: () => view?.isOpen ? view.close() : openRaft(page),
}, 'Raft')
