// The left half of the Raft view: each monitor's role, term and vote, above the end of its log.
import { h } from '../shared/dom.js'
import { actionGrid, faultsOf } from '../dashboard/faults.js'
import { count } from '../shared/words.js'

/** @typedef {import('./raftview.js').View} View */

/**
 * monitors renders a card for each monitor, and their logs side by side.
 * @param {View} view
 * @param {RaftView} raft
 */
export function monitors(view, raft) {
  return [
    h('ul', { class: 'raft-mons' }, ...raft.mons.map(mon => card(view, mon))),
    h('div', { class: 'raft-log', tabindex: 0, role: 'region', 'aria-label': 'the end of the log' }, logTable(raft, view)),
    h('p', { class: 'raft-hint' }, 'The newest entry is at the top. Click a change to follow it. A query such as zeph status appends a read barrier, but watching does not.'),
  ]
}

/**
 * logTable renders the monitors' logs side by side, with the newest entry at the top.
 * @param {RaftView} raft
 * @param {View} [view] in which a click on an entry shows its steps
 */
export function logTable(raft, view) {
  const headings = ['entry', 'term', 'what it does', ...raft.mons.map(mon => `mon.${mon.name}`)]
  return h('table', {},
    h('thead', {}, h('tr', {}, ...headings.map(text => h('th', {}, text)))),
    h('tbody', {}, ...joinBarriers(raft.log).map(lines => logRow(view, raft, lines)).reverse()))
}

/**
 * stoppageOf returns the state of a monitor's process, such as paused, or '' unless it is known not to run.
 * @param {import('../shared/page.js').Page} page
 * @param {string} mon such as a
 */
export const stoppageOf = (page, mon) => page.moment.frame.daemons?.find(d => d.name === `mon.${mon}` && d.state !== 'runs')?.state ?? ''

/**
 * @param {View} view
 * @param {RaftMonitor} mon
 */
function card({ page }, { name: id, contact, why, state }) {
  const name = `mon.${id}`
  const stoppage = stoppageOf(page, id)
  const details = state
    ? [
      `term ${state.term}${state.leader && state.leader !== id ? `, follows mon.${state.leader}` : ''}`,
      state.voted_for ? `voted for ${state.voted_for === id ? 'itself' : `mon.${state.voted_for}`} in term ${state.vote_term}` : 'has never voted',
      state.disk_hung ? 'silent: its disk is hung or full' : `committed ${state.commit_index}, applied ${state.applied_index}`,
    ]
    : [stoppage ? `its process is ${stoppage}` : why]
  return h('li', { key: id, 'data-mon': id, 'data-role': state?.role ?? contact },
    h('h2', {}, name, h('span', {}, state?.role ?? contact)),
    h('div', { class: 'raft-details' }, ...details.map(text => h('p', {}, text))),
    actionGrid(page, faultsOf(page, { name, daemons: [name] })))
}

/**
 * joinBarriers groups the lines into rows. The server splits a run of barriers where the monitors differ, which changes
 * with every query, so the parts share a row to keep the table still.
 * @param {RaftLine[]} log
 */
function joinBarriers(log) {
  /** @type {RaftLine[][]} */
  const rows = []
  for (const line of log) {
    const row = rows.at(-1)
    if (row && line.kind === 'barrier' && row[0].kind === 'barrier' && row[0].term === line.term) row.push(line)
    else rows.push([line])
  }
  return rows
}

/**
 * @param {View | undefined} view
 * @param {RaftView} raft
 * @param {RaftLine[]} lines one entry, or the parts of a run of barriers
 */
function logRow(view, raft, lines) {
  const { index, term, kind } = lines[0]
  const last = lines[lines.length - 1].last_index
  const text = kind === 'barrier' ? count(last - index + 1, 'read barrier') : lines[0].text
  const story = kind === 'no-op' ? raft.elections.find(s => s.term === term) : raft.changes.find(s => s.index === index && s.term === term)
  const isChosen = story !== undefined && story.title === view?.chosen?.story.title
  return h('tr', { key: `${index} ${term}`, class: `t${term % 3}`, 'data-kind': kind },
    h('td', {}, last > index ? `${index}–${last}` : String(index)),
    h('td', {}, String(term)),
    h('td', {}, view && story ? h('button', { 'aria-pressed': String(isChosen), onclick: () => view.choose(story, 0) }, text) : text),
    ...raft.mons.map(mon => h('td', {}, progress(mon, lines))))
}

/**
 * progress renders how far the entries of a row have come on a monitor. Of a run of barriers, it names the least.
 * @param {RaftMonitor} mon
 * @param {RaftLine[]} lines
 */
function progress(mon, lines) {
  if (!mon.state) return '?'
  const held = lines.filter(line => Object.hasOwn(line.on, mon.name))
  const end = held.at(-1)
  if (!end) return '–'
  const stage = end.on[mon.name]
  return h('span', { class: `raft-entry ${stage}` }, end === lines.at(-1) ? stage : `up to ${end.last_index}`)
}
