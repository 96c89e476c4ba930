// The lesson beside the map: its text or steps, and the way to the other lessons.
import { showsShares } from './card.js'
import { $, draw, h } from './dom.js'
import { hasLargeCards } from './map.js'
import { explained, termsIn } from './terms.js'
import { sentence } from './words.js'

/**
 * @typedef {import('./page.js').Page} Page
 * @typedef {import('./dom.js').Child} Child
 * @typedef {import('./progress.js').Progress} Progress
 * @typedef {import('./progress.js').Text} Text
 * @typedef {import('./progress.js').Facts} Facts
 *
 * Shown is what a source wants to say beside the map.
 * @typedef {object} Shown
 * @property {string} title
 * @property {string[]} paragraphs
 * @property {string[]} look
 * @property {boolean} shares see course.js
 * @property {Progress | null} [progress] set if the lesson is guided
 * @property {Menu} [menu]
 *
 * @typedef {{lessons: import('./course.js').Lesson[], at: number, go: (index: number) => void}} Menu
 */

/** what the previous render showed, in order to scroll to what is new */
const drawn = { title: '', ticks: 0, guessed: false }

/** @param {Page} page */
export function drawLesson(page) {
  const lesson = page.source.lesson?.()
  const box = $('lesson')
  box.hidden = !lesson
  if (!lesson) return
  const { title, paragraphs, look, progress, menu } = lesson
  progress?.update(page)
  document.body.classList.toggle('basic', Boolean(progress?.guide.basic))
  const focused = box.contains(document.activeElement)
  const hasBars = menu && showsShares(page) && hasLargeCards(page)
  draw(box,
    menu && picker(menu),
    h('div', { key: 'text', class: 'text', tabindex: 0, role: 'group', 'aria-labelledby': 'lesson-title' },
      h('h2', { id: 'lesson-title' }, title),
      ...progress ? guided(page, progress) : paragraphs.map(text => h('p', {}, sentence(text))),
      (!progress || (progress.finished && progress.answered)) && notes(look, Boolean(progress)),
      hasBars && h('p', { class: 'definition' }, 'The thick bar on an OSD compares its data with its fair share, ' +
        'which is the mark in the middle. Placement is pseudo-random, so some difference is normal.')),
    menu && neighbors(menu, Boolean(progress?.finished)))
  if (focused && document.activeElement === document.body) /** @type {HTMLElement} */ (box.querySelector('.text')).focus({ preventScroll: true })
  scrollToNews(box, title, progress)
}

/**
 * scrollToNews shows the start of a new lesson, or the step that has become the current one.
 * @param {HTMLElement} box
 * @param {string} title
 * @param {Progress | null} [progress]
 */
function scrollToNews(box, title, progress) {
  const ticks = progress?.ticks.length ?? 0
  const guessed = typeof progress?.guess === 'number'
  const text = /** @type {HTMLElement} */ (box.querySelector('.text'))
  if (title !== drawn.title) {
    text.scrollTop = 0
    if (drawn.title) box.scrollIntoView({ block: 'nearest' })
  } else if (ticks !== drawn.ticks || guessed !== drawn.guessed) {
    const news = text.querySelector('.current') ?? text.querySelector('.steps-list > :last-child')
    text.scrollTop += Math.max(0, (news?.getBoundingClientRect().bottom ?? 0) - text.getBoundingClientRect().bottom + 8)
    // On a phone, only the first lesson also scrolls the page. In the others, the student is watching the map.
    if (progress?.guide.basic) box.scrollIntoView({ block: 'nearest' })
    if (ticks > drawn.ticks) $('said').textContent = `Step done: ${progress?.guide.steps[ticks - 1].title}`
  }
  Object.assign(drawn, { title, ticks, guessed })
}

/**
 * picker renders the menu of all lessons. The select element is invisible, on top of a label that fits the column.
 * @param {Menu} menu
 */
function picker({ lessons, at, go }) {
  const onchange = (/** @type {Event} */ event) => {
    const { value } = /** @type {HTMLSelectElement} */ (event.target)
    if (value === 'why') location.assign('why.html')
    else go(Number(value))
  }
  const groups = lessons.flatMap((lesson, i) => lesson.group === lessons[i - 1]?.group ? [] : [i])
  return h('div', { key: 'picker', class: 'picker' },
    h('span', { 'aria-hidden': 'true' }, `Lesson ${at + 1} of ${lessons.length}`, h('b', {}, 'All lessons ▾')),
    h('select', { 'aria-label': 'lesson', value: String(at), onchange },
      ...groups.map((first, g) => h('optgroup', { label: lessons[first].group }, ...lessons.slice(first, groups[g + 1]).map((lesson, i) =>
        h('option', { value: String(first + i), selected: first + i === at, 'data-lesson': lesson.name }, `${first + i + 1}. ${lesson.title}`)))),
      h('option', { value: 'why' }, 'Why does Ceph need…')))
}

/**
 * neighbors renders the buttons for the previous and the next lesson. The recorded lessons follow the last one.
 * @param {Menu} menu
 * @param {boolean} finished
 */
