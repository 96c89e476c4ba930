// The course: a path of twelve lessons, followed by further scenarios.
import { scenes } from './pgscenes.js'
import { furtherScenes } from './pgfurther.js'
import { recall } from './saved.js'

/**
 * Scenario is a scenario file with the explanation from its comments; see scenario.Lesson.
 * @typedef {object} Scenario
 * @property {string} name
 * @property {string} about
 * @property {string} [intro]
 * @property {string[]} look
 * @property {string} text
 * @property {'one' | 'all'} [follows] set if the PG view tells it as a story: how many of its PGs that is about
 * @property {string} [goal] of the story
 * @property {string} [closing] what the story has shown
 *
 * Lesson is a scenario with its place in the course.
 * @typedef {Scenario & Place} Lesson
 *
 * @typedef {object} Place
 * @property {string} title
 * @property {string} group the heading above it in the menu
 * @property {number} number its position on the path, from 1; 0 for the other scenarios
 * @property {boolean} shares whether the OSDs' cards compare their data with their fair share from the start
 *
 * Group is a part of the menu. Its titles are keyed by lesson name.
 * @typedef {{heading: string, shares?: boolean, titles: Record<string, string>}} Group
 */

/** @type {Group} */
const path = {
  heading: 'The course',
  titles: {
    'first-object': 'Store your first object',
    'one-write': 'Follow one write',
    'asymmetric-partition': 'Dead, or only silent?',
    'lose-an-osd': 'Lose an OSD',
    'add-a-host': 'A host joins, and leaves',
    'rack-loss': 'A rack loses power',
    'kill-two-of-three': 'Two of three replicas fail',
    'one-pg': 'The primary dies during a write',
    'stale-reader': 'A primary is cut off',
    'elect-a-leader': 'The monitors elect a leader',
    'lost-quorum': 'The monitors lose their quorum',
    'one-erasure-pg': 'Shards instead of replicas',
  },
}

/** @type {Group} */
const furtherStories = {
  heading: 'Further scenarios: stories',
  titles: {
    'flapping-osd': 'An OSD keeps crashing',
    'erasure-coding': 'How many shards can be lost?',
  },
}

/** @type {Group[]} */
const further = [
  {
    heading: 'Further scenarios: failures',
    titles: {
      'min-size-lesson': 'The risk of one replica',
      'slow-disk': 'Slow, but not dead',
      'paused-leader': 'A leader is paused',
      'late-replies': 'Replies arrive late',
      'thundering-return': 'Everything restarts at once',
      'random-week': 'A week of random faults',
    },
  },
  {
    heading: 'Further scenarios: the lessons on a busy cluster',
    titles: {
      'asymmetric-partition': 'An OSD cannot send',
      'lose-an-osd': 'Break a busy cluster',
      'rack-loss': 'A rack fails under load',
      'kill-two-of-three': 'Below min_size under load',
      'stale-reader': 'Readers with an old osdmap',
      'lost-quorum': 'No quorum under load',
      'flapping-osd': 'An OSD flaps under load',
    },
  },
  {
    heading: 'Further scenarios: operations',
    shares: true,
    titles: {
      'add-ten-osds': 'Add ten OSDs',
      'rolling-restart': 'Restart without an outage',
      'full-cluster': 'A disk fills up',
      'split-and-balance': 'Split PGs, then balance them',
    },
  },
  {
    heading: 'Further scenarios: erasure coding and corruption',
    titles: {
      'erasure-coding': 'Shards are lost under load',
      'replicas-or-erasure': 'Replicas or erasure coding?',
      'bit-rot-hunt': 'Find silent corruption',
    },
  },
  {
    heading: 'Further scenarios: experiments',
    titles: {
      'host-loss': 'How long does recovery take?',
      'slow-uplink': 'Recovery over a thin uplink',
      'lossy-heartbeats': 'Heartbeats on a lossy network',
      'election-timeout': 'A frozen leader, and slow links between the monitors',
    },
  },
  {
    heading: 'Further scenarios: geo-replication',
    titles: {
      'three-zones': 'Three zones, 2 ms apart',
      'three-regions': 'Three regions, 60 ms apart',
      'region-netsplit': 'Two regions lose contact',
    },
  },
]

/** @type {Scenario} */
const sandbox = {
  name: 'lose-an-osd',
  about: 'six healthy OSDs: break something',
  look: [
    'Kill an OSD: click its name. It is marked out after 12 s, and its replicas are rebuilt on the same host',
    'Kill a whole host. Its replicas cannot be rebuilt until you start it or add another, because each PG needs three hosts',
    'Select a PG to see its replicas and the messages of its last write',
    'Click the timeline to go back. Acting there starts a new run',
  ],
  text: `name: lose-an-osd
about: six healthy OSDs on three hosts in two racks
cluster: {mons: 3, osds: 6, hosts: 3, racks: 2, pg_num: 32}
settings: {mon_osd_down_out_interval: 12s}
workload: {writers: 2, readers: 2, objects: 64, think: 50ms}
`,
}

