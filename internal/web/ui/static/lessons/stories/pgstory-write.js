// The story of one write to three replicas, of which one is slow to get it.
import { writePicture } from '../pictures/pgpicture-logs.js'
import { span, versionOf } from '../../pgview/pgwords.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

/** @param {Moment} m */
const slowLink = ({ cast: [primary, , slow] }) => ({ on: primary, from: slow })

/** @type {import('../pgteller.js').Story} */
export const write = {
  name: 'one-write',
  picture: writePicture,
  prediction: {
    question: 'When will the primary tell the client that the write has succeeded?',
    options: ['Once its own disk has it', 'Once two of three have it', 'Once all three have it'],
    right: 2,
  },
  chapters: [
    {
      title: 'One PG, three OSDs',
      text: ({ cast: [primary] }) => `Three OSDs hold this [[PG]], and ${primary} is its [[primary]]. Each keeps a log of ` +
        'the writes that it has stored. The three logs are still empty.',
      entries: m => ({ seq: 1, on: m.cast }),
    },
    {
      title: 'The client writes',
      steps: m => [{ do: 'put', ...m.object, value: 'A' }],
      until: m => m.sent('write').length > 0,
      text: ({ cast: [primary] }) => `The client sends the value A for object x to ${primary}. All writes go to the ` +
        'primary, so that one OSD decides their order.',
      messages: m => m.sent('write'),
    },
    {
      title: 'Inside the message',
      shows: 'frame',
      text: () => 'Every message travels as one ZeroMQ frame. The client sends it from a DEALER socket, which need not ' +
        'wait for one reply before the next request. The OSD receives it on a ROUTER socket, which serves many peers ' +
        'and returns each reply to the right one.',
      messages: m => m.sent('write'),
    },
    {
      title: 'The primary passes it on',
      until: m => m.sent('sub-write').length === 2,
      text: m => `${m.cast[0]} gives the write the next place in its log, as version ${versionOfFirst(m)}, and sends ` +
        'it to the other two. The entry is dashed because it is not on disk yet, so a crash would lose it.',
      messages: m => m.sent('write', 'sub-write'),
      entries: m => ({ seq: 1, on: [m.cast[0]] }),
      prediction: 'asks',
    },
    {
      title: 'Two of three are not enough',
      steps: m => [{ do: 'hold', ...slowLink(m) }],
      until: m => m.arrived('stored').length === 1 && m.hasStored(m.cast[0], 1),
      text: ({ cast: [primary, quick, slow] }) => `${primary} and ${quick} have A on disk, but the network delays the ` +
        `message to ${slow}. The client must wait: if it were told now and those two died, ${slow} would not have A.`,
      messages: m => [...m.arrived('stored'), ...m.inFlight('sub-write')],
      entries: m => ({ seq: 1, on: m.cast }),
    },
    {
      title: 'The last replica stores it',
      steps: m => [{ do: 'release', ...slowLink(m) }],
      until: m => m.sent('stored').length > 0,
      text: ({ cast: [, , slow] }) => `The message gets through. ${slow} replies only once A is on its disk, because ` +
        'what is merely in memory would not survive a power failure.',
      messages: m => m.sent('sub-write', 'stored'),
      entries: m => ({ seq: 1, on: [m.cast[2]] }),
    },
    {
      title: 'The write is acknowledged',
      until: m => m.isAnswered,
      text: m => `All three have A, so the primary sends the acknowledgment, or “ack”, after ${span(m.us)} in all. ` +
        'Any two of the OSDs can now be lost without losing the write.',
      messages: m => m.sent('stored', 'ack'),
      entries: m => ({ seq: 1, on: m.cast }),
      prediction: 'answers',
    },
    {
      title: 'A read needs only the primary',
      steps: m => [{ do: 'get', ...m.object }],
      until: m => m.isAnswered,
      text: ({ cast: [primary] }) => `The client reads x, and ${primary} returns A from its own replica. Every write ` +
        'has passed through the primary, so no other OSD can have a newer value.',
      messages: m => m.sent('read', 'value'),
      entries: m => ({ seq: 1, on: [m.cast[0]] }),
    },
  ],
}

/** @param {Moment} m */
const versionOfFirst = m => versionOf(/** @type {Entry} */ (m.entry(m.cast[0], 1)))
