// A further story: a 4+2 pool loses one OSD after another.
import { headcount, part, requests } from '../pictures/pgpicture.js'
import { shardOf } from '../../pgview/pgwords.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

const k = 4
const bytes = k * 4096 // one block for each data shard

/** the OSDs' seats in the order of their shards, with the primary in the middle */
const seats = [[0.47, 0.5], [0.3, 0.13], [0.72, 0.14], [0.89, 0.5], [0.72, 0.86], [0.3, 0.87]]

/**
 * readWithout kills the OSD at a position of the cast, and reads the object.
 * @param {Moment} m
 * @param {number} position
 */
const readWithout = (m, position) => [{ do: 'kill', on: m.cast[position] }, { do: 'get', ...m.object }]

/** @type {import('../pictures/pgpicture.js').Picture} */
const picture = {
  seats: m => ({ [m.client]: [0.1, 0.5], ...Object.fromEntries(m.cast.map((name, i) => [name, seats[i]])) }),
  figure: m => {
    const shards = m.start.osds.map(osd => ({ name: shardOf(osd, k).replace('shard ', ''), works: m.runs(osd.name) }))
    if (m.shows === 'no rule') return [part('Shards', headcount(shards, 0, ''))]
    const minSize = m.shows === 'lowered' ? k : k + 1
    return [
      part('Shards to decode the data', headcount(shards, k, `needs ${k}`)),
      part('Shards to serve (min_size)', headcount(shards, minSize, `needs ${minSize}`)),
      part('The client’s requests', requests(m.operations.map(op => ({ ...op, value: '' })))),
    ]
  },
}

/** @type {import('../pgteller.js').Story} */
export const shardLoss = {
  name: 'erasure-coding',
  picture,
  prediction: {
    question: 'How many of the six OSDs could be destroyed without losing any data?',
    options: ['One', 'Two', 'Three'],
    right: 1,
  },
  chapters: [
    {
      title: 'One object, six shards',
      shows: 'no rule',
      steps: m => [{ do: 'put', ...m.object, bytes }],
      until: m => m.isAnswered,
      text: () => 'This pool uses [[erasure coding]]. Each object becomes six [[shards|shard]], each a quarter of its ' +
        'size: the data in 1 to 4, and [[parity]] in 5p and 6p.',
      messages: m => m.latest('write', 'sub-write'),
      prediction: 'asks',
    },
    {
      title: 'One OSD crashes',
      steps: m => readWithout(m, 1),
      until: m => m.isAnswered && m.pgIs('active', 'undersized'),
      lapse: 1200,
      text: () => 'Five shards are left, and the client is served. Its read needs the shard that is gone, so the ' +
        'primary computes that from four others.',
      messages: m => m.latest('shard', 'value'),
    },
    {
      title: 'A second one crashes',
      steps: m => [{ do: 'kill', on: m.cast[2] }],
      until: m => m.pgIs('peered'),
      lapse: 800,
      text: () => 'Four shards still contain all the data, but the PG stops serving. The pool’s [[min_size]] is 5, ' +
        'because a write to only four shards would not survive one more failure.',
    },
    {
      title: 'An operator takes the risk',
      shows: 'lowered',
      steps: m => [{ do: 'pool', min_size: k }, { do: 'get', ...m.object }],
      until: m => m.isAnswered,
      lapse: 1200,
      text: () => 'An operator lowers min_size to 4. The client reads the object from the four shards, which shows that ' +
        'nothing was lost.',
      messages: m => m.latest('shard', 'value'),
    },
    {
      title: 'A third one crashes',
      shows: 'lowered',
      steps: m => readWithout(m, 3),
      until: m => m.isDown(m.cast[3]),
      lingers: () => 1.5e6,
      lapse: 1200,
      text: () => 'Three shards hold only three quarters of an object’s worth, so no setting can help. If these three ' +
        'OSDs never came back, the data would be lost.',
      messages: m => m.latest('read'),
      prediction: 'answers',
    },
    {
      title: 'The OSDs return',
      steps: m => [{ do: 'start', on: m.cast.slice(1, 4).join(', ') }, { do: 'pool', min_size: k + 1 }],
      until: m => m.isAnswered && m.pgIs('active', 'clean'),
      lingers: () => 1.5e6, // until the monitors know it too, whose verdict the student gets with the controls
      lapse: 1500,
      text: () => 'They restart with their shards, and min_size goes back to 5. The waiting read completes, and the PG ' +
        'is [[clean]].',
      messages: m => m.latest('value'),
    },
  ],
}