/**
 * arrange returns the path, the further scenarios, and then the user's own. A user's file that has the name of a lesson
 * but other content comes first instead, so that a link with that name opens it.
 * @param {Scenario[]} scenarios the user's, then the built-in ones
 * @returns {Lesson[]}
 */
export function arrange(scenarios) {
  const all = [...scenarios, sandbox]
  const builtIn = [...storyLessons(), ...further.flatMap(group => lessonsOf(group, all))]
  const isBuiltIn = (/** @type {Scenario} */ s) => builtIn.some(l => l.name === s.name && l.text === s.text)
  const shadows = (/** @type {Scenario} */ s) => builtIn.some(l => l.name === s.name)
  const own = all.filter(s => !isBuiltIn(s))
    .map(s => ({ ...s, title: s.name, group: 'Other scenarios', number: 0, shares: true }))
  return [...own.filter(shadows), ...builtIn, ...own.filter(s => !shadows(s))]
}

const storyLessons = () => [...lessonsOf(path, scenes), ...lessonsOf(furtherStories, furtherScenes)]

/**
 * @param {Group} group
 * @param {Scenario[]} scenarios
 */
function lessonsOf(group, scenarios) {
  /** @type {Lesson[]} */
  const lessons = []
  for (const [name, title] of Object.entries(group.titles)) {
    const scenario = scenarios.findLast(s => s.name === name)
    if (!scenario) continue
    lessons.push({
      ...scenario,
      title,
      group: group.heading,
      number: group === path ? lessons.length + 1 : 0,
      shares: group.shares ?? false,
    })
  }
  return lessons
}

/**
 * isStory reports whether the PG view tells a lesson.
 * @param {Lesson} lesson
 */
export const isStory = lesson => lesson.follows !== undefined

/** @param {Lesson} lesson */
export const isDone = lesson => isStory(lesson) && recall(lesson.name).isDone

/**
 * lessonAsked returns the name of the lesson that a link opens. A link that describes a run but names no lesson has
 * always meant lose-an-osd. One that describes nothing opens the first lesson that the student has not done.
 * @param {URLSearchParams} link
 */
export function lessonAsked(link) {
  const named = link.get('lesson')
  if (named !== null) return named
  if (isUnnamedRun(link)) return sandbox.name
  return Object.keys(path.titles).find(name => !recall(name).isDone) ?? scenes[0].name
}

/**
 * indexAsked returns the index of the lesson that a link opens, or -1. Some stories have the name of a scenario with a
 * larger cluster. The times and selections in a link refer to that scenario, unless the link has cluster=story.
 * @param {Lesson[]} lessons
 * @param {URLSearchParams} link
 */
export function indexAsked(lessons, link) {
  const name = lessonAsked(link)
  const named = lessons.filter(lesson => lesson.name === name)
  if (link.get('cluster') === 'story') return lessons.indexOf(named.find(isStory) ?? named[0])
  const wantsScenario = asksForAll(link) || link.get('play') === '1'
  const scenario = wantsScenario ? named.find(lesson => !isStory(lesson)) : undefined
  return lessons.indexOf(scenario ?? named[0])
}

/**
 * linkTo returns a shareable link to the start of a lesson.
 * @param {Lesson} lesson
 * @param {number} seed
 */
export function linkTo(lesson, seed) {
  const link = new URLSearchParams({ lesson: lesson.name, seed: String(seed) })
  if (!isStory(lesson) && storyLessons().some(story => story.name === lesson.name)) link.set('show', 'all')
  return `#${link}`
}

/** @param {URLSearchParams} link */
const isUnnamedRun = link => !link.has('lesson') && [...link.keys()].some(key => key !== 'theme')

/**
 * asksForMoment reports whether a link describes a point in a run. It then shows the same to everyone, so the student's
 * progress is neither restored nor replaced.
 * @param {URLSearchParams} link
 */
export const asksForMoment = link => ['t', 'steps', 'follow', 'object', 'since', 'until'].some(key => link.has(key))

/**
 * asksForAll reports whether a link needs the controls and panels that a story hides.
 * @param {URLSearchParams} link
 */
export function asksForAll(link) {
  const selects = ['osd', 'pg', 'mon'].some(key => link.has(key))
  return selects || link.get('show') === 'all' || asksForMoment(link) || isUnnamedRun(link)
}
