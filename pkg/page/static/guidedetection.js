// The lesson on failure detection: a silent OSD is marked down after the grace period, and a crashed one at once.
import { take } from './actions.js'
import { isDead, isDown, isPartitioned, isServed, isWell, loggedAt, osdsOf, waitingClients } from './conditions.js'

/**
 * @typedef {import('./page.js').Page} Page
 * @typedef {import('./history.js').Moment} Moment
 */

const silent = 'osd.0'

/**
 * timeToNotice returns how long after the latest fault the monitors marked an OSD down, as text.
 * @param {Page} page
 * @param {Moment} moment
 * @param {RegExp} fault matches the fault's line in the log
 */
function timeToNotice(page, moment, fault) {
  const injected = loggedAt(page, moment, fault) ?? 0
  const noticed = loggedAt(page, moment, /marked down/) ?? moment.time
  return `${+((noticed - injected) / 1000).toFixed(2)} s`
}

/** @type {import('./progress.js').Guide} */
export const failureDetection = {
  name: 'asymmetric-partition',
  goal: 'Find out how the cluster decides that an OSD has failed.',
  intro: 'Five clients keep using this cluster: “readers” mostly read, and “writers” mostly write. The OSDs check ' +
    'on each other with [[heartbeats|heartbeat]].',
  teaches: ['heartbeat', 'partition', 'grace', 'osdmap', 'epoch'],
  shows: ['clients', 'epoch'],
  prediction: {
    before: 0,
    shownBy: 2,
    question: `${silent} is about to go silent: it keeps running, but the other OSDs and the monitors stop hearing ` +
      'from it. When is it marked down?',
    options: ['At once', 'After a few seconds', 'Never, because it is still running'],
    right: 1,
  },
  steps: [
    {
      title: `${silent} goes silent`,
      text: 'Its network fails when the clock at the bottom reaches 4 s.',
      seen: moment => isPartitioned(moment, silent) && {},
      result: `A [[partition]] has cut ${silent} off. The simulator shows you that, but the cluster does not know yet.`,
    },
    {
      title: 'Clients have to wait',
      text: 'A client that has to wait appears under the OSDs, with its request and the name of the object.',
      seen: moment => {
        const isStalled = moment.tally.inactive > 0 && waitingClients(moment, 1000).length > 0
        return (isStalled || isDown(moment, silent)) && {}
      },
      result: `Requests hang in the PGs that ${silent} is part of. The others cannot tell whether it is dead or only ` +
        'slow, so they give it a [[grace]] period of 2 s.',
    },
    {
      title: 'The monitors decide',
      text: 'The monitors keep the [[osdmap]]. Watch its [[epoch]], at the top of the page.',
      seen: (moment, _, page) => {
        if (!isDown(moment, silent) || !isServed(moment)) return false
        return { silence: timeToNotice(page, moment, new RegExp(`^cut ${silent}`)) }
      },
      result: ({ silence }) => `After ${silence}, OSDs on two hosts had reported ${silent}, and the monitors marked it ` +
        '[[down]]. Its PGs serve clients again, without it.',
    },
    {
      title: 'The network heals',
      text: 'That happens at 14 s.',
      seen: moment => isWell(moment) && {},
      result: `${silent} was never dead. It asked the monitors to mark it up again, and caught up on what it had missed.`,
    },
    {
      title: 'Compare a crash',
      text: `Now stop the process of ${silent}. Its host keeps running.`,
      button: (_, page) => ({
        label: `Kill ${silent}`,
        press: () => take(page, { label: 'Kill', step: { do: 'kill', on: silent }, done: `${silent} has been killed` }),
      }),
      seen: (moment, _, page) => {
        const dead = osdsOf(moment).find(osd => isDead(moment, osd.name) && isDown(moment, osd.name))
        return dead && isServed(moment) && { dead: dead.name, crash: timeToNotice(page, moment, /^kill /) }
      },
      result: ({ dead, crash }) => `${dead} was marked down after only ${crash}. Its host refused the others’ ` +
        'connections, which usually means that the process is gone, so they reported it without waiting.',
    },
  ],
  closing: 'Silence proves nothing, so the cluster waits for the grace period and then decides. “Down” is that ' +
    'decision, and the OSD may well be alive.',
}
