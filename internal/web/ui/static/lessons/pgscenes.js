// The lessons that the PG view tells as stories (see pgteller.js). Their clusters have no load, so every message is
// caused by the story or by the student. The notes in `look` are for the free play that follows the story.

const idle = `settings: {mon_osd_down_out_interval: 600s}
workload: {writers: 0, readers: 0}
`

/** @param {string} name */
const onePG = name => `name: ${name}
about: one replicated PG without load
cluster: {mons: 3, osds: 3, pg_num: 1}
${idle}`

/** @type {import('./course.js').Scenario[]} */
export const scenes = [
  {
    name: 'first-object',
    about: 'Store an object, and read it back after its primary has died',
    goal: 'Find out where a storage cluster puts your data.',
    follows: 'all',
    closing: 'An object’s name decides its PG, and CRUSH puts that PG on three hosts. So any client can find the object, ' +
      'and it outlives any one of those hosts.',
    look: [
      'Each square is a replica of a PG. Click one to see the other two',
      'Drop a file on this page to store it, and see how CRUSH chose its OSDs',
    ],
    text: `name: first-object
about: six idle OSDs on three hosts
cluster: {mons: 3, osds: 6, hosts: 3, racks: 1, pg_num: 8}
${idle}`,
  },
  {
    name: 'one-write',
    about: 'Three replicas: when has a write succeeded?',
    goal: 'Find out when a client may be told that its write has succeeded.',
    follows: 'one',
    closing: 'A write succeeds only when every [[replica]] has it on disk, so the slowest one sets the pace, and any one ' +
      'of them is enough to preserve it.',
    look: [
      'Write another value, and select each message to see what is in it',
      'Select the primary, hold its messages to the client, and write. All three logs get the entry, but the client cannot know that',
      'Drag the slider below the logs to see any moment again',
    ],
    text: onePG('one-write'),
  },
  {
    name: 'asymmetric-partition',
    about: 'An OSD goes silent, and later crashes',
    goal: 'Find out how the cluster decides that an OSD has failed.',
    follows: 'one',
    closing: 'Silence proves nothing, so the cluster waits for the [[grace]] period and then decides. “Down” is that ' +
      'decision, and the OSD may well be alive.',
    look: [
      'Press “Heartbeats” to see every ping',
      'Select an OSD, and compare Kill, Pause and Cut power. Which is noticed first?',
    ],
    text: onePG('silent-osd'),
  },
  {
    name: 'lose-an-osd',
    about: 'The replicas of a dead OSD are rebuilt',
    goal: 'Find out what the cluster does when an OSD does not come back.',
    follows: 'all',
    closing: 'An OSD’s data is divided into many PGs, each with different partners, so the whole cluster shares the work ' +
      'of rebuilding it. That is one of the main reasons for having PGs.',
    look: [
      'Click the name of an OSD and kill it, to watch its recovery on the map',
      'Recovery needs three working hosts. With fewer, the PGs stay degraded until you start or add one',
    ],
    text: `name: shared-recovery
about: eight idle OSDs with some data, on a slow network
cluster: {mons: 3, osds: 8, pg_num: 24}
hardware: {disk: ssd, nic: 200Mbit/s}
data: {objects: 144, size: 2MiB}
settings: {mon_osd_down_out_interval: 5s, osd_max_backfills: 10}
workload: {writers: 0, readers: 0}
`,
  },
  {
    name: 'add-a-host',
    about: 'A fourth host joins, and is drained again',
    goal: 'Find out how much data moves when the cluster grows, and how a host leaves safely.',
    follows: 'all',
    closing: 'When a host joins or is drained, [[CRUSH]] moves little more than that host’s share. Each [[replica]] is ' +
      'copied before the old one is deleted, so the data stays as safe as before, and clients keep working.',
    look: ['Press “Add host”, and kill one of the new OSDs while it is being filled. Is any object lost?'],
    text: `name: add-a-host
about: six OSDs on three hosts, with some data and one writer, on a slow network
cluster: {mons: 3, osds: 6, hosts: 3, racks: 1, pg_num: 8}
hardware: {disk: ssd, nic: 100Mbit/s}
data: {objects: 40, size: 1MiB}
settings: {mon_osd_down_out_interval: 600s}
workload: {writers: 1, readers: 0, lanes: 5, reads: 0%, size: 4KiB, think: 800ms}
`,
  },
  {
    name: 'rack-loss',
    about: 'A rack fails under two pools with different rules',
    goal: 'Find out what three replicas are worth when several machines fail together.',
    follows: 'all',
    closing: 'Replicas protect against a failure only if they do not share it, so a pool must spread them over the ' +
      '[[failure domains|failure domain]] that it has to survive.',
    look: ['Click the name of another rack, and kill it. Which pools keep serving?'],
    text: `name: two-rules
about: two idle pools in three racks
cluster:
  mons: 3
  osds: 6
  racks: 3
  pools:
    - {name: photos, pg_num: 1, failure_domain: rack}
    - {name: mail, pg_num: 16, failure_domain: host}
${idle}`,
  },
  {
    name: 'kill-two-of-three',
    about: 'A PG loses one replica after another',
    goal: 'Find out what a client can still do as the replicas fail one by one.',
    follows: 'one',
    closing: '[[min_size]] trades availability for safety: below it, a PG makes clients wait rather than accept a write ' +
      'that one more failure would destroy.',
    look: ['Kill the OSDs that have the newest value, and restart only the one that missed it. Does it serve the old value?'],
    text: onePG('last-replica'),
  },
  {
    name: 'one-pg',
    about: 'Three replicas: which log wins after the primary dies?',
    goal: 'Find out what becomes of a half-finished write, and which log wins.',
    follows: 'one',
    closing: 'A new [[primary]] first agrees on one log with the others, so acknowledged writes survive, a resent write ' +
      'is applied once, and the old primary can change nothing.',
    look: [
      'Select the primary, hold its messages to both other OSDs, write, and kill it. Its entry diverges, because the winning log does not have it',
      'Release both links, and restart the old primary. It drops its entry, and fetches the write that the client has resent',
      'Kill two monitors, and then the primary. Without a majority of the monitors, nobody can take over',
    ],
    text: onePG('one-pg'),
  },
  {
    name: 'stale-reader',
    about: 'A primary and a reader are partitioned from the rest',
    goal: 'Find out what a client gets from a primary that has lost touch with the cluster.',
    follows: 'one',
    closing: 'A [[lease]] runs out without any message, so an old primary has stopped answering reads before a new one ' +
      'accepts writes.',
    look: ['Read, kill the primary, and read again. The new primary’s ring is yellow while it waits for the old lease'],
    text: `name: old-primary
about: one replicated PG, and a second client that reads only when it is told to
cluster: {mons: 3, osds: 3, pg_num: 1}
settings: {mon_osd_down_out_interval: 600s}
workload: {writers: 0, readers: 1}
steps:
  - {do: load, to: "off"}
`,
  },
  {
    name: 'elect-a-leader',
    about: 'The monitors’ leader dies, and they elect another',
    goal: 'Find out how the monitors agree with Raft, even when their leader dies.',
    follows: 'one',
    closing: 'In Raft, both a commit and an election need a [[quorum]]. Any two majorities share a [[monitor]], so a term ' +
      'has at most one leader, and that leader has every committed change.',
    look: [
      'Unlike the story’s recording, this cluster is simulated. Its monitors only model Raft, so they send no votes',
      'Kill the leader, and then the primary. Which monitor publishes the new osdmap?',
    ],
    text: onePG('elect-a-leader'),
  },
  {
    name: 'lost-quorum',
    about: 'Two of three monitors crash, and then an OSD',
    goal: 'Find out what the cluster needs its monitors for.',
    follows: 'one',
    closing: 'A connected client reads and writes without the monitors, but admitting a new client with a key, or ' +
      'reacting to a failure, takes a majority of them. There can be only one majority, so the cluster never has two ' +
      'conflicting osdmaps.',
    look: ['Leave only one monitor running, and restart a dead OSD. Can it rejoin?'],
    text: onePG('one-monitor'),
  },
  {
    name: 'one-erasure-pg',
    about: 'Two data and two parity shards: what becomes of half a write?',
    goal: 'Find out how a pool survives failures in less space, and what becomes of half a write.',
    follows: 'one',
    closing: '[[Shards|shard]] survive as many failures as replicas in less space, but reads need several OSDs, and a ' +
      'write that reaches too few of them has to be undone.',
    look: [
      'Restart the old primary. It undoes its divergent entry, and its shard is computed from the others',
      'Kill two OSDs, and read. Two shards still hold all the data, but the pool’s min_size is 3, so the client waits',
    ],
    text: `name: one-erasure-pg
about: one erasure-coded PG without load
cluster: {mons: 3, osds: 4, k: 2, size: 4, pg_num: 1}
${idle}`,
  },
]
