// The story of leases: a primary that a client can still reach stops serving reads before another OSD takes over.
import { leasesPicture } from '../pictures/pgpicture-leases.js'
import { countdown, leaseOf } from '../../pgview/pgwords.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

/** @param {Moment} m */
const read = m => [{ do: 'get', ...m.object, on: 'clients' }]

/** @param {Moment} m */
const leaseLeft = m => leaseOf(m.osd(m.cast[0]), m.us).left

/** @type {import('../pgteller.js').Story} */
export const leases = {
  name: 'stale-reader',
  picture: leasesPicture,
  prediction: {
    question: 'Suppose that the primary loses touch with all but the reader. When does it stop answering reads?',
    options: ['When the monitors tell it to', 'By itself, within a second', 'Never'],
    right: 1,
  },
  chapters: [
    {
      title: 'One client writes',
      shows: 'no lease',
      steps: m => [{ do: 'put', ...m.object, value: 'A' }],
      until: m => m.isAnswered,
      lingers: () => 0.8e6,
      text: m => `A client has written x = A through the [[primary]], ${m.cast[0]}. A write involves all replicas, so a ` +
        'primary that had been replaced could not complete one.',
      messages: m => m.latest('write', 'sub-write'),
    },
    {
      title: 'Another one reads',
      shows: 'no lease',
      steps: read,
      until: m => m.isAnswered,
      text: () => 'A read is different: the primary answers it alone, without asking the other replicas.',
      messages: m => m.latest('read', 'value'),
      prediction: 'asks',
    },
    {
      title: 'The primary holds a lease',
      lingers: () => 0.7e6,
      lapse: 3000,
      text: m => `The ring is its [[lease]]: permission to answer reads for ${countdown(m.osd(m.cast[0]).lease_length_us ?? 0)}. ` +
        'The primary keeps asking the other replicas to renew it, so the ring fills up again before it is empty.',
      messages: m => m.latest('lease', 'grant'),
    },
    {
      title: 'The renewals stop',
      steps: m => [{ do: 'cut', on: `${m.cast[0]}, clients` }],
      lingers: m => 0.7 * leaseLeft(m),
      lapse: 2000,
      text: m => `A [[partition]] cuts ${m.cast[0]} and the reader off from the other OSDs and the monitors. No renewal ` +
        `gets through, and the lease has ${countdown(leaseLeft(m))} left.`,
      messages: m => m.latest('lease'),
    },
    {
      title: 'The lease runs out',
      lingers: m => leaseLeft(m) + 0.3e6,
      lapse: 1800,
      text: m => `${m.cast[0]} needs only its own clock to see that. It is still the primary, but it will answer no ` +
        'more reads. Such a PG is called [[laggy]].',
      messages: m => m.latest('lease'),
      prediction: 'answers',
    },
    {
      title: 'Two primaries?',
      until: m => m.isDown(m.cast[0]) && m.pgIs('active') && !m.pgIs('wait'),
      lingers: () => 0.3e6,
      lapse: 1800,
      text: ({ cast: [old, heir] }) => `The monitors have marked ${old} down, and made ${heir} the primary. ${old} cannot ` +
        `hear that, and believes that it still is. ${heir} starts only once the old lease must have expired.`,
    },
    {
      title: 'The value changes',
      steps: m => [{ do: 'put', ...m.object, value: 'B' }],
      until: m => m.isAnswered,
      lingers: () => 0.7e6,
      text: m => `The first client writes B through ${m.cast[1]}. From now on, returning A would be a [[stale read]], ` +
        `but A is all that ${m.cast[0]} has.`,
      messages: m => m.latest('write', 'sub-write', 'ack'),
    },
    {
      title: 'The old primary does not answer',
      steps: read,
      lingers: () => 1e6,
      lapse: 2000,
      text: m => `The reader has not heard of the change either, so it asks ${m.cast[0]}. Without a lease, ` +
        `${m.cast[0]} holds the read back. The reader has to wait, but it is not told anything wrong.`,
      messages: m => m.latest('read'),
    },
    {
      title: 'The reader gets the new value',
      steps: () => [{ do: 'heal' }],
      until: m => m.isAnswered,
      lapse: 1500,
      text: m => `The network heals, and the reader gets the new [[osdmap]]. It asks again, and ${m.latest('value')[0].from} ` +
        `returns ${m.operations.at(-1)?.value}.`,
      messages: m => [...m.sent('read').slice(-1), ...m.latest('value')],
    },
  ],
}
