// The PG view: its position in the recording, playback, the student's actions and the keyboard.
//
// The view rests at a stop, or moves between two neighboring stops, `from` and `to`. Each move takes about a second,
// whether it stands for 100 microseconds or for five idle seconds.
import { openDialog, textToCopy } from './dialog.js'
import { $, draw, h } from './dom.js'
import { closePG } from './pgopen.js'
import { logs } from './pglogs.js'
import { side } from './pgside.js'
import { progress, stage } from './pgstage.js'
import { Recording } from './pgtape.js'
import { caption, isBlocked, preciseTime, reminder, span } from './pgwords.js'
import { messageOf } from './query.js'
import { sentence } from './words.js'

/**
 * @typedef {import('./page.js').Page} Page
 * @typedef {import('./pgtape.js').Stop} Stop
 */

const speeds = [1, 2, 4, 0.5]
const dwell = 220 // milliseconds at each stop during playback
const longGap = 20_000 // microseconds between two stops that count as idle time

const isPhone = () => matchMedia('(max-width: 1000px)').matches

export class View {
  /** how far the view has moved from `from` to `to`, from 0 to 1 */
  phase = 1
  playing = false
  heartbeats = false
  speed = 1
  /** @type {{node: string} | {message: number} | null} */
  chosen = null
  /** @type {Envelope[]} the messages that are in flight at some time between the two stops */
  moving = []
  /** a problem or a hint, which replaces the second line of the caption */
  notice = ''

  #resumes = true // whether an action starts playback; false once the student has paused or stepped
  #serial = 0 // changes when playback is interrupted
  #queue = Promise.resolve()
  #restedAt = 0 // the time of the last rest for a held write
  #value = ''
  #closed = new AbortController()
  #root = Object.assign(document.createElement('section'), { id: 'pgview', ariaLabel: 'one PG, message by message', tabIndex: -1 })
  #side = Object.assign(document.createElement('section'), { id: 'pgside', ariaLabel: 'details', className: 'box', tabIndex: -1 })

  /**
   * @param {Page} page
   * @param {Recording} tape
   * @param {Stop} stop
   */
  constructor(page, tape, stop) {
    this.page = page
    this.tape = tape
    this.from = tape.before(stop.us, false) ?? stop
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
    } catch (error) {
      await tape.stop()
      throw error
    }
    const until = Number(target.link?.get('until') ?? 0)
    return new View(page, tape, tape.stops.findLast(stop => stop.us <= until) ?? tape.stops[0])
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
    addEventListener('keydown', event => this.#onKey(event), { signal, capture: true })
    this.#setMove(this.from, this.to, 1)
    this.page.show(this.page.history.indexAt(this.to.us / 1000)) // a link has advanced the run
    this.#root.focus({ preventScroll: true })
    this.#announce('opened')
  }

  close() {
    this.#interrupt()
    this.#closed.abort()
    this.#root.remove()
    this.#side.remove()
    document.body.classList.remove('following')
    this.tape.stop()?.catch(() => {}) // a simulator that has failed records nothing either
    this.#announce('closed')
  }

  /** sync reacts to what the rest of the page has done to the run. */
  sync() {
    const isReplaced = this.tape.history !== null && this.tape.history !== this.page.history
    if (isReplaced || this.page.source.run?.().ended) return closePG()
    if (this.page.playing) {
      this.page.playing = false
      this.#inTurn(() => this.tape.catchUp()).then(() => this.play())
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
    return this.tape.stateAt(this.us)
  }

  /** the value in the text box: what the student has typed, or else the last one written, or the letter after it */
  get value() {
    const last = this.state.operations?.findLast(op => op.verb === 'write' && op.object === this.tape.object)?.value ?? ''
    return this.#value || (/^[A-Y]$/.test(last) ? String.fromCharCode(last.charCodeAt(0) + 1) : last || 'A')
  }

  /** @param {string} value */
  put(value) {
    this.#value = ''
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
    await this.#inTurn(async () => {
      const { stop } = this
      this.#restedAt = Math.min(this.#restedAt, stop.us)
      const setback = await this.tape.act(step, stop.us)
      if (!this.tape.after(stop.us, false)) await this.tape.extend(false, () => true)
      this.#setMove(stop, this.tape.after(stop.us, false) ?? stop, 1)
      this.notice = sentence(setback) || reminder(step, this.to.state)
      this.#arrive()
    })
    const isPreparation = step.do === 'hold' || step.do === 'cut' || step.do === 'pause' // time should not pass before the write
    if (!this.#resumes || isPreparation || this.notice || serial !== this.#serial) return
    if (isPhone()) this.chosen = null // its sheet would cover the logs
    this.play()
  }

