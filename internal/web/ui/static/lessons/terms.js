// Terms of the glossary in a lesson's text. A text marks one with double square brackets around it. If the words differ
// from the term, they come first, followed by a vertical bar and the term. Definitions mark their terms too.
import { h } from '../shared/dom.js'
import { glossary } from './glossary.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('../shared/dom.js').Child} Child
 */

const marked = /\[\[(?:([\w ]+)\|)?([\w ]+)\]\]/g

/** @type {Map<string, boolean>} whether the student has opened or closed a definition, by paragraph and term */
const toggled = new Map()

/**
 * termsIn returns the terms that a text marks, each once.
 * @param {string} text
 */
export const termsIn = text => [...new Set([...text.matchAll(marked)].map(match => match[2]))]

/**
 * unmarked returns a text without the marks around its terms.
 * @param {string} text
 */
export const unmarked = text => text.replace(marked, (_, words, term) => words ?? term)

/**
 * explained renders a paragraph, in which each term opens or closes its definition below.
 * @param {Page} page
 * @param {string} text
 * @param {string} [style] the paragraph's class
 * @returns {Child[]}
 */
export function explained(page, text, style) {
  const isOpen = (/** @type {string} */ term) => toggled.get(text + term) ?? false
  const button = (/** @type {string} */ term, /** @type {string} */ words) => {
    const onclick = () => {
      toggled.set(text + term, !isOpen(term))
      page.changed()
    }
    const title = unmarked(glossary[term])
    return h('button', { class: 'term', title, 'aria-expanded': String(isOpen(term)), onclick }, words)
  }
  /** @type {Child[]} */
  const parts = []
  let end = 0
  for (const match of text.matchAll(marked)) {
    const [whole, words, term] = match
    parts.push(text.slice(end, match.index))
    end = match.index + whole.length
    const punctuation = /^[.,:;]?/.exec(text.slice(end))?.[0] ?? '' // a line could break between it and a button
    parts.push(h('span', { class: 'unbroken' }, button(term, words ?? term), punctuation))
    end += punctuation.length
  }
  // This recursion ends because no definition is circular, which TestGlossary checks.
  const definitions = termsIn(text).filter(isOpen).flatMap(term => explained(page, glossary[term], 'definition'))
  return [h('p', { class: style }, ...parts, text.slice(end)), ...definitions]
}
