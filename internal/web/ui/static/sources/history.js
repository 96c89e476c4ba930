// The history of moments that the web UI can show, and the log. A frame may be incremental, but a moment is complete.
import { growthOf } from './joins.js'
import { withoutHoles } from '../dashboard/shards.js'
import { parsePG } from '../dashboard/splits.js'
import { tally } from '../shared/states.js'

/**
 * Moment is a complete frame plus the values derived from it.
 * @typedef {object} Moment
 * @property {number} time in milliseconds
 * @property {Frame} frame
 * @property {PG[]} pgs
 * @property {Record<string, number[]>} home each PG's OSDs if every OSD that is in were up
 * @property {Record<import('../shared/states.js').Kind, number>} tally
 * @property {number | null} ops client operations per second; null if unknown
 * @property {number | null} reported when a monitor leader last described the cluster; null if none has yet
 * @property {import('./joins.js').Growth} [growth] set after OSDs have joined, until something else moves data
 */

const minute = 60_000

/** A new monitor leader needs this many milliseconds of reports before it can measure a rate. */
const warmUp = 3000

export class History {
  /** @type {Moment[]} */
  moments = []
  /** @type {LogLine[]} */
  log = []

  /** @type {Map<string, PG>} by name, as last seen */
  #pgs = new Map()
  /** @type {Set<string>} */
  #lines = new Set()
  /** @type {Map<string, number>} by pool id: its number of PGs when it was first seen */
  firstPGNum = new Map()
  /** when the monitor leader was first seen, if it followed another one or a time without any */
  #elected = -Infinity

  /** @param {number} keep how long moments are kept, in milliseconds; 0 keeps them all */
  constructor(keep = 0) {
    this.keep = keep
  }

  /**
   * add appends a frame.
   * @param {Frame} frame
   * @param {Moment} [shown] a moment that must not be dropped
   */
  add(frame, shown) {
    this.#addLog(frame.log ?? [])
    const before = this.moments[this.moments.length - 1]
    const pgs = this.#merge(frame, before)
    const kinds = before && pgs === before.pgs ? before.tally : tally(pgs)
    if (before && before.frame.status?.mons.term !== frame.status?.mons.term) this.#elected = frame.time_ms
    this.moments.push({
      time: frame.time_ms,
      frame: { ...frame, tree: frame.tree ?? before?.frame.tree, use: frame.use ?? before?.frame.use, log: [], pgs: undefined },
      pgs,
      home: frame.home ?? before?.home ?? {},
      tally: kinds,
      ops: frame.client_ops_per_second ?? this.#reportedOps(frame, kinds.unknown),
      reported: frame.status ? frame.time_ms : before?.reported ?? null,
    })
    if (before) this.moments[this.moments.length - 1].growth = growthOf(this.moments)
    this.#thin(shown)
  }

  /**
   * reportedOps returns the rate of client operations according to the monitor leader, or null if it cannot know.
   * @param {Frame} frame
   * @param {number} silent how many PGs have no current report
   */
  #reportedOps({ status, clients, time_ms }, silent) {
    if (!status?.known) return null
    if (clients) return null // simulated clients have only just started, and the leader's rate is from before that
    const ops = status.io.read_ops_per_second + status.io.write_ops_per_second
    const mayHaveMissed = silent > 0 || time_ms - this.#elected < warmUp
    return ops === 0 && mayHaveMissed ? null : ops
  }

  /**
   * before returns the moments before a time, without the log.
   * @param {number} time
   */
  before(time) {
    const earlier = new History(this.keep)
    earlier.moments = this.moments.filter(m => m.time < time)
    earlier.firstPGNum = this.firstPGNum
    return earlier
  }

  /**
   * indexAt returns the index of the last moment at or before a time.
   * @param {number} time
   */
  indexAt(time) {
    let low = 0
    let high = this.moments.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.moments[middle].time <= time) low = middle + 1
      else high = middle
    }
    return Math.max(0, low - 1)
  }

  /** @param {LogLine[]} lines */
  #addLog(lines) {
    for (const line of lines) {
      const key = lineKey(line) // the server repeats old lines after a reconnect
      if (this.#lines.has(key)) continue
      this.#lines.add(key)
      this.log.push(line)
    }
    if (lines.length > 0) this.log.sort((a, b) => a.time_ms - b.time_ms)
  }

  /**
   * merge applies a frame's changes and returns all PGs. If nothing changed, it returns the previous moment's list.
   * @param {Frame} frame
   * @param {Moment | undefined} before
   */
  #merge(frame, before) {
    if (!frame.status) return withoutLeader(before?.pgs ?? [], frame.pg_states ?? {})
    if (!frame.pgs) return before?.pgs ?? []
    const changed = (frame.pgs.pgs ?? []).map(withoutHoles)
    const isUnchanged = frame.partial && changed.length === 0
    if (before?.frame.status && isUnchanged) return before.pgs
    if (!frame.partial) this.#pgs.clear()
    if (!frame.partial) this.#notePools(changed)
    for (const pg of changed) this.#pgs.set(pg.pg, pg)
    return [...this.#pgs.values()]
  }

  /** @param {PG[]} pgs all of them, in order */
  #notePools(pgs) {
    for (let i = pgs.length - 1; i >= 0;) {
      const { pool, seed } = parsePG(pgs[i].pg)
      if (!this.firstPGNum.has(pool)) this.firstPGNum.set(pool, seed + 1)
      i -= seed + 1
    }
  }

  /**
   * thin drops expired moments, and most of those older than a minute that look like their predecessor.
   * @param {Moment} [shown]
   */
  #thin(shown) {
    const { moments, keep } = this
    if (keep === 0) return
    const now = moments[moments.length - 1].time
    while (moments[0].time < now - keep && moments[0] !== shown) moments.shift()
    while (moments.length > 1 && moments[1].time < now - keep) {
      moments.splice(1, 1)
      moments[1].frame.gap = true
    }
    const i = this.indexAt(now - minute)
    if (i < 2) return
    const [a, b, c] = moments.slice(i - 2, i + 1)
    const looks = (/** @type {Moment} */ m) => JSON.stringify([m.tally, m.frame.verdict.headline])
    if (b !== shown && c.time - a.time < 3000 && !b.frame.gap && looks(a) === looks(b)) moments.splice(i - 1, 1)
  }
}

/**
 * withoutLeader returns the PGs while no monitor reports them. They keep their last known placement, but their state is
 * unknown unless the simulator supplies it. If no state changes, it returns the same list.
 * @param {PG[]} pgs
 * @param {Record<string, string>} states
 */
function withoutLeader(pgs, states) {
  const stateOf = (/** @type {PG} */ pg) => states[pg.pg] ?? 'unknown'
  return pgs.every(pg => pg.state === stateOf(pg)) ? pgs : pgs.map(pg => ({ ...pg, state: stateOf(pg) }))
}

/** @param {LogLine} line */
const lineKey = line => `${line.time_ms} ${line.seq} ${line.text}`
