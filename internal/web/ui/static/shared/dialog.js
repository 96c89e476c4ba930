// Modal dialogs.
import { copy } from './advice.js'
import { $, draw, h } from './dom.js'

/**
 * openDialog shows a title and some content until the user closes it.
 * @param {string} title
 * @param {import('./dom.js').Child[]} parts
 */
export function openDialog(title, ...parts) {
  const dialog = /** @type {HTMLDialogElement} */ ($('dialog'))
  draw(dialog, h('h2', { id: 'dialog-title' }, title), ...parts, h('button', { class: 'plain close', onclick: closeDialog }, 'close'))
  if (!dialog.open) dialog.showModal()
}

export function closeDialog() {
  /** @type {HTMLDialogElement} */ ($('dialog')).close()
}

/**
 * textToCopy renders text with a button that copies it.
 * @param {string} text
 */
export const textToCopy = text => h('div', { class: 'text' },
  h('pre', { tabindex: 0 }, text),
  h('button', { class: 'plain', onclick: async (/** @type {MouseEvent} */ event) => {
    const button = /** @type {HTMLElement} */ (event.currentTarget)
    button.textContent = await copy(text) ? 'copied' : 'blocked by the browser: select the text instead'
  } }, 'copy'))
