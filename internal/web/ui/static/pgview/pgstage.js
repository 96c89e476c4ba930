// The stage of the PG view: the client, the monitors and the PG's OSDs, and the messages that travel between them.
import { h } from '../shared/dom.js'
import { along, claimSide, Layout, others, styleAt } from './pglayout.js'
import { nodes, zone } from './pgnodes.js'
import { hasEnded, isTwin } from './pgtape.js'
import { classes, fieldOf, isBlocked, wayOf } from './pgwords.js'

/**
 * @typedef {import('./pgview.js').View} View
 * @typedef {import('./pglayout.js').Spot} Spot
 * @typedef {import('./pglayout.js').Point} Point
 * @typedef {import('./pglayout.js').Route} Route
 *
 * Placed is a message on the stage.
 * @typedef {object} Placed
 * @property {Envelope} m
 * @property {Point} point
 * @property {boolean} isFirst whether it leads the messages at its point, and so may have a label
 */

// Shares of a route:
const barrier = 0.6 // where a blocked link is marked
const queue = 0.35 // where messages wait for it
const onArrow = 0.35 // where a story shows a message that has arrived

const longWait = 500_000 // microseconds

const cross = 'M-3.5-3.5l7 7m0-7l-7 7'

/** @type {Record<string, string>} what is drawn in a message's circle, by its fate */
const glyphs = { moving: 'M-2-4l4 4l-4 4', lost: cross, discarded: cross, stalled: 'M-2.5-3.5v7m5-7v7' }

/**
 * progress returns how much of its way a message has come at a stop, from 0 to 1.
 * @param {Envelope} m
 * @param {import('./pgtape.js').Stop} stop
 */
export function progress(m, { us, state }) {
  if (hasEnded(m, us) && !m.lost) return 1
  const come = (Math.min(us, m.end_us ?? us) - m.sent_us) / Math.max(1, m.due_us - m.sent_us)
  const furthest = isBlocked(state, m.from, m.to) ? queue : 0.95
  return Math.max(0, Math.min(come, furthest))
}

