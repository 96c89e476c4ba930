// The stories that follow the course's path. See pgscenes.js.

/** @type {import('./course.js').Scenario[]} */
export const furtherScenes = [
  {
    name: 'flapping-osd',
    about: 'An OSD crashes twice, and noout keeps its data in place',
    goal: 'Find out what it costs when an OSD keeps crashing and coming back.',
    follows: 'one',
    closing: 'Each crash and each return interrupts clients briefly, but replicas move only when an OSD is marked [[out]].',
    look: ['Kill and restart the primary instead, while you write. How long does the client wait each time?'],
    text: `name: one-flapping-osd
about: one replicated PG without load, and a spare OSD
cluster: {mons: 3, osds: 4, pg_num: 1}
settings: {mon_osd_down_out_interval: 3s}
workload: {writers: 0, readers: 0}
`,
  },
  {
    name: 'erasure-coding',
    about: 'A 4+2 pool loses one OSD after another',
    goal: 'Find out how a pool can survive failures in half the space of three replicas.',
    follows: 'one',
    closing: 'Four data and two parity shards survive two lost OSDs, as three replicas do, in 1.5 times the data’s size ' +
      'instead of 3. The price is that each write, and each repair, involves more OSDs.',
    look: ['Kill an OSD, write, and restart it. The shard that it has missed is computed from four others'],
    text: `name: six-shards
about: one PG with four data and two parity shards, without load
cluster: {mons: 3, osds: 6, k: 4, size: 6, pg_num: 1}
settings: {mon_osd_down_out_interval: 600s}
workload: {writers: 0, readers: 0}
`,
  },
]
