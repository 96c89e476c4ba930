// The state of the web UI. The draw functions read it, and click and key handlers change it through its methods.
import { History } from '../sources/history.js'

/**
 * Choice is what the user selected.
 * @typedef {{osd: number} | {pg: string} | {mon: string} | {bucket: string} | Browse} Choice
 *
 * Browse is a pool whose objects are listed, filtered by `match`, or one object in it. Once the PG of the object is
 * known, it is added as `pg`. With `pages`, the list starts after the last of these names.
 * @typedef {{browse: string, match?: string, pages?: string[], object?: string}} Browse
 *
 * Source supplies frames. Only a simulator can advance; only labs, simulators and Compose inject faults.
 * @typedef {object} Source
 * @property {(page: Page) => Promise<void>} open starts supplying frames
 * @property {(name: string, args: Record<string, string>) => Promise<any>} [ask] sends the cluster a read-only command
 * @property {(step: Step, base64?: string, check?: () => Promise<void>) => Promise<string | void>} [act] takes a step,
 *   with its content and its precondition if it is a simulated put; the result says why it had no effect, if so
 * @property {(step: Step) => Promise<void>} [confirm] takes a step that act has rejected as Unconfirmed
 * @property {(step: Step) => Promise<Preview>} [preview] computes the data movement that a step would cause
 * @property {import('../sources/engine.js').Engine} [call] calls the simulator
 * @property {() => {lesson: string, seed: number, taken: import('../sources/simulator.js').Taken[], starts: number, ended: boolean, isStory: boolean}} [run]
 *   describes the simulator's run
 * @property {(work: (driver: import('../sources/simulator.js').Driver) => Promise<void>) => Promise<void>} [drive] lends the
 *   simulator to the PG view
 * @property {(ms: number) => Promise<number>} [advance] advances virtual time up to ms, and returns the time reached
 * @property {(pg: string) => void} [watch] selects the PG whose messages to include, if any
 * @property {() => import('./dom.js').Child[]} [controls] source-specific controls for the header
 * @property {() => import('../lessons/lesson.js').Shown | null} [lesson] the text beside the map
 * @property {(link: URLSearchParams) => boolean} [visit] opens another link without a reload, and reports whether it can
 * @property {() => number} [length] the minimum span of the time strip, in milliseconds
 */

export class Page {
  history = new History()
  /** @type {Choice | null} */
  chosen = null
  /** @type {import('./states.js').Kind | null} only PGs of this kind are highlighted */
  only = null
  /** @type {{osd: number, place: number} | null} cell that the arrow keys moved to */
  cursor = null
  /** index of the moment that is shown */
  at = 0
  playing = false
  speed = 1
  /** virtual seconds that the simulator achieves per second; 0 if unknown */
  pace = 0
  /** why the source is not supplying frames, if it is not */
  trouble = ''
  /** when the connection was opened, while all frames are older than that; otherwise 0 */
  opened = 0
  /** the time that the simulator is fast-forwarding to, in milliseconds; otherwise 0 */
  goal = 0
  /** @type {string[]} warnings about URL parameters that could not be honored */
  notices = []
  /** @type {{level: 'busy' | 'good' | 'error', text: string} | null} the progress or result of the last action */
  outcome = null
  /** @type {import('../dashboard/actions.js').Aim | null} */
  aim = null
  /** set until the next draw has scrolled a new selection into view */
  reveal = false
  /** whether a lesson shows all controls and panels instead of its story */
  showsAll = false

  #asked = false
  /** @type {(() => void)[]} called when the next frame has been added */
  #waiting = []

  /**
   * @param {About} about
   * @param {Source} source
   * @param {(page: Page) => void} drawAll
   */
  constructor(about, source, drawAll) {
    this.about = about
    this.source = source
    this.drawAll = drawAll
  }

  get moment() {
    return this.history.moments[this.at]
  }

  get last() {
    return this.history.moments.length - 1
  }

  /** whether an earlier time than the newest is shown; several moments can have the same time */
  get past() {
    return this.moment.time < this.history.moments[this.last].time
  }

  /** whether the newest moment is out of date */
  get stale() {
    return this.trouble !== '' || this.opened > 0
  }

  /** whether the frames come from running processes */
  get isReal() {
    return this.about.kind === 'cluster' || this.about.kind === 'lab'
  }

  /** whether the view of a real cluster has stopped following it, or has yet to catch up */
  get behind() {
    return this.isReal && (!this.playing || this.at < this.last)
  }

  /** goLive shows the newest moment, and follows the cluster from there. */
  goLive() {
    this.playing = true
    this.show(this.last)
  }

  /** changed schedules a redraw for the next animation frame. */
  changed() {
    if (this.#asked) return
    this.#asked = true
    requestAnimationFrame(() => {
      this.#asked = false
      this.drawAll(this)
    })
  }

  /**
   * add appends a frame, and moves to it if the newest one was being shown.
   * @param {Frame} frame
   */
  add(frame) {
    const follows = this.at >= this.last && this.playing
    const shown = follows ? undefined : this.moment
    this.history.add(frame, shown)
    if (frame.time_ms > this.opened) this.opened = 0
    this.at = shown ? this.history.moments.indexOf(shown) : this.last
    this.changed()
    for (const wake of this.#waiting.splice(0)) wake()
  }

  /**
   * until waits for the frame with which a condition holds.
   * @param {() => boolean} condition
   */
  async until(condition) {
    while (!condition()) await new Promise(wake => this.#waiting.push(() => wake(null)))
  }

  /** @param {number} index */
  show(index) {
    this.at = Math.max(0, Math.min(this.last, index))
    this.changed()
  }

  /**
   * choose selects something, or deselects it if it is already selected.
   * @param {Choice | null} what
   */
  choose(what) {
    this.chosen = JSON.stringify(what) === JSON.stringify(this.chosen) ? null : what
    this.reveal = this.chosen !== null
    if (this.outcome?.level !== 'busy') this.outcome = null
    this.source.watch?.(this.chosen && 'pg' in this.chosen ? this.chosen.pg : '')
    this.changed()
  }

  /** @param {import('./states.js').Kind} kind */
  light(kind) {
    this.only = this.only === kind ? null : kind
    this.changed()
  }

  togglePlaying() {
    this.playing = !this.playing
    if (this.playing && this.at === this.last && this.about.kind === 'recording') this.at = 0
    this.changed()
  }

  /**
   * report shows the progress or result of an action in the status line, in place of any preview.
   * @param {'busy' | 'good' | 'error'} level
   * @param {string} text
   */
  report(level, text) {
    this.outcome = { level, text }
    this.aim = null
    this.changed()
  }
}
