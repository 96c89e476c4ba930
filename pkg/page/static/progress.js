// A student's progress through a guided lesson. A step is ticked off by what the cluster shows, and not by a click on
// its button, so it does not matter how the student made it happen.

/**
 * @typedef {import('./page.js').Page} Page
 * @typedef {import('./history.js').Moment} Moment
 *
 * Facts are what the steps so far have observed, such as the OSD that died.
 * @typedef {Record<string, any>} Facts
 *
 * Text may mark a term of the glossary with double square brackets; see terms.js.
 * @typedef {string | ((facts: Facts) => string)} Text
 *
 * @typedef {object} Guide
 * @property {string} name of its lesson
 * @property {{about: string, look: string[], text: string}} [scenario] unless it is a built-in one
 * @property {string} intro
 * @property {Task[]} steps
 * @property {Prediction} prediction
 * @property {number} [holdsAt] the time in milliseconds at which a scripted run pauses for the prediction
 * @property {boolean} [basic] whether to hide what the lesson does not explain, and pause while the student reads
 *
 * Task is a step. It has either `seen` or `ask`, which return new facts once the step has happened.
 * @typedef {object} Task
 * @property {string} title
 * @property {Text} text what to do or to watch for
 * @property {Text} result what happened
 * @property {(facts: Facts, page: Page) => {label: string, press: () => void}} [button]
 * @property {boolean} [isAboutLooking] it takes no time in the run, so its tick lasts as long as the previous one
 * @property {(moment: Moment, facts: Facts, page: Page) => Facts | false | undefined} [seen] examines a moment
 * @property {(page: Page, facts: Facts) => Promise<Facts | false>} [ask] queries the running cluster
 *
 * @typedef {object} Prediction
 * @property {number} before the index of the step that follows the question
 * @property {number} shownBy the index of the step that proves the answer
 * @property {string} question
 * @property {string[]} options
 * @property {number} right the index of the correct option
 */

/** A basic lesson pauses after this many milliseconds without a tick, because a run lasts only ten minutes. */
const patience = 20_000

export class Progress {
  /** @type {{time: number, facts: Facts}[]} for each step that is done, when it happened and all facts until then */
  ticks = []
  /** @type {number | null} the option that the student picked; -1 for "I don't know" */
  guess = null

  /** @type {import('./history.js').History | null} */
  #history = null
  /** @type {Moment | null} the newest moment at the time of the last query */
  #asked = null
  #examined = 0 // the time up to which moments have been examined for the current step
  #held = false // whether the run has passed holdsAt
  #rested = -1 // the number of ticks when a basic lesson last paused

  /** @param {Guide} guide */
  constructor(guide) {
    this.guide = guide
  }

  get facts() {
    return this.ticks.at(-1)?.facts ?? {}
  }

  get finished() {
    return this.ticks.length === this.guide.steps.length
  }

  /** whether the answer to the prediction may be shown */
  get answered() {
    return this.guess !== null && this.ticks.length > this.guide.prediction.shownBy
  }

  /**
   * predict records the student's guess, and continues a run that was waiting for it.
   * @param {Page} page
   * @param {number} option
   */
  predict(page, option) {
    this.guess = option
    if (this.guide.holdsAt !== undefined && !this.finished) page.playing = true
    page.changed()
  }

  /**
   * update ticks off the steps that have happened, and pauses the run if it has to wait for the student.
   * @param {Page} page
   */
  update(page) {
    if (page.history.moments.length === 0) return
    this.#followBranch(page.history)
    while (!this.finished && this.#examine(page)) page.changed()
    this.#query(page)
    this.#hold(page)
  }

  /**
   * followBranch forgets the ticks that are not part of the run any more, after the student has acted in the past.
   * @param {import('./history.js').History} history
   */
  #followBranch(history) {
    if (history === this.#history) return
    const old = new Set(this.#history?.moments)
    const fork = history.moments.findLast(moment => old.has(moment))?.time ?? -1
    this.ticks = this.ticks.filter(tick => tick.time <= fork)
    this.#examined = this.ticks.at(-1)?.time ?? 0
    this.#history = history
  }

  /**
   * @param {number} time
   * @param {Facts} found
   */
  #tick(time, found) {
    this.ticks.push({ time, facts: { ...this.facts, ...found } })
    this.#examined = time
  }

  /**
   * examine ticks off the current step if a moment since the previous step shows it, and reports whether one does.
   * @param {Page} page
   */
  #examine(page) {
    const { seen, isAboutLooking } = this.guide.steps[this.ticks.length]
    if (!seen) return false
    for (const moment of page.history.moments.filter(m => m.time >= this.#examined)) {
      this.#examined = moment.time
      const found = seen(moment, this.facts, page)
      if (!found) continue
      this.#tick(isAboutLooking ? this.ticks.at(-1)?.time ?? 0 : moment.time, found)
      return true
    }
    return false
  }

  /**
   * query asks the cluster about the current step, at most once per moment.
   * @param {Page} page
   */
  #query(page) {
    const index = this.ticks.length
    const ask = this.guide.steps[index]?.ask
    const { history } = page
    const newest = history.moments[page.last]
    if (!ask || newest === this.#asked) return
    this.#asked = newest
    ask(page, this.facts).then(found => {
      if (!found || history !== page.history || index !== this.ticks.length) return
      this.#tick(newest.time, found)
      page.changed()
    }, () => {}) // the PG is not serving, or the object has not been written, so the step has not happened
  }

  /**
   * hold pauses the run once for each reason, so the student can always continue. It does not stop a fast-forward.
   * @param {Page} page
   */
  #hold(page) {
    const { holdsAt = Infinity, basic } = this.guide
    const now = page.history.moments[page.last].time
    const isDue = !this.#held && now >= holdsAt
    const isIdle = Boolean(basic) && this.#rested !== this.ticks.length && now - (this.ticks.at(-1)?.time ?? 0) > patience
    if (isDue) this.#held = true
    if (isIdle) this.#rested = this.ticks.length
    const waits = isIdle || (isDue && this.guess === null)
    if (!waits || page.goal > 0) return
    page.playing = false
    page.changed()
  }
}
