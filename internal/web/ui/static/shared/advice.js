// Renders the advice of health checks, with each command as a button that copies it.
import { h } from './dom.js'

/**
 * advice renders one suggested step of a health check. Only a command that the check has as a value gets a button,
 * because a sentence does not show where a command with a user's names in it ends.
 * @param {Check} check
 * @param {number} step
 */
export function advice({ next, commands = [] }, step) {
  /** @type {import('./dom.js').Child[]} */
  const parts = []
  let rest = next[step]
  // Search from the end, because a name earlier in the sentence may look like the command.
  for (const { text } of commands.filter(command => command.step === step).reverse()) {
    const at = rest.lastIndexOf(text)
    if (at < 0) continue
    parts.unshift(copyButton(text), rest.slice(at + text.length))
    rest = rest.slice(0, at)
  }
  return h('li', {}, rest, ...parts)
}

/**
 * copyButton renders a command as a button that copies it.
 * @param {string} text
 */
export const copyButton = text => h('button', {
  class: 'command', title: 'copy', onclick: async (/** @type {MouseEvent} */ event) => {
    const button = /** @type {HTMLElement} */ (event.currentTarget)
    const copied = await copy(text)
    button.classList.add(copied ? 'copied' : 'refused')
    setTimeout(() => button.classList.remove('copied', 'refused'), 1500)
  },
}, text)

/**
 * copy copies text to the clipboard and reports whether the browser allowed it.
 * @param {string} text
 */
export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text)
    return true
  } catch {
    return false
  }
}
