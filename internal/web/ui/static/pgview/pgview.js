// The PG view: its position in the recording, playback, and the student's actions.
//
// The view rests at a stop, or moves between two neighboring stops, `from` and `to`. Each move takes about a second,
// whether it stands for 100 microseconds or for five idle seconds. While a story is told, its Teller moves the view.
import { openDialog, textToCopy } from '../shared/dialog.js'
import { $, draw, h } from '../shared/dom.js'
import { captionOf, invitation } from './pgcaption.js'
import { captionBox, controls, head, longGap, onKey } from './pgcontrols.js'
import { logs } from './pglogs.js'
import { obstacleIn } from './pgobstacle.js'
import { closePG } from './pgopen.js'
import { side } from './pgside.js'
import { progress, stage } from './pgstage.js'
import { storyBox } from '../lessons/pgstorybox.js'
import { hasEnded, kindOf, onlyNotable, patience, Recording } from './pgtape.js'
import { Teller } from '../lessons/pgteller.js'
import { isBlocked, reminder } from './pgwords.js'
import { messageOf } from '../shared/query.js'
import { sentence } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('./pgtape.js').Stop} Stop
 */

const dwell = 220 // milliseconds at each stop during playback

const isPhone = () => matchMedia('(max-width: 1000px)').matches
const prefersStill = () => matchMedia('(prefers-reduced-motion: reduce)').matches

/** @param {Partial<HTMLElement>} props */
const section = props => Object.assign(document.createElement('section'), { tabIndex: -1 }, props)

export class View {
  /** how far the view has moved from `from` to `to`, from 0 to 1 */
  phase = 1
  playing = false
  speed = 1
  filter = onlyNotable
  /** @type {{node?: string, message?: number} | null} */
  chosen = null
  /** @type {Envelope[]} the messages that pass the filter, and are in flight at some time between the two stops */
  moving = []
  /** @type {Stop[]} the recorded stops that pass the filter */
  stops = []
  /** what has happened at the stop that was reached last; it stays while the view moves on */
  caption = invitation
  /** @type {Envelope[]} the routine messages that the filter has left out on the way to that stop */
  folded = []
  /** a problem or a hint, which replaces the second line of the caption */
  notice = ''
  /** what the student has typed into the text box */
  typed = ''
  /** @type {Teller | null} set while a story is told */
  teller = null
  /** whether a story lets time pass evenly, so that there may be many stops between `from` and `to` */
  isLapsing = false

  #resumes = true // whether an action starts playback; false once the student has paused or stepped
  #listsMessages = false // whether the student has asked for the list during a story
  #serial = 0 // changes when playback is interrupted
  #queue = Promise.resolve()
  #restedAt = 0 // the time of the last rest for a held write
  #reported = { obstacle: '', us: 0 } // the last rest for an obstacle
  #closed = new AbortController()
  #root = section({ id: 'pgview', ariaLabel: 'the run, message by message' })
  #side = section({ id: 'pgside', ariaLabel: 'details', className: 'box' })

  /**
   * @param {Page} page
   * @param {Recording} tape
   * @param {Stop} stop
   */
  constructor(page, tape, stop) {
    this.page = page
    this.tape = tape
    this.from = tape.before(stop.us, onlyNotable) ?? stop
    this.to = stop
  }

  /**
   * @param {Page} page
   * @param {import('./pgopen.js').Target} target
   */
  static async load(page, target) {
    const tape = new Recording(page)
    try {
      await tape.start(target)
      const view = new View(page, tape, tape.stopAt(Number(target.link?.get('until') ?? 0)))
      if (target.story) view.teller = await Teller.resume(view, target.story)
      return view
    } catch (error) {
      await tape.stop()
      throw error
    }
  }

  /** abandon discards a view that was never mounted. */
  async abandon() {
    if (!document.body.classList.contains('following')) await this.tape.stop()
  }

