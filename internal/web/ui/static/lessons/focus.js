// A story hides the controls and panels that it does not need, through a class on the body; see pgstory.css.
import { isStory } from './course.js'

/** @typedef {import('../shared/page.js').Page} Page */

/**
 * lessonOf returns the simulator's current lesson.
 * @param {Page} page
 */
export function lessonOf(page) {
  const menu = page.source.lesson?.()?.menu
  return menu?.lessons[menu.at]
}

/**
 * isTelling reports whether a story is being told, or is about to be.
 * @param {Page} page
 */
export function isTelling(page) {
  const lesson = lessonOf(page)
  return lesson !== undefined && isStory(lesson) && !page.showsAll
}

/** @param {Page} page */
export function drawFocus(page) {
  document.body.classList.toggle('telling', isTelling(page))
}
