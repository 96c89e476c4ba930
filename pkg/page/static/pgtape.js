// What the simulator has recorded about the followed PG, and the calls that extend, rewind and repeat that record.
// Times are in microseconds.

/**
 * @typedef {import('./page.js').Page} Page
 * @typedef {import('./simulator.js').Taken} Taken
 * @typedef {import('./simulator.js').Driver} Driver
 *
 * Stop is a time at which the view can pause.
 * @typedef {{us: number, quiet: boolean, state: Snapshot, idle?: boolean}} Stop
 */

/** how long to look for the next message; longer than the lease's renewals and the detection of a failure take */
export const patience = 6e6
const lull = 5000 // after this long without a message, a burst of messages has ended
const slice = 250_000 // the most time that one call simulates, so that no call takes long
const lead = 500_000 // a rewound run is recorded from this much earlier, so that it knows the messages in flight
const longest = 600e6 // no run lasts longer
const kept = 40_000 // the most stops, messages and values; beyond that, the older half is dropped

export class Recording {
  pg = ''
  pool = ''
  object = ''
  k = 0
  /** the simulator's time */
  now = 0
  /** @type {Stop[]} */
  stops = []
  /** @type {Map<number, Envelope>} by id, in the order in which they were sent */
  messages = new Map()
  /** @type {Map<string, string>} the values that clients have written, by request */
  values = new Map()
  /** the page's history of this run; it has another if someone else has rewound the run */
  history = /** @type {import('./history.js').History | null} */ (null)

  #offset = 0 // added to the simulator's message ids, which start again after a rewind
  #lastID = 0

  /** @param {Page} page */
  constructor(page) {
    this.page = page
  }

  /**
   * start starts recording. With a link, it first repeats the link's run.
   * @param {import('./pgopen.js').Target} target
   */
  start({ pg = '', pool = '', object = '', link }) {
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
    return this.page.source.drive?.(driver => driver.call('follow', '', '', ''))
  }

