// The stage of the PG view: the client, the monitors and the PG's OSDs, and the messages that travel between them.
import { h } from './dom.js'
import { isBlocked, nameOf, ownClient, summary } from './pgwords.js'
import { printable } from './words.js'

/**
 * @typedef {import('./pgview.js').View} View
 * @typedef {{x: number, y: number, r: number}} Spot
 * @typedef {{x: number, y: number, dx: number, dy: number}} Point a position and a direction
 *
 * Area is what lies within r of a rectangle, which has the center x, y, half the width w and half the height h.
 * @typedef {Spot & {w?: number, h?: number}} Area
 */

const others = 'other OSDs'
const barrier = 0.6 // where a blocked link is marked
const queue = 0.35 // where messages wait for it

/**
 * progress returns how much of its way a message has come at a stop, from 0 to 1.
 * @param {Envelope} m
 * @param {import('./pgtape.js').Stop} stop
 */
export function progress(m, { us, state }) {
  const hasEnded = Boolean(m.end_us && m.end_us <= us)
  if (hasEnded && !m.lost) return 1
  const come = (Math.min(us, m.end_us || us) - m.sent_us) / Math.max(1, m.due_us - m.sent_us)
  return Math.max(0, Math.min(come, isBlocked(state, m.from, m.to) ? queue : 0.95))
}

/**
 * layout places the nodes. The OSDs form a ring, with the client and the monitors beside it or, if the stage is narrow,
 * above it.
 * @param {Snapshot} state
 * @param {number} width
 * @param {number} height
 */
function layout({ mons, osds }, width, height) {
  const isWide = width > 1.55 * height
  const r = osds.length > 5 || height < 280 ? 27 : 31
  /** @type {Map<string, Spot>} */
  const spots = new Map()
  spots.set(ownClient, isWide ? { x: 58, y: height / 2, r: 27 } : { x: 50, y: 46, r: 27 })
  spots.set(others, isWide ? { x: 58, y: height - 36, r: 23 } : { x: 30, y: height - 28, r: 23 })
  mons.forEach(({ name }, i) => {
    const offset = i - (mons.length - 1) / 2
    spots.set(name, isWide
      ? { x: width - 40 - (i % 2 === 0 ? 34 : 0), y: height / 2 - 6 + offset * Math.min(110, (height - 30) / mons.length), r: 23 }
      : { x: width - 32 - (mons.length - 1 - i) * Math.min(96, (width - 130) / mons.length), y: 34, r: 23 })
  })
  const top = isWide ? r + 14 : r + 88
  const bottom = height - r - 12
  const [left, right] = isWide ? [width * 0.33, width * 0.66] : [width * 0.17, width * 0.8]
  const turn = osds.length % 2 === 0 ? 0.62 : 0 // keeps an OSD from hiding the one opposite it from the client
  const angles = osds.map((_, i) => Math.PI * (1 + (2 * i + turn) / osds.length))
  const fit = (/** @type {number[]} */ values, /** @type {number} */ low, /** @type {number} */ high) => {
    const [least, most] = [Math.min(...values), Math.max(...values)]
    return values.map(v => low + (high - low) * (most - least < 0.01 ? 0.5 : (v - least) / (most - least)))
  }
  const [xs, ys] = [fit(angles.map(Math.cos), left, right), fit(angles.map(Math.sin), top, bottom)]
  osds.forEach(({ name }, i) => spots.set(name, { x: xs[i], y: ys[i], r }))
  return spots
}

/**
 * along returns a point on the way between two nodes. Each direction has its own lane.
 * @param {Spot} a
 * @param {Spot} b
 * @param {number} share
 */
function along(a, b, share) {
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1
  const [dx, dy] = [(b.x - a.x) / length, (b.y - a.y) / length]
  const distance = a.r + 14 + share * Math.max(0, length - a.r - b.r - 28)
  return { x: a.x + dx * distance - dy * 8, y: a.y + dy * distance + dx * 8, dx, dy }
}

const at = (/** @type {{x: number, y: number}} */ { x, y }) => ({ left: `${x.toFixed(1)}px`, top: `${y.toFixed(1)}px` })

/**
 * @param {View} view
 * @param {number} width
 * @param {number} height
 */
