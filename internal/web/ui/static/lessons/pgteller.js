// Tells a story in the PG view. A story is a list of chapters, each of which takes some steps, lets the simulator run
// until something has happened, and waits there for the student. No chapter names the time of an event, so a story
// survives a change to the protocol's timing, and works with any seed.
import { isDone } from './course.js'
import { $ } from '../shared/dom.js'
import { pathOf } from './lessonmenu.js'
import { Moment } from './pgmoment.js'
import { stories } from './stories/pgstories.js'
import { isTwin } from '../pgview/pgtape.js'
import { verdictOn } from './prediction.js'
import { recall, remember } from './saved.js'
import { unmarked } from './terms.js'

/**
 * @typedef {import('../pgview/pgview.js').View} View
 *
 * @typedef {object} Story
 * @property {string} name of its lesson in pgscenes.js
 * @property {Chapter[]} chapters
 * @property {number} [stride] for a story with many messages: how many microseconds are simulated at a time
 * @property {import('./pictures/pgpicture.js').Picture} picture
 * @property {(tape: import('../pgview/pgtape.js').Recording) => Promise<Subject>} [choose] picks what suits the seed's placement
 * @property {import('./prediction.js').Question & {right: number | ((m: Moment) => number)}} prediction
 *   its answer is a function if it depends on the seed
 *
 * Subject is the object or the OSD that a story about a whole cluster is about.
 * @typedef {{place?: Explanation, places?: Explanation[], victim?: string}} Subject
 *
 * @typedef {object} Chapter
 * @property {string} title
 * @property {(m: Moment) => Step[]} [steps] what the story does first
 * @property {(m: Moment) => boolean} [until] the chapter stops as soon as this holds
 * @property {(m: Moment) => number} [lingers] or this many microseconds later, to show what does not happen meanwhile
 * @property {number} [lapse] its time passes evenly in this many milliseconds, instead of message by message
 * @property {string} [shows] a variant of the picture, such as one that does not give the prediction away
 * @property {(m: Moment) => boolean} [needs] what chance must grant by then, or the steps are taken again a little later
 * @property {(m: Moment) => string} text what has happened, and why it must; see terms.js for its marks
 * @property {(m: Moment) => Envelope[]} [messages] the messages that the text is about
 * @property {boolean} [isIgnored] whether their receivers discard them
 * @property {(m: Moment) => {seq: number, on: string[]}} [entries] its position in the logs of some OSDs
 * @property {'asks' | 'answers'} [prediction] whether the chapter asks for the story's prediction, or settles it
 *
 * Told is a chapter as it has happened in this run.
 * @typedef {object} Told
 * @property {import('../pgview/pgtape.js').Stop} stop
 * @property {number} since when the story last took a step
 * @property {string} text
 * @property {Envelope[]} messages
 * @property {{seq: number, on: string[]}} [entries]
 */

/** How often a chapter's steps are taken before the story gives up. The stories need no less than an even chance. */
const mostAttempts = 20

export class Teller {
  /** the index of the chapter that is shown, or that the view is moving to */
  at = 0
  /** whether the view has reached that chapter's stop, and waits for the student */
  isWaiting = true
  /** whether the simulator is still computing the next chapter */
  isWorking = false
  /** @type {number | null} the option that the student has predicted; -1 for "I don't know" */
  guess = null
  /** whether the lesson's conclusion has replaced the last chapter's text */
  isClosing = false

  /** @type {Told[]} the chapters that have happened */
  #told = []
  /** @type {Subject} */
  #subject = {}
  #since = 0 // when the story last took a step
  #isHurried = false
  #isOver = false

  /**
   * @param {View} view
   * @param {Story} story
   */
  constructor(view, story) {
    this.view = view
    this.story = story
    this.menu = /** @type {import('./lessonmenu.js').Menu} */ (view.page.source.lesson?.()?.menu)
    this.lesson = this.menu.lessons[this.menu.at]
  }

  /**
   * resume runs a lesson's story up to the chapter at which the student has left it.
   * @param {View} view
   * @param {string} lesson
   */
  static async resume(view, lesson) {
    const story = stories.find(({ name }) => name === lesson)
    if (!story) throw new Error(`lesson ${lesson} has no story`)
    const teller = new Teller(view, story)
    const { stop, guess } = recall(lesson)
    teller.at = Math.min(stop, story.chapters.length - 1)
    teller.isClosing = stop >= story.chapters.length
    teller.guess = guess
    teller.#subject = await story.choose?.(view.tape) ?? {}
    await teller.#runTo(teller.at)
    return teller
  }

  get chapter() {
    return this.story.chapters[this.at]
  }

  get told() {
    return this.#told[this.at]
  }

  get caption() {
    if (!this.isClosing) return { title: this.chapter.title, text: this.told.text }
    const isComplete = this.lesson.number > 0 && pathOf(this.menu.lessons).every(isDone)
    return { title: isComplete ? 'That completes the course' : 'What you have seen', text: this.lesson.closing ?? '' }
  }

