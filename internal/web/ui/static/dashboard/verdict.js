// The headline and its three answers. Their text comes from internal/view.
import { $, draw, h } from '../shared/dom.js'
import { isTelling } from '../lessons/focus.js'
import { clock, duration, sentence, withClientNames } from '../shared/words.js'

/** @typedef {import('../shared/page.js').Page} Page */

/** @type {Record<Level, {name: string, outline: import('../shared/dom.js').Part, inside: import('../shared/dom.js').Part}>} */
const signs = {
  good: {
    name: 'healthy',
    outline: h('circle', { cx: 23, cy: 23, r: 21 }),
    inside: h('path', { d: 'M13.5 24l6.5 6.5 13-14' }),
  },
  busy: {
    name: 'the cluster is healing',
    outline: h('circle', { cx: 23, cy: 23, r: 21 }),
    inside: h('path', { d: 'M23 12v20m-8.5-8.5l8.5 8.5 8.5-8.5' }),
  },
  warning: {
    name: 'warning',
    outline: h('path', { d: 'M23 3.5a4 4 0 0 1 3.5 2l17.5 31a4 4 0 0 1-3.5 6h-35a4 4 0 0 1-3.5-6l17.5-31a4 4 0 0 1 3.5-2z' }),
    inside: h('path', { d: 'M23 16v11.5m0 7.5v.01' }),
  },
  error: {
    name: 'error',
    outline: h('path', { d: 'M15 2h16l13 13v16L31 44H15L2 31V15z' }),
    inside: h('path', { d: 'M15.5 15.5l15 15m0-15l-15 15' }),
  },
  unknown: {
    name: 'unknown',
    outline: h('circle', { cx: 23, cy: 23, r: 21 }),
    inside: h('path', { d: 'M17 18a6 6 0 1 1 8.5 5.5c-1.8 1-2.5 2-2.5 4m0 7v.01' }),
  },
}

/** @param {Page} page */
export function drawVerdict(page) {
  if (page.goal > 0 || (page.opened > 0 && page.at === page.last)) return drawWaiting(page)
  const { verdict, status } = page.moment.frame
  const sign = signs[verdict.level]
  draw($('verdict'),
    notice(page),
    page.trouble && h('p', { class: 'trouble', role: 'alert' }, page.trouble),
    h('div', { class: 'head' },
      h('svg', { class: `sign ${verdict.level}`, viewBox: '0 0 46 46', role: 'img', 'aria-label': sign.name }, sign.outline, sign.inside),
      h('div', {}, h('h1', {}, verdict.headline), h('p', {}, sentence(withClientNames(verdict.detail ?? ''))),
        verdict.fault && h('p', { class: 'injected' }, `Injected: ${verdict.fault}`))),
    h('div', { class: 'answers' },
      answer('Data', verdict.data), answer('Clients', verdict.clients), answer('Next', verdict.next, status && progress(status, verdict.next))))
  if (said !== verdict.headline && !isTelling(page)) $('said').textContent = said = verdict.headline
}

/**
 * notice renders the warnings about URL parameters.
 * @param {Page} page
 */
const notice = page => page.notices.length > 0 && h('div', { class: 'notice', role: 'alert' }, h('span', {}, page.notices.join(' ')),
  h('button', { class: 'plain', onclick: () => {
    page.notices = []
    page.changed()
  } }, 'close'))

let said = '' // the last headline announced to screen readers

/**
 * drawWaiting explains why there is no current data to show yet.
 * @param {Page} page
 */
export function drawWaiting({ about, trouble, moment, opened, goal }) {
  const title = goal > 0 ? `Simulating until ${clock(goal, true)}` : about.kind === 'simulator' ? 'Starting a cluster' : 'Connecting to the cluster'
  const past = moment && (goal > 0 ? `Now at ${clock(moment.time)}. Press Space to stop here.` : `Showing the state from ${duration((opened - moment.time) / 1000)} ago, at ${clock(moment.time)}: ${sentence(moment.frame.verdict.headline)}`)
  const sign = signs.unknown
  draw($('verdict'), h('div', { class: 'head' },
    h('svg', { class: 'sign unknown', viewBox: '0 0 46 46', 'aria-hidden': 'true' }, sign.outline, sign.inside),
    h('div', {}, h('h1', { class: 'waiting' }, title), h('p', {}, past), h('p', { role: 'alert' }, trouble))))
}

/**
 * @param {string} question
 * @param {Answer} answer
 * @param {number} [share] progress towards what Next announces
 */
function answer(question, { level, text, detail }, share) {
  return h('div', { class: level }, h('h2', {}, question), h('strong', {}, text), h('p', {}, sentence(withClientNames(detail ?? ''))),
    share !== undefined && h('div', { class: 'bar' }, h('i', { style: { width: `${(100 * share).toFixed(1)}%` } })))
}

/**
 * progress returns how much of the time until an OSD goes out has passed, or else how much of the recovery is done.
 * @param {Status} status
 * @param {Answer} next
 */
function progress(status, next) {
  const going = status.osds.down.find(d => d.in && d.out_seconds >= 0 && d.out_seconds === (next.seconds ?? 0))
  if (going) return going.down_seconds / (going.down_seconds + going.out_seconds || 1)
  const left = status.moving.reduce((sum, m) => sum + m.left_bytes, 0)
  const done = status.moving.reduce((sum, m) => sum + m.done_bytes, 0)
  return left > 0 && next.level === 'busy' ? done / (done + left) : undefined
}
