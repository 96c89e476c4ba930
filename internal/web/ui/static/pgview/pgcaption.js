// Says in words what has happened to the followed PG between two stops.
import { changesBetween } from './pgchanges.js'
import { hasEnded, patience } from './pgtape.js'
import { nameOf, outcomeOf, span, wayOf } from './pgwords.js'
import { list, sentence } from '../shared/words.js'

/**
 * @typedef {import('./pgview.js').View} View
 * @typedef {import('./pgchanges.js').Event} Event
 *
 * @typedef {object} Caption
 * @property {string} what
 * @property {string} why explains one of the events that `what` names
 */

const mostEvents = 3 // in one caption

/** @type {Caption} */
export const invitation = {
  what: 'Your turn: write a value, or select a daemon to interfere with it.',
  why: 'Messages travel in slow motion, and idle time is skipped.',
}

/**
 * captionOf describes the view's latest move.
 * @param {View} view
 * @returns {Caption}
 */
export function captionOf({ from, to, moving, tape }) {
  if (from === to) return invitation
  if (to.idle) return idleCaption(to.state)
  const sent = moving.filter(m => m.sent_us > from.us)
  const ended = moving.filter(m => hasEnded(m, to.us))
  // A message that is sent explains more than the one that has caused it, which the previous caption has named.
  const traffic = sent.length > 0 ? departures(sent) : arrivals(ended)
  const events = [...verdict(sent, tape.k), ...changesBetween(from.state, to.state), ...traffic].slice(0, mostEvents)
  return {
    what: events.map(event => sentence(event.what)).join(' ') || 'Time passes.',
    why: events.find(event => event.why)?.why ?? '',
  }
}

/** @param {Snapshot} state */
function idleCaption({ operations = [], blocked = [] }) {
  const what = `Nothing has happened for ${span(patience)}, apart from heartbeats.`
  const waiting = operations.find(op => !op.done)
  if (!waiting) return { what, why: 'It is your turn: write, read, or select a daemon.' }
  const cause = blocked.length > 0 ? `, and no message gets ${wayOf(blocked[0])}` : ''
  return { what, why: sentence(outcomeOf(waiting) + cause) }
}

/**
 * verdict says which log has won, once the primary sends it to the others.
 * @param {Envelope[]} sent
 * @param {number} k
 * @returns {Event[]}
 */
function verdict(sent, k) {
  const activation = sent.find(m => m.label === 'activate')
  const end = activation?.fields?.find(field => field.name === 'log ends at')
  if (!end) return []
  const why = k > 0
    ? 'A write that has reached too few shards cannot be decoded, so peering drops it.'
    : 'Only the most recently activated logs count, however long the others are. Among them, the newest entry decides.'
  return [{ what: `the log that ends at ${end.value} wins`, why }]
}

/**
 * @param {Envelope[]} sent
 * @returns {Event[]}
 */
function departures(sent) {
  return grouped(sent, 'from').map(({ first, peers }) => ({
    what: `${nameOf(first.from)} sends “${first.label}” to ${peers}`,
    why: first.purpose,
  }))
}

/**
 * @param {Envelope[]} ended
 * @returns {Event[]}
 */
function arrivals(ended) {
  const received = grouped(ended.filter(m => !m.lost), 'to').map(({ first, peers }) => ({
    what: `${nameOf(first.to)} receives “${first.label}” from ${peers}`,
    why: first.purpose,
  }))
  const lost = grouped(ended.filter(m => m.lost), 'from').map(({ first, peers }) => ({
    what: `“${first.label}” from ${nameOf(first.from)} to ${peers} is lost`,
    why: 'Its connection has closed, or its receiver is out of reach.',
  }))
  return [...received, ...lost]
}

/**
 * grouped merges the messages that have the same label, and the same sender or receiver.
 * @param {Envelope[]} messages
 * @param {'from' | 'to'} shared
 */
function grouped(messages, shared) {
  const other = shared === 'from' ? 'to' : 'from'
  /** @type {Map<string, {first: Envelope, names: Set<string>}>} */
  const groups = new Map()
  for (const m of messages) {
    const key = `${m[shared]} ${m.label}`
    const group = groups.get(key) ?? { first: m, names: new Set() }
    group.names.add(nameOf(m[other]))
    groups.set(key, group)
  }
  return [...groups.values()].map(({ first, names }) => ({ first, peers: list([...names]) }))
}

/**
 * routineLine returns the one line that stands for some routine messages, such as "the new map spreads". It names the
 * most frequent kind first.
 * @param {Envelope[]} messages
 */
export function routineLine(messages) {
  const kinds = [...new Set(messages.map(m => m.routine ?? ''))]
  const countOf = (/** @type {string} */ kind) => messages.filter(m => m.routine === kind).length
  return list(kinds.sort((a, b) => countOf(b) - countOf(a)))
}
