// A further story: an OSD crashes repeatedly, and the flag noout keeps its data in place.
import { lanes } from '../pictures/pglanes.js'
import { part, requests, triangle, valueChip } from '../pictures/pgpicture.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

const flapper = 2 // its position in the cast

const peered = { glyph: '◆', name: 'peering', tone: 'warning' }
const copied = { glyph: '●', name: 'object copied', tone: 'data' }

/** @param {Snapshot} state */
const statusIn = ({ osds }) => osds[flapper].down ? { text: 'down', tone: 'error' } : { text: 'up', tone: 'good' }

/** @type {import('../pictures/pgpicture.js').Picture} */
const picture = {
  seats: triangle,
  look: (m, osd) => ({ holds: [valueChip(m, osd)] }),
  figure: m => {
    const rounds = m.ever('activate').filter(message => message.to === m.cast[1])
    const pushes = m.ever('push')
    return [
      part('What the crashes cost, with noout', lanes({ start: 0, length: 12e6, now: m.us }, [
        { label: `${m.cast[flapper]} in the osdmap`, bands: m.bands(statusIn) },
        { label: `Rounds of peering: ${rounds.length}`, marks: rounds.map(e => ({ us: e.sent_us, sign: peered })) },
        { label: `Objects copied: ${pushes.length}`, marks: pushes.map(e => ({ us: e.sent_us, sign: copied })) },
      ])),
      part('The client’s requests', requests(m.operations)),
    ]
  },
}

/** @type {import('../pgteller.js').Story} */
export const flapping = {
  name: 'flapping-osd',
  picture,
  prediction: {
    question: 'The second time, it stays down for 5 s. What happens to its replicas?',
    options: [
      'They are rebuilt elsewhere after each crash',
      'They are rebuilt elsewhere after the second crash',
      'They stay where they are',
    ],
    right: 2,
  },
  chapters: [
    {
      title: 'An operator sets noout',
      steps: m => [{ do: 'flag', flag: 'noout' }, { do: 'put', ...m.object, value: 'A' }],
      until: m => m.isAnswered,
      lingers: () => 1e6,
      text: m => `${m.cast[flapper]} is about to crash twice. This cluster has a fourth OSD to spare, and normally marks ` +
        'a dead one [[out]] after 3 s, but an operator has forbidden that with the flag noout.',
      prediction: 'asks',
    },
    {
      title: 'An OSD crashes',
      steps: m => [{ do: 'kill', on: m.cast[flapper] }],
      until: m => m.pgIs('active', 'undersized'),
      lingers: () => 1e6,
      lapse: 1200,
      text: m => `The [[osdmap]] lists ${m.cast[flapper]} as down, so the other two go through [[peering]]. From the crash ` +
        'until they have finished, no write can complete.',
      messages: m => m.latest('query', 'info'),
    },
    {
      title: 'It comes back',
      steps: m => [{ do: 'start', on: m.cast[flapper] }],
      until: m => m.pgIs('active', 'clean'),
      lingers: () => 1e6,
      lapse: 1200,
      text: () => 'Its return changes the osdmap again, and the PG peers a second time. So each crash interrupts ' +
        'clients twice, even if the OSD has missed nothing.',
      messages: m => m.latest('query', 'info'),
    },
    {
      title: 'It stays down for more than 3 s',
      steps: m => [{ do: 'kill', on: m.cast[flapper] }, { do: 'put', ...m.object, value: 'B' }],
      until: m => m.isDown(m.cast[flapper]),
      lingers: () => 5e6,
      lapse: 2500,
      text: m => `${m.cast[flapper]} crashes again, and misses the write of B. It is down but not out, so [[CRUSH]] ` +
        'keeps choosing it, and no data moves.',
      prediction: 'answers',
    },
    {
      title: 'The PG is whole again',
      steps: m => [{ do: 'start', on: m.cast[flapper] }],
      until: m => m.pgIs('active', 'clean'),
      lingers: () => 1e6,
      lapse: 1200,
      text: m => `The [[PG log]] tells ${m.cast[flapper]} which objects it has missed, and only those are copied.`,
      messages: m => m.latest('push'),
    },
  ],
}
