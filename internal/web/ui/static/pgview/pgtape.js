// What the simulator has recorded about the followed PG, and the calls that extend, rewind and repeat that record.
// Times are in microseconds.
import { longest, parseLink } from './pglink.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('../sources/simulator.js').Taken} Taken
 * @typedef {import('../sources/simulator.js').Driver} Driver
 *
 * Stop is a time at which the view can pause.
 * @typedef {object} Stop
 * @property {number} us
 * @property {Kind} kind of the most important thing that has happened at that time
 * @property {Snapshot} state
 * @property {boolean} [idle] whether it ends a long time in which nothing notable has happened
 *
 * @typedef {'heartbeat' | 'routine' | 'notable'} Kind
 *
 * Filter says which kinds of stops and messages count.
 * @typedef {Readonly<Record<Kind, boolean>>} Filter
 */

/** how long to look for the next message; longer than the lease's renewals and the detection of a failure take */
export const patience = 6e6
const lull = 5000 // after this long without a message, a burst of messages has ended
const slice = 250_000 // the most time that one call simulates, so that no call takes long
const lead = 500_000 // a rewound run is recorded from this much earlier, so that it knows the messages in flight
const kept = 40_000 // the most stops, messages and values; beyond that, the older half is dropped
const longestSearch = 30e6 // how far find simulates; no failover takes that long

/** @type {Filter} */
export const onlyNotable = { notable: true, routine: false, heartbeat: false }
const withRoutine = { ...onlyNotable, routine: true }

/** @type {Kind[]} */
const byImportance = ['heartbeat', 'routine', 'notable']

/**
 * kindOf classifies a message or an instant.
 * @param {{heartbeat?: boolean, quiet?: boolean, routine?: string | boolean}} event
 * @returns {Kind}
 */
export function kindOf({ heartbeat, quiet, routine }) {
  if (heartbeat || quiet) return 'heartbeat'
  return routine ? 'routine' : 'notable'
}

/**
 * hasEnded reports whether a message has arrived or is lost by a time.
 * @param {Envelope} m
 * @param {number} us
 */
export const hasEnded = (m, us) => m.end_us !== undefined && m.end_us <= us

/**
 * isTwin reports whether two messages are the same one, of which one may have been recorded before a rewind.
 * @param {Envelope} a
 * @param {Envelope} b
 */
export const isTwin = (a, b) => a.from === b.from && a.to === b.to && a.type === b.type && a.pg === b.pg &&
  a.sent_us === b.sent_us

export class Recording {
  pg = ''
  pool = ''
  object = ''
  /** the number of data shards; 0 in a replicated pool */
  k = 0
  minSize = 0
  /** the heartbeat grace period */
  grace = 0
  /** whether it records all PGs, in less detail */
  followsAll = false
  /** the simulator's time */
  now = 0
  /** @type {Stop[]} */
  stops = []
  /** @type {Map<number, Envelope>} by id, in the order in which they were sent */
  messages = new Map()
  /** @type {Map<string, string>} the values that clients have written, by request */
  values = new Map()
  /** the page's history of this run; it has another if someone else has rewound the run */
  history = /** @type {import('../sources/history.js').History | null} */ (null)

  #offset = 0 // added to the simulator's message ids, which start again after a rewind
  #lastID = 0
  #starts

  /** @param {Page} page */
  constructor(page) {
    this.page = page
    this.#starts = page.source.run?.().starts
  }

