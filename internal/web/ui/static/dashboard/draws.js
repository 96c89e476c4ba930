// The CRUSH draws that chose an object's OSDs: zeph crush why, drawn.
import { h, lazy } from '../shared/dom.js'
import { isOSD } from './shards.js'
import { count, list, osdName } from '../shared/words.js'

const mostStraws = 5 // per draw, until the user asks for all
const mostAttempts = 8 // per step; an unsatisfiable rule makes dozens

/** the PG whose draws are shown in full */
let expanded = ''

/** What happened to the item that an attempt found. */
const outcomes = /** @type {Record<string, string>} */ ({
  collision: 'already chosen',
  out: 'is out or reweighted',
  'no leaf': 'has no usable OSD',
  'empty bucket': 'empty bucket',
  'dead end': 'has the wrong type',
})

/**
 * crushDraws renders each step of the rule with its attempts.
 * @param {import('../shared/page.js').Page} page
 * @param {Explanation} place
 */
export function crushDraws(page, place) {
  const all = expanded === place.pg
  return lazy('section', { key: 'draws', class: 'draws', same: `${all} ${JSON.stringify(place)}` }, () => {
    const steps = place.steps.map(({ step, events = [] }) => ({ step, events, attempts: attemptsOf(events) }))
    const elided = !all && steps.some(s => s.attempts.length > mostAttempts || s.events.some(e => (e.straws?.length ?? 0) > mostStraws))
    return [
      h('h3', {}, 'CRUSH draws', h('small', {}, `rule ${place.rule}; in each bucket, the longest straw wins`)),
      ...steps.flatMap(({ step, attempts }) => [
        h('p', { class: 'mono' }, step),
        ...attempts.slice(0, all ? Infinity : mostAttempts).map(events => attempt(events, all)),
        !all && attempts.length > mostAttempts && h('p', {}, `… and ${count(attempts.length - mostAttempts, 'more attempt')}.`),
      ]),
      elided && h('button', { class: 'plain', onclick: () => {
        expanded = place.pg
        page.changed()
      } }, 'show every draw and straw'),
      h('p', {}, result(place)),
    ]
  })
}

/**
 * attemptsOf splits a step's events into attempts. Each ends with the outcome for an item, and includes the search for
 * an OSD below that item.
 * @param {RuleEvent[]} events
 */
function attemptsOf(events) {
  const ends = events.flatMap((e, i) => e.position !== undefined && !e.leaf ? [i + 1] : [])
  return ends.map((end, i) => events.slice(ends[i - 1] ?? 0, end))
}

/**
 * attempt renders the draws of one descent, and its outcome.
 * @param {RuleEvent[]} events
 * @param {boolean} all
 */
function attempt(events, all) {
  const { position = 0, item, verdict = '' } = events[events.length - 1]
  const accepted = verdict === 'accepted'
  const device = events.filter(e => e.leaf && e.verdict === 'accepted').at(-1)?.item ?? item
  return h('div', { class: `attempt${accepted ? ' accepted' : ''}` },
    h('div', { class: 'outcome' }, h('small', {}, `position ${position + 1}`), h('b', {}, accepted ? `✓ ${device}` : `✕ ${item}`),
      !accepted && h('small', {}, outcomes[verdict] ?? verdict)),
    h('div', { class: 'buckets' }, ...events.flatMap((e, i) => e.bucket === undefined ? [] : [bucket(e, events[i + 1], all)])))
}

/**
 * bucket renders one draw, with a bar for each straw.
 * @param {RuleEvent} draw
 * @param {RuleEvent | undefined} next the event that follows, which may reject the winner
 * @param {boolean} all
 */
function bucket({ bucket, attempt, winner, straws = [] }, next, all) {
  // A straw is ln(u)/weight, from −∞ to 0. This maps it to a bar from 0 to 1 and keeps the order.
  const weight = straws.reduce((sum, s) => sum + parseFloat(s.weight), 0) / straws.length
  const bars = straws.map(s => ({ ...s, length: s.straw === null ? 0 : Math.exp(s.straw * weight) }))
  const longest = [...bars].sort((a, b) => Number(b.item === winner) - Number(a.item === winner) || b.length - a.length)
  const shown = all ? bars : bars.filter(bar => longest.indexOf(bar) < mostStraws)
  const rejected = next?.leaf && next.verdict !== undefined && next.verdict !== 'accepted'
  return h('div', { class: 'bucket' },
    h('small', {}, `${bucket}, r=${attempt}`),
    straws.length === 0 && h('div', { class: 'straw won' }, h('span', {}, winner)), // only straw2 buckets have straws
    ...shown.map(({ item, weight, straw, length }) => h('div', { class: `straw${item === winner ? ' won' : ''}`, title: `${item}: weight ${weight}, straw ${straw ?? 'none'}` },
      h('span', {}, item), h('span', { class: 'length' }, h('i', { style: { width: `${Math.max(2, 100 * length)}%` } })))),
    shown.length < bars.length && h('small', {}, `and ${bars.length - shown.length} shorter`),
    rejected && h('small', {}, `✕ ${winner} ${outcomes[next.verdict ?? ''] ?? next.verdict}`))
}

/**
 * result explains how the OSDs that serve the PG differ from those that CRUSH chose.
 * @param {Explanation} place
 */
function result({ raw, up, acting }) {
  const [chose, ups, serve] = [raw, up, acting].map(set => list(set.osds.filter(isOSD).map(osdName)) || 'no OSD')
  return [
    `CRUSH chose ${chose}.`,
    ups !== chose && `After upmaps from the balancer or an operator, and without the OSDs that are down, the up set is ${ups}.`,
    serve !== ups && `Until the data has moved, the acting set is ${serve}.`,
  ].filter(Boolean).join(' ')
}