  /** play moves from stop to stop, until there is something for the student to decide. */
  play() {
    this.#interrupt()
    const serial = this.#serial
    this.#resumes = this.playing = true
    return this.#inTurn(async () => {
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
    return this.#inTurn(() => this.#forward(serial, true))
  }

  previous() {
    this.pause()
    return this.#inTurn(async () => this.#restAt(this.phase < 1 ? this.from : this.tape.before(this.to.us, this.heartbeats) ?? this.to))
  }

  /**
   * seek pauses at the first stop at or after a time, or else at the last one.
   * @param {number} us
   */
  seek(us) {
    this.pause()
    return this.#inTurn(async () => {
      const { tape, heartbeats } = this
      this.#restAt(tape.after(us - 1, heartbeats) ?? tape.before(Infinity, heartbeats) ?? this.to)
    })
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
  #inTurn(work) {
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
    if (this.phase === 1) {
      const { to, tape, heartbeats } = this
      if (!tape.after(to.us, heartbeats)) await tape.extend(heartbeats, () => isStep || isWanted())
      const next = tape.after(to.us, heartbeats)
      if (!next || !(isStep || isWanted())) return false
      this.#setMove(to, next, 0)
    }
    const isStill = matchMedia('(prefers-reduced-motion: reduce)').matches
    const length = this.#duration() / this.speed / (isStep ? 2 : 1)
    for (const began = performance.now() - this.phase * length; isWanted() && performance.now() < began + length;) {
      if (!isStill) this.phase = (performance.now() - began) / length % 1
      this.draw()
      await new Promise(requestAnimationFrame)
    }
    if (!isWanted() && !isStep) return false
    this.phase = 1
    this.#arrive()
    return true
  }

  /** duration returns how long the current move takes at normal speed, in milliseconds. */
  #duration() {
    const distance = Math.max(0, ...this.moving.map(m => progress(m, this.to) - progress(m, this.from)))
    return this.to.us - this.from.us > longGap ? 900 : 150 + 750 * distance
  }

  /**
   * @param {Stop} from
   * @param {Stop} to
   * @param {number} phase
   */
  #setMove(from, to, phase) {
    Object.assign(this, { from, to, phase, notice: '' })
    const isMoving = (/** @type {Envelope} */ m) => m.sent_us <= to.us && (!m.end_us || m.end_us > from.us)
    this.moving = [...this.tape.messages.values()].filter(m => isMoving(m) && (this.heartbeats || !m.heartbeat))
    this.draw()
  }

  /** @param {Stop} stop */
  #restAt(stop) {
    this.#setMove(this.tape.before(stop.us, this.heartbeats) ?? stop, stop, 1)
    this.#arrive()
  }

  /** the student's operations whose reply has arrived during the current move */
  get #completed() {
    const wasDone = (/** @type {Operation} */ op) => this.from.state.operations?.some(o => o.number === op.number && o.done)
    return this.to.state.operations?.filter(op => op.done && !wasDone(op)) ?? []
  }

  /** arrive tells the rest of the page that the view has reached a stop. */
  #arrive() {
    this.page.show(this.page.history.indexAt(this.to.us / 1000))
    for (const op of this.#completed) if (!op.error) this.#announce(op.verb === 'write' ? 'acknowledged' : 'read')
    if (!this.playing) $('said').textContent = caption(this).what
    this.draw()
  }

  /** isWorthARest reports whether playback should end here, before the next move skips idle time. */
  async #isWorthARest() {
    const { to, tape } = this
    if (to.idle || this.#completed.length > 0) return true
    const isHeldWrite = (/** @type {Envelope} */ m) => ['write', 'sub-write'].includes(m.type) && isBlocked(to.state, m.from, m.to)
    const held = this.moving.filter(m => isHeldWrite(m) && !(m.end_us && m.end_us <= to.us) && m.sent_us > this.#restedAt)
    if (held.length === 0 || !await tape.isLull(to.us)) return false
    this.#restedAt = to.us
    this.notice = 'Paused while a write is held. Kill a daemon or release the link, or press play to let time pass.'
    return true
  }

  /** @param {string} what */
  #announce(what) {
    document.dispatchEvent(new CustomEvent('pgview', { detail: { what, pg: this.tape.pg, object: this.tape.object } }))
    this.page.changed()
  }

  #toggleHeartbeats() {
    this.heartbeats = !this.heartbeats
    this.#interrupt()
    this.#inTurn(async () => this.#restAt(this.stop))
  }

  copyLink() {
    this.pause()
    openDialog('This run as a link',
      h('p', {}, 'The link repeats the run up to this moment, with your actions. For the command line, use “copy as scenario”.'),
      textToCopy(this.tape.link(this.stop.us)))
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const target = event.target instanceof Element ? event.target : document.body
    if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog[open]')) return
    if (target.matches('input, select, textarea')) return
    if (event.key === ' ' && target.closest('button, summary')) return event.stopPropagation()
    /** @type {Record<string, () => unknown>} */
    const keys = {
      ' ': () => this.playing ? this.pause() : this.play(),
      ArrowRight: () => this.next(),
      ArrowLeft: () => this.previous(),
      Home: () => this.seek(0),
      End: () => this.seek(Infinity),
      Escape: () => this.chosen ? this.choose(null, true) : closePG(),
      w: () => this.put(this.value),
      r: () => this.get(),
      h: () => this.#toggleHeartbeats(),
    }
    const key = event.key.length === 1 ? event.key.toLowerCase() : event.key
    if (!Object.hasOwn(keys, key)) return
    event.preventDefault()
    event.stopPropagation()
    keys[key]()
  }

  draw() {
    if (this.#closed.signal.aborted) return
    const { what, why } = caption(this)
    const box = this.#root.querySelector('.pg-stage')
    const size = [box?.clientWidth ?? 0, box?.clientHeight ?? 0]
    const hadFocus = this.#root.contains(document.activeElement) || this.#side.contains(document.activeElement)
    draw(this.#root, this.#head(), stage(this, size[0], size[1]),
      h('div', { class: 'pg-caption' }, h('p', {}, what), h('p', { class: this.notice && 'pg-notice', role: 'status', 'aria-live': this.notice ? 'polite' : 'off' }, this.notice || why)),
      logs(this, size[0]), this.#controls())
    this.#side.classList.toggle('chosen', this.chosen !== null)
    draw(this.#side, ...side(this))
    if (hadFocus && document.activeElement === document.body) this.#root.focus({ preventScroll: true }) // the focused message has arrived
    const now = this.#root.querySelector('.pg-stage')
    if (now && (now.clientWidth !== size[0] || now.clientHeight !== size[1])) this.draw()
  }

  #head() {
    const { pg, object, k } = this.tape
    const submit = (/** @type {Event} */ event) => {
      event.preventDefault()
      this.put(this.value)
    }
    return h('div', { class: 'pg-head' },
      h('h1', {}, `PG ${pg}`, h('small', {}, k ? `erasure-coded, k = ${k}` : 'replicated')),
      h('form', { onsubmit: submit },
        h('label', {}, h('bdi', {}, object), ' = ', h('input', {
          'aria-label': `value of ${object}`, maxlength: 16, autocomplete: 'off', placeholder: this.value, value: this.#value,
          oninput: (/** @type {Event} */ event) => { this.#value = /** @type {HTMLInputElement} */ (event.target).value },
        })),
        h('button', { id: 'pg-write', class: 'pg-main', 'aria-keyshortcuts': 'w' }, 'Write'),
        h('button', { id: 'pg-read', type: 'button', 'aria-keyshortcuts': 'r', onclick: () => this.get() }, 'Read')),
      h('button', { id: 'pg-close', class: 'plain', onclick: closePG }, 'Back to map'))
  }

  #controls() {
    const button = (/** @type {string} */ id, /** @type {string} */ name, /** @type {string} */ path, /** @type {() => unknown} */ onclick) =>
      h('button', { id, 'aria-label': name, title: name, onclick }, h('svg', { viewBox: '0 0 16 16', 'aria-hidden': 'true' }, h('path', { d: path })))
    const gap = this.to.us - this.from.us
    return h('div', { class: 'pg-controls' },
      button('pg-previous', 'previous message', 'M3 3h2v10H3zM13 3v10L6 8z', () => this.previous()),
      this.playing
        ? button('pg-play', 'pause', 'M4 3h3v10h-3zM9 3h3v10h-3z', () => this.pause())
        : button('pg-play', 'play in slow motion', 'M4 2.5l9.5 5.5-9.5 5.5z', () => this.play()),
      button('pg-next', 'next message', 'M11 3h2v10h-2zM3 3v10l7-5z', () => this.next()),
      h('button', { id: 'pg-speed', title: 'speed', onclick: () => {
        this.speed = speeds[(speeds.indexOf(this.speed) + 1) % speeds.length]
        this.draw()
      } }, `${this.speed === 0.5 ? '½' : this.speed}×`),
      h('span', { class: 'pg-clock' }, preciseTime(this.us), h('small', {}, gap > longGap ? `${span(gap)} skipped` : '')),
      h('button', { id: 'pg-heartbeats', class: 'plain', 'aria-pressed': String(this.heartbeats), onclick: () => this.#toggleHeartbeats() }, 'Heartbeats'))
  }
}
