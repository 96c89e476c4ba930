// Frames of a simulated cluster. Time advances on demand. Acting on a past moment starts a second run that replays
// the steps before it, and "undo" restores the original run.
import { asked, askedNumber, seconds, whole } from './address.js'
import { arrange, lessonAsked } from './course.js'
import { openDialog, textToCopy } from './dialog.js'
import { h } from './dom.js'
import { engineOf } from './engine.js'
import { History } from './history.js'
import { scenes } from './pgscenes.js'
import { Progress } from './progress.js'
import { messageOf } from './query.js'
import { clock, count, duration, sentence } from './words.js'

/**
 * @typedef {import('./page.js').Page} Page
 *
 * Taken is a step, its time in microseconds, and a put's content. An exact step comes before any message in flight.
 * @typedef {{at: number, step: Step, base64?: string, exact?: boolean}} Taken
 *
 * Driver lets the PG view advance the run by itself. Times are in microseconds.
 * @typedef {object} Driver
 * @property {import('./engine.js').Engine} call
 * @property {boolean} ended whether the run has been checked, and so cannot advance
 * @property {() => number} now
 * @property {() => Taken[]} taken
 * @property {(taken: Taken) => Promise<{setback: string}>} take takes a step, and records it
 * @property {(us: number) => Promise<void>} reached adds a frame for the time that the engine has reached
 * @property {(us: number) => Promise<void>} goBack
 *
 * @typedef {import('./course.js').Lesson} Lesson
 */

const budget = 40 // milliseconds that a call may take
const stride = 400 // most milliseconds between two moments while a step awaits its tick, so that it is not missed
const resolution = 100 // milliseconds between two moments
const detailed = 500 // how many of the newest moments may be closer together than that
const shortest = 20_000 // minimum span of the time strip, in milliseconds

/**
 * simulator is a source that runs a simulated cluster.
 * @param {About} about
 * @returns {import('./page.js').Source}
 */
export function simulator(about) {
  return new Simulator(engineOf(about))
}

class Simulator {
  /** @type {Lesson[]} */
  #lessons = []
  #lesson = 0
  /** @type {Progress | null} */
  #progress = null
  #seed = 1
  /** @type {Taken[]} */
  #taken = []
  /** @type {{taken: Taken[], history: History, at: number} | null} the run that a click in the past replaced */
  #replaced = null
  #now = 0 // the engine's time, in microseconds
  /** the run as a scenario, once it has been checked and ended */
  #ended = ''
  #starts = 0 // how often a lesson has been started
  #watched = ''
  #line = 1 // number of the next line of the log
  /** @type {Page | null} */
  #page = null
  #queue = Promise.resolve()

  /** @param {import('./engine.js').Engine} call */
  constructor(call) {
    this.call = call
  }

  /** @param {Page} page */
  async open(page) {
    this.#page = page
    this.#lessons = arrange([...await this.call('lessons'), ...scenes])
    const name = lessonAsked(asked())
    this.#lesson = Math.max(0, this.#lessons.findIndex(l => l.name === name))
    if (this.#lessons[this.#lesson].name !== name) page.notices.push(`There is no lesson ${name}; showing ${this.#lessons[0].name}. “All lessons” lists the others.`)
    this.#seed = askedNumber(page, 'seed', whole, 1)
    await this.#inTurn(() => this.#start())
    const wanted = askedNumber(page, 't', seconds, 0)
    if (wanted > 0) await this.#inTurn(() => this.#goTo(wanted * 1e6))
    page.playing = wanted === 0 && asked().get('play') !== '0'
  }

  /**
   * advance advances virtual time up to ms, within the time budget of one call.
   * @param {number} ms
   */
  async advance(ms) {
    if (this.#ended || ms * 1000 < this.#now + resolution * 1000) return ms
    await this.#attempt(async () => {
      const limit = this.#progress?.finished === false ? this.#now + stride * 1000 : Infinity
      this.#now = await this.call('advance', Math.min(limit, Math.round(ms) * 1000), budget)
      await this.#look()
    })
    return this.#now / 1000
  }

