// The story of failure detection: a silent OSD is marked down after the grace period, and a crashed one at once.
import { detectionPicture, isProbe } from '../pictures/pgpicture-detection.js'
import { span } from '../../pgview/pgwords.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

/** @param {Moment} m */
const heartbeats = m => m.latest('ping', 'pong').filter(message => isProbe(message, m))

/** @param {Moment} m */
const reports = m => m.reportsAbout(m.cast[0])

/** @param {Moment} m */
const timeToNotice = m => span(m.elapsedUntil(({ osds: [suspect] }) => suspect.down === true))

/** @type {import('../pgteller.js').Story} */
export const detection = {
  name: 'asymmetric-partition',
  picture: detectionPicture,
  prediction: {
    question: 'When will the monitors mark it down?',
    options: ['At the next missed heartbeat', 'After a few seconds', 'Never, because it is still running'],
    right: 1,
  },
  chapters: [
    {
      title: 'OSDs check on each other',
      lingers: () => 1.7e6,
      text: ({ cast: [suspect] }) => 'Twice a second, each OSD sends its peers a [[heartbeat]]: a “ping”, which they ' +
        `answer with a “pong”. These replies are how the other two know that ${suspect} is alive.`,
      messages: heartbeats,
    },
    {
      title: 'The replies stop',
      shows: 'no grace',
      steps: m => [{ do: 'cut', on: m.cast[0] }],
      lingers: () => 0.65e6,
      lapse: 1500,
      text: ({ cast: [suspect] }) => `A network failure, or [[partition]], has cut ${suspect} off. You can see that it is ` +
        'still running, but the others only hear silence.',
      messages: heartbeats,
      prediction: 'asks',
    },
    {
      title: 'Dead, or only slow?',
      lingers: m => m.grace / 4,
      lapse: 1500,
      text: m => 'The others cannot tell, and a false alarm would interrupt clients for nothing. So each of them keeps ' +
        `pinging for a [[grace]] period of ${span(m.grace)}, counted from the last reply.`,
      messages: heartbeats,
    },
    {
      title: 'The grace runs out',
      until: m => reports(m).length === 2,
      lapse: 2000,
      text: ({ cast: [suspect] }) => `Both OSDs report ${suspect} to the monitors, which have considered it up all this ` +
        'time. They want reports from two hosts, because a single reporter might itself be the one that is cut off.',
      messages: reports,
    },
    {
      title: 'The monitors decide',
      until: m => m.isDown(m.cast[0]),
      lingers: () => 0.8e6,
      lapse: 1200,
      text: m => `With both reports in hand, the monitors mark ${m.cast[0]} [[down]] in the ` +
        '[[osdmap]], their list of all OSDs. It is still alive, but the cluster now works without it.',
      prediction: 'answers',
    },
    {
      title: 'The network heals',
      steps: () => [{ do: 'heal' }],
      until: m => !m.isDown(m.cast[0]),
      lingers: () => 1.5e6,
      lapse: 2500,
      text: m => `${m.cast[0]} learns that it was marked down, and asks to be marked up. Each such change makes a new ` +
        `version, or [[epoch]], of the osdmap; this is number ${m.state.epoch}. The heartbeats are back.`,
      messages: heartbeats,
    },
    {
      title: 'A crash is noticed sooner',
      steps: m => [{ do: 'kill', on: m.cast[0] }],
      until: m => m.isDown(m.cast[0]),
      lingers: () => 0.8e6,
      lapse: 1500,
      text: m => `Now ${m.cast[0]} really crashes, and is marked down after only ${timeToNotice(m)}. Its host is still ` +
        'reachable and refuses the others’ connections, so they report it without waiting for the grace period.',
      messages: reports,
    },
  ],
}
