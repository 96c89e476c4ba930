// Renders the advice of health checks, with each command as a button that copies it.
import { h } from './dom.js'

// A command ends at the first word that continues the sentence.
const command = /\bzeph(?: (?!(?:shows|repairs|restores|removes|finds|and|for|then|or|to|if|is|from)\b)[\w.=/-]+)+/g

/**
 * advice renders one suggested step of a health check.
 * @param {string} text
 * @param {Record<string, string>} names what placeholders such as PG stand for
 */
export function advice(text, names) {
  /** @type {import('./dom.js').Child[]} */
  const parts = []
  let end = 0
  for (const match of text.matchAll(command)) {
    const whole = match[0].replace(/\b(?:PG|OSD)\b/g, word => names[word] ?? word)
    parts.push(text.slice(end, match.index), copyButton(whole))
    end = match.index + match[0].length
  }
  return h('li', {}, ...parts, text.slice(end))
}

/** @param {string} text */
const copyButton = text => h('button', {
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
