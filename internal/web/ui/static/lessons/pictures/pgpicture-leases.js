// The picture of leases: an old primary and a reader on one side of a partition, and a newer value on the other.
import { lanes } from './pglanes.js'
import { chip, part, valueChip } from './pgpicture.js'
import { countdown, fieldOf, leaseOf } from '../../pgview/pgwords.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

/** the client of the steps with `on: clients` */
const reader = 'client.r0'

const served = { glyph: '●', name: 'read answered', tone: 'good' }

/**
 * leaseLane shows when an OSD has held a lease.
 * @param {Moment} m
 * @param {number} position of the OSD in the cast
 */
function leaseLane(m, position) {
  /** @type {import('./pglanes.js').Band[]} */
  const bands = []
  for (const { us, state } of m.past) {
    const expiry = state.osds[position].lease_us ?? 0
    const last = bands.at(-1)
    if (last && last.to > us) last.to = Math.max(us, expiry)
    else if (expiry > us) bands.push({ from: us, to: expiry, text: 'may serve', tone: 'good' })
  }
  return { label: `Lease of ${m.cast[position]}`, bands }
}

/** @param {Snapshot} state */
function newestIn({ operations = [] }) {
  const written = operations.filter(op => op.verb === 'write' && op.done)
  const last = written.at(-1)
  return last && { text: `x = ${last.value}`, tone: written.length > 1 ? 'other' : 'data' }
}

/** @param {Snapshot} state */
const waitIn = ({ operations = [] }) =>
  operations.some(op => op.client === reader && !op.done) ? { text: 'waits', tone: 'error' } : undefined

/** @param {Moment} m */
function readerLane(m) {
  const replies = m.ever('value').filter(reply => reply.to === reader && m.hasArrived(reply))
  return {
    label: `The reader has seen ${replies.map(reply => fieldOf(reply, 'value')).join(', then ') || 'nothing yet'}`,
    bands: m.bands(waitIn),
    marks: replies.map(reply => ({ us: Number(reply.end_us), sign: served })),
  }
}

/** @type {import('./pgpicture.js').Picture} */
export const leasesPicture = {
  seats: ({ client, cast: [old, heir, third] }) =>
    ({ [reader]: [0.17, 0.21], [old]: [0.17, 0.7], [client]: [0.62, 0.15], [heir]: [0.86, 0.47], [third]: [0.58, 0.83] }),
  zones: m => m.state.blocked ? [{ names: [reader, m.cast[0]], label: 'cut off', tone: 'warning' }] : [],
  look: (m, osd) => {
    if (osd.role !== 'primary' || m.shows === 'no lease') return { holds: [valueChip(m, osd)] }
    const { left, share, isOlder } = leaseOf(osd, m.us)
    const isHeld = left > 0 && !isOlder
    return {
      role: 'primary',
      ring: { share: isHeld ? share : 0, tone: 'good' },
      holds: [valueChip(m, osd), isHeld ? chip(`lease ${countdown(left)}`, 'good') : chip('no lease', 'error')],
    }
  },
  traffic: message => message.type === 'pg leases',
  figure: m => [part('Who may answer reads?', lanes({ start: 0, length: 4e6 + m.grace, now: m.us }, [
    ...m.shows === 'no lease' ? [] : [leaseLane(m, 0), leaseLane(m, 1)],
    { label: 'The newest value', bands: m.bands(newestIn) },
    readerLane(m),
  ]))],
}
