// The logs in the PG view: a row for each OSD, and a column for each position in the log.
import { h } from '../shared/dom.js'
import { classes, leaseOf, roleOf, shardOf, span, versionOf } from './pgwords.js'
import { printable } from '../shared/words.js'

/** @typedef {import('./pgview.js').View} View */

/** @type {Record<string, string>} */
const states = { durable: 'durable', pending: 'not yet durable', missing: 'data missing', divergent: 'divergent' }

/**
 * @param {View} view
 * @param {number} [width] without it, the logs are as narrow as they can be
 */
export function logs(view, width = 0) {
  const { osds } = view.state
  const isNarrow = width < 550
  const room = width - (isNarrow ? 150 : 300)
  const columns = Math.max(3, Math.min(8, Math.floor(room / 56)))
  const newest = Math.max(0, ...osds.flatMap(osd => osd.log ?? []).map(e => e.seq))
  const first = Math.max(1, newest - columns + 1)
  const positions = Array.from({ length: columns }, (_, i) => first + i)
  const isNeeded = (/** @type {string} */ state) => !view.teller || osds.some(osd => osd.log?.some(e => e.state === state))
  const key = Object.entries(states).filter(([state]) => isNeeded(state))
    .map(([state, text]) => h('span', {}, h('i', { class: `pg-entry e0 ${state}` }), text))
  return h('div', { key: 'logs', class: classes('pg-logs', isNarrow && 'narrow') },
    h('ul', { 'aria-label': 'logs' }, ...osds.map(osd => row(view, osd, positions))),
    h('p', { class: 'pg-key' }, ...key))
}

/**
 * @param {View} view
 * @param {Participant} osd
 * @param {number[]} positions
 */
function row(view, osd, positions) {
  const slots = positions.map(seq => {
    const entries = (osd.log ?? []).filter(e => e.seq === seq)
    return h('span', { class: classes('pg-slot', view.teller?.pointsAt(osd.name, seq) && 'told') },
      ...entries.map(e => entry(view, e)),
      seq === positions[0] && older(osd, seq))
  })
  return h('li', { key: osd.name, 'data-log': osd.name, class: `is-${osd.process}` },
    about(view, osd),
    h('span', { class: 'pg-entries' }, ...slots))
}

/**
 * older stands for an OSD's entries that are too old for the columns, so that its log does not look empty.
 * @param {Participant} osd
 * @param {number} seq
 */
function older({ log = [] }, seq) {
  const head = log.at(-1)
  return head && head.seq < seq && h('small', { class: 'pg-behind' }, `‹ ${versionOf(head)}`)
}

/**
 * @param {View} view
 * @param {Participant} osd
 */
function about(view, osd) {
  const { name, role, epoch = 0 } = osd
  const shard = shardOf(osd, view.tape.k).replace(' ', '\u00a0')
  return h('span', { class: 'pg-about' },
    h('span', {},
      h('b', {}, name),
      ` ${roleOf(osd, view.tape.k) || 'starting'}`,
      shard !== '' && h('small', {}, ` ${shard}`),
      epoch > 0 && h('small', { class: epoch < view.state.epoch && 'behind' }, ` epoch\u00a0${epoch}`)),
    role === 'primary' && !view.teller && primaryState(view, osd))
}

/**
 * primaryState renders a primary's lease, and the state of the PG, which may wrap after each plus sign.
 * @param {View} view
 * @param {Participant} osd
 */
function primaryState(view, osd) {
  const { left, isOlder } = leaseOf(osd, view.us)
  const name = isOlder ? 'old lease' : 'lease'
  const [first, ...rest] = (osd.state ?? '').split('+')
  return h('small', { class: 'pg-state' },
    h('span', { class: isOlder && 'behind' }, left === 0 ? 'no lease' : `${name} ${span(left)}`),
    ` · ${first}`,
    ...rest.flatMap(word => ['+', h('wbr'), word]))
}

/**
 * @param {View} view
 * @param {Entry} e
 */
function entry(view, e) {
  const value = printable(view.tape.values.get(e.request) ?? '')
  const object = printable(e.object)
  const version = versionOf(e)
  const text = `entry ${version}: ${object}${value && ` = ${value}`}, ${states[e.state]}`
  return h('span', { key: version, class: `pg-entry e${e.epoch % 4} ${e.state}`, role: 'img', 'aria-label': text, title: text },
    h('b', {}, value || object),
    h('small', {}, version))
}