export function stage(view, width, height) {
  const { state, moving, phase, from } = view
  const spots = layout(state, width, height)
  const placeOf = (/** @type {string} */ name) => spots.has(name) ? name : name.startsWith('client.') ? ownClient : others
  const spotOf = (/** @type {string} */ name) => /** @type {Spot} */ (spots.get(placeOf(name)))
  const line = (/** @type {string} */ a, /** @type {string} */ b, /** @type {string} */ kind) =>
    h('line', { class: kind, x1: spotOf(a).x, y1: spotOf(a).y, x2: spotOf(b).x, y2: spotOf(b).y })
  const shown = moving.filter(m => phase === 1 || m.sent_us <= from.us)
  /** @type {Map<string, number>} how many messages have been drawn at each point */
  const crowds = new Map()
  const placed = shown.map(m => {
    const share = progress(m, from) + phase * (progress(m, view.to) - progress(m, from))
    const point = along(spotOf(m.from), spotOf(m.to), share)
    const key = `${placeOf(m.from)} ${placeOf(m.to)} ${Math.round(share * 8)}`
    const rank = crowds.get(key) ?? 0
    crowds.set(key, rank + 1)
    const back = Math.min(rank, 4) * 8
    return { m, point: { ...point, x: point.x - point.dx * back, y: point.y - point.dy * back }, isFirst: rank === 0 }
  })
  const hasOthers = shown.some(m => placeOf(m.from) === others || placeOf(m.to) === others)
  /** @type {Area[]} */
  const taken = [
    ...[...spots].filter(([name]) => hasOthers || name !== others).map(([, spot]) => ({ ...spot, r: spot.r + 7 })),
    { x: spotOf(ownClient).x, y: spotOf(ownClient).y - 34, w: 50, h: 7, r: 1 }, // the client's status
    ...placed.map(({ point }) => ({ ...point, r: 9 })),
  ]
  return h('div', { class: 'pg-stage' },
    h('svg', { 'aria-hidden': 'true' },
      ...state.osds.flatMap((a, i) => state.osds.slice(0, i).map(b => line(a.name, b.name, 'pg-wire'))),
      ...shown.filter(m => !m.heartbeat).map(m => line(m.from, m.to, 'pg-wire busy')),
      ...(state.blocked ?? []).flatMap(link => {
        const { x, y, dx, dy } = along(spotOf(link.from), spotOf(link.to), barrier)
        const kind = link.held ? 'held' : 'cut'
        return [line(link.from, link.to, `pg-wire ${kind}`), h('path', { class: `pg-barrier ${kind}`, d: `M${x + dy * 8} ${y - dx * 8}l${-dy * 19} ${dx * 19}` })]
      })),
    client(view, spotOf(ownClient)),
    ...state.osds.map(osd => daemon(view, osd, spotOf(osd.name))),
    ...state.mons.map(mon => daemon(view, mon, spotOf(mon.name))),
    hasOthers && h('span', { key: others, class: 'pg-node others', style: at(spotOf(others)) }, others),
    ...placed.map(({ m, point, isFirst }) => envelope(view, m, point, isFirst ? claimSide(m.label, point, width, taken) : '')))
}

/**
 * claimSide returns the side of a message on which its label covers nothing, and adds the label to the taken areas. It
 * prefers the side away from the other lane, and returns '' if there is no room.
 * @param {string} label
 * @param {Point} point
 * @param {number} width of the stage
 * @param {Area[]} taken
 */
function claimSide(label, { x, y, dx, dy }, width, taken) {
  const w = 4 + 3.5 * label.length
  const vertical = [{ side: 'under', x, y: y + 20 }, { side: 'over', x, y: y - 20 }]
  const horizontal = [{ side: 'left', x: x - 13 - w, y }, { side: 'right', x: x + 13 + w, y }]
  if (dx <= 0) vertical.reverse()
  if (dy <= 0) horizontal.reverse()
  const sides = Math.abs(dx) > Math.abs(dy) ? [vertical[0], ...horizontal, vertical[1]] : [horizontal[0], ...vertical, horizontal[1]]
  const overlap = (/** @type {Required<Area>} */ a, /** @type {Area} */ b) =>
    Math.hypot(Math.max(0, Math.abs(a.x - b.x) - a.w - (b.w ?? 0)), Math.max(0, Math.abs(a.y - b.y) - a.h - (b.h ?? 0))) < b.r
  const free = sides.map(side => ({ ...side, w, h: 7.5, r: 1 })).find(a => a.x >= w && a.x <= width - w && !taken.some(b => overlap(a, b)))
  if (free) taken.push(free)
  return free?.side ?? ''
}

