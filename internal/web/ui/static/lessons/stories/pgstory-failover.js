// The story of a primary that dies during a write. The write has reached one other OSD, the witness, but not the heir,
// which becomes the next primary.
import { failoverPicture } from '../pictures/pgpicture-logs.js'
import { span } from '../../pgview/pgwords.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

const A = 1 // positions in the log
const B = 2

/** @param {Moment} m */
const stalledLink = ({ cast: [old, heir] }) => ({ on: old, from: heir })

/** @param {Moment} m */
const reportsOf = m => m.reportsAbout(m.cast[0])

/** @type {import('../pgteller.js').Story} */
export const failover = {
  name: 'one-pg',
  picture: failoverPicture,
  prediction: {
    question: 'B is on one of the two OSDs that are left. What will become of it?',
    options: ['Both will keep it', 'It will be undone', 'The PG will wait for the dead OSD'],
    right: 0,
  },
  chapters: [
    {
      title: 'Three logs agree',
      steps: m => [{ do: 'put', ...m.object, value: 'A' }],
      until: m => m.isAnswered,
      text: ({ cast: [old] }) => `The client has written x = A through the primary, ${old}. The write was ` +
        'acknowledged only when all three logs had it, so it must never be lost.',
      messages: m => m.sent('write', 'ack'),
      entries: m => ({ seq: A, on: m.cast }),
    },
    {
      title: 'A write gets halfway',
      steps: m => [{ do: 'hold', ...stalledLink(m) }, { do: 'put', ...m.object, value: 'B' }],
      until: m => m.arrived('stored').length > 0 && m.hasStored(m.cast[0], B),
      text: ({ cast: [old, heir, witness] }) => `Now the client writes B. ${old} and ${witness} store it, but the ` +
        `message to ${heir} is stuck in the network, so the client has to wait.`,
      messages: m => m.sent('write', 'sub-write'),
      entries: m => ({ seq: B, on: m.cast }),
    },
    {
      title: 'The primary dies',
      steps: ({ cast: [old] }) => [{ do: 'kill', on: old }],
      until: m => m.osd(m.cast[0]).process === 'dead',
      needs: m => m.inFlight('sub-write').length > 0, // a crash may take the sender's last messages with it
      text: ({ cast: [old] }) => `${old} crashes, with its message still in the network. The two logs that are left ` +
        'disagree, and the client does not know whether B has been written.',
      messages: m => m.inFlight('sub-write'),
      entries: m => ({ seq: B, on: m.cast.slice(1) }),
      prediction: 'asks',
    },
    {
      title: 'The first report',
      until: m => reportsOf(m).length > 0,
      text: m => `${reportsOf(m)[0].from} finds its connections to ${m.cast[0]} refused, and reports that at once. Ceph ` +
        'would act on one such report. Zeph wants two, because the reporter’s own firewall can refuse ' +
        'connections too.',
      messages: m => reportsOf(m),
    },
    {
      title: 'The monitors mark it down',
      until: m => m.osd(m.cast[0]).down === true && m.state.mons.some(mon => mon.epoch === m.state.epoch),
      text: m => `This took ${span(m.elapsed)}, much longer than the crash in lesson 3. The stuck link also hides the ` +
        `refusals from ${m.cast[1]}, so it heard only silence, and had to wait out the [[grace]] period. With its ` +
        `report, the monitors publish an [[osdmap]] in which ${m.cast[0]} is down.`,
      messages: m => reportsOf(m),
    },
    {
      title: 'The new primary asks first',
      until: m => m.arrived('info').length > 0,
      text: ({ cast: [, heir, witness] }) => `The osdmap makes ${heir} the primary, but it may have missed writes. Before ` +
        `it serves anyone, it asks ${witness} where its log ends. This is [[peering]].`,
      messages: m => [m.sent('query')[0], ...m.arrived('info')],
      entries: m => ({ seq: B, on: m.cast.slice(1) }),
    },
    {
      title: 'One log wins',
      until: m => m.arrived('log').length > 0,
      text: ({ cast: [, , witness] }) => 'Both logs were in use until the crash, so both have every acknowledged ' +
        `write, and the newest entry decides: ${witness}’s log wins. A log that had dropped out earlier would lose, ` +
        'however long it was.',
      messages: m => m.arrived('log'),
      entries: m => ({ seq: B, on: [m.cast[2]] }),
      prediction: 'answers',
    },
    {
      title: 'The logs agree again',
      until: m => m.entry(m.cast[1], B)?.state === 'missing',
      text: ({ cast: [, heir] }) => `${heir} adopts the winning log. A log only lists writes, so ${heir} now knows ` +
        'that it is missing the data of B, and it will not serve x without it.',
      messages: m => m.sent('activate'),
      entries: m => ({ seq: B, on: [m.cast[1]] }),
    },
    {
      title: 'Recovery copies the data',
      until: m => m.hasStored(m.cast[1], B),
      text: ({ cast: [, heir, witness] }) => `${heir} pulls x from ${witness}. The log has told it what is missing, ` +
        'so it does not have to compare any other object.',
      messages: m => m.sent('pull', 'push'),
      entries: m => ({ seq: B, on: [m.cast[1]] }),
    },
    {
      title: 'The client gets its reply',
      until: m => m.isAnswered,
      text: ({ cast: [, heir] }) => `The client has sent B again, with the same request id. ${heir} finds that id in ` +
        'the log, so it acknowledges the write without applying it twice.',
      messages: m => m.arrived('resend', 'ack'),
      entries: m => ({ seq: B, on: m.cast.slice(1) }),
    },
    {
      title: 'A late write is ignored',
      shows: 'late write',
      steps: m => [{ do: 'release', ...stalledLink(m) }],
      until: m => m.arrived('sub-write').length > 0,
      text: ({ cast: [old, heir] }) => `The stuck message arrives at last, and ${heir} ignores it: it is stamped with ` +
        `an epoch in which ${old} was the primary. Otherwise, a replaced primary could change a log after peering ` +
        'has settled it.',
      messages: m => m.arrived('sub-write'),
      isIgnored: true,
    },
    {
      title: 'The old primary returns',
      steps: ({ cast: [old] }) => [{ do: 'start', on: old }],
      until: m => m.primary?.state === 'active+clean',
      lingers: () => 1.5e6, // until the monitors know it too, whose verdict the student gets with the controls
      text: ({ cast: [old] }) => `${old} restarts and becomes the primary again, so it too asks for the logs. It ` +
        'keeps B, which is in the winning log. If no other OSD had stored B, it would have had to undo its entry.',
      messages: m => m.arrived('info').filter(info => info.to === m.cast[0]),
      entries: m => ({ seq: B, on: m.cast }),
    },
  ],
}
