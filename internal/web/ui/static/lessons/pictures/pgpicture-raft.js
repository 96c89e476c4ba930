// The picture of Raft: the Raft view's diagram and logs, drawn from a recording of real monitors instead of the run.
import { h } from '../../shared/dom.js'
import { chip, headcount, part } from './pgpicture.js'
import { facts, frames } from '../raftframes.js'
import { logTable } from '../../raftview/raftlogs.js'
import { diagram } from '../../raftview/raftstage.js'

/** @typedef {import('../raftframes.js').RaftFrame} RaftFrame */

/** @param {RaftStep} step */
const isMessage = step => step.to !== undefined || step.from !== undefined

/** @param {RaftFrame} frame */
function board(frame) {
  const { view, steps } = frame
  const all = Object.values(frames)
  const previous = all[all.indexOf(frame) - 1] ?? frame
  const actors = view.mons.map(({ name, state }, i) => ({
    name,
    role: state?.role,
    term: [...new Set([previous.view.mons[i].state?.term, state?.term])].join('→'),
    badge: steps.find(step => step.mon === name && !isMessage(step))?.label,
  }))
  const label = [...actors.map(({ name, role, term }) => `mon.${name}: ${role} in term ${term}`), ...steps.map(step => step.text)]
  return [
    h('div', { class: 'pg-raft', role: 'img', 'aria-label': label.join('; ') },
      diagram(actors, steps.filter(isMessage), { height: 320, radius: 44 })),
    h('p', { class: 'pg-key' }, chip('Recorded from the real hashicorp/raft', 'plain')),
  ]
}

/**
 * simplified names only the entries that the story is about, and does not tell applied from committed ones.
 * @param {RaftLine} line
 * @returns {RaftLine}
 */
function simplified(line) {
  const { change, laterChange } = facts
  const on = Object.fromEntries(Object.entries(line.on).map(([name, stage]) => [name, stage === 'applied' ? 'committed' : stage]))
  if (line.index === change.index || line.index === laterChange.index) return { ...line, on }
  return { ...line, on, kind: 'other', text: line.index < Number(change.index) ? 'earlier' : 'housekeeping' }
}

/** @param {RaftView} view */
const logs = view => part('The ends of the monitors’ logs',
  h('div', { class: 'raft-log' }, logTable({ ...view, log: view.log.map(simplified) })))

/** @param {RaftFrame} frame */
function majority({ view: { mons }, tally }) {
  if (!tally) return null
  // A dead monitor comes last, because it will not be the one that completes the majority.
  const isDead = (/** @type {RaftMonitor} */ mon) => Number(mon.state?.role === 'dead')
  const members = mons.toSorted((a, b) => isDead(a) - isDead(b))
    .map(({ name }) => ({ name: `mon.${name}`, works: tally.names.includes(name) }))
  const needed = Math.floor(mons.length / 2) + 1
  return part(tally.title, headcount(members, needed, `a majority needs ${needed}`, 'so far'))
}

const exercises = () => part('Two exercises on a live cluster',
  h('a', { id: 'raft-exercises', href: 'raft.html', target: '_blank' }, 'Pause the leader, and take away the majority'))

/** @type {import('./pgpicture.js').Picture} */
export const raftPicture = {
  isRecorded: true,
  board: m => board(frames[m.shows]),
  figure: ({ shows }) => [shows === 'exercises' ? exercises() : majority(frames[shows]), logs(frames[shows].view)],
}
