// The lesson beside the map, or above its story: its title, and its goal or explanation.
import { showsShares } from '../dashboard/card.js'
import { isStory } from './course.js'
import { $, draw, h } from '../shared/dom.js'
import { drawFocus, isTelling } from './focus.js'
import { extras, neighbors, picker } from './lessonmenu.js'
import { hasLargeCards } from '../dashboard/map.js'
import { recall } from './saved.js'
import { sentence } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('../shared/dom.js').Child} Child
 *
 * Shown is what a source wants to say beside the map.
 * @typedef {object} Shown
 * @property {string} title
 * @property {string[]} paragraphs
 * @property {string[]} look
 * @property {boolean} shares see course.js
 * @property {import('./lessonmenu.js').Menu} [menu]
 */

let drawnTitle = '' // of the previous render

/** @param {Page} page */
export function drawLesson(page) {
  const shown = page.source.lesson?.()
  const box = $('lesson')
  box.hidden = !shown
  if (!shown) return
  const { title, menu } = shown
  drawFocus(page)
  const hadFocus = box.contains(document.activeElement)
  draw(box,
    menu && picker(menu),
    h('div', { key: 'text', class: 'text', tabindex: 0, role: 'group', 'aria-labelledby': 'lesson-title' },
      h('h2', { id: 'lesson-title' }, title),
      ...textOf(page, shown)),
    menu && !isTelling(page) && neighbors(menu, isFinished(shown)),
    menu && extras(page, menu))
  if (hadFocus && document.activeElement === document.body) {
    const next = /** @type {HTMLElement} */ (box.querySelector('.go') ?? box.querySelector('.text'))
    next.focus({ preventScroll: true })
  }
  scrollToStart(box, title)
}

/** @param {Shown} shown */
function isFinished({ menu }) {
  const lesson = menu?.lessons[menu.at]
  return lesson !== undefined && isStory(lesson) && recall(lesson.name).isFinished
}

/**
 * @param {Page} page
 * @param {Shown} shown
 * @returns {Child[]}
 */
function textOf(page, shown) {
  const { menu } = shown
  const lesson = menu?.lessons[menu.at]
  if (!lesson || !isStory(lesson)) return explanation(page, shown)
  return [
    h('div', { key: 'goal', class: 'goal' }, h('p', {}, lesson.goal)),
    page.showsAll && notes(shown.look), // hints for free play
  ]
}

/**
 * explanation renders the text of a scenario or a recording.
 * @param {Page} page
 * @param {Shown} shown
 * @returns {Child[]}
 */
function explanation(page, { paragraphs, look, menu }) {
  const [first, ...rest] = paragraphs.map(text => h('p', {}, sentence(text)))
  const hasBars = menu && showsShares(page) && hasLargeCards(page)
  return [
    first,
    menu && h('button', { key: 'play', class: 'go', onclick: () => page.togglePlaying() }, page.playing ? 'Pause' : 'Play'),
    ...rest,
    look.length > 0 && notes(look),
    hasBars && h('p', { class: 'definition' }, 'The thick bar on an OSD compares its PGs with its fair share, ' +
      'which is the mark in the middle. Placement is pseudo-random, so some difference is normal.'),
  ]
}

/**
 * notes renders the things to watch for.
 * @param {string[]} look
 */
const notes = look => h('ul', { key: 'notes', class: 'look' }, ...look.map(text => h('li', {}, sentence(text))))

/**
 * scrollToStart shows the start of a new lesson.
 * @param {HTMLElement} box
 * @param {string} title
 */
function scrollToStart(box, title) {
  if (title === drawnTitle) return
  box.querySelector('.text')?.scrollTo(0, 0)
  if (drawnTitle) box.scrollIntoView({ block: 'nearest' })
  drawnTitle = title
}
