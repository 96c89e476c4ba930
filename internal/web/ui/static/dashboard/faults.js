// The actions on selected daemons: faults, and changes that move data to or from OSDs.
import { actionButtons } from './actions.js'
import { chosen, engineButtons, mayHaveStopped } from './compose.js'
import { h } from '../shared/dom.js'
import { targetOf } from './tree.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('./actions.js').Action} Action
 *
 * Target is a daemon, a host, a rack or a zone.
 * @typedef {object} Target
 * @property {string} name such as osd.3 or host h1
 * @property {string[]} daemons
 * @property {boolean} [site] whether it is a simulated zone, whose faults also affect its monitors and clients
 */

const lasts = 20e9 // nanoseconds until a disk fault clears

/**
 * actionGrid renders the buttons of a selection.
 * @param {Page} page
 * @param {(Action | false | undefined)[]} actions
 * @param {Target} [target] the selected daemons, if any
 */
export function actionGrid(page, actions, target) {
  const buttons = [...actionButtons(page, actions), ...target ? engineButtons(page, target) : []]
  return buttons.length > 0 && h('div', { key: 'faults', class: 'faults' }, ...buttons)
}

/**
 * actionOn returns an action on some of a target's daemons, or false if there are none.
 * @param {Target} target
 * @param {string[]} daemons
 * @param {string} label
 * @param {Step} step
 * @param {(name: string) => string} done
 * @returns {Action | false}
 */
function actionOn(target, daemons, label, step, done) {
  const whole = daemons.length === target.daemons.length
  const selectable = target.site || /^(host h|rack r)\d+$/.test(target.name) // scenarios know only these names
  const harmless = !['kill', 'pause', 'cut', 'delay', 'slow', 'stick', 'rot'].includes(step.do)
  const on = whole && selectable ? target.name : daemons.join(', ')
  return daemons.length > 0 && { label, step: { ...step, on }, done: done(whole ? target.name : on), harmless }
}

/**
 * faultsOf returns the faults that can be injected into a target in its current state, or undone.
 * @param {Page} page
 * @param {Target} target
 */
export function faultsOf({ about, moment: { frame } }, target) {
  const { daemons } = target
  if (about.compose) return networkFaultsOf(frame, target)
  const inState = (/** @type {string[]} */ ...states) => daemons.filter(name => frame.daemons?.some(d => d.name === name && states.includes(d.state)))
  const running = inState('runs')
  const cut = enclosing(frame, frame.partitions ?? [], target)
  const disks = daemons.length === 1 && daemons[0].startsWith('osd.') ? running : []
  return [
    actionOn(target, inState('dead'), 'Start', { do: 'start' }, name => `${name} has been started`),
    actionOn(target, inState('paused', 'hung'), 'Resume', { do: 'resume' }, name => `${name} is running again`),
    actionOn(target, inState('runs', 'paused', 'hung'), 'Kill', { do: 'kill' }, name => `${name} has been killed`),
    actionOn(target, running, 'Pause', { do: 'pause' }, name => `${name} is paused`),
    cut ? healing(cut) : running.length > 0 && actionOn(target, daemons, 'Cut its links', { do: 'cut' }, name => `${name} is partitioned from all other daemons`),
    actionOn(target, disks, 'Slow its disk', { do: 'slow', by: 300e6, for: lasts }, name => `each commit on ${name} takes 300 ms longer, for 20 s`),
    actionOn(target, disks, 'Hang its disk', { do: 'stick', for: lasts }, name => `the disk of ${name} hangs for 20 s`),
    actionOn(target, disks, 'Corrupt a block', { do: 'rot' }, name => `a block on ${name} is corrupt, which goes unnoticed until it is read: try a deep scrub`),
  ]
}

/**
 * networkFaultsOf is faultsOf for the Compose cluster.
 * @param {Frame} frame
 * @param {Target} target
 */
function networkFaultsOf(frame, target) {
  const { faults = [] } = frame
  const { duration, delay } = chosen
  const sidesOf = (/** @type {string} */ verb) => faults.filter(f => f.verb === verb && !f.of_run).map(f => f.side)
  const [cut, delayed] = ['cut', 'delay'].map(verb => enclosing(frame, sidesOf(verb), target))
  const responds = !target.daemons.every(name => mayHaveStopped(frame, name))
  return [
    cut ? healing(cut) : responds && actionOn(target, target.daemons, 'Cut its links', { do: 'cut', for: duration.ns },
      name => `${name} is partitioned from all other daemons, for ${duration.label}`),
    delayed ? undelaying(delayed) : responds && actionOn(target, target.daemons, 'Delay its links', { do: 'delay', by: delay.ns, for: duration.ns },
      name => `each message to or from ${name} takes ${delay.label} longer, for ${duration.label}`),
  ]
}

/**
 * enclosing returns the smallest side of a fault that has all of a target's daemons, such as the partitioned host of an
 * OSD. The button heals that whole side.
 * @param {Frame} frame
 * @param {string[][]} sides
 * @param {Target} target
 */
function enclosing(frame, sides, { daemons }) {
  const [side] = sides.filter(side => daemons.every(name => side.includes(name))).sort((a, b) => a.length - b.length)
  return side && targetOf(frame.tree?.nodes ?? [], side)
}

/**
 * undelaying returns the action that ends the delay of a target's links, and any partition around it.
 * @param {Target} target
 */
export const undelaying = target => actionOn(target, target.daemons, 'Heal its links', { do: 'heal' }, name => `the links of ${name} are healed`)

/**
 * healing returns the action that heals the partition around a target.
 * @param {Target} target
 */
export const healing = target => actionOn(target, target.daemons, 'Heal partition', { do: 'heal' }, name => `the partition of ${name} is healed`)

/**
 * movesOf returns the actions that move data to or from a target's OSDs.
 * @param {Target} target
 * @param {TreeNode[]} osds
 */
export function movesOf(target, osds) {
  const those = (/** @type {(osd: TreeNode) => boolean} */ test) => osds.filter(test).map(osd => osd.name)
  const weighted = those(osd => osd.crush_weight > 0)
  const weigh = (/** @type {string} */ label, /** @type {number} */ factor) => {
    const to = String(+(osds[0].crush_weight * factor).toFixed(4))
    return osds.length === 1 && actionOn(target, weighted, label, { do: 'weight', to }, name => `${name} has CRUSH weight ${to}`)
  }
  return [
    actionOn(target, those(osd => osd.reweight === 0), 'Mark in', { do: 'in' }, name => `${name} is marked in`),
    actionOn(target, those(osd => osd.reweight > 0), 'Mark out', { do: 'out' }, name => `${name} is marked out`),
    actionOn(target, weighted, 'Drain its data', { do: 'drain' }, name => `${name} has CRUSH weight 0, and keeps serving until its data has moved`),
    actionOn(target, those(osd => osd.crush_weight === 0), 'Set weight to 1', { do: 'weight', to: '1' }, name => `${name} has a CRUSH weight again`),
    weigh('Halve weight', 0.5),
    weigh('Double weight', 2),
  ]
}