/** @param {{x: number, y: number}} position */
const xy = ({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`

/** @type {{key: string, layout: Layout} | null} the latest layout, because its routes take too long for each frame */
let cached = null

/**
 * @param {View} view
 * @param {number} width
 * @param {number} height
 */
function layoutOf({ state, teller }, width, height) {
  const key = [width, height, teller?.story.name, ...[...state.osds, ...state.mons].map(node => node.name)].join()
  if (cached?.key !== key) {
    cached = { key, layout: new Layout(state, width, height, teller?.story.picture.seats?.(teller.moment)) }
  }
  return cached.layout
}

/**
 * @param {View} view
 * @param {number} width
 * @param {number} height
 */
export function stage(view, width, height) {
  const { teller } = view
  const board = teller?.story.picture.board?.(teller.moment)
  if (board) return h('div', { key: 'board', class: 'pg-board' }, ...board)
  const layout = layoutOf(view, width, height)
  const placed = placeMessages(view, layout)
  const hasOthers = placed.some(({ m }) => [m.from, m.to].some(name => layout.placeOf(name) === others))
  const taken = takenAreas(layout, placed, hasOthers, teller !== null && !layout.hasCards)
  const flows = teller?.story.picture.flows?.(teller.moment) ?? []
  const flowOf = (/** @type {Envelope} */ m) => flows.find(({ pg }) => pg === m.pg)
  const envelopes = placed.map(({ m, point, isFirst }) => {
    const flow = flowOf(m)
    if (flow) return h('i', { key: `m${m.id}`, class: `pg-parcel tone-${flow.tone}`, style: styleAt(point) })
    const hasLabel = isFirst && !isIncidental(view, m)
    return envelope(view, m, point, hasLabel ? fitLabel(labelOf(view, m), point, width, taken) : undefined)
  })
  const zones = teller?.story.picture.zones?.(teller.moment) ?? []
  return h('div', { key: 'stage', class: 'pg-stage' },
    h('div', {}, ...zones.map(each => zone(each, layout))),
    h('svg', { 'aria-hidden': 'true' },
      ...wires(view, layout, placed.map(({ m }) => m).filter(m => !flowOf(m))),
      ...flows.map(flow => arrow(layout.route(flow), classes(`tone-${flow.tone}`, flow.isOver && 'over')))),
    ...nodes(view, layout),
    hasOthers && h('span', { key: others, class: 'pg-node others', style: styleAt(layout.spotOf(others)) }, others),
    ...envelopes)
}

/**
 * labelOf returns the text beside a message. In a story, it includes the value that a client sends or gets.
 * @param {View} view
 * @param {Envelope} m
 */
function labelOf(view, m) {
  const value = view.teller && ['write', 'read'].includes(m.type) && fieldOf(m, 'value')
  return [m.label, value, isStalled(view, m) && 'waits', isIgnored(view, m) && 'ignored'].filter(Boolean).join(' ')
}

/**
 * fitLabel finds a free side for a message's label. If there is none, it tries a last word that can stand alone.
 * @param {string} label
 * @param {Point} point
 * @param {number} width
 * @param {import('./pglayout.js').Area[]} taken
 */
function fitLabel(label, point, width, taken) {
  for (const text of [label, label.replace(/^.* (report|waits|ignored)$/, '$1')]) {
    const side = claimSide(text, point, width, taken)
    if (side) return { text, side }
  }
  return undefined
}

/**
 * isStalled reports whether a story shows a client's request that has long been with its primary, unanswered.
 * @param {View} view
 * @param {Envelope} m
 */
function isStalled({ teller, us, state }, m) {
  const isOpen = state.operations?.some(op => op.client === m.from && op.verb === m.type && !op.done)
  return teller !== null && isOpen && hasEnded(m, us - longWait)
}

/**
 * isIgnored reports whether a story has stopped at a message that its receiver has discarded.
 * @param {View} view
 * @param {Envelope} m
 */
const isIgnored = ({ teller }, m) => Boolean(teller?.isWaiting && teller.chapter.isIgnored && teller.isAbout(m))

/**
 * isIncidental reports whether a story is being told that is not about a message just now.
 * @param {View} view
 * @param {Envelope} m
 */
const isIncidental = ({ teller, isLapsing }, m) => teller !== null && !isLapsing && !teller.isAbout(m)

/**
 * isRetold reports whether a story's stop shows a message that has already arrived, as an arrow.
 * @param {View} view
 * @param {Envelope} m
 */
const isRetold = ({ teller, to }, m) => Boolean(teller?.isWaiting) && hasEnded(m, to.us) && !m.lost

/**
 * shownMessages returns the messages in flight or, at a story's stop, the ones that it is about and the held ones.
 * @param {View} view
 */
function shownMessages(view) {
  const { teller, moving, phase, from, to } = view
  if (teller && view.isLapsing) {
    const { story: { picture }, moment } = teller
    const isWatched = (/** @type {Envelope} */ m) => teller.isAbout(m) || picture.traffic?.(m, moment)
    const isMoving = (/** @type {Envelope} */ m) => lapseProgress(view, m) >= 0 && lapseProgress(view, m) < 1
    return [...view.tape.messages.values()].filter(m => !hasEnded(m, from.us) && isMoving(m) && isWatched(m))
  }
  if (!teller?.isWaiting) return moving.filter(m => phase === 1 || m.sent_us <= from.us)
  const isHeld = (/** @type {Envelope} */ m) => !hasEnded(m, to.us) && isBlocked(to.state, m.from, m.to)?.held
  const held = moving.filter(m => isHeld(m) && !teller.isAbout(m))
  const recorded = [...view.tape.messages.values()]
  return [...teller.told.messages.flatMap(m => recorded.find(other => isTwin(m, other)) ?? []), ...held]
}

/**
 * lapseProgress is like progress during a time lapse, and outside the range from 0 to 1 while a message is not shown.
 * Most messages would be too quick to see, so they are slowed down, and a reply waits for its request.
 * @param {View} view
 * @param {Envelope} m
 */
function lapseProgress({ from, to, us }, m) {
  const least = (to.us - from.us) / 7
  const isReply = m.reply || m.label === 'grant'
  return (us - m.sent_us - (isReply ? least : 0)) / least
}

/**
 * shareOf returns how far along its route a message is drawn.
 * @param {View} view
 * @param {Envelope} m
 */
function shareOf(view, m) {
  const { from, to, phase } = view
  if (view.isLapsing) return Math.min(lapseProgress(view, m), isBlocked(view.state, m.from, m.to) ? queue : 1)
  if (isRetold(view, m)) return onArrow
  return progress(m, from) + phase * (progress(m, to) - progress(m, from))
}

/**
 * isOnStage reports whether both ends of a link are drawn. A story leaves out the daemons that it is not about.
 * @param {Layout} layout
 * @param {{from: string, to: string}} link
 */
const isOnStage = (layout, { from, to }) => [from, to].every(name => layout.spots.has(layout.placeOf(name)))

/**
 * placeMessages lines up the messages that would otherwise cover each other.
 * @param {View} view
 * @param {Layout} layout
 * @returns {Placed[]}
 */
function placeMessages(view, layout) {
  /** @type {Map<string, number>} how many messages have been drawn at each point */
  const crowds = new Map()
  return shownMessages(view).filter(m => isOnStage(layout, m)).map(m => {
    const share = shareOf(view, m)
    const { x, y, dx, dy } = along(layout.route(m), share)
    const key = `${layout.placeOf(m.from)} ${layout.placeOf(m.to)} ${Math.round(share * 8)}`
    const rank = crowds.get(key) ?? 0
    crowds.set(key, rank + 1)
    const back = Math.min(rank, 4) * 8
    return { m, point: { x: x - dx * back, y: y - dy * back, dx, dy }, isFirst: rank === 0 }
  })
}

/**
 * takenAreas returns what a message's label must not cover.
 * @param {Layout} layout
 * @param {Placed[]} placed
 * @param {boolean} hasOthers
 * @param {boolean} hasChips whether there is text below the OSDs
 * @returns {import('./pglayout.js').Area[]}
 */
function takenAreas(layout, placed, hasOthers, hasChips) {
  const spots = [...layout.spots].filter(([name]) => hasOthers || name !== others).map(([, spot]) => spot)
  const spotsOf = (/** @type {string} */ kind) => [...layout.spots].filter(([name]) => name.startsWith(kind))
  return [
    ...spots.map(spot => ({ ...spot, r: spot.r + 7 })),
    ...spotsOf('client.').map(([, { x, y }]) => ({ x, y: y - 34, w: 50, h: 7, r: 1 })),
    ...hasChips ? spotsOf('osd.').map(([, { x, y, r }]) => ({ x, y: y + r + 8, w: 28, h: 14, r: 1 })) : [],
    ...placed.map(({ point }) => ({ ...point, r: 9 })),
  ]
}

/**
 * wires renders the links between the OSDs, the links that are in use, and the blocked ones.
 * @param {View} view
 * @param {Layout} layout
 * @param {Envelope[]} messages
 */
function wires(view, layout, messages) {
  const { osds, blocked = [] } = view.state
  const peers = view.tape.followsAll ? [] : osds
  const ring = peers.flatMap((a, i) => peers.slice(0, i).map(b => ({ from: a.name, to: b.name })))
  const isInUse = (/** @type {BlockedLink} */ link) => messages.some(m => m.from === link.from && m.to === link.to)
  const isCut = (/** @type {BlockedLink} */ { from, to }) =>
    [isBlocked(view.state, from, to), isBlocked(view.state, to, from)].every(link => link && !link.held)
  // A story frames a whole partition, so it marks only the links that it draws anyway, and each of them once.
  const idle = ring.filter(({ from, to }) => !isInUse({ from, to }) && !isInUse({ from: to, to: from }))
  /** @type {BlockedLink[]} */
  const marked = view.teller ? [...blocked.filter(link => link.held || isInUse(link)), ...idle.filter(isCut)] : blocked
  const busy = messages.filter(m => !m.heartbeat && !isRetold(view, m) && !layout.hasCards)
  return [
    ...ring.filter(link => !isCut(link)).map(link => wire(layout.route(link), '')),
    ...busy.filter(m => !isCut(m)).map(m => wire(layout.route(m), 'busy')),
    ...marked.flatMap(link => blockedWire(layout.route(link), link.held ? 'held' : 'cut')),
    ...messages.filter(m => isRetold(view, m)).map(m => arrow(layout.route(m), classes(familyOf(m), fateOf(view, m)))),
  ]
}

/**
 * @param {Route} route
 * @param {string} kind
 */
const wire = ({ from, control, to }, kind) =>
  h('path', { class: classes('pg-wire', kind), d: `M${xy(from)}Q${xy(control)} ${xy(to)}` })

/**
 * @param {Route} route
 * @param {string} kind
 */
function blockedWire(route, kind) {
  const { x, y, dx, dy } = along(route, barrier)
  const d = `M${xy({ x: x + dy * 8, y: y - dx * 8 })}L${xy({ x: x - dy * 11, y: y + dx * 11 })}`
  return [wire(route, kind), h('path', { class: `pg-barrier ${kind}`, d })]
}

/**
 * arrow renders the way that a message has taken.
 * @param {Route} route
 * @param {string} family
 */
function arrow(route, family) {
  const shaft = Array.from({ length: 21 }, (_, i) => xy(along(route, i / 20)))
  const { x, y, dx, dy } = along(route, 1)
  const barb = (/** @type {number} */ side) => xy({ x: x - dx * 9 - dy * side, y: y - dy * 9 + dx * side })
  return h('path', { class: `pg-arrow ${family}`, d: `M${shaft.join('L')}M${barb(5)}L${xy({ x, y })}L${barb(-5)}` })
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
 * fateOf returns what has become of a message, or '' while it is drawn in flight.
 * @param {View} view
 * @param {Envelope} m
 */
function fateOf(view, m) {
  if (view.phase < 1 || !hasEnded(m, view.to.us)) return ''
  if (isStalled(view, m)) return 'stalled'
  if (isIgnored(view, m)) return 'discarded'
  return m.lost ? 'lost' : 'arrived'
}

/**
 * @param {View} view
 * @param {Envelope} m
 * @param {Point} point
 * @param {{text: string, side: string}} [label]
 */
function envelope(view, m, point, label) {
  const fate = fateOf(view, m)
  const emphasis = isIncidental(view, m) ? 'incidental' : 'told'
  const props = {
    key: `m${m.id}`,
    class: classes('pg-message', familyOf(m), m.reply && 'back', fate, view.teller !== null && emphasis),
    style: styleAt(point),
    title: m.label,
    'data-message': m.id,
    'aria-label': `${labelOf(view, m)} ${wayOf(m)}${fate && `, ${fate}`}`,
    'aria-pressed': String(view.chosen?.message === m.id),
    onclick: (/** @type {MouseEvent} */ event) => view.choose({ message: m.id }, event.detail === 0),
  }
  const glyph = glyphs[fate] ?? glyphs.moving
  const rotate = fate in glyphs ? '0rad' : `${Math.atan2(point.dy, point.dx).toFixed(2)}rad`
  return h('button', props,
    h('svg', { viewBox: '-10 -10 20 20', 'aria-hidden': 'true', style: { rotate } },
      h('circle', { r: 8.5 }),
      h('path', { d: glyph })),
    label && h('span', { class: label.side }, label.text))
}
