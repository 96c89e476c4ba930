// The story of the monitors' quorum: without it, clients are served until something needs a new osdmap.
import { quorumPicture } from '../pictures/pgpicture-quorum.js'

/**
 * monitors returns the one that survives, the one that returns, and the first leader, which stays dead.
 * @param {import('../pgmoment.js').Moment} m
 */
function monitors({ start: { mons } }) {
  const leads = (/** @type {Participant} */ mon) => Number(mon.role === 'leader')
  return mons.toSorted((a, b) => leads(a) - leads(b)).map(mon => mon.name)
}

/** @type {import('../pgteller.js').Story} */
export const quorum = {
  name: 'lost-quorum',
  picture: quorumPicture,
  prediction: {
    question: 'All OSDs keep running. What can the client do?',
    options: ['Read and write', 'Read, but not write', 'Neither read nor write'],
    right: 0,
  },
  chapters: [
    {
      title: 'Three monitors keep the osdmap',
      steps: m => [{ do: 'put', ...m.object, value: 'A' }],
      until: m => m.isAnswered,
      text: () => 'The [[osdmap]] says which OSDs are up, so everyone must agree on it. As in lesson 10, ' +
        'the leading [[monitor]] commits each change once a majority has stored it. That majority is the [[quorum]].',
    },
    {
      title: 'Two monitors crash',
      steps: m => [{ do: 'kill', on: monitors(m).slice(1).join(', ') }],
      until: m => m.state.mons.every(mon => mon.role !== 'leader'),
      lapse: 600,
      text: m => `${monitors(m)[0]} cannot tell whether the others are dead or are deciding without it, so it must not ` +
        'decide anything.',
      prediction: 'asks',
    },
    {
      title: 'The client carries on',
      steps: m => [{ do: 'put', ...m.object, value: 'B' }, { do: 'get', ...m.object }],
      until: m => m.isAnswered,
      text: () => 'The client writes and reads as before. It has its own copy of the osdmap and talks directly to the ' +
        'OSDs, so no data ever passes through a monitor.',
      messages: m => m.latest('write', 'sub-write', 'ack'),
      prediction: 'answers',
    },
    {
      title: 'A new client would wait',
      shows: 'new client',
      text: () => 'This client was already connected. A new client with a key must first get a ' +
        'ticket, which tells the OSDs what it may do, and the monitors issue none without a quorum. Each zeph command ' +
        'is a new client, so “zeph get” with a key would now time out.',
    },
    {
      title: 'A change cannot commit',
      steps: m => [{ do: 'kill', on: m.cast[2] }],
      until: m => m.reportsAbout(m.cast[2]).length === 2,
      lapse: 1200,
      text: m => `Now ${m.cast[2]} crashes, and both of its peers report it. But ${monitors(m)[0]} cannot mark it down ` +
        `alone. In truth ${m.cast[2]} is dead, while in the osdmap it stays up.`,
      messages: m => m.reportsAbout(m.cast[2]),
    },
    {
      title: 'Now the client waits',
      steps: m => [{ do: 'put', ...m.object, value: 'C' }],
      lingers: () => 1e6,
      lapse: 1500,
      text: m => `A write must reach every replica that is up in the osdmap, which includes ${m.cast[2]}. Two replicas ` +
        'would be enough, but only a new osdmap can allow the PG to go on with them.',
      messages: m => m.latest('write'),
    },
    {
      title: 'A second monitor returns',
      steps: m => [{ do: 'start', on: monitors(m)[1] }],
      until: m => m.isDown(m.cast[2]),
      lapse: 1500,
      text: m => `Two of three are a majority. They elect a leader, and commit [[epoch]] ${m.state.epoch}, in which ` +
        `${m.cast[2]} is down.`,
    },
    {
      title: 'The write completes',
      until: m => m.isAnswered,
      lapse: 1200,
      text: m => `The OSDs and the client get the new osdmap, and C is acknowledged. ${monitors(m)[2]} is still dead, ` +
        'which does no harm as long as the other two keep running.',
      messages: m => m.latest('resend', 'ack'),
    },
  ],
}
