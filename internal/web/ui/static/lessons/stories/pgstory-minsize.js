// The story of min_size: with one replica left, a PG has all its data, and still does not serve clients.
import { headcount, part, requests, triangle, valueChip } from '../pictures/pgpicture.js'

/** @type {import('../pictures/pgpicture.js').Picture} */
const picture = {
  seats: triangle,
  look: (m, osd) => ({ holds: [valueChip(m, osd)] }),
  figure: m => {
    const members = m.cast.map(name => ({ name, works: m.runs(name) && !m.isDown(name) }))
    return [
      part('Working replicas', headcount(members, m.shows === 'no rule' ? 0 : m.minSize, `min_size ${m.minSize}`)),
      part('The client’s requests', requests(m.operations)),
    ]
  },
}

/** @type {import('../pgteller.js').Story} */
export const minSize = {
  name: 'kill-two-of-three',
  picture,
  prediction: {
    question: 'What can the client do now?',
    options: ['Read and write', 'Read, but not write', 'Neither read nor write'],
    right: 2,
  },
  chapters: [
    {
      title: 'Three replicas',
      shows: 'no rule',
      steps: m => [{ do: 'put', ...m.object, value: 'A' }],
      until: m => m.isAnswered,
      text: () => 'The client writes the value A to object x. All three OSDs store it, and the write is acknowledged.',
      messages: m => m.latest('write', 'sub-write', 'ack'),
    },
    {
      title: 'One OSD crashes',
      shows: 'no rule',
      steps: m => [{ do: 'kill', on: m.cast[2] }],
      until: m => m.isDown(m.cast[2]) && m.pgIs('active', 'undersized'),
      lapse: 600,
      text: m => `${m.cast[2]} is marked down, so the primary no longer waits for it. The PG is [[degraded]].`,
    },
    {
      title: 'Two replicas',
      shows: 'no rule',
      steps: m => [{ do: 'put', ...m.object, value: 'B' }],
      until: m => m.isAnswered,
      text: m => `The client writes B, which is acknowledged once both working OSDs have it. The disk of ${m.cast[2]} ` +
        'still has the old value.',
      messages: m => m.latest('write', 'sub-write', 'ack'),
    },
    {
      title: 'Another OSD crashes',
      shows: 'no rule',
      steps: m => [{ do: 'kill', on: m.cast[1] }],
      until: m => m.pgIs('peered'),
      lapse: 600,
      text: m => `${m.cast[1]} is marked down too. ${m.cast[0]} is healthy, and has the newest value.`,
      prediction: 'asks',
    },
    {
      title: 'Even a read has to wait',
      steps: m => [{ do: 'get', ...m.object }],
      lingers: () => 1e6,
      text: m => `${m.cast[0]} does not reply, because the pool’s [[min_size]] demands ${m.minSize} working replicas. ` +
        'A lone replica may hold a write that never reached the others, and a value that a client has read must not ' +
        'vanish with one disk.',
      messages: m => m.latest('read'),
    },
    {
      title: 'So does a write',
      steps: m => [{ do: 'put', ...m.object, value: 'C' }],
      lingers: () => 1e6,
      text: m => `If ${m.cast[0]} acknowledged C alone, the loss of its disk would destroy an acknowledged write. A PG ` +
        'that has its data, but too few replicas to serve it, is called [[peered]].',
      messages: m => m.latest('write'),
      prediction: 'answers',
    },
    {
      title: 'A second replica returns',
      steps: m => [{ do: 'start', on: m.cast[1] }],
      until: m => m.isAnswered,
      lapse: 1200,
      text: m => `${m.cast[1]} restarts, which makes two replicas. The waiting requests complete, and C is on two ` +
        'disks. The client has seen a delay, but no error.',
      messages: m => m.latest('sub-write', 'ack'),
    },
  ],
}
