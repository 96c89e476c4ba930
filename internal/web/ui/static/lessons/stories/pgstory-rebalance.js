// The story of rebalancing: a fourth host joins and is drained again, while a client keeps writing.
import { movesOf } from '../pgmoves.js'
import { fillOf, firstCopied, joinCosts, newcomer, percent, rebalancePicture, sideMoves } from '../pictures/pgpicture-rebalance.js'
import { count } from '../../shared/words.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

const { host, names } = newcomer

/** @param {Moment} m */
const progress = m => movesOf(m).reduce((sum, { share }) => sum + share, 0) / movesOf(m).length

/** @param {Moment} m */
const isSettled = m => movesOf(m).every(move => move.isOver)

/**
 * watched returns the move that the story looks at closely.
 * @param {Moment} m
 */
const watched = m => /** @type {import('../pgmoves.js').Move} */ (firstCopied(m))

/**
 * @param {Moment} m
 * @param {'least' | 'crush' | 'modulo'} way
 */
const cost = (m, way) => percent(joinCosts(m)[way] / joinCosts(m).all)

/** @param {Moment} m */
function sideMovesText(m) {
  const { length } = sideMoves(m)
  if (length === 0) return `In this run, every move leads to ${host}.`
  return `The framed rows also have ${count(length, 'move')} between old OSDs. For each replica, CRUSH draws a ` +
    `host and one of its OSDs. A host that loses its draw to ${host} may win a later one, with its other OSD.`
}

/** @param {Moment} m */
function fillRange(m) {
  const counts = fillOf(m).map(osd => osd.pgs)
  return `${Math.min(...counts)} to ${Math.max(...counts)}`
}

/**
 * choose looks up the hash of every object. The scene has few enough for one page of a listing.
 * @param {import('../../pgview/pgtape.js').Recording} tape
 */
async function choose(tape) {
  /** @type {Listing} */
  const listing = await tape.page.source.call?.('objects', 'list', tape.pool, {})
  if (listing.more || listing.blocked) throw new Error('the story cannot list all objects')
  const places = []
  for (const { name } of listing.objects) places.push(await tape.locate(name))
  return { places }
}

/** @type {import('../pgteller.js').Story} */
export const rebalance = {
  name: 'add-a-host',
  picture: rebalancePicture,
  choose,
  stride: 200_000,
  prediction: {
    question: 'A fourth host of the same size joins. How much of the stored data moves?',
    options: ['None: it gets only new data', 'Some, but less than half', 'Half or more'],
    right: m => parseInt(cost(m, 'crush')) < 50 ? 1 : 2,
  },
  chapters: [
    {
      title: 'Three hosts hold everything',
      lingers: () => 1e6,
      text: m => `Each row is a [[PG]], with one [[replica]] on each [[host]]. Together they hold ${m.places.length} ` +
        'objects, which a client keeps writing to.',
      prediction: 'asks',
    },
    {
      title: 'A fourth host joins',
      steps: () => [{ do: 'add', count: names.length, on: `host ${host}` }],
      until: m => names.every(name => m.runs(name) && !m.isDown(name) && !m.osd(name).out),
      lapse: 600,
      text: m => `With ${host} in the [[osdmap]], [[CRUSH]] gives a different answer for ${movesOf(m).length} replicas. Each ` +
        'arrow leads from the OSD that has one to the OSD that should have it. All other replicas stay where they are.',
    },
    {
      title: 'The new replica comes first',
      shows: 'one PG',
      until: m => firstCopied(m) !== undefined,
      lapse: 2500,
      text: m => {
        const { pg, from, to } = watched(m)
        return `Each PG’s [[primary]] copies its objects to the new OSD. ${to} now has all of PG ${pg}, and ${from} still ` +
          'has the old replica, so for a moment there are four.'
      },
    },
    {
      title: 'Then the old one is deleted',
      shows: 'one PG',
      until: m => watched(m).isOver,
      lapse: 1500,
      text: m => `${watched(m).from} deletes its replica only now that PG ${watched(m).pg} is [[clean]] on its new OSDs. ` +
        `If ${host} had failed halfway, the three old replicas would still have been there.`,
    },
    {
      title: 'The client keeps writing',
      until: isSettled,
      lingers: () => 0.5e6,
      lapse: 4000,
      text: m => 'The other PGs have moved in the same way, a few at a time. This is rebalancing. They served the client ' +
        'meanwhile, though more slowly because the copying shares the network, and have ' +
        `acknowledged ${count(m.arrived('ack').length, 'write')} since ${host} was started.`,
    },
    {
      title: 'How much has moved?',
      shows: 'cost',
      text: m => `${cost(m, 'crush')} of the data has moved. One host of four should hold about a quarter, and no ` +
        `algorithm could have filled the OSDs like this by moving less than ${cost(m, 'least')}. ${sideMovesText(m)}`,
      prediction: 'answers',
    },
    {
      title: 'Why not hash mod N?',
      shows: 'modulo',
      text: m => 'A simpler rule puts an object on OSD number hash mod N, and the next two. But when N grows from ' +
        `${m.start.osds.length} to ${m.state.osds.length}, most remainders change. It would have moved ${cost(m, 'modulo')} ` +
        'of the same data, much of it from one old OSD to another.',
    },
    {
      title: 'The host has to go',
      shows: 'if it died',
      text: () => `Now ${host} is to be retired. If you just switched it off, you would repeat lesson 4: its PGs would be ` +
        '[[degraded]], with only two replicas until [[recovery]] had rebuilt the third.',
    },
    {
      title: 'Drain it instead',
      steps: () => [{ do: 'drain', on: `host ${host}` }],
      until: m => progress(m) >= 0.3,
      lapse: 3000,
      text: () => `Draining tells CRUSH to place nothing on ${host}, but leaves its OSDs running. The arrows turn around, ` +
        'and again each old replica stays until the new one is complete.',
    },
    {
      title: 'Never short of a replica',
      shows: 'contrast',
      until: isSettled,
      lingers: () => 1.5e6, // until the monitors know it too, whose verdict the student gets with the controls
      lapse: 3500,
      text: () => `${host} is empty, and can be switched off. Unlike in lesson 4, every object had at least three replicas ` +
        'the whole time. Each is back where it started, because CRUSH always gives the same answer for the same hosts.',
    },
    {
      title: 'Repeat it on real containers',
      shows: 'commands',
      text: m => 'These commands from Zeph’s README do the same with Docker Compose, where the fourth host is called h4. ' +
        `Here, the luck of the draw gave each OSD ${fillRange(m)} PGs. The real cluster ends up more even, because ` +
        'its balancer overrides CRUSH: it redirects replicas to emptier OSDs, and cancels needless moves. ' +
        '“zeph host wait” prints how much has moved.',
    },
  ],
}