  /**
   * extend simulates up to the next stop. If nothing happens for a long time, it adds an idle stop.
   * @param {boolean} heartbeats whether they count
   * @param {() => boolean} isWanted is false once the user has lost interest
   */
  extend(heartbeats, isWanted) {
    return this.#drive(async driver => {
      const [from, end] = [this.stops[this.stops.length - 1].us, this.now + patience]
      while (!this.after(from, heartbeats) && isWanted()) {
        const before = this.now
        await this.#fetch(driver, Math.min(end, this.now + slice), heartbeats)
        if (this.after(from, heartbeats)) break
        if (this.now >= end || this.now === before) this.#addIdleStop()
      }
    })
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
      const isPast = this.now - us > lull || this.after(us, false) !== undefined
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
    if (!this.after(us, false)) await this.#drive(driver => this.#fetch(driver, us + lull, false))
    return (this.after(us, false)?.us ?? Infinity) > us + lull
  }

  /** catchUp fetches what has happened through steps that were taken outside the view. */
  catchUp() {
    return this.#drive(driver => this.#fetch(driver, 0, false))
  }

  /**
   * after returns the first stop after a time.
   * @param {number} us
   * @param {boolean} heartbeats
   */
  after(us, heartbeats) {
    for (let i = this.#index(us) + 1; i < this.stops.length; i++) if (heartbeats || !this.stops[i].quiet) return this.stops[i]
    return undefined
  }

  /**
   * before returns the last stop before a time.
   * @param {number} us
   * @param {boolean} heartbeats
   */
  before(us, heartbeats) {
    for (let i = this.#index(us - 1); i >= 0; i--) if (heartbeats || !this.stops[i].quiet || i === 0) return this.stops[i]
    return undefined
  }

  /** @param {number} us */
  stateAt(us) {
    return this.stops[Math.max(0, this.#index(us))].state
  }

  /**
   * link returns a URL that repeats the run up to a time.
   * @param {number} us
   */
  link(us) {
    const { lesson = '', seed = 1, taken = [] } = this.page.source.run?.() ?? {}
    const steps = JSON.stringify(taken.filter(t => t.at < us).map(({ at, step, exact }) => ({ at, step, exact })))
    const { pg: follow, pool, object } = this
    const parameters = { lesson, seed: `${seed}`, follow, object: `${pool}/${object}`, since: `${this.stops[0].us}`, until: `${us}`, steps }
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
   * @param {(driver: Driver) => Promise<void>} work
   */
  async #drive(work) {
    await this.page.source.drive?.(async driver => {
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
    await driver.call('follow', pg, pool, object)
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
    Object.assign(this, { pg: tape.pg, pool: tape.pool, object: tape.object, k: tape.k ?? 0, now: tape.now_us })
    for (const { us, quiet = false, state } of tape.instants ?? []) {
      const last = this.stops[this.stops.length - 1]
      const same = last?.us === us ? this.stops.pop() : undefined
      this.stops.push({ us, quiet: quiet && (same?.quiet ?? true), state: state ?? last.state })
    }
    for (const m of tape.messages ?? []) {
      m.id += this.#offset
      this.#lastID = Math.max(this.#lastID, m.id)
      this.messages.set(m.id, m)
      if (m.request && m.value) this.values.set(m.request, m.value)
    }
    if (Math.max(this.stops.length, this.messages.size) > kept) this.#forget()
    if (this.values.size > kept) this.values = new Map([...this.values].slice(kept / 2))
  }

  /** forget drops the older half of the record. */
  #forget() {
    this.stops = this.stops.slice(this.stops.length >> 1)
    for (const m of this.messages.values()) if (m.end_us && m.end_us < this.stops[0].us) this.messages.delete(m.id)
  }

  #addIdleStop() {
    const last = this.stops[this.stops.length - 1]
    if (last.us >= this.now && !last.quiet) throw new Error('the run has reached its limit of ten minutes: restart it')
    if (last.us === this.now) this.stops.pop()
    this.stops.push({ us: this.now, quiet: false, state: last.state, idle: true })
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
        if (this.now >= shown + slice) await driver.reached(shown = this.now)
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
    fresh.#lastID = this.#lastID
    await fresh.#follow(driver, this.pg, this.pool, this.object)
    await fresh.#repeat(driver, steps, us, true)
    const isOver = (/** @type {Envelope} */ m) => Boolean(m.end_us && m.end_us <= us)
    const inFlight = [...fresh.messages.values()].filter(m => !isOver(m))
    // Each message in flight is replaced by its twin in the new run, in which it may have another fate.
    const messages = [...this.messages.values()].filter(m => m.sent_us <= us).flatMap(m => {
      if (isOver(m)) return [m]
      const twin = inFlight.findIndex(o => o.from === m.from && o.to === m.to && o.type === m.type && o.sent_us === m.sent_us)
      return twin < 0 ? [] : inFlight.splice(twin, 1)
    })
    this.messages = new Map([...messages, ...inFlight].map(m => [m.id, m]))
    this.stops = [...this.stops.filter(stop => stop.us <= us), ...fresh.stops.filter(stop => stop.us > us)]
    this.now = fresh.now
    this.#offset = fresh.#offset
    this.#lastID = fresh.#lastID
  }
}

/**
 * parseLink returns the steps of a link, and the times between which it shows the PG.
 * @param {URLSearchParams} [link]
 * @returns {{steps: Taken[], since: number, until: number}}
 */
function parseLink(link) {
  const isTime = (/** @type {unknown} */ us) => Number.isSafeInteger(us) && Number(us) >= 0 && Number(us) <= longest
  const [since, until] = ['since', 'until'].map(name => {
    const us = Number(link?.get(name) ?? 0)
    if (!isTime(us)) throw new Error(`the URL has ${name}=${link?.get(name)}, which is not a time of up to ten minutes, in microseconds`)
    return us
  })
  let steps
  try {
    steps = JSON.parse(link?.get('steps') ?? '[]')
  } catch {
    steps = null
  }
  const isStep = (/** @type {any} */ s, /** @type {number} */ i, /** @type {any[]} */ all) => isTime(s?.at) && s.step instanceof Object &&
    (i === 0 || all[i - 1].at <= s.at) && Object.keys(s).every(key => ['at', 'step', 'exact'].includes(key))
  if (!Array.isArray(steps) || !steps.every(isStep)) throw new Error('the steps in the URL are incomplete or malformed: copy the whole link')
  return { steps, since, until }
}