  /**
   * @param {Step} step
   * @param {string} [base64]
   */
  async act(step, base64) {
    let setback = ''
    await this.#inTurn(async () => {
      const page = this.#page
      if (!page) return
      if (step.do === 'put') page.show(page.last) // a new run from the past would lose earlier uploads
      if (this.#ended || page.past) await this.#goBack(page.moment.time * 1000)
      const taken = { at: this.#now, step, base64 }
      setback = (await this.#take(taken)).setback ?? ''
      this.#taken.push(taken)
      await this.#look()
      page.show(page.last)
      page.playing = true
    })
    return setback
  }

  /**
   * @param {Step} step
   * @returns {Promise<Preview>}
   */
  preview(step) {
    return this.call('preview', step)
  }

  /** @param {string} pg */
  watch(pg) {
    this.#watched = pg
    this.#attempt(async () => {
      if (this.#ended) return
      const page = this.#page
      const present = page && !page.past
      await this.#look()
      if (present) page.show(page.last) // a paused run would stay on the frame without the PG's messages
    })
  }

  run() {
    return { lesson: this.#lessons[this.#lesson]?.name, seed: this.#seed, taken: this.#taken, starts: this.#starts, ended: this.#ended !== '' }
  }

  /** @param {(driver: Driver) => Promise<void>} work */
  drive(work) {
    return this.#inTurn(() => work({
      call: this.call, ended: this.#ended !== '', now: () => this.#now, taken: () => this.#taken, goBack: us => this.#goBack(us),
      take: async taken => {
        const result = await this.#take(taken)
        this.#taken.push(taken)
        return result
      },
      reached: us => {
        this.#now = us
        this.#thin()
        return this.#look()
      },
    }))
  }

  /** thin reduces the older moments to the usual resolution, because the PG view adds one for each message. */
  #thin() {
    const page = this.#page
    if (!page) return
    const { moments } = page.history
    const i = page.last - detailed
    if (i < 1 || i === page.at || moments[i + 1].time - moments[i - 1].time > resolution) return
    moments.splice(i, 1)
    if (page.at > i) page.at--
  }

  length() {
    const seconds = (this.#page?.moment?.time ?? 0) / 1000
    return Math.max(shortest, Math.ceil(seconds / 20) * 20_000)
  }

  lesson() {
    const { title, about, intro, look, shares } = this.#lessons[this.#lesson]
    const menu = { lessons: this.#lessons, at: this.#lesson, go: (/** @type {number} */ i) => this.#choose(i, this.#seed) }
    return { title, paragraphs: [about, intro].filter(Boolean), look, shares, progress: this.#progress, menu }
  }

  controls() {
    return [
      h('label', { class: 'seed' }, 'seed ', h('input', { type: 'number', min: 1, value: String(this.#seed), onchange: (/** @type {Event} */ e) => this.#choose(this.#lesson, Number(/** @type {HTMLInputElement} */ (e.target).value) || 1) })),
      this.#replaced && h('button', { class: 'plain', onclick: () => this.#undo() }, 'undo rewind'),
      h('button', { class: 'plain', onclick: () => this.#choose(this.#lesson, this.#seed) }, 'restart lesson'),
      h('button', { class: 'plain', onclick: () => this.#copy() }, 'copy as scenario'),
      h('button', { class: 'plain', onclick: () => this.#judge() }, 'end and check run'),
    ]
  }

  /**
   * inTurn serializes work, because there is only one engine.
   * @param {() => Promise<void>} work
   */
  #inTurn(work) {
    const done = this.#queue.then(work)
    this.#queue = done.catch(() => {})
    return done
  }

  /**
   * attempt is inTurn for work whose caller cannot handle an error. It pauses, and shows the error in the status line.
   * @param {() => Promise<void>} work
   */
  #attempt(work) {
    return this.#inTurn(work).catch(error => {
      if (!this.#page) return
      this.#page.playing = false
      this.#page.report('error', `The simulator failed: ${messageOf(error)}. If its server has stopped, start it and reload this page`)
    })
  }

  /** @param {Taken} taken */
  #take({ step, base64, exact }) {
    if (exact) return this.call('now', step)
    return base64 === undefined ? this.call('do', step) : this.call('put', step, base64)
  }

  /** start starts the lesson from scratch, without the user's steps. */
  async #start() {
    await this.call('start', this.#seed, this.#lessons[this.#lesson].text)
    this.#starts++
    this.#now = 0
    this.#line = 1
    this.#ended = ''
    this.#taken = []
    const { guide } = this.#lessons[this.#lesson]
    this.#progress = guide ? new Progress(guide) : null
    if (this.#page) {
      this.#page.history = new History(Infinity)
      this.#page.at = 0
    }
    await this.#look()
  }

  /** look adds a frame of the current state. */
  async #look() {
    /** @type {Frame} */
    const frame = await this.call('frame', this.#line, this.#watched)
    for (const line of frame.log ?? []) this.#line = line.seq + 1
    if (!this.#page) return
    this.#page.add(frame)
    this.#progress?.update(this.#page)
  }

  /**
   * goTo fast-forwards to a time, adding frames along the way. The user can stop it.
   * @param {number} us
   */
  async #goTo(us) {
    const page = this.#page
    if (!page) return
    page.goal = us / 1000
    page.playing = true
    try {
      while (this.#now < us && page.playing) {
        this.#now = await this.call('advance', Math.min(us, this.#now + resolution * 1000), 1000)
        await this.#look()
      }
    } finally {
      page.goal = 0
    }
    page.show(page.last)
  }

  /**
   * repeat restarts the lesson and replays the steps up to a time.
   * @param {Taken[]} steps
   * @param {number} us
   */
  async #repeat(steps, us) {
    await this.call('start', this.#seed, this.#lessons[this.#lesson].text)
    this.#now = 0
    this.#ended = ''
    this.#taken = []
    const pass = async (/** @type {number} */ to) => {
      while (this.#now < to) this.#now = await this.call('advance', to, 1000)
    }
    for (const taken of steps) {
      if (taken.at >= us) break
      await pass(taken.at)
      await this.#take(taken)
      this.#taken.push(taken)
    }
    await pass(us)
    this.#line = 1
  }

  /**
   * goBack starts a second run that is identical up to a time.
   * @param {number} us
   */
  async #goBack(us) {
    const page = this.#page
    if (!page) return
    this.#replaced = { taken: this.#taken, history: page.history, at: this.#now }
    await this.#repeat(this.#taken, us)
    page.history = page.history.before(us / 1000)
    page.at = page.last
    await this.#look()
    page.show(page.last)
  }

  async #undo() {
    await this.#attempt(async () => {
      const page = this.#page
      if (!page || !this.#replaced) return
      const { taken, history, at } = this.#replaced
      this.#replaced = null
      await this.#repeat(taken, at)
      page.history = history
      await this.#look()
      page.show(page.last)
    })
  }

  /**
   * @param {number} lesson
   * @param {number} seed
   */
  async #choose(lesson, seed) {
    history.replaceState(null, '', `#${new URLSearchParams({ lesson: this.#lessons[lesson].name, seed: String(seed) })}`) // a shareable link
    if (this.#page) {
      this.#page.notices = []
      this.#page.outcome = null
      this.#page.playing = false // stops any fast-forward
    }
    await this.#attempt(async () => {
      this.#lesson = lesson
      this.#seed = seed
      this.#replaced = null
      if (this.#page) this.#page.chosen = null
      this.#watched = ''
      await this.#start()
      if (this.#page) this.#page.playing = true
    })
  }

  async #copy() {
    await this.#attempt(async () => {
      const yaml = this.#ended || (await this.call('done')).yaml
      openDialog('This run as a scenario',
        h('p', {}, 'Save it as FILE. To repeat this run from the command line:'),
        textToCopy(`zeph sim run --seed ${this.#seed} --scenario FILE`),
        textToCopy(yaml))
    })
  }

  async #judge() {
    await this.#attempt(async () => {
      const page = this.#page
      if (page) page.playing = false
      const { yaml } = await this.call('done')
      const report = await this.call('finish')
      this.#ended = yaml
      openDialog(report.ok ? 'All guarantees held' : 'A guarantee was violated',
        ...(report.violations ?? []).map((/** @type {{what: string}} */ v) => h('p', { class: 'refusal' }, sentence(v.what))),
        h('p', {}, `${count(report.faults, 'fault')} in ${duration(this.#now / 1e6)}. The longest time that any PG was unavailable was ${clock(report.gap / 1e6)}.`),
        h('p', {}, 'Repeating this run gives the same hash:'),
        textToCopy(report.trace_hash))
      page?.changed()
    })
  }
}
