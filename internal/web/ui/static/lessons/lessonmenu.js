// The ways from a lesson to the others: the menu, Previous and Next, restarting, and starting over.
import { isDone, isStory } from './course.js'
import { closeDialog, openDialog } from '../shared/dialog.js'
import { h } from '../shared/dom.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('./course.js').Lesson} Lesson
 *
 * @typedef {object} Menu
 * @property {Lesson[]} lessons
 * @property {number} at the index of the lesson that is shown
 * @property {(index: number) => void} go
 * @property {() => void} restart takes the lesson back to its start
 * @property {() => void} startOver forgets all progress, and opens the first lesson
 */

/** the recorded lessons, which follow the last scenario */
const recorded = { title: 'Why does Ceph need…', address: 'why.html' }

/** @param {Lesson[]} lessons */
export const pathOf = lessons => lessons.filter(lesson => lesson.number > 0)

/**
 * picker renders the menu of all lessons. The select element is invisible, on top of a label that fits the column.
 * @param {Menu} menu
 */
export function picker(menu) {
  const { lessons, at, go } = menu
  const onchange = (/** @type {Event} */ event) => {
    const { value } = /** @type {HTMLSelectElement} */ (event.target)
    if (value === 'why') location.assign(recorded.address)
    else go(Number(value))
  }
  const path = pathOf(lessons)
  const { number } = lessons[at]
  const place = number > 0 ? `Lesson ${number} of ${path.length}` : 'Further scenario'
  const marks = path.map(lesson => h('i', { class: markOf(lesson, lessons[at]) }, isDone(lesson) && '✓'))
  return h('div', { key: 'picker', class: 'picker' },
    h('span', { 'aria-hidden': 'true' }, place, h('b', {}, 'All lessons ▾')),
    h('div', { class: 'marks', 'aria-hidden': 'true' }, ...marks),
    h('select', { 'aria-label': 'lesson', value: String(at), onchange },
      ...groups(menu),
      h('option', { value: 'why' }, recorded.title)))
}

/**
 * @param {Lesson} lesson
 * @param {Lesson} shown
 */
function markOf(lesson, shown) {
  const classes = [isDone(lesson) && 'done', lesson === shown && 'here']
  return classes.filter(Boolean).join(' ')
}

/**
 * groups renders the menu's options under their headings.
 * @param {Menu} menu
 */
function groups({ lessons, at }) {
  /** @type {{label: string, options: import('../shared/dom.js').Part[]}[]} */
  const all = []
  lessons.forEach((lesson, i) => {
    if (lesson.group !== all.at(-1)?.label) all.push({ label: lesson.group, options: [] })
    const number = lesson.number > 0 ? `${lesson.number}. ` : ''
    const mark = isDone(lesson) ? ' (done)' : ''
    const props = { value: String(i), selected: i === at, 'data-lesson': lesson.name }
    all[all.length - 1].options.push(h('option', props, number + lesson.title + mark))
  })
  return all.map(({ label, options }) => h('optgroup', { label }, ...options))
}

/**
 * neighbors renders the buttons for the previous and the next lesson.
 * @param {Menu} menu
 * @param {boolean} finished
 */
export function neighbors({ lessons, at, go }, finished) {
  const previous = lessons[at - 1]
  const next = lessons[at + 1]
  const goOn = () => next ? go(at + 1) : location.assign(recorded.address)
  const kind = next?.number === 0 ? 'scenario' : 'lesson'
  const back = { key: 'previous', id: 'previous-lesson', class: 'plain', 'data-once': true, title: previous?.title }
  return h('nav', { key: 'nav', 'aria-label': 'lessons' },
    previous && h('button', { ...back, onclick: () => go(at - 1) }, 'Previous'),
    h('button', { key: 'next', id: 'next-lesson', class: finished ? 'go' : 'plain', 'data-once': true, onclick: goOn },
      `Next ${kind}: ${(next ?? recorded).title}`))
}

/**
 * extras renders the small buttons of a lesson that has a story.
 * @param {Page} page
 * @param {Menu} menu
 */
export function extras(page, menu) {
  if (!isStory(menu.lessons[menu.at])) return null
  const toggle = () => {
    if (page.showsAll) return menu.go(menu.at) // the story needs its own run back
    page.showsAll = true
    page.changed()
  }
  return h('div', { key: 'extras', class: 'extras' },
    h('button', { id: 'show-all', 'data-once': true, onclick: toggle }, page.showsAll ? 'Back to story' : 'Skip story'),
    h('button', { onclick: menu.restart }, 'Restart lesson'),
    menu.lessons.some(isDone) && h('button', { onclick: () => confirmStartOver(menu) }, 'Start over'))
}

/** @param {Menu} menu */
function confirmStartOver({ startOver }) {
  const onclick = () => {
    closeDialog()
    startOver()
  }
  openDialog('Start the course over?',
    h('p', {}, 'This browser will forget your predictions, and which lessons you have done.'),
    h('button', { class: 'plain confirm', onclick }, 'Forget my progress'))
}