  /** whether the simulator has started another run, which this recording must leave alone */
  get #isObsolete() {
    return this.#starts !== this.page.source.run?.().starts
  }

  /**
   * start starts recording. With a link, it first repeats the link's run.
   * @param {import('./pgopen.js').Target} target
   */
  start({ pg = '', pool = '', object = '', link, followsAll = false }) {
    this.followsAll = followsAll
    const { steps, since, until } = parseLink(link)
    return this.#drive(async driver => {
      if (driver.ended) await driver.goBack(driver.now())
      this.now = driver.now()
      await this.#repeat(driver, steps.filter(s => s.at < since), since, false)
      await this.#follow(driver, pg, pool, object)
      await this.#repeat(driver, steps.filter(s => s.at >= since), until, true)
    })
  }

  stop() {
    return this.page.source.drive?.(async driver => {
      if (!this.#isObsolete) await driver.call('follow', '', '', '')
    })
  }

  /** the newest stop */
  get last() {
    return this.stops[this.stops.length - 1]
  }

  /**
   * extend simulates up to the next stop. If nothing happens for a long time, it adds an idle stop.
   * @param {Filter} filter
   * @param {() => boolean} isWanted is false once the user has lost interest
   */
  extend(filter, isWanted) {
    return this.#drive(async driver => {
      const from = this.last.us
      const end = this.now + patience
      while (!this.after(from, filter) && isWanted()) {
        const before = this.now
        await this.#fetch(driver, Math.min(end, this.now + slice), filter.heartbeat)
        if (this.after(from, filter)) break
        if (this.now >= end || this.now === before) this.#addIdleStop()
      }
    })
  }

  /**
   * find returns the first stop from a time on that meets a condition, and simulates as far as that takes.
   * @param {number} us
   * @param {(stop: Stop) => boolean} isFound
   * @param {number} [stride] how much to simulate at a time, which takes fewer calls but goes beyond the stop
   * @returns {Promise<Stop | undefined>} undefined if it does not happen
   */
  async find(us, isFound, stride) {
    /** @type {Stop | undefined} */
    let found
    await this.#drive(async driver => {
      const end = Math.min(longest, us + longestSearch)
      /** @type {Stop | undefined} */
      let stop = this.stopAt(us)
      while (stop && !isFound(stop)) {
        const isAtEnd = !this.after(stop.us, withRoutine)
        if (stride && isAtEnd) await driver.call('advance', Math.min(end, this.now + stride), 1000)
        stop = await this.#fetchAfter(driver, stop.us, withRoutine, end)
      }
      found = stop
    })
    return found
  }

  /**
   * pass simulates up to a time, and returns a stop there, even if nothing has happened.
   * @param {number} us
   */
  async pass(us) {
    await this.#drive(async driver => {
      while (this.now < us) {
        const before = this.now
        await driver.call('advance', us, 1000)
        await this.#fetch(driver, 0, false)
        if (this.now === before) throw new Error('the run has ended: restart the lesson')
      }
    })
    const { us: latest, state } = this.stopAt(us)
    if (latest < us) this.stops.splice(this.#index(us) + 1, 0, { us, kind: 'routine', state })
    return this.stopAt(us)
  }

  /**
   * locate computes where an object belongs.
   * @param {string} object
   * @param {string} [pool]
   * @returns {Promise<Explanation>}
   */
  async locate(object, pool = this.pool) {
    return this.page.source.call?.('objects', 'place', pool, { object })
  }

  /**
   * postpone takes back what has been done since a time, and lets the next heartbeat pass instead.
   * @param {number} us
   * @returns {Promise<number>} the time that the run has reached
   */
  async postpone(us) {
    await this.#drive(async driver => {
      await this.#rewind(driver, us)
      await this.#fetch(driver, us + patience, true)
    })
    return this.now
  }

  /**
   * act takes a step. If its time is in the past, the run continues from there with a new history.
   * @param {Step} step
   * @param {number} us
   * @returns {Promise<string>} why it had no effect, if so
   */
  async act(step, us) {
    let setback = ''
    await this.#drive(async driver => {
      const isPast = this.now - us > lull || this.after(us, withRoutine) !== undefined
      if (isPast) await this.#rewind(driver, us)
      setback = (await driver.take({ at: this.now, step, exact: true })).setback
      await this.#fetch(driver, this.now + 1, false)
    })
    return setback
  }

  /**
   * isLull reports whether a stop is the last of a burst.
   * @param {number} us
   */
  async isLull(us) {
    if (!this.after(us, onlyNotable)) await this.#drive(driver => this.#fetchAfter(driver, us, onlyNotable, us + lull))
    const next = this.after(us, onlyNotable)
    return !next || next.us > us + lull
  }

  /** catchUp fetches what has happened through steps that were taken outside the view. */
  catchUp() {
    return this.#drive(driver => this.#fetch(driver, 0, false))
  }

  /**
   * after returns the first stop after a time.
   * @param {number} us
   * @param {Filter} filter
   */
  after(us, filter) {
    for (let i = this.#index(us) + 1; i < this.stops.length; i++) {
      if (filter[this.stops[i].kind]) return this.stops[i]
    }
    return undefined
  }

  /**
   * before returns the last stop before a time. The first stop always counts.
   * @param {number} us
   * @param {Filter} filter
   */
  before(us, filter) {
    for (let i = this.#index(us - 1); i >= 0; i--) {
      if (filter[this.stops[i].kind] || i === 0) return this.stops[i]
    }
    return undefined
  }

  /**
   * stopAt returns the last stop at or before a time, or else the first one.
   * @param {number} us
   */
  stopAt(us) {
    return this.stops[Math.max(0, this.#index(us))]
  }

  /**
   * link returns a URL that repeats the run up to a time.
   * @param {number} us
   */
  link(us) {
    const { lesson = '', seed = 1, taken = [], isStory } = this.page.source.run?.() ?? {}
    const steps = JSON.stringify(taken.filter(t => t.at < us).map(({ at, step, exact }) => ({ at, step, exact })))
    const parameters = {
      lesson,
      seed: String(seed),
      ...isStory && { cluster: 'story' },
      follow: this.pg,
      object: `${this.pool}/${this.object}`,
      since: String(this.stops[0].us),
      until: String(us),
      steps,
    }
    return `${location.href.split('#')[0]}#${new URLSearchParams(parameters)}`
  }

  /**
   * index returns the index of the last stop at or before a time, or -1.
   * @param {number} us
   */
  #index(us) {
    let [low, high] = [0, this.stops.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.stops[middle].us <= us) low = middle + 1
      else high = middle
    }
    return low - 1
  }

  /**
   * drive gives work the simulator, and then adds a frame for the rest of the page.
   * @param {(driver: Driver) => Promise<unknown>} work
   */
  async #drive(work) {
    await this.page.source.drive?.(async driver => {
      if (this.#isObsolete) throw new Error('another run has started')
      if (this.history && this.history !== this.page.history) return // the view is about to close
      const isOpen = this.history !== null
      this.history = null
      try {
        await work(driver)
        await driver.reached(this.now)
      } finally {
        if (isOpen || this.stops.length > 0) this.history = this.page.history
      }
    })
  }

  /**
   * @param {Driver} driver
   * @param {string} pg
   * @param {string} pool
   * @param {string} object
   */
  async #follow(driver, pg, pool, object) {
    await (this.followsAll ? driver.call('survey') : driver.call('follow', pg, pool, object))
    this.#offset = this.#lastID
    await this.#fetch(driver, 0, false)
    await driver.call('advance', this.now, 1000) // a step can be repeated only at a whole microsecond
  }

  /**
   * @param {Driver} driver
   * @param {number} until
   * @param {boolean} heartbeats
   */
  async #fetch(driver, until, heartbeats) {
    /** @type {Tape} */
    const tape = await driver.call('tape', until, heartbeats)
    const { pg, pool, object, k = 0, min_size: minSize, grace_us: grace, now_us: now } = tape
    Object.assign(this, { pg, pool, object, k, minSize, grace, now })
    for (const instant of tape.instants ?? []) this.#addStop(instant)
    for (const m of tape.messages ?? []) {
      m.id += this.#offset
      this.#lastID = Math.max(this.#lastID, m.id)
      this.messages.set(m.id, m)
      if (m.request && m.value) this.values.set(m.request, m.value)
    }
    if (Math.max(this.stops.length, this.messages.size) > kept) this.#forget()
    if (this.values.size > kept) this.values = new Map([...this.values].slice(kept / 2))
  }

  /**
   * fetchAfter returns the first stop after a time, and simulates up to a limit to find one.
   * @param {Driver} driver
   * @param {number} us
   * @param {Filter} filter
   * @param {number} limit
   */
  async #fetchAfter(driver, us, filter, limit) {
    while (!this.after(us, filter) && this.now < limit) {
      const before = this.now
      await this.#fetch(driver, Math.min(limit, this.now + slice), filter.heartbeat)
      if (this.now === before) break // the run has ended
    }
    return this.after(us, filter)
  }

  /**
   * addStop appends an instant, or merges it with a stop at the same time.
   * @param {Instant} instant
   */
  #addStop(instant) {
    const { last } = this
    const stop = { us: instant.us, kind: kindOf(instant), state: instant.state ?? last.state }
    if (last?.us === stop.us) {
      this.stops.pop()
      if (byImportance.indexOf(last.kind) > byImportance.indexOf(stop.kind)) stop.kind = last.kind
    }
    this.stops.push(stop)
  }

  /** forget drops the older half of the record. */
  #forget() {
    this.stops = this.stops.slice(this.stops.length >> 1)
    for (const m of this.messages.values()) {
      if (hasEnded(m, this.stops[0].us - 1)) this.messages.delete(m.id)
    }
  }

  #addIdleStop() {
    const { last } = this
    const isAtLimit = last.us >= this.now && last.kind === 'notable'
    if (isAtLimit) throw new Error('the run has reached its limit of ten minutes: restart it')
    if (last.us === this.now) this.stops.pop()
    this.stops.push({ us: this.now, kind: 'notable', state: last.state, idle: true })
  }

  /**
   * repeat takes steps at their times, and then advances to a time.
   * @param {Driver} driver
   * @param {Taken[]} steps
   * @param {number} until
   * @param {boolean} isRecording
   */
  async #repeat(driver, steps, until, isRecording) {
    const pass = async (/** @type {number} */ us) => {
      for (let shown = this.now; this.now < us;) {
        const before = this.now
        this.now = await driver.call('advance', Math.min(us, this.now + slice), 1000)
        if (isRecording) await this.#fetch(driver, 0, false)
        if (this.now === before) throw new Error('a run lasts at most ten minutes')
        if (this.now < shown + slice) continue
        shown = this.now
        await driver.reached(shown)
      }
    }
    for (const taken of steps) {
      await pass(taken.at)
      await driver.take(taken)
      until = Math.max(until, taken.at + 1)
    }
    await pass(until)
  }

  /**
   * rewind starts a second run that is identical up to a time. The stops and messages up to then are kept.
   * @param {Driver} driver
   * @param {number} us
   */
  async #rewind(driver, us) {
    const from = Math.max(0, us - lead)
    const steps = driver.taken().filter(t => t.at >= from && t.at < us)
    await driver.goBack(from)
    const fresh = new Recording(this.page) // the view keeps drawing this one meanwhile
    fresh.followsAll = this.followsAll
    fresh.#lastID = this.#lastID
    await fresh.#follow(driver, this.pg, this.pool, this.object)
    await fresh.#repeat(driver, steps, us, true)
    const inFlight = [...fresh.messages.values()].filter(m => !hasEnded(m, us))
    // Each message in flight is replaced by its twin in the new run, in which it may have another fate.
    const messages = [...this.messages.values()].filter(m => m.sent_us <= us).flatMap(m => {
      if (hasEnded(m, us)) return [m]
      const twin = inFlight.findIndex(other => isTwin(m, other))
      return twin < 0 ? [] : inFlight.splice(twin, 1)
    })
    this.messages = new Map([...messages, ...inFlight].map(m => [m.id, m]))
    this.stops = [...this.stops.filter(stop => stop.us <= us), ...fresh.stops.filter(stop => stop.us > us)]
    this.now = fresh.now
    this.#offset = fresh.#offset
    this.#lastID = fresh.#lastID
  }
}
