// Buttons that take a scenario step, and the status line that shows a step's preview, progress and outcome.
import { closeDialog, openDialog } from '../shared/dialog.js'
import { $, draw, h } from '../shared/dom.js'
import { messageOf } from '../shared/query.js'
import { clock, count, list, osdName, sentence } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 *
 * Action is a button.
 * @typedef {object} Action
 * @property {string} label
 * @property {Step} step
 * @property {string} done what the status line says once the step has been taken
 * @property {boolean} [harmless] it is not a fault
 * @property {() => void} [open] opens a form instead of taking the step
 *
 * Aim is the button that has the pointer or the keyboard focus.
 * @typedef {{action: Action, button: Element, preview?: Preview, error?: string, basis?: string, asking?: boolean}} Aim
 */

/** the verbs that have a preview; see internal/sim/preview */
const moving = ['add', 'balancer', 'create', 'drain', 'in', 'out', 'pool', 'reweight', 'weight']

/** @type {Record<string, string>} what the buttons of each verb do, for their tooltips */
const effects = {
  add: 'Add empty OSDs, which then receive their share of the data',
  balancer: 'The balancer moves replicas from full OSDs to empty ones',
  create: 'Create an empty replicated or erasure-coded pool',
  cut: 'Drop all messages to and from the other daemons',
  delay: 'Delay all messages to and from the other daemons',
  drain: 'Set the CRUSH weight to 0, so that the data moves away while it keeps serving',
  heal: 'Let messages through again',
  in: 'Let CRUSH place data on it again',
  kill: 'Stop the process without warning; what is on its disk stays',
  load: 'The load is clients that keep reading and writing objects',
  out: 'Have its replicas rebuilt on other OSDs',
  pause: 'Freeze the process until you resume it',
  pool: 'Split each PG of the pool in two',
  repair: 'Replace corrupt replicas with intact ones',
  resume: 'Let the frozen process continue',
  rot: 'Silently corrupt one block on its disk',
  scrub: 'Read all replicas and compare them, to find corruption',
  slow: 'Make each commit take 300 ms longer, for 20 s',
  start: 'Start the process again, with what is on its disk',
  stick: 'Make its disk stop responding for 20 s',
  weight: 'The CRUSH weight sets its share of the data',
}

const noQuorum = 'the monitors have no quorum, so the map cannot change'

/** Unconfirmed is the error for a step that the cluster takes only if the user accepts the harm that it describes. */
export class Unconfirmed extends Error {}

/** @type {Set<string>} the steps in flight, by keyOf */
const pending = new Set()

/**
 * keyOf is the same for steps that must not overlap. An addition changes what the next one's button would ask for.
 * @param {Step} step
 */
const keyOf = step => step.do === 'add' ? step.do : JSON.stringify(step)

/**
 * hindrance returns why a step cannot be taken, or ''. Its values come from the view, so the view of a real cluster must
 * be live. The simulator instead goes back to the moment that is shown.
 * @param {Page} page
 * @param {Step} step
 */
function hindrance(page, step) {
  if (page.behind) return 'this view is not live, so go live first'
  if (page.stale) return 'this view is out of date, so wait until it is live again'
  return page.about.cannot?.[step.do] ?? ''
}

/**
 * actionButtons renders the actions that the server offers. One that cannot be taken is disabled and says why.
 * @param {Page} page
 * @param {(Action | false | undefined)[]} actions
 */
export function actionButtons(page, actions) {
  const { verbs = [], cannot = {} } = page.about
  return actions.flatMap(action => {
    if (!action || !page.source.act || !(verbs.includes(action.step.do) || action.step.do in cannot)) return []
    const point = (/** @type {Event} */ event) => aimAt(page, action, /** @type {Element} */ (event.currentTarget))
    const leave = (/** @type {Event} */ event) => {
      if (page.aim?.button === event.currentTarget) page.aim = null
      page.changed()
    }
    return h('button', {
      key: action.label, title: effects[action.step.do], 'data-do': action.step.do,
      class: action.harmless ? 'harmless' : '', 'aria-describedby': 'outcome',
      'aria-disabled': hindrance(page, action.step) !== '' && 'true', 'aria-busy': pending.has(keyOf(action.step)) && 'true',
      onpointerenter: (/** @type {PointerEvent} */ event) => event.pointerType !== 'touch' && point(event),
      onfocus: (/** @type {FocusEvent} */ event) => /** @type {Element} */ (event.currentTarget).matches(':focus-visible') && point(event),
      onpointerleave: leave, onblur: leave,
      onclick: (/** @type {PointerEvent} */ event) => press(page, action, event.pointerType === 'touch'),
    }, action.label)
  })
}

/**
 * aimAt shows what a button would do.
 * @param {Page} page
 * @param {Action} action
 * @param {Element} button
 */
function aimAt(page, action, button) {
  const error = page.about.cannot?.[action.step.do]
  if (error || moving.includes(action.step.do)) page.aim = { action, button, error }
  page.changed()
}

/**
 * refresh requests a preview if there is none yet, or if the map has changed since the last request.
 * @param {Page} page
 * @param {Aim} aim
 */
async function refresh(page, aim) {
  const basis = page.past ? 'past' : `epoch ${page.moment.frame.status?.epoch}`
  if (aim.asking || aim.basis === basis || page.about.cannot?.[aim.action.step.do]) return
  Object.assign(aim, { basis, asking: true })
  const { preview, error } = await previewOf(page, aim.action.step)
  Object.assign(aim, { preview, error, asking: false })
  page.changed()
}

