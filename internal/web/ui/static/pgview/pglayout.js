// The geometry of the PG view's stage: where the daemons are, and which way their messages take. Lengths are in pixels.
import { ownClient } from './pgwords.js'

/**
 * @typedef {{x: number, y: number}} Position
 * @typedef {Position & {r: number}} Spot a circle
 * @typedef {Position & {dx: number, dy: number}} Point a position and a direction
 *
 * Route is a quadratic Bézier curve from one daemon to another.
 * @typedef {{from: Spot, control: Position, to: Spot}} Route
 *
 * Area is what lies within r of a rectangle, which has the center x, y, half the width w and half the height h.
 * @typedef {Spot & {w?: number, h?: number}} Area
 */

/** the spot of all daemons that are not shown */
export const others = 'other OSDs'

const lane = 8 // how far from the middle of its route each direction runs
const clearance = 18 // between a route and the daemons that it passes: a lane, and the radius of a message
const bends = [0, 40, 80, 120, 160, 200, 240, 280].flatMap(bend => [bend, -bend]) // offsets of the control point
const samples = Array.from({ length: 39 }, (_, i) => (i + 1) / 40) // where a route is checked

/** @param {Position} position */
export const styleAt = ({ x, y }) => ({ left: `${x.toFixed(1)}px`, top: `${y.toFixed(1)}px` })

/**
 * Layout gives everyone the seat that a story asks for. Without a story, it places the OSDs in a ring, with the client
 * and the monitors beside it or, if it is narrow, above it.
 */
export class Layout {
  /** @type {Map<string, Spot>} */
  spots = new Map()
  /** @type {Map<string, Position>} the control point of each pair of spots */
  #controls = new Map()

  /**
   * @param {Snapshot} state
   * @param {number} width
   * @param {number} height
   * @param {import('../lessons/pictures/pgpicture.js').Seats} [seats]
   */
  constructor({ mons, osds, up }, width, height, seats) {
    this.width = width
    this.height = height
    /** whether the OSDs show their replicas inside, which takes more room */
    this.hasCards = up !== undefined
    const r = osds.length > 5 || height < 280 ? 27 : 31
    if (seats) {
      this.#seat(seats, (this.hasCards ? 36 : 30) + (width > 540 && height > 350 ? 5 : 0))
    } else if (width > 1.55 * height) {
      this.#placeBeside(mons)
      this.#placeRing(osds, r, { left: width * 0.33, right: width * 0.66, top: r + 14 })
    } else {
      this.#placeAbove(mons)
      this.#placeRing(osds, r, { left: width * 0.17, right: width * 0.8, top: r + 88 })
    }
  }

  /**
   * @param {import('../lessons/pictures/pgpicture.js').Seats} seats
   * @param {number} osdRadius
   */
  #seat(seats, osdRadius) {
    for (const [name, [x, y]] of Object.entries(seats)) {
      this.spots.set(name, { x: x * this.width, y: y * this.height, r: name.startsWith('osd.') ? osdRadius : 26 })
    }
  }

  /** @param {Participant[]} mons */
  #placeBeside(mons) {
    const { spots, width, height } = this
    spots.set(ownClient, { x: 58, y: height / 2, r: 27 })
    spots.set(others, { x: 58, y: height - 36, r: 23 })
    const step = Math.min(110, (height - 30) / mons.length)
    mons.forEach(({ name }, i) => {
      const indent = i % 2 === 0 ? 74 : 40
      spots.set(name, { x: width - indent, y: height / 2 - 6 + step * (i - (mons.length - 1) / 2), r: 23 })
    })
  }

  /** @param {Participant[]} mons */
  #placeAbove(mons) {
    const { spots, width, height } = this
    spots.set(ownClient, { x: 50, y: 46, r: 27 })
    spots.set(others, { x: 30, y: height - 28, r: 23 })
    const step = Math.min(96, (width - 130) / mons.length)
    mons.forEach(({ name }, i) => spots.set(name, { x: width - 32 - step * (mons.length - 1 - i), y: 34, r: 23 }))
  }

  /**
   * @param {Participant[]} osds
   * @param {number} r
   * @param {{left: number, right: number, top: number}} bounds
   */
  #placeRing(osds, r, { left, right, top }) {
    const turn = osds.length % 2 === 0 ? 0.62 : 0 // keeps an OSD from hiding the one opposite it from the client
    const angles = osds.map((_, i) => Math.PI * (1 + (2 * i + turn) / osds.length))
    const xs = stretched(angles.map(Math.cos), left, right)
    const ys = stretched(angles.map(Math.sin), top, this.height - r - 12)
    osds.forEach(({ name }, i) => this.spots.set(name, { x: xs[i], y: ys[i], r }))
  }

  /**
   * placeOf returns the name of the spot at which a daemon or a client is drawn.
   * @param {string} name
   */
  placeOf(name) {
    if (this.spots.has(name)) return name
    return name.startsWith('client.') ? ownClient : others
  }

  /** @param {string} name */
  spotOf(name) {
    return /** @type {Spot} */ (this.spots.get(this.placeOf(name)))
  }

  /**
   * route returns the way between two daemons, which is the same in both directions.
   * @param {{from: string, to: string}} link
   * @returns {Route}
   */
  route({ from, to }) {
    const [a, b] = [this.placeOf(from), this.placeOf(to)].sort()
    const control = this.#controls.get(`${a} ${b}`) ?? this.#findControl(a, b)
    this.#controls.set(`${a} ${b}`, control)
    return { from: this.spotOf(from), control, to: this.spotOf(to) }
  }

  /**
   * findControl bends a route just enough to pass the other daemons. If the stage is too small, it does its best.
   * @param {string} a
   * @param {string} b
   */
  #findControl(a, b) {
    const [from, to] = [this.spotOf(a), this.spotOf(b)]
    const obstacles = [...this.spots].filter(([name]) => ![a, b, others].includes(name)).map(([, spot]) => spot)
    const roomAt = (/** @type {Position} */ { x, y }) => Math.min(
      x, y, this.width - x, this.height - y,
      ...obstacles.map(spot => Math.hypot(x - spot.x, y - spot.y) - spot.r))
    const middle = pointAt({ from, control: halfway(from, to), to }, 0.5)
    let best = { control: halfway(from, to), room: -Infinity }
    for (const bend of bends) {
      const control = { x: middle.x - middle.dy * bend, y: middle.y + middle.dx * bend }
      const room = Math.min(...samples.map(t => roomAt(pointAt({ from, control, to }, t))))
      if (room > best.room) best = { control, room }
      if (room >= clearance) break
    }
    return best.control
  }
}

