// The steps and predictions of the guided lessons that follow the first one.
import { kindOf } from './states.js'
import { count, list } from './words.js'

/**
 * @typedef {import('./history.js').Moment} Moment
 * @typedef {import('./progress.js').Guide} Guide
 */

/**
 * isDead reports whether a daemon's process has exited, whether or not the monitors know.
 * @param {Moment} moment
 * @param {string} name
 */
export const isDead = ({ frame }, name) => Boolean(frame.daemons?.some(d => d.name === name && d.state === 'dead'))

/** @param {PG} pg */
export const isServing = pg => !['inactive', 'unknown'].includes(kindOf(pg.state))

/** @param {Moment} moment */
const osdsOf = ({ frame }) => frame.tree?.nodes.filter(n => n.type === 'osd') ?? []

/**
 * downOSDs returns the names of the OSDs that the map marks down.
 * @param {Moment} moment
 */
const downOSDs = moment => osdsOf(moment).filter(osd => osd.status !== 'up').map(osd => osd.name)

/** @param {Moment} moment */
const isClean = ({ frame, pgs, tally }) => frame.status !== undefined && tally.clean === pgs.length

/** @type {Guide} */
export const loseAnOSD = {
  name: 'lose-an-osd',
  scenario: {
    about: 'six healthy OSDs: break something',
    look: [
      'Kill a whole host or rack: click its name',
      'Select a PG to see its replicas and the messages of its last write',
      'Click the timeline to go back. Acting there starts a new run',
    ],
    text: `name: lose-an-osd
about: six healthy OSDs on three hosts in two racks
cluster: {mons: 3, osds: 6, hosts: 3, racks: 2, pg_num: 32}
settings: {mon_osd_down_out_interval: 12s}
workload: {writers: 2, readers: 2, objects: 64, think: 50ms}
`,
  },
  intro: 'Four clients keep reading and writing objects in this cluster.',
  prediction: {
    before: 0,
    shownBy: 3,
    question: 'An OSD dies and stays dead. When does the cluster start to rebuild its replicas on other OSDs?',
    options: ['As soon as it notices', 'After a delay', 'Only when an operator tells it to'],
    right: 1,
  },
  steps: [
    {
      title: 'Kill an OSD',
      text: 'Click the name of any OSD, such as osd.3, then press Kill.',
      seen: moment => {
        const dead = osdsOf(moment).find(osd => isDead(moment, osd.name))
        return dead && { dead: dead.name }
      },
      result: ({ dead }) => `${dead} is dead, so its replicas turned into crosses.`,
    },
    {
      title: 'The monitors notice',
      text: 'Its peers cannot reach it any more, and report that to the monitors.',
      seen: moment => downOSDs(moment).length > 0 && { down: downOSDs(moment) },
      result: ({ down }) => `The monitors marked ${list(down)} down.`,
    },
    {
      title: 'Clients are served again',
      text: 'The affected PGs stop for [[peering]]. Each needs two running OSDs to continue.',
      seen: ({ pgs, tally }) => tally.degraded > 0 && pgs.every(isServing) && { degraded: tally.degraded },
      result: ({ degraded }) => `After [[peering]], all PGs serve clients again, but ${degraded} are [[degraded]] (a cut corner).`,
    },
    {
      title: 'The rebuild starts',
      text: 'Leave the OSD dead, and watch the countdown under “Next”.',
      seen: moment => {
        const out = osdsOf(moment).find(osd => osd.auto_out && osd.reweight === 0)
        return out && { out: out.name }
      },
      result: ({ out }) => `The monitors waited 12 s in case ${out} came back, since copying its data is expensive. ` +
        'Then they marked it [[out]], and [[CRUSH]] chose other OSDs.',
    },
    {
      title: 'Every PG is whole again',
      text: 'Arrows show [[recovery]]. Each host holds one replica of a PG, so every host needs a running OSD.',
      seen: moment => isClean(moment) && {},
      result: 'After [[recovery]], every PG is [[clean]], without help from an operator.',
    },
  ],
}

