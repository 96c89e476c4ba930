// The picture of failure detection: what two OSDs hear from a third, the suspect, and what the monitors make of it.
import { lanes } from './pglanes.js'
import { chip, monitorColumn, part } from './pgpicture.js'
import { countdown, fieldOf } from '../../pgview/pgwords.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

const answered = { glyph: '♥\ufe0e', name: 'reply', tone: 'good' }
const unanswered = { glyph: '○', name: 'no reply', tone: 'plain' }
const reported = { glyph: '⚑', name: 'report', tone: 'error' }

/** A ping without a reply after this many microseconds is drawn as unanswered. A round trip takes far less. */
const overdue = 20_000

/**
 * isProbe reports whether a message is a ping to the suspect, or its reply.
 * @param {Envelope} message
 * @param {Moment} m
 */
export const isProbe = ({ type, reply, from, to }, m) => type === 'ping' && (reply ? from : to) === m.cast[0]

/**
 * heardBy returns when an OSD got replies from the suspect, when it pinged it in vain, and when it reported it.
 * @param {Moment} m
 * @param {string} watcher
 */
function heardBy(m, watcher) {
  const [suspect] = m.cast
  const replies = m.ever('pong').filter(e => e.from === suspect && e.to === watcher && m.hasArrived(e)).map(e => Number(e.end_us))
  const pings = m.ever('ping').filter(e => e.from === watcher && e.to === suspect).map(e => e.sent_us)
  const misses = pings.filter(us => us + overdue < m.us && !replies.some(reply => reply > us && reply < us + overdue))
  const reports = m.ever('failure report').filter(e => e.from === watcher && fieldOf(e, 'about') === suspect)
  const silentSince = replies.findLast(us => us < misses[0])
  return { replies, misses, silentSince, reports: reports.map(e => e.sent_us) }
}

/**
 * @param {Moment} m
 * @param {string} watcher
 * @returns {import('./pglanes.js').Lane}
 */
function heartbeatLane(m, watcher) {
  const { replies, misses, reports, silentSince: from } = heardBy(m, watcher)
  const hasGrace = from !== undefined && m.shows !== 'no grace'
  return {
    label: `Heard by ${watcher}`,
    bands: hasGrace ? [{ from, to: from + m.grace, text: 'grace', tone: 'warning', isBackdrop: true }] : [],
    marks: [
      ...replies.map(us => ({ us, sign: answered })),
      ...misses.filter(us => !reports.some(report => Math.abs(report - us) < m.grace / 8)).map(us => ({ us, sign: unanswered })),
      ...reports.map(us => ({ us, sign: reported })),
    ],
  }
}

/** @param {Snapshot} state */
function truthIn({ osds: [suspect], blocked }) {
  if (suspect.process === 'dead') return { text: 'dead', tone: 'error' }
  return blocked ? { text: 'alive, but cut off', tone: 'warning' } : { text: 'alive', tone: 'good' }
}

/** @param {Snapshot} state */
const beliefIn = ({ osds: [suspect] }) => suspect.down ? { text: 'down', tone: 'error' } : { text: 'up', tone: 'good' }

/** @type {import('./pgpicture.js').Picture} */
export const detectionPicture = {
  seats: m => ({ [m.cast[0]]: [0.15, 0.51], [m.cast[1]]: [0.53, 0.16], [m.cast[2]]: [0.53, 0.8], ...monitorColumn(m) }),
  zones: m => [
    { names: m.monitors, label: 'monitors' },
    ...m.state.blocked ? [{ names: [m.cast[0]], label: 'cut off', tone: 'warning' }] : [],
  ],
  look: (m, { name }) => {
    const { silentSince } = heardBy(m, name)
    const isCounting = m.state.blocked && !m.isDown(m.cast[0]) && m.shows !== 'no grace'
    if (silentSince === undefined || !isCounting) return { role: '' }
    const left = Math.max(0, silentSince + m.grace - m.us)
    return {
      role: '',
      ring: { share: left / m.grace, tone: 'warning' },
      holds: [left > 0 ? chip(`grace ${countdown(left)}`, 'warning') : chip('grace is over', 'error')],
    }
  },
  traffic: isProbe,
  figure: m => [part(`The heartbeat of ${m.cast[0]}`, lanes({ start: 0, length: 3e6 + 1.5 * m.grace, now: m.us }, [
    ...m.cast.slice(1).map(watcher => heartbeatLane(m, watcher)),
    { label: `In truth: ${truthIn(m.state).text}`, bands: m.bands(truthIn) },
    { label: `The monitors say: ${beliefIn(m.state).text}`, bands: m.bands(beliefIn) },
  ]))],
}
