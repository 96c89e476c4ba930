// The picture of recovery: the replicas of a dead OSD, each in its own color, are rebuilt all over the cluster.
import { h } from '../../shared/dom.js'
import { lanes } from './pglanes.js'
import { part } from './pgpicture.js'
import { count } from '../../shared/words.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

/** how many colors pgstory.css has for PGs */
export const colors = 10

/**
 * repairs describes each PG that has a replica on the victim: where it is rebuilt, from where, and how far that is.
 * @param {Moment} m
 */
export function repairs(m) {
  const lost = m.start.osds.find(osd => osd.name === m.victim)?.replicas ?? []
  const pushes = m.ever('push', 'bundle')
  return lost.map(({ pg, objects }, i) => {
    const holders = m.start.up?.[pg] ?? []
    const to = m.up(pg).find(name => !holders.includes(name))
    const own = pushes.filter(push => push.pg === pg && push.to === to)
    const copied = to ? m.replicaOn(m.osd(to), pg)?.objects ?? 0 : 0
    const survivors = holders.filter(name => name !== m.victim)
    return { pg, tone: `pg${i % colors}`, survivors, from: own.at(-1)?.from, to, share: copied / objects }
  })
}

/**
 * tile renders a replica, filled as far as it has its objects.
 * @param {string} tone
 * @param {number} share
 * @param {string} [text]
 */
const tile = (tone, share, text) =>
  h('i', { class: `pg-tile tone-${tone}`, style: { backgroundSize: `${Math.round(100 * share)}% 100%` } }, text)

/**
 * tilesOn renders an OSD's replicas, followed by those that it has been given since the start.
 * @param {Moment} m
 * @param {Participant} osd
 */
function tilesOn(m, { name }) {
  const all = repairs(m)
  const own = m.start.osds.find(osd => osd.name === name)?.replicas ?? []
  const added = all.filter(repair => repair.to === name)
  const label = `${count(own.length, 'replica')}, and ${added.length} new`
  return h('span', { class: 'pg-tiles', role: 'img', 'aria-label': label },
    ...own.map(({ pg }) => tile(all.find(repair => repair.pg === pg)?.tone ?? 'faint', 1)),
    ...added.map(({ tone, share }) => tile(tone, share)))
}

/**
 * row renders the three replicas of one PG.
 * @param {Moment} m
 * @param {ReturnType<typeof repairs>[number]} repair
 */
function row(m, { pg, tone, survivors, to, share }) {
  const isLost = !m.runs(m.victim) && !to
  const third = to ? tile(tone, share, `${to}: ${Math.round(100 * share)}%`) : tile(tone, 1, m.victim)
  return h('li', {},
    h('span', {}, `PG ${pg}`),
    ...survivors.map(name => tile(tone, 1, name)),
    isLost ? tile('error', 0, '✕ missing') : third)
}

/**
 * @param {Snapshot} state
 * @param {string} name
 */
function standingIn({ osds }, name) {
  const { down, out } = /** @type {Participant} */ (osds.find(osd => osd.name === name))
  if (out) return { text: 'out', tone: 'error' }
  return down ? { text: 'down', tone: 'warning' } : { text: 'up', tone: 'good' }
}

/** @type {import('./pgpicture.js').Picture} */
export const recoveryPicture = {
  seats: ({ cast }) => Object.fromEntries(cast.map((name, i) => {
    const angle = 2 * Math.PI * (i + 0.5) / cast.length
    return [name, [0.5 + 0.41 * Math.sin(angle), 0.5 - 0.41 * Math.cos(angle)]]
  })),
  look: (m, osd) => ({ holds: [tilesOn(m, osd)] }),
  flows: m => repairs(m).flatMap(({ pg, from, to, tone, share }) => from && to ? [{ pg, from, to, tone, isOver: share === 1 }] : []),
  traffic: message => !message.reply,
  figure: m => [
    part(`The replicas of ${m.victim}’s PGs`, h('ul', { class: 'pg-repairs' }, ...repairs(m).map(repair => row(m, repair)))),
    lanes({ start: 0, length: 10e6, now: m.us },
      [{ label: `${m.victim} in the osdmap`, bands: m.bands(state => standingIn(state, m.victim)) }]),
  ],
}
