// The logs in the PG view: a row for each OSD, and a column for each position in the log.
import { h } from './dom.js'
import { leaseOf } from './pgstage.js'
import { span, versionOf } from './pgwords.js'
import { printable } from './words.js'

/** @typedef {import('./pgview.js').View} View */

/** @type {Record<string, string>} */
const states = { durable: 'durable', pending: 'not yet durable', missing: 'data missing', divergent: 'divergent' }

/**
 * @param {View} view
 * @param {number} width
 */
export function logs(view, width) {
  const { osds } = view.state
  const columns = Math.max(3, Math.min(8, Math.floor((width - (width < 520 ? 150 : 270)) / 56)))
  const newest = Math.max(0, ...osds.flatMap(osd => osd.log ?? []).map(e => e.seq))
  const first = Math.max(1, newest - columns + 1)
  const positions = Array.from({ length: columns }, (_, i) => first + i)
  return h('div', { class: `pg-logs${width < 520 ? ' narrow' : ''}` },
    h('ul', { 'aria-label': 'logs' }, ...osds.map(osd => h('li', { key: osd.name, 'data-log': osd.name, class: `is-${osd.process}` },
      about(view, osd),
      h('span', { class: 'pg-entries' }, ...positions.map(seq => h('span', { class: 'pg-slot' },
        ...(osd.log ?? []).filter(e => e.seq === seq).map(e => entry(view, e)), seq === first && older(osd, seq))))))),
    h('p', { class: 'pg-key' }, ...Object.entries(states).map(([state, text]) => h('span', {}, h('i', { class: `pg-entry e0 ${state}` }), text))))
}

/**
 * older stands for a replica's entries that are too old for the columns, so that its log does not look empty.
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
  const { name, process, role, epoch, shard, state } = osd
  const lease = leaseOf(osd, view.us)
  const leaseText = lease.left === 0 ? 'no lease' : `${lease.isOlder ? 'old lease' : 'lease'} ${span(lease.left)}`
  return h('span', { class: 'pg-about' },
    h('span', {}, h('b', {}, name), ` ${process === 'runs' ? role ?? 'starting' : process}`,
      Boolean(shard) && h('small', {}, ` shard\u00a0${shard}${Number(shard) > view.tape.k ? 'p' : ''}`),
      Boolean(epoch) && h('small', { class: Number(epoch) < view.state.epoch ? 'behind' : '' }, ` epoch\u00a0${epoch}`)),
    role === 'primary' && h('small', { class: 'pg-state' }, h('span', { class: lease.isOlder ? 'behind' : '' }, leaseText), ' · ',
      ...(state ?? '').split('+').flatMap((word, i) => i === 0 ? [word] : ['+', h('wbr'), word])))
}

/**
 * @param {View} view
 * @param {Entry} e
 */
function entry(view, e) {
  const value = view.tape.values.get(e.request)
  const object = printable(e.object)
  const text = `entry ${versionOf(e)}: ${object}${value ? ` = ${printable(value)}` : ''}, ${states[e.state]}`
  return h('span', { key: versionOf(e), class: `pg-entry e${e.epoch % 4} ${e.state}`, role: 'img', 'aria-label': text, title: text },
    h('b', {}, value ? printable(value) : object), h('small', {}, versionOf(e)))
}