  /** the run at the time that the view shows */
  get moment() {
    const { tape, us } = this.view
    return new Moment(tape, { ...tape.stopAt(us), us }, { ...this.#subject, since: this.told.since, shows: this.chapter.shows })
  }

  /** the story's prediction, with the answer that this run gives at the chapter that settles it */
  get prediction() {
    const { right, ...rest } = this.story.prediction
    return { ...rest, right: typeof right === 'number' ? right : right(this.moment) }
  }

  get isLast() {
    return this.at === this.story.chapters.length - 1
  }

  /** whether the story goes on only once the student has made a prediction */
  get isAsking() {
    return this.isWaiting && this.chapter.prediction === 'asks' && this.guess === null
  }

  /** @param {Envelope} m */
  isAbout(m) {
    return this.told.messages.some(other => isTwin(m, other))
  }

  /**
   * pointsAt reports whether the chapter is about a position in an OSD's log.
   * @param {string} osd
   * @param {number} seq
   */
  pointsAt(osd, seq) {
    const { entries } = this.told
    return this.isWaiting && entries?.seq === seq && entries.on.includes(osd)
  }

  /** proceed goes to the next chapter, or to the conclusion. While the view is on its way, it skips the animation. */
  async proceed() {
    if (!this.isWaiting) {
      this.#isHurried = true
    } else if (this.isLast) {
      this.isClosing = true
      remember(this.story.name, { isFinished: true, stop: this.story.chapters.length })
      this.view.page.changed()
      this.#announce()
    } else if (!this.isAsking) {
      await this.#go(this.at + 1)
    }
  }

  async back() {
    if (this.isWaiting && this.at > 0) await this.#go(this.isClosing ? this.at : this.at - 1)
  }

  /** @param {number} option */
  predict(option) {
    this.guess = option
    return this.proceed()
  }

  /** skip gives the student the controls at the chapter that is shown. */
  skip() {
    this.view.page.showsAll = true
    this.view.page.changed()
  }

  /** end is called once the student has asked for the controls. */
  end() {
    if (this.#isOver) return
    this.#isHurried = true
    this.#isOver = true
    this.view.endStory()
  }

  /** announce reads a stop to a screen reader, and puts the keyboard on what comes next. */
  #announce() {
    const { caption: { title, text }, chapter, guess, isClosing } = this
    const verdict = chapter.prediction === 'answers' && !isClosing ? verdictOn(this.prediction, guess) : ''
    $('said').textContent = `${title}. ${unmarked(text)} ${verdict}`
    this.view.focusNext()
  }

  /** @param {number} index */
  async #go(index) {
    if (this.#isOver) return
    const { view } = this
    this.isWaiting = false
    this.isClosing = false
    this.#isHurried = false
    this.isWorking = true
    view.chosen = null
    view.draw()
    await view.inTurn(async () => {
      try {
        await this.#runTo(index)
        this.isWorking = false
        this.at = index
        remember(this.story.name, { stop: index, guess: this.guess })
        await view.travel(this.told.stop, () => !this.#isHurried, this.chapter.lapse)
      } finally {
        this.isWorking = false
        this.isWaiting = true
      }
      this.#announce()
    })
  }

  /**
   * runTo has the chapters happen, up to the one at an index.
   * @param {number} index
   */
  async #runTo(index) {
    while (this.#told.length <= index) {
      const chapter = this.story.chapters[this.#told.length]
      const stop = await this.#findStop(chapter)
      const moment = this.#momentAt(stop)
      this.#told.push({
        stop,
        since: this.#since,
        text: chapter.text(moment),
        messages: chapter.messages?.(moment) ?? [],
        entries: chapter.entries?.(moment),
      })
    }
  }

  /** @param {import('../pgview/pgtape.js').Stop} stop */
  #momentAt(stop) {
    return new Moment(this.view.tape, stop, { ...this.#subject, since: this.#since })
  }

  /**
   * findStop takes a chapter's steps, and returns the first stop at which what it waits for has happened.
   * @param {Chapter} chapter
   */
  async #findStop({ title, steps, until = () => true, lingers, needs }) {
    const { tape } = this.view
    let us = this.#told.at(-1)?.stop.us ?? tape.last.us
    for (let attempt = 0; attempt < mostAttempts; attempt++) {
      const from = await this.#take(steps?.(this.#momentAt(tape.stopAt(us))) ?? [], us)
      const stop = await tape.find(from, candidate => until(this.#momentAt(candidate)), this.story.stride)
      if (!stop) break
      const moment = this.#momentAt(stop)
      if (!needs || needs(moment)) return lingers ? tape.pass(stop.us + Math.round(lingers(moment))) : stop
      us = await tape.postpone(us)
    }
    throw new Error(`the story cannot go on, because this run does not get to “${title}”: skip it, or restart the lesson`)
  }

  /**
   * take takes steps, starting at a time, and returns a time at which the effect of the last one shows.
   * @param {Step[]} steps
   * @param {number} us
   */
  async #take(steps, us) {
    const { tape } = this.view
    if (steps.length > 0) this.#since = us
    for (const step of steps) {
      const setback = await tape.act(step, us)
      if (setback) throw new Error(`the story cannot go on: ${setback}`)
      const effect = await tape.find(us, stop => stop.us > us)
      us = effect?.us ?? tape.now
    }
    return us
  }
}
