// The course: the lessons' titles, in the order of the syllabus in docs/experiment/teaching.md.
import { firstObject } from './firstlesson.js'
import { flappingOSD, loseAnOSD, rackLoss } from './guides.js'

/**
 * Scenario is a scenario file with the explanation from its comments; see scenario.Lesson.
 * @typedef {{name: string, about: string, intro: string, look: string[], text: string}} Scenario
 *
 * Lesson is a scenario's place in the course.
 * @typedef {Scenario & Place} Lesson
 *
 * @typedef {object} Place
 * @property {string} title
 * @property {string} group the heading above it in the menu
 * @property {boolean} shares whether the OSDs' cards compare their data with their fair share from the start
 * @property {import('./progress.js').Guide} [guide]
 */

/** @type {{topic: string, shares?: boolean, titles: Record<string, string>}[]} titles are keyed by lesson name */
const syllabus = [
  { topic: 'Week 1: replicas, primaries, leases', titles: {
    'first-object': 'Store your first object',
    'lose-an-osd': 'Lose an OSD',
    'flapping-osd': 'An OSD keeps crashing',
    'rack-loss': 'A rack loses power',
  } },
  { topic: 'Week 2: quorums and durability', titles: {
    'kill-two-of-three': 'Two of three replicas fail',
    'min-size-lesson': 'The risk of one replica',
  } },
  { topic: 'Week 3: failure detection', titles: {
    'slow-disk': 'Slow, but not dead',
    'asymmetric-partition': 'A one-way partition',
  } },
  { topic: 'Week 4: consistent hashing, CRUSH', shares: true, titles: {
    'add-ten-osds': 'Add ten OSDs',
  } },
  { topic: 'Week 5: rebalancing, maintenance', shares: true, titles: {
    'rolling-restart': 'Restart without an outage',
    'full-cluster': 'A disk fills up',
    'split-and-balance': 'Split PGs, then balance them',
  } },
  { topic: 'Week 6: operations', titles: {
    'lost-quorum': 'The monitors lose their quorum',
    'bit-rot-hunt': 'Find silent corruption',
  } },
  { topic: 'Week 7: erasure coding', titles: {
    'erasure-coding': 'Shards instead of replicas',
  } },
  { topic: 'Week 8: primary-backup replication', titles: {
    'one-pg': 'One PG, message by message',
  } },
  { topic: 'Week 9: failover and fencing', titles: {
    'stale-reader': 'Leases prevent stale reads',
    'paused-leader': 'A leader is paused',
  } },
  { topic: 'Week 10: logs and peering', titles: {
    'one-erasure-pg': 'One erasure-coded PG, message by message',
    'thundering-return': 'Everything restarts at once',
    'random-week': 'A week of random faults',
  } },
  { topic: 'Week 11: experiments', titles: {
    'host-loss': 'How long does recovery take?',
    'slow-uplink': 'Recovery over a thin uplink',
  } },
  { topic: 'Week 12: the probability of data loss', titles: {
    'replicas-or-erasure': 'Replicas or erasure coding?',
  } },
  { topic: 'Extra: geo-replication', titles: {
    'three-zones': 'Three zones, 2 ms apart',
    'three-regions': 'Three regions, 60 ms apart',
    'region-netsplit': 'Two regions lose contact',
  } },
]

const guides = [firstObject, loseAnOSD, flappingOSD, rackLoss]

/**
 * arrange returns the course, followed by the scenarios that are not part of it. A user's file that has the name of a
 * lesson but other content comes first instead, so that a link with that name opens it.
 * @param {Scenario[]} scenarios the user's, then the built-in ones
 * @returns {Lesson[]}
 */
export function arrange(scenarios) {
  const all = [...scenarios, ...guides.flatMap(guide => guide.scenario ? [{ name: guide.name, intro: '', ...guide.scenario }] : [])]
  const course = syllabus.flatMap(({ topic, shares = false, titles }) => Object.entries(titles).flatMap(([name, title]) => {
    const scenario = all.findLast(s => s.name === name)
    return scenario ? [{ ...scenario, title, group: topic, shares, guide: guides.find(guide => guide.name === name) }] : []
  }))
  const others = all.filter(s => !course.some(lesson => lesson.name === s.name && lesson.text === s.text))
    .map(s => ({ ...s, title: s.name, group: 'Other scenarios', shares: true }))
  const shadows = (/** @type {Scenario} */ s) => course.some(lesson => lesson.name === s.name)
  return [...others.filter(shadows), ...course, ...others.filter(s => !shadows(s))]
}

/**
 * lessonAsked returns the name of the lesson that a link opens. A link that describes a run but names no lesson has
 * always meant lose-an-osd.
 * @param {URLSearchParams} asked
 */
export function lessonAsked(asked) {
  const describesRun = [...asked.keys()].some(key => key !== 'theme')
  return asked.get('lesson') ?? (describesRun ? loseAnOSD : firstObject).name
}
