// The course: a path of ten lessons, followed by further scenarios.
import { failureDetection } from './guidedetection.js'
import { failureDomains } from './guidedomains.js'
import { erasureCoding } from './guideerasure.js'
import { flappingOSD } from './guideflapping.js'
import { leases } from './guideleases.js'
import { minSize } from './guideminsize.js'
import { firstObject } from './guideplacement.js'
import { quorum } from './guidequorum.js'
import { recovery } from './guiderecovery.js'
import { recall } from './saved.js'

/**
 * Scenario is a scenario file with the explanation from its comments; see scenario.Lesson.
 * @typedef {object} Scenario
 * @property {string} name
 * @property {string} about
 * @property {string} intro
 * @property {string[]} look
 * @property {string} text
 * @property {string} [goal] set if the PG view tells the scenario as a story
 * @property {string} [closing] what the story has shown
 * @property {string[]} [teaches] the story's new terms; see Guide in progress.js
 *
 * Lesson is a scenario with its place in the course.
 * @typedef {Scenario & Place} Lesson
 *
 * @typedef {object} Place
 * @property {string} title
 * @property {string} group the heading above it in the menu
 * @property {number} number its position on the path, from 1; 0 for the other scenarios
 * @property {boolean} shares whether the OSDs' cards compare their data with their fair share from the start
 * @property {import('./progress.js').Guide} [guide]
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
    'rack-loss': 'A rack loses power',
    'kill-two-of-three': 'Two of three replicas fail',
    'one-pg': 'The primary dies during a write',
    'stale-reader': 'Leases prevent stale reads',
    'lost-quorum': 'The monitors lose their quorum',
    'one-erasure-pg': 'Shards instead of replicas',
  },
}

/** @type {Group[]} */
const further = [
  {
    heading: 'Further scenarios: failures',
    titles: {
      'flapping-osd': 'An OSD keeps crashing',
      'min-size-lesson': 'The risk of one replica',
      'slow-disk': 'Slow, but not dead',
      'paused-leader': 'A leader is paused',
      'late-replies': 'Replies arrive late',
      'thundering-return': 'Everything restarts at once',
      'random-week': 'A week of random faults',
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
      'erasure-coding': 'How many shards can be lost?',
      'replicas-or-erasure': 'Replicas or erasure coding?',
      'bit-rot-hunt': 'Find silent corruption',
    },
  },
  {
    heading: 'Further scenarios: experiments',
    titles: {
      'host-loss': 'How long does recovery take?',
      'slow-uplink': 'Recovery over a thin uplink',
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

const guides = [
  firstObject, failureDetection, recovery, failureDomains, minSize, leases, quorum, erasureCoding, flappingOSD,
]

/**
 * arrange returns the path, the further scenarios, and then the user's own. A user's file that has the name of a lesson
 * but other content comes first instead, so that a link with that name opens it.
 * @param {Scenario[]} scenarios the user's, then the built-in ones
 * @returns {Lesson[]}
 */
export function arrange(scenarios) {
  const all = [...scenarios]
  for (const { name, scenario } of guides) {
    if (scenario) all.push({ name, intro: '', ...scenario })
  }
  const builtIn = [path, ...further].flatMap(group => lessonsOf(group, all))
  const isBuiltIn = (/** @type {Scenario} */ s) => builtIn.some(l => l.name === s.name && l.text === s.text)
  const shadows = (/** @type {Scenario} */ s) => builtIn.some(l => l.name === s.name)
  const own = all.filter(s => !isBuiltIn(s))
    .map(s => ({ ...s, title: s.name, group: 'Other scenarios', number: 0, shares: true }))
  return [...own.filter(shadows), ...builtIn, ...own.filter(s => !shadows(s))]
}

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
      guide: guides.find(guide => guide.name === name),
    })
  }
  return lessons
}

/**
 * isStory reports whether the PG view tells a lesson.
 * @param {Lesson} lesson
 */
export const isStory = lesson => lesson.goal !== undefined

/**
 * isGuided reports whether a lesson leads the student to an end, by steps or as a story.
 * @param {Lesson} lesson
 */
export const isGuided = lesson => lesson.guide !== undefined || isStory(lesson)

/** @param {Lesson} lesson */
export const isDone = lesson => isGuided(lesson) && recall(lesson.name).isDone

/**
 * lessonAsked returns the name of the lesson that a link opens. A link that describes a run but names no lesson has
 * always meant lose-an-osd. One that describes nothing opens the first lesson that the student has not done.
 * @param {URLSearchParams} link
 */
export function lessonAsked(link) {
  const named = link.get('lesson')
  if (named !== null) return named
  if (isUnnamedRun(link)) return recovery.name
  return Object.keys(path.titles).find(name => !recall(name).isDone) ?? firstObject.name
}

/** @param {URLSearchParams} link */
const isUnnamedRun = link => !link.has('lesson') && [...link.keys()].some(key => key !== 'theme')

/**
 * asksForMoment reports whether a link describes a point in a run. It then shows the same to everyone, so the student's
 * progress is neither restored nor replaced.
 * @param {URLSearchParams} link
 */
export const asksForMoment = link => ['t', 'steps', 'follow', 'object'].some(key => link.has(key))

/**
 * asksForAll reports whether a link needs the controls and panels that a guided lesson hides.
 * @param {URLSearchParams} link
 */
export function asksForAll(link) {
  const selects = ['osd', 'pg', 'mon'].some(key => link.has(key))
  return selects || link.get('show') === 'all' || asksForMoment(link) || isUnnamedRun(link)
}