function neighbors({ lessons, at, go }, finished) {
  const next = lessons[at + 1]
  return h('nav', { key: 'nav', 'aria-label': 'lessons' },
    at > 0 && h('button', { key: 'previous', id: 'previous-lesson', class: 'plain', title: lessons[at - 1].title, onclick: () => go(at - 1) }, 'Previous'),
    h('button', { key: 'next', id: 'next-lesson', class: finished ? 'go' : 'plain', onclick: () => next ? go(at + 1) : location.assign('why.html') },
      `Next lesson: ${next?.title ?? 'Why does Ceph need…'}`))
}

/**
 * notes renders the things to watch for. A guided lesson has them at its end, because they give the answer away.
 * @param {string[]} look
 * @param {boolean} guided
 */
const notes = (look, guided) => look.length > 0 && h('div', { key: 'notes' },
  guided && h('h3', {}, 'More to look at'), h('ul', { class: 'look' }, ...look.map(text => h('li', {}, sentence(text)))))

/**
 * @param {Text} text
 * @param {Facts} facts
 */
const wordsOf = (text, facts) => typeof text === 'string' ? text : text(facts)

/**
 * guided renders the steps. Those after the prediction show only their titles until the student has made it.
 * @param {Page} page
 * @param {Progress} progress
 * @returns {Child[]}
 */
function guided(page, progress) {
  const { guide: { intro, steps, prediction }, ticks, guess } = progress
  /** @type {Set<string>} */
  const known = new Set()
  const learn = (/** @type {string} */ words) => termsIn(words).forEach(term => known.add(term))
  const paragraph = (/** @type {Text} */ text, /** @type {Facts} */ facts) => {
    const words = wordsOf(text, facts)
    const parts = explained(page, words, known)
    learn(words)
    return parts
  }
  const head = paragraph(intro, {})
  const asking = guess === null && ticks.length >= prediction.before
  // Ticks can follow each other faster than anyone reads, so results stay open until the student has acted again.
  const lastPressed = steps.findLastIndex((step, i) => step.button && i < ticks.length)
  const items = steps.flatMap((step, i) => {
    const before = i === prediction.before ? [question(page, progress, asking)] : []
    const isDone = i < ticks.length
    if (i > ticks.length || (asking && i >= prediction.before)) return [...before, item(step.title, isDone ? 'done' : 'later', false, [])]
    if (!isDone) {
      const button = step.button?.(progress.facts, page)
      const body = [...paragraph(step.text, progress.facts), button && h('button', { key: 'go', class: 'go', onclick: button.press }, button.label)]
      return [...before, item(step.title, 'current', true, body)]
    }
    if (step.button) learn(wordsOf(step.text, ticks[i].facts)) // the student has read it before pressing the button
    const showsAnswer = i === prediction.shownBy
    return [...before, item(step.title, 'done', i >= lastPressed || showsAnswer, [...paragraph(step.result, ticks[i].facts), showsAnswer && answer(progress)])]
  })
  return [...head, h('ol', { key: `steps ${progress.guide.name}`, class: 'steps-list' }, ...items)]
}

/**
 * item renders a step, which the student can fold and unfold if it has a body.
 * @param {string} title
 * @param {'done' | 'current' | 'later'} state
 * @param {boolean} open
 * @param {Child[]} body
 */
function item(title, state, open, body) {
  const label = [title, state === 'done' && h('span', { class: 'unseen' }, ', done')]
  return h('li', { key: title, class: state, 'aria-current': state === 'current' && 'step' },
    body.length > 0 ? h('details', { key: state, open }, h('summary', {}, ...label), ...body) : h('span', {}, ...label))
}

/**
 * question renders the prediction.
 * @param {Page} page
 * @param {Progress} progress
 * @param {boolean} asking
 */
function question(page, progress, asking) {
  const { guide: { prediction }, guess } = progress
  const title = 'Make a prediction'
  if (guess !== null) return item(title, 'done', false, [h('p', {}, prediction.question), h('p', {}, `You said: ${prediction.options[guess] ?? 'I don’t know'}.`)])
  if (!asking) return item(title, 'later', false, [])
  const option = (/** @type {string} */ text, /** @type {number} */ i) => h('button', { class: 'plain', onclick: () => progress.predict(page, i) }, text)
  return item(title, 'current', true, [
    h('p', { id: 'question' }, prediction.question),
    h('div', { class: 'options', role: 'group', 'aria-labelledby': 'question' }, ...prediction.options.map(option), option('I don’t know', -1)),
  ])
}

/**
 * answer compares the student's prediction with what happened.
 * @param {Progress} progress
 */
function answer({ guide: { prediction: { options, right } }, guess }) {
  if (guess === right) return h('p', { class: 'answer right' }, `You predicted correctly: ${options[right]}.`)
  const said = options[guess ?? -1]
  return h('p', { class: 'answer' }, said && `You predicted: ${said}. `, `The answer: ${options[right]}.`)
}
