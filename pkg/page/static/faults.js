// Buttons that take a scenario step, such as killing an OSD.
import { closeDialog, openDialog } from './dialog.js'
import { h } from './dom.js'

/**
 * @typedef {import('./page.js').Page} Page
 *
 * Fault is a button. If it moves data, `question` explains what will move, and the user must confirm.
 * @typedef {{label: string, step: Step, mends?: boolean, question?: string}} Fault
 */

const lasts = 20e9 // nanoseconds until a disk fault clears

/**
 * faultsOf returns what can be done to a daemon in its current state.
 * @param {string} name such as osd.3
 * @param {Daemon | undefined} process
 * @param {boolean} runs
 * @returns {Fault[]}
 */
export function faultsOf(name, process, runs) {
  const on = name
  const paused = process?.state === 'paused' || process?.state === 'hung'
  if (paused) return [{ label: 'Resume', step: { do: 'resume', on }, mends: true }, { label: 'Kill', step: { do: 'kill', on } }]
  if (!runs) return [{ label: 'Start', step: { do: 'start', on }, mends: true }]
  /** @type {Fault[]} */
  const faults = [
    { label: 'Kill', step: { do: 'kill', on } },
    { label: 'Pause', step: { do: 'pause', on } },
    process?.cut_from?.length ? { label: 'Heal links', step: { do: 'heal' }, mends: true } : { label: 'Cut off', step: { do: 'cut', on } },
  ]
  if (!name.startsWith('osd.')) return faults
  return [...faults,
    { label: 'Slow disk', step: { do: 'slow', on, by: 300e6, for: lasts } },
    { label: 'Hang disk', step: { do: 'stick', on, for: lasts } },
    { label: 'Corrupt a block', step: { do: 'rot', on } }]
}

/**
 * faultButtons renders buttons for the available steps. One that needs a missing tool is disabled and says why.
 * @param {Page} page
 * @param {Fault[]} faults
 */
export function faultButtons(page, faults) {
  const { verbs = [], cannot = {} } = page.about
  const offered = faults.filter(({ step }) => verbs.includes(step.do) || step.do in cannot)
  if (!page.source.act || offered.length === 0) return null
  return h('div', { class: 'faults' }, ...offered.map(({ label, step, mends, question }) => {
    const why = verbs.includes(step.do) ? '' : cannot[step.do]
    return h('button', { key: `${label} ${step.on}`, class: mends ? 'mends' : '', title: why, 'aria-disabled': why ? 'true' : null, onclick: () => why ? page.refuse(`${label}: ${why}`) : question ? ask(page, label, question, step) : page.act(step) }, label)
  }))
}

/**
 * ask asks the user to confirm a step.
 * @param {Page} page
 * @param {string} label
 * @param {string} question
 * @param {Step} step
 */
function ask(page, label, question, step) {
  openDialog(`${label}: ${step.on}`, h('p', {}, question), h('button', { class: 'plain', onclick: () => {
    closeDialog()
    page.act(step)
  } }, label))
}