  mount() {
    const { signal } = this.#closed
    this.page.playing = false
    document.body.classList.add('following')
    $('map').after(this.#root)
    document.querySelector('aside')?.append(this.#side)
    addEventListener('keydown', event => onKey(this, event), { signal, capture: true })
    this.#restAt(this.teller?.told.stop ?? this.to) // a link or a story has advanced the run
    this.focusNext()
  }

  /** focusNext draws the view, and focuses what a story wants next. A phone's keyboard would cover the picture. */
  focusNext() {
    this.draw()
    const input = isPhone() ? null : this.#root.querySelector('.pg-figure input')
    const next = /** @type {HTMLElement} */ (input ?? this.#root.querySelector('.options, #story-continue') ?? this.#root)
    next.focus({ preventScroll: true })
  }

  close() {
    this.#interrupt()
    this.#closed.abort()
    this.#root.remove()
    this.#side.remove()
    document.body.classList.remove('following')
    this.tape.stop()?.catch(() => {}) // a simulator that has failed records nothing either
    this.page.changed()
  }

  /** sync reacts to what the rest of the page has done to the run. */
  sync() {
    const isReplaced = this.tape.history !== null && this.tape.history !== this.page.history
    if (isReplaced || this.page.source.run?.().ended) return closePG()
    if (this.teller && this.page.showsAll) return this.teller.end()
    if (this.page.playing) {
      this.page.playing = false
      if (!this.teller) this.inTurn(() => this.tape.catchUp()).then(() => this.play())
    }
    this.draw()
  }

  /** the stop whose state is shown */
  get stop() {
    return this.phase < 1 ? this.from : this.to
  }

  /** the time that is shown, in microseconds */
  get us() {
    return this.from.us + this.phase * (this.to.us - this.from.us)
  }

  get state() {
    return this.tape.stopAt(this.us).state
  }

  /** why nothing can happen at the stop that is shown, or '' */
  get obstacle() {
    return obstacleIn(this.stop.state, this.tape.minSize)
  }

  /** the value in the text box: what the student has typed, or else the letter after the last one that was written */
  get value() {
    if (this.typed) return this.typed
    const written = this.state.operations?.findLast(op => op.verb === 'write' && op.object === this.tape.object)
    const last = written?.value ?? ''
    return /^[A-Y]$/.test(last) ? String.fromCharCode(last.charCodeAt(0) + 1) : 'A'
  }

  /** @param {string} value */
  put(value) {
    this.typed = ''
    return this.act({ do: 'put', pool: this.tape.pool, object: this.tape.object, value })
  }

  get() {
    return this.act({ do: 'get', pool: this.tape.pool, object: this.tape.object })
  }

  /**
   * act takes a step in the state that is shown.
   * @param {Step} step
   */
  async act(step) {
    this.#interrupt()
    this.#reveal()
    const serial = this.#serial
    await this.inTurn(async () => {
      const { stop } = this
      this.#restedAt = Math.min(this.#restedAt, stop.us)
      const setback = await this.tape.act(step, stop.us)
      if (!this.tape.after(stop.us, onlyNotable)) await this.tape.extend(onlyNotable, () => true)
      this.#setMove(stop, this.tape.after(stop.us, onlyNotable) ?? stop, 1)
      this.notice = sentence(setback) || reminder(step, this.to.state)
      this.#arrive()
    })
    const isPreparation = ['hold', 'cut', 'pause'].includes(step.do) // time should not pass before the write
    if (!this.#resumes || isPreparation || this.notice || serial !== this.#serial) return
    if (isPhone()) this.chosen = null // its sheet would cover the logs
    this.play()
  }

  /** play moves from stop to stop, until there is something for the student to decide. */
  play() {
    this.#interrupt()
    const serial = this.#serial
    this.#resumes = true
    this.playing = true
    return this.inTurn(async () => {
      while (serial === this.#serial && await this.#forward(serial) && !await this.#isWorthARest()) {
        await new Promise(resolve => setTimeout(resolve, dwell / this.speed))
      }
      if (serial === this.#serial) this.playing = false
    })
  }

  pause() {
    this.#resumes = false
    this.#interrupt()
    this.draw()
  }

  next() {
    this.pause()
    const serial = this.#serial
    return this.inTurn(() => this.#forward(serial, true))
  }

  previous() {
    this.pause()
    return this.inTurn(async () => {
      const earlier = this.phase < 1 ? this.from : this.tape.before(this.to.us, this.filter)
      this.#restAt(earlier ?? this.to)
    })
  }

  /**
   * seek pauses at the first stop at or after a time, or else at the last one.
   * @param {number} us
   */
  seek(us) {
    this.pause()
    return this.inTurn(async () => {
      const { tape, filter } = this
      this.#restAt(tape.after(us - 1, filter) ?? tape.before(Infinity, filter) ?? this.to)
    })
  }

  /**
   * travel moves to a stop of a story. It must be called in turn.
   * @param {Stop} goal
   * @param {() => boolean} isWatched is false once the student wants to be there at once
   * @param {number} [lapse] see Chapter
   */
  async travel(goal, isWatched, lapse) {
    this.#reveal()
    const isWanted = () => isWatched() && !prefersStill() && !this.#closed.signal.aborted
    if (lapse && this.to.us < goal.us) {
      this.#setMove(this.to, goal, 0)
      this.isLapsing = true
      await this.#animate(lapse / this.speed, isWanted)
      this.isLapsing = false
    }
    while (this.to.us < goal.us && isWanted()) {
      const next = this.tape.after(this.to.us, this.filter) ?? goal
      this.#setMove(this.to, next.us < goal.us ? next : goal, 0)
      await this.#animate(this.#duration(), isWanted)
    }
    this.#restAt(goal)
    this.#reveal()
  }

  /** endStory gives the student the controls, which for a whole cluster are on the map. */
  endStory() {
    return this.inTurn(async () => {
      if (this.tape.followsAll) {
        closePG()
        // A story that simulates in strides has no frame at the stop itself, and the one before it is a chapter old.
        const { page } = this
        if (page.moment.time < Math.floor(this.to.us / 1000)) page.show(Math.min(page.at + 1, page.last))
        $('show-all').focus()
        return
      }
      this.teller = null
      this.chosen = null
      this.#setMove(this.to, this.to, 1)
      this.#arrive()
      this.#root.focus({ preventScroll: true })
    })
  }

  /**
   * toggle shows or hides a kind of messages.
   * @param {import('./pgtape.js').Kind} kind
   */
  toggle(kind) {
    this.filter = { ...this.filter, [kind]: !this.filter[kind] }
    this.#interrupt()
    return this.inTurn(async () => this.#restAt(this.stop))
  }

  /** unfold goes back to the first of the folded messages, and shows them from then on. */
  unfold() {
    const [first] = this.folded
    this.toggle('routine')
    return this.seek(first.sent_us)
  }

  /**
   * choose selects a daemon or a message, and halts playback so that it stays in place.
   * @param {View['chosen']} what
   * @param {boolean} [byKeyboard]
   */
  choose(what, byKeyboard = false) {
    this.chosen = JSON.stringify(what) === JSON.stringify(this.chosen) ? null : what
    if (this.chosen) this.#interrupt()
    this.draw()
    this.#side.scrollTop = 0
    if (byKeyboard) (this.chosen ? this.#side : this.#root).focus()
    if (this.chosen) this.#reveal()
  }

  /** reveal scrolls to the stage on a phone, where the lesson and the selection leave no room for it. */
  #reveal() {
    if (isPhone()) this.#root.scrollIntoView()
  }

  #interrupt() {
    this.#serial++
    this.playing = false
  }

  /**
   * inTurn serializes work, shows its error, and redraws.
   * @param {() => Promise<unknown>} work
   */
  inTurn(work) {
    this.#queue = this.#queue.then(async () => {
      try {
        if (!this.#closed.signal.aborted) await work()
      } catch (error) {
        this.#interrupt()
        this.notice = sentence(messageOf(error))
      }
      this.draw()
    })
    return this.#queue
  }

  /**
   * forward moves to the next stop, and reports whether it got there.
   * @param {number} serial
   * @param {boolean} [isStep] a step is never dropped, even if the next one is already waiting
   */
  async #forward(serial, isStep = false) {
    const isWanted = () => serial === this.#serial
    const isAwaited = () => isStep || isWanted()
    if (this.phase === 1) {
      const { to, tape, filter } = this
      if (!tape.after(to.us, filter)) await tape.extend(filter, isAwaited)
      const next = tape.after(to.us, filter)
      if (!next || !isAwaited()) return false
      this.#setMove(to, next, 0)
    }
    await this.#animate(isStep ? this.#duration() / 2 : this.#duration(), isWanted)
    if (!isAwaited()) return false
    this.phase = 1
    this.#arrive()
    return true
  }

  /**
   * animate draws the rest of the current move.
   * @param {number} length of the whole move, in milliseconds
   * @param {() => boolean} isWanted
   */
  async #animate(length, isWanted) {
    const start = performance.now() - this.phase * length
    while (isWanted()) {
      const elapsed = performance.now() - start
      if (elapsed >= length) return
      if (!prefersStill()) this.phase = elapsed / length
      this.draw()
      await new Promise(requestAnimationFrame)
    }
  }

  /** duration returns how long the current move takes, in milliseconds. A story hurries past what it is not about. */
  #duration() {
    const { from, to, teller, speed } = this
    if (to.us - from.us > longGap) return 900 / speed
    const watched = this.moving.filter(m => !teller || teller.isAbout(m))
    const distance = Math.max(0, ...watched.map(m => progress(m, to) - progress(m, from)))
    return (150 + 750 * distance) / speed
  }

  /**
   * @param {Stop} from
   * @param {Stop} to
   * @param {number} phase
   */
  #setMove(from, to, phase) {
    Object.assign(this, { from, to, phase, notice: '' })
    const { tape, filter } = this
    const inFlight = [...tape.messages.values()].filter(m => m.sent_us <= to.us && !hasEnded(m, from.us))
    this.moving = inFlight.filter(m => filter[kindOf(m)])
    this.stops = tape.stops.filter((stop, i) => filter[stop.kind] || i === 0)
  }

  /** @param {Stop} stop */
  #restAt(stop) {
    this.#setMove(this.tape.before(stop.us, this.filter) ?? stop, stop, 1)
    this.#arrive()
  }

