// Cuts the recording of real monitors into the frames of the lesson on Raft. A frame is either a recorded view, or such
// a view with the recorded steps after it applied. The recorder rejects a run that does not have the steps named here.
import { recorded } from './raftrecorded.js'

/**
 * @typedef {import('../raftview/raftstage.js').Drawn} Drawn
 *
 * @typedef {object} RaftFrame
 * @property {RaftView} view a dead monitor keeps the state and the log that it last reported
 * @property {Drawn[]} steps what has happened since the previous frame
 * @property {{title: string, names: string[]}} [tally] the monitors that count toward a majority
 */

const { before, committed, elected, missed, returned } = recorded
const [change] = committed.changes
const [election] = elected.elections
const [laterChange] = missed.changes

/** the first leader, its successor, and the monitor that votes for that one */
const [old, heir] = [change.leader ?? '', election.leader ?? '']
const voter = before.mons.map(mon => mon.name).find(name => name !== old && name !== heir)

export const facts = { old: `mon.${old}`, heir: `mon.${heir}`, voter: `mon.${voter}`, change, election, laterChange }

/**
 * @param {RaftView} view
 * @param {string} name
 */
const stateOf = (view, name) => /** @type {RaftState} */ (view.mons.find(mon => mon.name === name)?.state)

/**
 * withOldDead returns a view in which the first leader is dead, and has what it had when it was killed.
 * @param {RaftView} view
 * @returns {RaftView}
 */
function withOldDead(view) {
  const state = { ...stateOf(committed, old), role: 'dead' }
  return {
    ...view,
    mons: view.mons.map(mon => mon.name === old ? { ...mon, state } : mon),
    log: view.log.map(line => ({ ...line, on: { ...committed.log.find(({ index }) => index === line.index)?.on, ...line.on } })),
  }
}

/** @type {Record<string, string>} how far a step takes an entry on the monitor that recorded it */
const stages = { proposes: 'stored', stores: 'stored', commits: 'committed', learns: 'committed' }

/**
 * replay applies some steps of a story to a view.
 * @param {RaftView} start
 * @param {RaftStory} story
 * @param {RaftStep[]} steps
 */
function replay(start, { term, index }, steps) {
  const view = structuredClone(start)
  /** @type {Record<string, string>} */
  const on = {}
  for (const { mon, kind, role } of steps) {
    const state = stateOf(view, mon)
    state.role = role ?? state.role
    if (kind === 'starts-term' || kind === 'follows') state.term = term
    if (kind in stages) on[mon] = stages[kind]
  }
  const line = returned.log.find(other => other.index === index)
  if (line) view.log.push({ ...line, on })
  return view
}

/**
 * labeled keeps the steps of some kinds, and gives each its label.
 * @param {RaftStep[]} steps
 * @param {Record<string, string>} labels by kind
 */
const labeled = (steps, labels) => steps.filter(step => step.kind in labels).map(step => ({ ...step, label: labels[step.kind] }))

/**
 * through returns a story's steps up to and including the first one of a kind.
 * @param {RaftStory} story
 * @param {string} kind
 */
const through = ({ steps }, kind) => steps.slice(0, steps.findIndex(step => step.kind === kind) + 1)

/**
 * replication makes the frame for some steps of a change.
 * @param {RaftView} view
 * @param {RaftStory} story
 * @param {RaftStep[]} steps
 * @returns {RaftFrame}
 */
const replication = (view, { index }, steps) => ({
  view,
  steps: labeled(steps, { sends: `entry ${index}`, acked: 'stored', commits: 'commits', learns: 'it is committed' }),
  tally: { title: `Known to have entry ${index}`, names: Object.keys(view.log.find(line => line.index === index)?.on ?? {}) },
})

/**
 * ballot makes the frame for one round of requests for pre-votes or votes.
 * @param {RaftView} view
 * @param {RaftStep[]} steps
 * @param {'pre-vote' | 'vote'} what
 * @returns {RaftFrame}
 */
function ballot(view, steps, what) {
  const candidate = steps.find(step => step.kind === 'asks')?.mon ?? ''
  const supporters = steps.filter(step => step.kind === 'grants').map(step => step.mon)
  const asks = what === 'vote' ? 'vote for me' : 'would you vote for me?'
  const replies = { grants: 'yes', refuses: 'no, I have a leader', unanswered: 'no reply' }
  return {
    view,
    steps: labeled(steps, { 'times-out': 'times out', asks, ...replies, wins: 'wins' }),
    tally: { title: `Who gives mon.${candidate} a ${what}`, names: [candidate, ...supporters] },
  }
}

const leaderless = withOldDead(committed)
const [sent, commit] = [through(change, 'sends'), through(change, 'commits')]
const [refusal, newTerm, victory] = ['refuses', 'starts-term', 'wins'].map(kind => through(election, kind))
const rejoining = returned.elections[0].steps.filter(step => step.mon === old && step.kind === 'follows')
const catchingUp = returned.changes[0].steps.filter(step => step.to?.includes(old) || step.from?.includes(old))

/** @type {Record<string, RaftFrame>} in the order of the story */
export const frames = {
  start: { view: before, steps: [] },
  proposal: replication(replay(before, change, sent), change, sent),
  commit: replication(replay(before, change, commit), change, commit.slice(sent.length)),
  spread: replication(committed, change, change.steps.slice(commit.length)),
  death: { view: leaderless, steps: [] },
  timeout: ballot(replay(leaderless, election, refusal), refusal, 'pre-vote'),
  'new term': ballot(replay(leaderless, election, newTerm), newTerm.slice(refusal.length), 'pre-vote'),
  victory: ballot(withOldDead(elected), victory.slice(newTerm.length), 'vote'),
  'two of three': replication(withOldDead(missed), laterChange, through(laterChange, 'commits')),
  return: {
    view: replay(withOldDead(missed), election, rejoining),
    steps: labeled(rejoining, { follows: `I lead term ${election.term}` }),
  },
  'caught up': replication(returned, laterChange, catchingUp),
  exercises: { view: returned, steps: [] },
}