/**
 * stretched maps values linearly onto a range.
 * @param {number[]} values
 * @param {number} low
 * @param {number} high
 */
function stretched(values, low, high) {
  const least = Math.min(...values)
  const extent = Math.max(...values) - least
  if (extent < 0.01) return values.map(() => (low + high) / 2)
  return values.map(value => low + (high - low) * (value - least) / extent)
}

/**
 * @param {Position} a
 * @param {Position} b
 */
const halfway = (a, b) => ({ x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 })

/**
 * pointAt evaluates a route's curve.
 * @param {Route} route
 * @param {number} t from 0 at the sender's center to 1 at the receiver's
 * @returns {Point}
 */
function pointAt({ from, control, to }, t) {
  const mix = (/** @type {Position} */ a, /** @type {Position} */ b) =>
    ({ x: a.x + t * (b.x - a.x), y: a.y + t * (b.y - a.y) })
  const [near, far] = [mix(from, control), mix(control, to)]
  const length = Math.hypot(far.x - near.x, far.y - near.y) || 1
  return { ...mix(near, far), dx: (far.x - near.x) / length, dy: (far.y - near.y) / length }
}

/**
 * along returns where a message is that has come some share of its way. Each direction has its own lane.
 * @param {Route} route
 * @param {number} share from 0 just outside the sender to 1 just outside the receiver
 * @returns {Point}
 */
export function along(route, share) {
  const { from, control, to } = route
  const distance = (/** @type {Position} */ end) => Math.hypot(control.x - end.x, control.y - end.y) || 1
  const gap = Math.min(14, (distance(from) + distance(to)) / 20) // a short route has none to spare
  const first = Math.min(0.5, (from.r + gap) / (2 * distance(from)))
  const last = Math.max(0.5, 1 - (to.r + gap) / (2 * distance(to)))
  const { x, y, dx, dy } = pointAt(route, first + share * (last - first))
  return { x: x - dy * lane, y: y + dx * lane, dx, dy }
}

/**
 * claimSide returns the side of a message on which its label covers nothing, and adds the label to the taken areas. It
 * prefers the side away from the other lane, and returns '' if there is no room.
 * @param {string} label
 * @param {Point} point
 * @param {number} width of the stage
 * @param {Area[]} taken
 */
export function claimSide(label, { x, y, dx, dy }, width, taken) {
  const w = 4 + 3.5 * label.length
  const vertical = [{ side: 'under', x, y: y + 20 }, { side: 'over', x, y: y - 20 }]
  const horizontal = [{ side: 'left', x: x - 13 - w, y }, { side: 'right', x: x + 13 + w, y }]
  if (dx <= 0) vertical.reverse()
  if (dy <= 0) horizontal.reverse()
  const [across, inLine] = Math.abs(dx) > Math.abs(dy) ? [vertical, horizontal] : [horizontal, vertical]
  const corners = vertical.flatMap(({ side, y }) => [
    { side: `${side} rightward`, x: x + w - 13, y },
    { side: `${side} leftward`, x: x - w + 13, y },
  ])
  for (const { side, ...center } of [across[0], ...inLine, across[1], ...corners]) {
    const area = { ...center, w, h: 7.5, r: 1 }
    const isOnStage = area.x >= w && area.x <= width - w
    if (!isOnStage || taken.some(other => overlaps(area, other))) continue
    taken.push(area)
    return side
  }
  return ''
}

/**
 * @param {Required<Area>} label
 * @param {Area} other
 */
function overlaps(label, { x, y, r, w = 0, h = 0 }) {
  const gapX = Math.max(0, Math.abs(label.x - x) - label.w - w)
  const gapY = Math.max(0, Math.abs(label.y - y) - label.h - h)
  return Math.hypot(gapX, gapY) < r
}
