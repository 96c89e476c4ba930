// The diagram of the monitors and their messages, in the Raft view and in the lesson on Raft.
import { h } from '../shared/dom.js'

/**
 * @typedef {{x: number, y: number}} Point
 * @typedef {{name: string, role?: string, term?: string, acts?: boolean, badge?: string}} Actor a monitor on the stage
 * @typedef {RaftStep & {label?: string}} Drawn a step whose messages are drawn
 */

const width = 420 // of the stage, in the units of its viewBox
const lane = 7 // how far from the wire each direction runs
const turn = 500 // milliseconds after which the next step's messages appear, where they are animated

/** @type {Record<string, string>} the color of a step's arrows, if it is not that of a request */
export const tones = {
  grants: 'yes', granted: 'yes', acked: 'yes', refuses: 'no', refused: 'no', unanswered: 'lost', unacked: 'lost',
}

/**
 * @param {Actor[]} actors
 * @param {Drawn[]} steps
 * @param {{height: number, radius: number}} size of the stage and of a monitor
 */
export function diagram(actors, steps, size) {
  const { height, radius } = size
  const places = new Map(actors.map(({ name }, i) => [name, placeOf(i, actors.length, size)]))
  const points = [...places.values()]
  const messages = steps.map((step, i) => h('g', { key: step.text, class: 'step', style: { animationDelay: `${i * turn}ms` } },
    ...(step.to ?? []).map(peer => arrow(places.get(step.mon), places.get(peer), step, radius)),
    ...(step.from ?? []).map(peer => arrow(places.get(peer), places.get(step.mon), step, radius))))
  return h('svg', { class: 'raft-stage', viewBox: `0 0 ${width} ${height}`, 'aria-hidden': 'true' },
    ...points.flatMap((a, i) => points.slice(i + 1).map(b => h('line', { class: 'wire', x1: a.x, y1: a.y, x2: b.x, y2: b.y }))),
    h('g', {}, ...messages),
    ...actors.map((actor, i) => node(actor, points[i], radius)))
}

/**
 * @param {Actor} actor
 * @param {Point} place
 * @param {number} radius
 */
function node({ name, role, term, acts, badge }, { x, y }, radius) {
  const details = [role, term && `term ${term}`].filter(Boolean)
  const outward = y < 2 * radius ? -1 : 1 // keeps the badge clear of the arrows
  const top = 4 - 6.5 * details.length
  return h('g', { class: acts ? 'node acts' : 'node', 'data-role': role, transform: `translate(${x} ${y})` },
    h('circle', { r: radius }),
    h('text', { y: top }, `mon.${name}`),
    ...details.map((text, i) => h('text', { class: 'role', y: top + 14 * (i + 1) }, text)),
    !!badge && h('g', { class: 'badge', transform: `translate(0 ${outward * (radius - 4)})` },
      h('rect', { x: -radius, y: -9, width: 2 * radius, height: 18, rx: 6 }),
      h('text', { y: 4 }, badge)))
}

/**
 * placeOf spreads n monitors over an ellipse, starting at the top.
 * @param {number} i
 * @param {number} n
 * @param {{height: number, radius: number}} size
 * @returns {Point}
 */
function placeOf(i, n, { height, radius }) {
  const margin = radius + 6
  const angle = 2 * Math.PI * i / n
  const lowest = -Math.cos(2 * Math.PI * Math.floor(n / 2) / n) // an odd number of monitors does not reach the bottom
  const depth = n > 1 ? (1 - Math.cos(angle)) / (1 + lowest) : 0.5
  return { x: width / 2 + (width / 2 - margin) * Math.sin(angle), y: margin + (height - 2 * margin) * depth }
}

/**
 * arrow draws a message between the edges of two monitors. A reply that never came ends halfway, in a cross.
 * @param {Point | undefined} from undefined if the monitor has been removed since
 * @param {Point | undefined} to
 * @param {Drawn} step
 * @param {number} radius
 */
function arrow(from, to, { kind, label }, radius) {
  if (!from || !to) return null
  const distance = Math.hypot(to.x - from.x, to.y - from.y)
  const degrees = Math.atan2(to.y - from.y, to.x - from.x) * 180 / Math.PI
  const isLost = tones[kind] === 'lost'
  const end = isLost ? distance / 2 : distance - radius - 7
  const transform = `translate(${from.x} ${from.y}) rotate(${degrees}) translate(0 ${lane})`
  const upright = to.x < from.x ? 180 : 0
  return h('g', { class: `message ${tones[kind] ?? ''}`, transform },
    h('line', { x1: radius + 7, x2: end }),
    h('path', { d: isLost ? `M${end - 6} -6l12 12m0 -12l-12 12` : `M${end - 9} -6l9 6l-9 6` }),
    label && h('text', { y: 4, transform: `translate(${distance / 2} 15) rotate(${upright})` }, label))
}