/**
 * @param {View} view
 * @param {string} name
 */
const selects = (view, name) => ({
  key: name, 'data-node': name, 'aria-pressed': String(view.chosen !== null && 'node' in view.chosen && view.chosen.node === name),
  onclick: (/** @type {MouseEvent} */ event) => view.choose({ node: name }, event.detail === 0),
})

/**
 * @param {View} view
 * @param {Spot} spot
 */
function client(view, spot) {
  const op = view.state.operations?.at(-1)
  const value = printable(op?.value ?? '')
  const text = !op ? '' : op.error ? `${op.verb} failed` : op.verb === 'write' ? (op.done ? `wrote ${value} ✓` : `writing ${value}…`) : op.done ? `read ${value} ✓` : 'reading…'
  return h('button', { ...selects(view, ownClient), class: 'pg-node caller', style: at(spot) },
    'client', h('small', { class: op?.error ? 'bad' : op?.done ? 'fine' : '' }, text))
}

/**
 * leaseOf returns the lease that a primary holds, or the older one that it is waiting for.
 * @param {Participant} osd
 * @param {number} us
 */
export function leaseOf({ lease_us: own = 0, older_lease_us: older = 0, lease_length_us: length = 1 }, us) {
  const isOlder = older > us
  const left = Math.max(0, (isOlder ? older : own) - us)
  return { isOlder, left, share: Math.min(1, left / length) }
}

/**
 * @param {View} view
 * @param {Participant} node
 * @param {Spot} spot
 */
function daemon(view, node, spot) {
  const lease = leaseOf(node, view.us)
  const role = node.process === 'runs' ? node.role ?? '' : node.process
  const size = `${2 * spot.r}px`
  return h('button', {
    ...selects(view, node.name), class: `pg-node ${node.name.slice(0, 3)}-node is-${role}`, title: summary(node),
    style: { ...at(spot), width: size, height: size },
  },
  h('svg', { viewBox: '-50 -50 100 100', 'aria-hidden': 'true' },
    lease.left > 0 && h('circle', { class: lease.isOlder ? 'older' : '', r: 46, pathLength: 1, 'stroke-dasharray': `${lease.share.toFixed(3)} 1` })),
  node.name, h('small', {}, node.down ? 'down' : role))
}

/**
 * familyOf returns the part of the protocol that a message belongs to, which decides its color.
 * @param {Envelope} m
 */
export function familyOf({ type, heartbeat }) {
  if (heartbeat) return 'beat'
  if (/^(sub-)?(write|read)$|^pg leases$/.test(type)) return 'io'
  return type.startsWith('pg ') && type !== 'pg temp' ? 'peer' : 'maps'
}

/**
 * @param {View} view
 * @param {Envelope} m
 * @param {Point} point
 * @param {string} labelAt the side of its label, or '' for none
 */
function envelope(view, m, point, labelAt) {
  const hasEnded = view.phase === 1 && Boolean(m.end_us && m.end_us <= view.to.us)
  const fate = !hasEnded ? '' : m.lost ? 'lost' : 'arrived'
  return h('button', {
    key: `m${m.id}`, class: `pg-message ${familyOf(m)} ${m.reply ? 'back' : ''} ${fate}`, style: at(point), 'data-message': m.id, title: m.label,
    'aria-label': `${m.label} from ${nameOf(m.from)} to ${nameOf(m.to)}${fate && `, ${fate}`}`,
    'aria-pressed': String(view.chosen !== null && 'message' in view.chosen && view.chosen.message === m.id),
    onclick: (/** @type {MouseEvent} */ event) => view.choose({ message: m.id }, event.detail === 0),
  },
  h('svg', { viewBox: '-10 -10 20 20', 'aria-hidden': 'true', style: { rotate: `${Math.atan2(point.dy, point.dx).toFixed(2)}rad` } },
    h('circle', { r: 8.5 }), h('path', { d: fate === 'lost' ? 'M-3.5-3.5l7 7m0-7l-7 7' : 'M-2-4l4 4l-4 4' })),
  labelAt !== '' && h('span', { class: labelAt }, m.label))
}
