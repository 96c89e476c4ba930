// Terms of the glossary in a lesson's text. A text marks one with double square brackets around it. If the words differ
// from the term, they come first, followed by a vertical bar and the term.
import { h } from './dom.js'
import { glossary } from './glossary.js'

const marked = /\[\[(?:([\w ]+)\|)?([\w ]+)\]\]/g

/** @type {Map<string, boolean>} whether the student has opened or closed a definition, by paragraph and term */
const toggled = new Map()

/**
 * termsIn returns the terms that a text marks.
 * @param {string} text
 */
export const termsIn = text => [...text.matchAll(marked)].map(match => match[2])

/**
 * explained renders a paragraph, followed by the definitions of its new terms. Any term opens or closes its definition.
 * @param {import('./page.js').Page} page
 * @param {string} text
 * @param {Set<string>} known the terms that earlier paragraphs have explained
 * @returns {import('./dom.js').Child[]}
 */
export function explained(page, text, known) {
  const isOpen = (/** @type {string} */ term) => toggled.get(text + term) ?? !known.has(term)
  const parts = text.split(marked) // in threes: plain text, the words, the term
  const words = parts.map((part, i) => {
    if (i % 3 === 0) return part
    return i % 3 === 2 && h('button', { class: 'term', title: glossary[part], 'aria-expanded': String(isOpen(part)), onclick: () => {
      toggled.set(text + part, !isOpen(part))
      page.changed()
    } }, parts[i - 1] ?? part)
  })
  return [h('p', {}, ...words), ...termsIn(text).filter(isOpen).map(term => h('p', { class: 'definition' }, glossary[term]))]
}
