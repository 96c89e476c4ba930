// The question that a lesson asks before it shows the answer.
import { h } from '../shared/dom.js'

/**
 * @typedef {{question: string, options: string[]}} Question
 * @typedef {Question & {right: number}} Prediction
 */

const unsure = 'I don’t know'

/**
 * options renders the question and its possible answers. The group takes the focus, and not its first button, so that
 * pressing Enter once too often does not answer it.
 * @param {Question} prediction
 * @param {(option: number) => unknown} choose gets -1 for "I don't know"
 */
export function options(prediction, choose) {
  const option = (/** @type {string} */ text, /** @type {number} */ i) =>
    h('button', { class: 'plain', onclick: () => choose(i) }, text)
  return [
    h('p', { id: 'question' }, prediction.question),
    h('div', { class: 'options', role: 'group', tabindex: -1, 'aria-labelledby': 'question' },
      ...prediction.options.map(option), option(unsure, -1)),
  ]
}

/**
 * verdictOn compares the student's guess with what has happened.
 * @param {Prediction} prediction
 * @param {number | null} guess
 */
export function verdictOn({ options, right }, guess) {
  if (guess === right) return `You predicted correctly: ${options[right]}.`
  const said = options[guess ?? -1]
  return `${said ? `You predicted: ${said}. ` : ''}The answer: ${options[right]}.`
}

/**
 * @param {Prediction} prediction
 * @param {number | null} guess
 */
export const answer = (prediction, guess) =>
  h('p', { key: 'answer', class: guess === prediction.right ? 'answer right' : 'answer' }, verdictOn(prediction, guess))