  /** arrive describes the stop that the view has reached, and has the rest of the page show the same time. */
  #arrive() {
    const { page, tape, filter, from, to } = this
    this.caption = captionOf(this)
    const isFolded = (/** @type {Envelope} */ m) => kindOf(m) === 'routine' && !filter.routine
    this.folded = [...tape.messages.values()].filter(m => isFolded(m) && m.sent_us > from.us && m.sent_us <= to.us)
    page.show(page.history.indexAt(to.us / 1000))
    if (!this.playing && !this.teller) $('said').textContent = this.caption.what
    this.draw()
  }

  /** isWorthARest reports whether playback should end here, before the next move skips idle time. */
  async #isWorthARest() {
    const { from, to } = this
    const wasDone = (/** @type {Operation} */ op) => from.state.operations?.some(o => o.number === op.number && o.done)
    const hasReply = to.state.operations?.some(op => op.done && !wasDone(op))
    return to.idle || hasReply || await this.#restsForObstacle() || await this.#restsForHeldWrite()
  }

  /** restsForObstacle ends playback when the PG gets stuck, and again from time to time, because the daemons keep trying. */
  async #restsForObstacle() {
    const { obstacle, to: { us } } = this
    const isKnown = obstacle === this.#reported.obstacle && Math.abs(us - this.#reported.us) < patience
    if (!obstacle || isKnown || !await this.tape.isLull(us)) return false
    this.#reported = { obstacle, us }
    return true
  }

  /** restsForHeldWrite ends playback once for each write that is held, so that the student can act on it. */
  async #restsForHeldWrite() {
    const { us, state } = this.to
    const writes = this.moving.filter(m => ['write', 'sub-write'].includes(m.type) && m.sent_us > this.#restedAt)
    const isHeld = writes.some(m => isBlocked(state, m.from, m.to) && !hasEnded(m, us))
    if (!isHeld || !await this.tape.isLull(us)) return false
    this.#restedAt = us
    this.notice = 'Paused while a write is held. Kill a daemon or release the link, or press play to let time pass.'
    return true
  }

  copyLink() {
    this.pause()
    openDialog('This run as a link',
      h('p', {}, 'The link repeats the run up to this moment, with your actions. For the command line, use “copy as scenario”.'),
      textToCopy(this.tape.link(this.stop.us)))
  }

  draw() {
    if (this.#closed.signal.aborted) return
    const { teller } = this
    const { width, height } = this.#stageSize()
    const hadFocus = this.#root.contains(document.activeElement) || this.#side.contains(document.activeElement)
    const picture = stage(this, width, height)
    if (teller) draw(this.#root, this.#story(teller, picture))
    else draw(this.#root, head(this), picture, captionBox(this), logs(this, width), controls(this))
    this.#side.classList.toggle('chosen', this.chosen !== null)
    this.#side.hidden = teller !== null && !this.#listsMessages && this.chosen === null
    draw(this.#side, this.#side.hidden ? [] : side(this))
    const hasLostFocus = hadFocus && document.activeElement === document.body // as when a focused message arrives
    if (hasLostFocus) this.#root.focus({ preventScroll: true })
    const drawn = this.#stageSize()
    if (drawn.width !== width || drawn.height !== height) this.draw()
  }

  /**
   * @param {Teller} teller
   * @param {import('../shared/dom.js').Part} picture
   */
  #story(teller, picture) {
    const isOpen = this.#listsMessages || this.chosen !== null
    const onclick = () => {
      this.#listsMessages = !isOpen
      this.choose(null)
    }
    return [
      h('h1', { class: 'unseen' }, teller.lesson.title),
      h('div', { key: 'scene', class: 'pg-scene' },
        picture,
        h('div', { class: 'pg-figure' }, ...teller.story.picture.figure(teller.moment, this))),
      storyBox(teller),
      !teller.story.picture.isRecorded &&
        h('button', { key: 'messages', id: 'story-messages', class: 'plain', 'aria-expanded': String(isOpen), onclick }, 'Messages'),
    ]
  }

  #stageSize() {
    const box = this.#root.querySelector('.pg-stage')
    return { width: box?.clientWidth ?? 0, height: box?.clientHeight ?? 0 }
  }
}
