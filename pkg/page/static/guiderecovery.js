// The lesson on recovery: an OSD dies, and after a delay the cluster rebuilds its replicas on the others.
import { take } from './actions.js'
import { downOSDs, isClean, isDead, isDown, isServed, osdsOf } from './conditions.js'
import { list } from './words.js'

const victim = 'osd.3'

/** @type {import('./progress.js').Guide} */
export const recovery = {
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
  goal: 'Find out how the cluster gets back to three replicas after it has lost one.',
  intro: 'Four clients keep reading and writing objects in this cluster.',
  teaches: ['peering', 'out', 'recovery', 'clean'],
  shows: ['clients', 'faults'],
  startsAt: 2000,
  prediction: {
    before: 0,
    shownBy: 2,
    question: 'An OSD dies and stays dead. When does the cluster start to rebuild its replicas on other OSDs?',
    options: ['As soon as it notices', 'After a delay', 'Only when an operator tells it to'],
    right: 1,
  },
  steps: [
    {
      title: 'Kill an OSD',
      text: `Kill ${victim}, or click the name of another OSD and press Kill there.`,
      button: (_, page) => ({
        label: `Kill ${victim}`,
        press: () => take(page, { label: 'Kill', step: { do: 'kill', on: victim }, done: `${victim} has been killed` }),
      }),
      seen: moment => {
        const dead = osdsOf(moment).find(osd => isDead(moment, osd.name))
        return dead && { dead: dead.name }
      },
      result: ({ dead }) => `${dead} is dead, so its replicas have turned into crosses.`,
    },
    {
      title: 'Clients are served again',
      text: 'Once the monitors have marked it down, its PGs go through [[peering]]. Each needs two OSDs to continue.',
      seen: (moment, { dead }) => {
        if (!isDown(moment, dead) || moment.tally.degraded === 0 || !isServed(moment)) return false
        return { down: downOSDs(moment), degraded: moment.tally.degraded }
      },
      result: ({ down, degraded }) => `With ${list(down)} down, all PGs serve clients, but ${degraded} of them are ` +
        '[[degraded]].',
    },
    {
      title: 'The cluster gives up on it',
      text: 'Leave the OSD dead, and see what the cluster does by itself.',
      countdown: ({ frame }) => {
        const down = frame.status?.osds.down.find(osd => osd.in)
        return down && `Down for ${Math.floor(down.down_seconds)} s`
      },
      seen: moment => {
        const out = osdsOf(moment).find(osd => osd.auto_out && osd.reweight === 0)
        return out && { out: out.name }
      },
      result: ({ out }) => `The monitors waited 12 s in case ${out} came back, since copying its data is expensive ` +
        '(by default, Zeph waits one minute, and Ceph ten). Then they marked it [[out]], and [[CRUSH]] chose other ' +
        'OSDs for its PGs.',
    },
    {
      title: 'The replicas are rebuilt',
      text: 'The PGs peer with their new OSDs, and then comes [[recovery]]. Each host holds one replica of every PG, ' +
        'so watch the other OSD on the same host.',
      seen: moment => isClean(moment) && {},
      result: 'Every PG is [[clean]]: it has three replicas again, copied from those that survived.',
    },
  ],
  closing: 'The cluster waits in case an OSD comes back, and then rebuilds its replicas by itself. All that is left ' +
    'for a person is to repair or remove the dead OSD.',
}