/**
 * @param {Page} page
 * @param {Step} step
 * @returns {Promise<{preview?: Preview, error?: string}>}
 */
async function previewOf(page, step) {
  if (!page.moment.frame.status) return { error: noQuorum }
  if (page.past) return { error: 'a preview is only available for the newest moment' }
  try {
    const preview = await page.source.preview?.(step)
    return { preview, error: preview?.obstacle }
  } catch (error) {
    return { error: messageOf(error) }
  }
}

/**
 * press handles a click. A step that moves data must be confirmed on a real cluster, and on a touch screen, which
 * cannot show the preview beforehand.
 * @param {Page} page
 * @param {Action} action
 * @param {boolean} touched
 */
async function press(page, action, touched) {
  const stuck = moving.includes(action.step.do) && !page.moment.frame.status
  const why = hindrance(page, action.step) || (stuck && noQuorum)
  if (why) return page.report('error', `${action.label}: ${why}`)
  if (action.open) return action.open()
  if (!moving.includes(action.step.do) || (!touched && page.about.kind !== 'cluster')) return take(page, action)
  page.report('busy', `${action.label}: computing what would move…`)
  const { preview, error } = await previewOf(page, action.step)
  if (preview?.obstacle) return page.report('error', `${action.label}: ${error}`)
  page.outcome = null
  page.changed()
  ask(page, action, preview ? describe(page, preview) : error, false)
}

/**
 * ask opens a dialog that describes a step's effect, with a button that takes the step.
 * @param {Page} page
 * @param {Action} action
 * @param {string | undefined} effect
 * @param {boolean} harmful the cluster has rejected the step because of this effect
 */
function ask(page, action, effect, harmful) {
  openDialog(action.step.on ? `${action.label}: ${action.step.on}` : action.label,
    h('p', {}, sentence(effect)),
    h('button', { class: 'plain confirm', onclick: () => {
      closeDialog()
      take(page, action, harmful)
    } }, harmful ? `${action.label} anyway` : action.label))
}

/**
 * take takes an action's step and reports the outcome. It returns the error that it has reported, or ''.
 * @param {Page} page
 * @param {Action} action
 * @param {boolean} [confirmed] the user has accepted the harm
 */
export async function take(page, action, confirmed) {
  const { label, step, done } = action
  const key = keyOf(step)
  const fail = (/** @type {string} */ text) => {
    page.report('error', text)
    return text
  }
  const why = hindrance(page, step) || (pending.has(key) && 'the previous click is still in progress')
  if (why) return fail(`${label}: ${why}`)
  page.report('busy', `${label}: in progress…`)
  pending.add(key)
  try {
    const setback = await (confirmed ? page.source.confirm?.(step) : page.source.act?.(step))
    if (setback) return fail(setback)
    page.report('good', done)
    return ''
  } catch (error) {
    if (error instanceof Unconfirmed) ask(page, action, error.message, true)
    return fail(`${label}: ${messageOf(error)}`)
  } finally {
    pending.delete(key)
  }
}

/**
 * describe returns a preview as text. It names the OSDs that would be added, because they have no card yet.
 * @param {Page} page
 * @param {Preview} preview
 */
function describe({ moment: { frame } }, { text, warning, changes = [] }) {
  const added = changes.filter(c => !frame.tree?.nodes.some(n => n.type === 'osd' && n.id === c.osd))
  const gets = added.length > 0 && `${list(added.map(c => osdName(c.osd)))} would get ${count(added.reduce((n, c) => n + c.gains, 0), 'replica')}`
  const caveat = frame.balancer?.active && changes.length > 0 && 'the balancer may change these moves'
  return [text, gets, caveat, warning].filter(Boolean).join('; ')
}

/**
 * drawOutcome draws the status line. It must run before the map is drawn, because it discards an outdated preview.
 * @param {Page} page
 */
export function drawOutcome(page) {
  if (page.aim && !page.aim.button.isConnected) page.aim = null // a removed button gets no leave event
  if (page.behind) page.aim = null
  if (page.aim) refresh(page, page.aim)
  const { level, text } = lineOf(page)
  const line = $('outcome')
  line.hidden = !page.source.act && !page.behind
  line.className = level
  line.onclick = () => { // on a phone, the line covers the bottom of the screen
    page.outcome = null
    page.changed()
  }
  draw(line, sentence(text), page.behind && h('button', { key: 'live', onclick: () => page.goLive() }, 'Go live'))
}

/** @param {Page} page */
function lineOf(page) {
  const { aim, outcome } = page
  if (page.behind) {
    const buttons = page.source.act ? ', and the buttons are off' : ''
    return { level: 'past', text: `Not live: this is the cluster at ${clock(page.moment.time)}${buttons}` }
  }
  if (!aim) return outcome ?? { level: 'idle', text: 'Point at a button to preview what would move' }
  const { action: { label }, preview, error } = aim
  if (error) return { level: 'warning', text: `${label}: ${error}` }
  if (!preview) return { level: 'busy', text: `${label}: computing what would move…` }
  return { level: preview.warning ? 'warning' : 'preview', text: `${label}: ${describe(page, preview)}` }
}
