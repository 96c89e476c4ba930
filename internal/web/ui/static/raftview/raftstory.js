// The right half of the Raft view: one election or one change, step by step.
import { h } from '../shared/dom.js'
import { stoppageOf } from './raftlogs.js'
import { diagram, tones } from './raftstage.js'

/** @typedef {import('./raftview.js').View} View */

/**
 * stories renders the list of elections, and the story that is shown.
 * @param {View} view
 * @param {RaftView} raft
 */
export function stories(view, raft) {
  if (!view.shown) return [h('h2', {}, 'Elections'), h('p', { class: 'raft-hint' }, 'No monitor that replies has recorded an election.')]
  const { story, at } = view.shown
  const isLast = at === story.steps.length - 1
  return [
    h('div', { class: 'raft-terms', role: 'group', 'aria-label': 'elections' },
      h('button', { class: 'plain', 'aria-pressed': String(!view.chosen), onclick: () => view.followNewest() }, 'Newest election'),
      ...raft.elections.toReversed().map(s => h('button', {
        key: String(s.term), class: 'plain', title: s.title, onclick: () => view.choose(s, 0),
        'aria-pressed': String(view.chosen !== null && !story.index && story.term === s.term),
      }, `term ${s.term}`))),
    h('h2', {}, story.title),
    stage(view.page, raft, story.steps, at),
    h('p', { class: 'raft-caption' }, story.steps[at]?.text),
    h('div', { class: 'raft-controls' },
      h('button', { class: 'plain', 'aria-disabled': at === 0 && 'true', onclick: () => view.choose(story, 0) }, 'First'),
      h('button', { class: 'plain', 'aria-disabled': at === 0 && 'true', onclick: () => view.move(-1) }, 'Previous'),
      h('button', { class: 'plain', 'aria-disabled': isLast && 'true', onclick: () => view.move(1) }, 'Next'),
      h('span', {}, `step ${at + 1} of ${story.steps.length}`)),
    h('ol', { class: 'raft-steps' }, ...story.steps.map((step, i) => h('li', { class: i > at ? 'later' : '' },
      h('button', { class: tones[step.kind], 'aria-current': i === at && 'step', onclick: () => view.choose(story, i) }, step.text)))),
    h('p', { class: 'raft-hint' }, 'Independent steps may have happened in another order.'),
  ]
}

/**
 * stage draws the monitors in their roles after a step, and that step's messages. A monitor's steps are missing while it
 * does not reply, so it is drawn with the reason for that instead.
 * @param {import('../shared/page.js').Page} page
 * @param {RaftView} raft
 * @param {RaftStep[]} steps
 * @param {number} at
 */
function stage(page, { mons }, steps, at) {
  const actors = mons.map(({ name, state, contact }) => {
    const absence = state ? '' : stoppageOf(page, name) || contact
    if (!steps.some(step => step.mon === name)) return { name, role: absence || 'no record' }
    const changes = (/** @type {RaftStep} */ step) => step.mon === name && step.role
    const role = steps.slice(0, at + 1).findLast(changes)?.role ?? steps.find(changes)?.was
    return { name, role, acts: steps[at]?.mon === name, badge: absence && `${absence} now` }
  })
  return diagram(actors, steps.slice(at, at + 1), { height: 190, radius: 33 })
}
