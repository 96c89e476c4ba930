// Frames of a simulated cluster. Time advances on demand. Acting on a past moment starts a second run that replays
// the steps before it, and "undo" restores the original run.
import { asked, askedNumber, seconds, whole } from '../shared/address.js'
import { arrange, asksForAll, asksForMoment, indexAsked, isStory, lessonAsked, linkTo } from '../lessons/course.js'
import { openDialog, textToCopy } from '../shared/dialog.js'
import { h } from '../shared/dom.js'
import { engineOf } from './engine.js'
import { History } from './history.js'
import { messageOf } from '../shared/query.js'
import { forgetAll, forgetAttempt } from '../lessons/saved.js'
import { clock, count, duration, sentence } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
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
 * @typedef {import('../lessons/course.js').Lesson} Lesson
 */

const budget = 40 // milliseconds that a call may take
const resolution = 100 // milliseconds between two moments
const detailed = 500 // how many of the newest moments may be closer together than that
const shortest = 20_000 // minimum span of the time strip, in milliseconds

/**
 * simulator is a source that runs a simulated cluster.
 * @param {About} about
 * @returns {import('../shared/page.js').Source}
 */
export function simulator(about) {
  return new Simulator(engineOf(about))
}

class Simulator {
  /** @type {Lesson[]} */
  #lessons = []
  #lesson = 0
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
    this.#lessons = arrange(await this.call('lessons'))
    const link = asked()
    const name = lessonAsked(link)
    this.#lesson = Math.max(0, indexAsked(this.#lessons, link))
    const shown = this.#lessons[this.#lesson].name
    if (shown !== name) page.notices.push(`There is no lesson ${name}; showing ${shown}. “All lessons” lists the others.`)
    this.#seed = askedNumber(page, 'seed', whole, 1)
    page.showsAll = asksForAll(link)
    if (!link.has('lesson') && !page.showsAll) { // going back to this address must not open a later lesson
      link.set('lesson', name)
      history.replaceState(null, '', `#${link}`)
    }
    const wanted = askedNumber(page, 't', seconds, 0)
    await this.#inTurn(() => asksForMoment(link) ? this.#start() : this.#startPaused())
    if (wanted > 0) await this.#inTurn(() => this.#goTo(wanted * 1e6))
    page.playing = link.get('play') === '1'
  }

  /**
   * visit opens a link to the start of a lesson. The static site then needs no server to go back.
   * @param {URLSearchParams} link
   */
  visit(link) {
    const lesson = link.has('lesson') ? indexAsked(this.#lessons, link) : -1
    const seed = link.get('seed') ?? '1'
    if (lesson < 0) return false
    const plain = new URLSearchParams(this.#linkTo(lesson, Number(seed)).slice(1))
    const isPlain = [...link].every(([key, value]) => plain.get(key) === value)
    if (!isPlain || !whole.test(seed) || !Number.isSafeInteger(Number(seed))) return false
    this.#choose(lesson, Number(seed))
    return true
  }

  /**
   * advance advances virtual time up to ms, within the time budget of one call.
   * @param {number} ms
   */
  async advance(ms) {
    if (this.#ended || ms * 1000 < this.#now + resolution * 1000) return ms
    await this.#attempt(async () => {
      this.#now = await this.call('advance', Math.round(ms) * 1000, budget)
      await this.#look()
    })
    return this.#now / 1000
  }

  /**
   * @param {Step} step
   * @param {string} [base64]
   * @param {() => Promise<void>} [check] runs at the moment of the step, and throws to prevent it
   */
  async act(step, base64, check) {
    let setback = ''
    await this.#inTurn(async () => {
      const page = this.#page
      if (!page) return
      if (isStory(this.#lessons[this.#lesson])) page.showsAll = true // a dropped file is not part of the story
      if (step.do === 'put') page.show(page.last) // a new run from the past would lose earlier uploads
      if (this.#ended || page.past) await this.#goBack(page.moment.time * 1000)
      await check?.()
      const taken = { at: this.#now, step, base64 }
      setback = (await this.#take(taken)).setback ?? ''
      this.#taken.push(taken)
      page.playing = true
      await this.#look()
      page.show(page.last)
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
    const lesson = this.#lessons[this.#lesson]
    const ended = this.#ended !== ''
    return { lesson: lesson.name, seed: this.#seed, taken: this.#taken, starts: this.#starts, ended, isStory: isStory(lesson) }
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
    const { title, about, intro = '', look, shares } = this.#lessons[this.#lesson]
    const menu = {
      lessons: this.#lessons,
      at: this.#lesson,
      go: (/** @type {number} */ lesson) => this.#go(lesson),
      restart: () => this.#restart(this.#seed),
      startOver: () => this.#startOver(),
    }
    return { title, paragraphs: [about, intro].filter(Boolean), look, shares, menu }
  }

  controls() {
    const onchange = (/** @type {Event} */ event) => {
      const { value } = /** @type {HTMLInputElement} */ (event.target)
      this.#restart(Number(value) || 1)
    }
    return [
      h('label', { class: 'seed' }, 'seed ', h('input', { type: 'number', min: 1, value: String(this.#seed), onchange })),
      this.#replaced && h('button', { class: 'plain', onclick: () => this.#undo() }, 'undo rewind'),
      h('button', { class: 'plain', onclick: () => this.#restart(this.#seed) }, 'restart lesson'),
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
      this.#page.report('error', `The simulator failed: ${messageOf(error)}`)
    })
  }

  /** @param {Taken} taken */
  #take({ step, base64, exact }) {
    if (exact) return this.call('now', step)
    return base64 === undefined ? this.call('do', step) : this.call('put', step, base64)
  }

  /** start starts the lesson from scratch, without the user's steps. */
  async #start() {
    this.#starts++
    await this.call('start', this.#seed, this.#lessons[this.#lesson].text)
    this.#now = 0
    this.#line = 1
    this.#ended = ''
    this.#taken = []
    if (this.#page) {
      this.#page.history = new History(Infinity)
      this.#page.at = 0
    }
    await this.#look()
  }

  /** startPaused starts the lesson at its first useful moment. */
  async #startPaused() {
    const page = this.#page
    if (!page) return
    await this.#start()
    if (isStory(this.#lessons[this.#lesson])) return // the PG view returns to where the student left it
    // At time 0, the monitors may not have heard from all OSDs yet, which is no picture to start a lesson with.
    const earliest = page.moment.frame.verdict.data.level === 'unknown' ? resolution : 0
    await this.#goTo(earliest * 1000)
    page.playing = false
  }

  /** look adds a frame of the current state. */
  async #look() {
    /** @type {Frame} */
    const frame = await this.call('frame', this.#line, this.#watched)
    for (const line of frame.log ?? []) this.#line = line.seq + 1
    this.#page?.add(frame)
  }

  /**
   * goTo fast-forwards to a time, adding frames along the way. The user stops it by pausing.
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
   * pass advances to a time without adding frames.
   * @param {number} us
   */
  async #pass(us) {
    while (this.#now < us) {
      const reached = await this.call('advance', us, 1000)
      if (reached === this.#now) throw new Error(`the run ends before ${clock(us / 1000)}`)
      this.#now = reached
    }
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
    for (const taken of steps) {
      if (taken.at >= us) break
      await this.#pass(taken.at)
      await this.#take(taken)
      this.#taken.push(taken)
    }
    await this.#pass(us)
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
  #linkTo(lesson, seed) {
    return linkTo(this.#lessons[lesson], seed)
  }

  /**
   * go opens another lesson, from which the browser's Back returns to this one.
   * @param {number} lesson
   */
  #go(lesson) {
    const link = this.#linkTo(lesson, this.#seed)
    if (lesson === this.#lesson) history.replaceState(null, '', link)
    else history.pushState(null, '', link)
    this.#choose(lesson, this.#seed)
  }

  /** @param {number} seed */
  #restart(seed) {
    const lesson = this.#lessons[this.#lesson]
    history.replaceState(null, '', this.#linkTo(this.#lesson, seed))
    this.#choose(this.#lesson, seed, isStory(lesson) ? () => forgetAttempt(lesson.name) : undefined)
  }

  #startOver() {
    const first = this.#lessons.findIndex(lesson => lesson.number === 1)
    history.pushState(null, '', this.#linkTo(first, 1))
    this.#choose(first, 1, forgetAll)
  }

  /**
   * @param {number} lesson
   * @param {number} seed
   * @param {() => void} [forget] removes saved progress, once the old run cannot save any more
   */
  async #choose(lesson, seed, forget) {
    const page = this.#page
    if (!page) return
    page.notices = []
    page.outcome = null
    page.playing = false // stops any fast-forward
    await this.#attempt(async () => {
      forget?.()
      if (lesson !== this.#lesson || isStory(this.#lessons[lesson])) page.showsAll = false
      this.#lesson = lesson
      this.#seed = seed
      this.#replaced = null
      this.#watched = ''
      page.chosen = null
      page.only = null
      await this.#startPaused()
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
