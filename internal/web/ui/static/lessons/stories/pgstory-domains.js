// The story of failure domains: a rack fails under one pool that spreads replicas over racks, and one that does not.
import { domainsPicture, holdersOf, mailOf, photo } from '../pictures/pgpicture-domains.js'
import { list } from '../../shared/words.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

/** Most names will do, so this many are all but certain to include one. */
const mostNames = 100

/**
 * rackmates returns those of a PG's OSDs that share a rack with another.
 * @param {Snapshot} state
 * @param {string} pg
 */
function rackmates({ osds, up }, pg) {
  const holders = osds.filter(osd => up?.[pg].includes(osd.name))
  return holders.filter(a => holders.some(b => a !== b && a.rack === b.rack)).map(osd => osd.name)
}

/**
 * choose finds a mail that has two replicas in one rack.
 * @param {import('../../pgview/pgtape.js').Recording} tape
 */
async function choose(tape) {
  for (let i = 1; i <= mostNames; i++) {
    const place = await tape.locate(`mail${i}`, 'mail')
    if (rackmates(tape.last.state, place.pg).length > 0) return { place }
  }
  throw new Error('no PG has two replicas in one rack: try another seed')
}

/** @param {Moment} m */
const doomed = m => rackmates(m.start, m.place.pg)

/** @param {Moment} m */
const exposedPGs = ({ start }) => Object.keys(start.up ?? {}).filter(pg => rackmates(start, pg).length > 0)

/** @param {Moment} m */
const rackOf = m => `rack ${m.osd(doomed(m)[0]).rack}`

/**
 * @param {{pool: string, object: string}} item
 * @param {string} value
 */
const put = ({ pool, object }, value) => [{ do: 'put', pool, object, value }]

/** @type {import('../pgteller.js').Story} */
export const domains = {
  name: 'rack-loss',
  picture: domainsPicture,
  choose,
  prediction: {
    question: 'One of the three racks is about to lose power. Which object is sure to stay writable?',
    options: ['Both', 'Only the photo', 'Only the mail', 'Neither'],
    right: 1,
  },
  chapters: [
    {
      title: 'A photo is stored',
      shows: 'no rule',
      steps: () => put(photo, 'v1'),
      until: m => m.isAnswered,
      text: () => 'Here each OSD has its own host, and the hosts stand in three [[racks|rack]]. Every object belongs to ' +
        'a [[pool]], which has a rule for placing replicas. The photo’s pool asks for three different racks.',
      messages: m => m.latest('write', 'sub-write'),
    },
    {
      title: 'Some mail is stored',
      steps: m => put(mailOf(m), 'v1'),
      until: m => m.isAnswered,
      text: () => 'The mail is in another pool, which asks for three different hosts. Both objects have three replicas, ' +
        'and need two working ones to be written.',
      messages: m => m.latest('write', 'sub-write'),
      prediction: 'asks',
    },
    {
      title: 'A rack loses power',
      steps: m => [{ do: 'kill', on: doomed(m).join(', '), power: true }],
      until: m => doomed(m).every(name => m.isDown(name)),
      lingers: () => 0.5e6, // until the client has the new osdmap
      text: m => `${list(doomed(m))} share the power supply of ${rackOf(m)}, so they die together: a rack is a ` +
        '[[failure domain]]. This one failure costs the photo one replica, and the mail two.',
    },
    {
      title: 'The photo can be written',
      steps: () => put(photo, 'v2'),
      until: m => m.isAnswered,
      text: () => 'The photo keeps two working replicas, whichever rack fails, so its second version is stored.',
      messages: m => m.latest('write', 'sub-write', 'ack'),
    },
    {
      title: 'The mail has to wait',
      steps: m => put(mailOf(m), 'v2'),
      lingers: () => 1e6,
      text: m => 'The write reaches the mail’s last replica, and gets no reply. The pool’s rule was obeyed, but it said ' +
        `nothing about racks: ${exposedPGs(m).length} of its ${m.place.pg_num} PGs have two replicas in one.`,
      messages: m => m.latest('write'),
      prediction: 'answers',
    },
    {
      title: 'The power returns',
      steps: m => [{ do: 'start', on: doomed(m).join(', ') }],
      until: m => m.isAnswered && [photo, mailOf(m)].every(item =>
        holdersOf(m, item).every(osd => m.valueWritten(m.replicaOn(osd, item.pg)) === 'v2')),
      lapse: 1500,
      text: () => 'The OSDs catch up, and the waiting write completes. No data was lost, but the mail was unavailable ' +
        'for the whole outage, although it takes as much space as the photo.',
      messages: m => m.latest('ack'),
    },
  ],
}
