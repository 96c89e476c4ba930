// The story of Raft: a change commits, the leader dies, another is elected, and the old one returns. Each chapter shows
// a frame of a recording, so the simulator stays at its start, ready for the free play that follows.
import { raftPicture } from '../pictures/pgpicture-raft.js'
import { facts } from '../raftframes.js'

const { old, heir, voter, change, election, laterChange } = facts

/** @type {import('../pgteller.js').Story} */
export const raft = {
  name: 'elect-a-leader',
  picture: raftPicture,
  prediction: {
    question: `${old} will be restarted later, with its log intact. What will it do then?`,
    options: ['Lead again', 'Follow another leader', 'Force a new election'],
    right: 1,
  },
  chapters: [
    {
      title: 'Three real monitors',
      shows: 'start',
      text: () => 'The [[monitors|monitor]] agree on the [[osdmap]] with an algorithm called Raft. The simulator only ' +
        'models it, so this lesson is a recording of the real library, hashicorp/raft. Raft divides time into numbered ' +
        `terms, and ${old} is the leader of term ${change.term}.`,
    },
    {
      title: 'The leader proposes a change',
      shows: 'proposal',
      text: () => `An operator marks an OSD [[out]]. ${old} appends that to its log as entry ${change.index}, and sends it ` +
        'to its followers. The change has no effect yet, because one crash could still lose it.',
    },
    {
      title: 'A majority commits it',
      shows: 'commit',
      text: () => 'One follower confirms that the entry is on its disk. Two of three are a majority, or ' +
        `[[quorum]], so ${old} commits it: the change is final. Unlike a PG’s [[primary]], the leader does not wait ` +
        'for everyone.',
    },
    {
      title: 'The followers hear of it',
      shows: 'spread',
      text: () => 'The other follower confirms too, and both learn that the entry is committed. Every monitor applies the ' +
        'same entries in the same order, so they all have the same osdmap.',
    },
    {
      title: 'The leader dies',
      shows: 'death',
      text: () => `${old} is killed. Its followers do not know that yet, and nobody can commit a change.`,
      prediction: 'asks',
    },
    {
      title: 'A follower times out',
      shows: 'timeout',
      text: () => `Each follower waits a random time to hear from its leader. ${voter} gives up first, becomes a candidate, ` +
        `and asks who would vote for it. ${heir} still follows ${old}, and says no. This pre-vote keeps one monitor with ` +
        'a bad link from deposing a healthy leader.',
    },
    {
      title: 'A new term starts',
      shows: 'new term',
      text: () => `Now ${heir} times out too, and asks the same. ${voter} has no leader any more, and says yes. That makes a ` +
        `majority, so ${heir} starts term ${election.term}.`,
    },
    {
      title: 'Two votes elect a leader',
      shows: 'victory',
      text: () => `${heir} votes for itself, and wins with the vote of ${voter}. A monitor votes only once per term, and ` +
        `never for a candidate whose log is behind its own, so the winner is sure to have entry ${change.index}. Its ` +
        'first entries are housekeeping.',
    },
    {
      title: 'Two monitors are enough',
      shows: 'two of three',
      text: () => `The operator marks the OSD in again. ${heir} and ${voter} are a majority, so entry ${laterChange.index} ` +
        `commits without ${old}, whose log falls further behind.`,
    },
    {
      title: 'The old leader returns',
      shows: 'return',
      text: () => `${old} restarts in term ${change.term}, and hears from the leader of term ${election.term}. The higher ` +
        `term always wins, so it follows ${heir}, and there is no election.`,
      prediction: 'answers',
    },
    {
      title: 'It catches up',
      shows: 'caught up',
      text: () => `${heir} sends entry ${laterChange.index} and the others that ${old} has missed. The three logs are ` +
        'identical again, so the cluster can survive the loss of any one monitor.',
    },
    {
      title: 'Cause an election yourself',
      shows: 'exercises',
      text: () => 'The web UI of a real cluster shows this diagram and these logs live, under “Raft”. The link leads to two ' +
        'exercises with it: what does a paused leader believe when it wakes, and what can one monitor do alone?',
    },
  ],
}
