// The first lesson, which assumes nothing: one object is stored, followed to its OSDs, and read back after a failure.
import { take } from './actions.js'
import { isDead, isServing } from './guides.js'
import { closePG, openPG } from './pgopen.js'
import { list, osdName } from './words.js'

/**
 * @typedef {import('./page.js').Page} Page
 * @typedef {import('./history.js').Moment} Moment
 */

const [pool, object] = ['sim', 'greeting']
const [firstValue, secondValue] = ['Hi', 'Hello']

/** the start of the log's line about a client's successful read of the object */
const returned = new RegExp(`^get "${object}".*? returned `)

/**
 * look inspects the object without affecting the run; see the function "objects" of pkg/play.
 * @param {Page} page
 * @param {string} op
 */
const look = async (page, op) => page.source.call?.('objects', op, pool, { object })

/**
 * @param {Moment} moment
 * @param {string} name
 */
const pgIn = ({ pgs }, name) => pgs.find(pg => pg.pg === name)

/**
 * show returns to the map, with a PG selected.
 * @param {Page} page
 * @param {string} pg
 */
function show(page, pg) {
  closePG()
  page.show(page.last) // the PG view may have stopped short of it
  page.chosen = null
  page.choose({ pg })
}

/** @type {WeakSet<import('./history.js').History>} the runs in which the PG view has shown a write to its end */
const followed = new WeakSet()

/**
 * noteFollowedWrites listens for the PG view to reach the reply to a write of the lesson's object.
 * @param {Page} page
 */
export function noteFollowedWrites(page) {
  document.addEventListener('pgview', event => {
    const { detail } = /** @type {CustomEvent} */ (event)
    if (detail.what === 'acknowledged' && detail.object === object) followed.add(page.history)
  })
}

/** @type {import('./progress.js').Guide} */
export const firstObject = {
  name: 'first-object',
  scenario: {
    about: 'store an object, and read it back after its primary has died',
    look: [],
    text: `name: first-object
about: six idle OSDs on three hosts
cluster: {mons: 3, osds: 6, hosts: 3, racks: 1, pg_num: 8}
settings: {mon_osd_down_out_interval: 10m}
workload: {writers: 0, readers: 0}
`,
  },
  basic: true,
  intro: 'This is a simulated storage cluster of three machines, called hosts. Each of the six boxes is an [[OSD]].',
  prediction: {
    before: 3,
    shownBy: 5,
    question: 'The primary is about to crash, and will not be restarted. What happens to your object?',
    options: ['It is lost', 'It is safe, but unreadable until that OSD returns', 'It can be read again within seconds'],
    right: 2,
  },
  steps: [
    {
      title: 'Store an object',
      text: `Have a [[client]] store the text “${firstValue}” as an [[object]] named “${object}”.`,
      button: (_, page) => ({
        label: `Store ${object}`,
        press: () => take(page, { label: 'Store', step: { do: 'put', pool, object, value: firstValue }, done: `sent ${object} to the cluster` }),
      }),
      ask: async page => {
        if (!(await look(page, 'stored')).done) return false
        /** @type {Explanation} */
        const { pg, acting } = await look(page, 'place')
        return { pg, osds: acting.osds.map(osdName), primary: osdName(acting.primary) }
      },
      result: `The cluster has stored “${object}”.`,
    },
    {
      title: 'See where it is',
      text: ({ pg }) => `Your object belongs to [[PG]] ${pg}. Each square in a box is a [[replica]] of some PG.`,
      button: ({ pg }, page) => ({ label: `Highlight PG ${pg}`, press: () => show(page, pg) }),
      isAboutLooking: true,
      seen: (_, { pg }, { chosen }) => chosen !== null && 'pg' in chosen && chosen.pg === pg && {},
      result: ({ pg, osds, primary }) => `[[PG]] ${pg} has three [[replicas|replica]], one per host: on ${list(osds)}. ${primary} is the [[primary]].`,
    },
    {
      title: 'Follow a write',
      text: `Change the text to “${secondValue}”, and watch the messages travel.`,
      button: (_, page) => ({ label: 'Write in slow motion', press: () => openPG(page, { pool, object, value: secondValue }) }),
      isAboutLooking: true,
      seen: (_, __, { history }) => followed.has(history) && {},
      result: 'The primary forwarded the write to the other replicas, and replied to the client once it was [[durable]] on all of them.',
    },
    {
      title: 'Kill the primary',
      text: ({ primary }) => `Stop ${primary} without warning, as a crash would.`,
      button: ({ pg, primary }, page) => ({
        label: `Kill ${primary}`,
        press: () => {
          show(page, pg)
          take(page, { label: 'Kill', step: { do: 'kill', on: primary }, done: `${primary} has been killed` })
        },
      }),
      seen: (moment, { primary }) => isDead(moment, primary) && {},
      result: ({ primary }) => `${primary} is dead. The crosses are the replicas that it held.`,
    },
    {
      title: 'Watch the cluster react',
      text: 'The PG needs two of its three OSDs. If you have killed others too, select them and press Start.',
      seen: (moment, { pg, primary }) => {
        const now = pgIn(moment, pg)
        return now && isServing(now) && osdName(now.primary) !== primary && { heir: osdName(now.primary), since: moment.time }
      },
      result: ({ primary, heir }) => `The [[monitors|monitor]] marked ${primary} [[down]], and ${heir} became the primary. A cut corner means [[degraded]].`,
    },
    {
      title: 'Try to read it back',
      text: `Have a client ask for “${object}”.`,
      button: (_, page) => ({
        label: `Read ${object}`,
        press: () => take(page, { label: 'Read', step: { do: 'get', pool, object }, done: `asked the cluster for ${object}` }),
      }),
      seen: ({ time }, { since }, { history }) => {
        const reply = history.log.findLast(line => line.time_ms >= since && line.time_ms <= time && returned.test(line.text))
        return reply && { content: reply.text.replace(returned, '') }
      },
      result: ({ content }) => `The client got back “${content}”. Nothing was lost, because every replica had stored the write.`,
    },
  ],
}
