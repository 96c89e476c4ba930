// The box in which the PG view tells a story: the chapter's text, the prediction, and the way on.
import { h } from '../shared/dom.js'
import { pathOf } from './lessonmenu.js'
import { answer, options } from './prediction.js'
import { classes } from '../pgview/pgwords.js'
import { explained } from './terms.js'

/** @typedef {import('./pgteller.js').Teller} Teller */

/** @param {Teller} teller */
export function storyBox(teller) {
  const { story, at, isWaiting, isAsking, isClosing, view, caption } = teller
  const dots = story.chapters.map((_, i) => h('i', { class: classes(i <= at && 'reached') }))
  const isSettled = isWaiting && !isClosing && teller.chapter.prediction === 'answers'
  return h('div', { key: 'story', class: classes('pg-story', isWaiting && 'waiting', isClosing && 'closing') },
    h('div', { class: 'pg-chapter' },
      h('h2', {}, caption.title),
      h('span', { class: 'pg-dots', 'aria-hidden': 'true' }, ...dots),
      h('small', {}, `${at + 1} of ${story.chapters.length}`)),
    h('div', { class: 'pg-text' }, ...explained(view.page, caption.text)),
    view.notice !== '' && h('p', { key: 'notice', class: 'pg-notice', role: 'alert' }, view.notice),
    isAsking
      ? h('div', { key: 'question', class: 'pg-question' },
        ...options(story.prediction, option => teller.predict(option)),
        at > 0 && h('button', { id: 'story-back', class: 'plain', onclick: () => teller.back() }, 'Back'))
      : h('div', { key: 'buttons', class: 'pg-buttons' }, isSettled && answer(teller.prediction, teller.guess), ...buttons(teller)))
}

/** @param {Teller} teller */
function buttons(teller) {
  const { at, isClosing, menu } = teller
  const back = h('button', { key: 'back', id: 'story-back', class: 'plain', disabled: at === 0, onclick: () => teller.back() }, 'Back')
  const go = { key: 'continue', id: 'story-continue', class: 'go', 'data-once': true, 'aria-busy': teller.isWorking && 'true' }
  if (!isClosing) return [back, h('button', { ...go, onclick: () => teller.proceed() }, 'Continue')]
  const endsPath = teller.lesson === pathOf(menu.lessons).at(-1)
  return [
    back,
    h('button', { key: 'controls', id: 'story-controls', class: 'plain', onclick: () => teller.skip() }, 'Take the controls'),
    h('button', { ...go, onclick: () => menu.go(menu.at + 1) }, endsPath ? 'Further scenarios' : 'Next lesson'),
  ]
}