/** @type {Guide} */
export const flappingOSD = {
  name: 'flapping-osd',
  intro: 'osd.3 is about to crash four times. This cluster normally marks an OSD [[out]] after 3 s, but an operator has ' +
    'forbidden that with the flag noout.',
  holdsAt: 2000,
  prediction: {
    before: 0,
    shownBy: 2,
    question: 'The last crash lasts 5 s. What happens to the replicas on osd.3?',
    options: ['They are rebuilt elsewhere after each crash', 'They are rebuilt elsewhere after the last crash', 'They stay where they are'],
    right: 2,
  },
  steps: [
    {
      title: 'osd.3 crashes',
      text: 'Watch osd.3, and the [[epoch]] in the header.',
      seen: moment => downOSDs(moment).includes('osd.3') && { epoch: moment.frame.status?.epoch },
      result: ({ epoch }) => `By [[epoch]] ${epoch}, the map had it down, and its PGs had to peer.`,
    },
    {
      title: 'It comes back',
      text: 'Its return changes the map again.',
      seen: moment => downOSDs(moment).length === 0 && isClean(moment) && {},
      result: 'Its PGs peered a second time. Every round interrupts clients twice.',
    },
    {
      title: 'It stays down for more than 3 s',
      text: 'After two more short crashes, the long one starts at 12 s.',
      seen: ({ frame }) => frame.status?.osds.down.some(d => d.osd === 3 && d.in && d.down_seconds > 3) && {},
      result: 'osd.3 is down but still in, so CRUSH keeps choosing it, and no data moves.',
    },
    {
      title: 'The cluster is whole again',
      text: 'osd.3 returns at 17 s.',
      seen: moment => downOSDs(moment).length === 0 && isClean(moment) && {},
      result: 'Each [[PG log]] told osd.3 which objects it had missed, and only those were copied.',
    },
  ],
}

const rackOSDs = ['osd.1', 'osd.4']

/** @type {Guide} */
export const rackLoss = {
  name: 'rack-loss',
  intro: 'Each [[pool]] here keeps three replicas, and needs two to serve clients. The pool “safe” puts them in different ' +
    'racks, and “sorry” only on different hosts.',
  holdsAt: 3000,
  prediction: {
    before: 0,
    shownBy: 2,
    question: 'Rack r1 is about to lose power. Once the cluster has noticed, which pools serve all of their PGs?',
    options: ['Both', 'Only “safe”', 'Neither'],
    right: 1,
  },
  steps: [
    {
      title: 'Rack r1 loses power',
      text: 'That happens at 4 s.',
      seen: moment => rackOSDs.every(name => isDead(moment, name)) && {},
      result: 'osd.1 and osd.4 are dead. Without power, they do not even refuse connections.',
    },
    {
      title: 'The monitors notice',
      text: 'Their peers only see silence, so they wait for the [[grace]] period.',
      seen: moment => rackOSDs.every(name => downOSDs(moment).includes(name)) && {},
      result: 'After the [[grace]] period, both were reported and marked down.',
    },
    {
      title: 'The PGs count their replicas',
      text: 'Watch which squares stay red.',
      seen: ({ pgs }) => {
        const blocked = pgs.filter(pg => pg.state.includes('peered'))
        const settled = pgs.every(pg => isServing(pg) || (pg.pool === 'sorry' && blocked.includes(pg)))
        return settled && blocked.length > 0 && { blocked: blocked.map(pg => pg.pg) }
      },
      result: ({ blocked }) => `All of “safe” serves. “sorry” had two replicas of ${count(blocked.length, 'PG')} in that rack, ` +
        `such as ${blocked[0]}, which are now [[peered]].`,
    },
    {
      title: 'The power returns',
      text: 'That happens at 16 s.',
      seen: moment => downOSDs(moment).length === 0 && isClean(moment) && {},
      result: 'Every PG is clean. No data was lost, but some was unavailable for the whole outage.',
    },
  ],
}
