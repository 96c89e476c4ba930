// The view of the monitors' Raft, which takes the place of the map: its polling, its selection and the keyboard.
//
// The left half shows the monitors as they are now, and the right half steps through one election or one change.
import { asked, askedNumber, whole } from '../shared/address.js'
import { request } from '../sources/cluster.js'
import { $, draw, h } from '../shared/dom.js'
import { isShortcut } from '../shared/input.js'
import { messageOf } from '../shared/query.js'
import { monitors } from './raftlogs.js'
import { stories } from './raftstory.js'
import { sentence } from '../shared/words.js'

/** @typedef {import('../shared/page.js').Page} Page */

const pollPause = 500 // milliseconds between a reply and the next request

document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href: 'raftview/raftview.css' }))

/**
 * storyOf returns the story of an entry, or of a term's election.
 * @param {RaftView} raft
 * @param {number} term
 * @param {number} [index]
 */
const storyOf = ({ elections, changes }, term, index) =>
  index ? changes.find(s => s.term === term && s.index === index) : elections.find(s => s.term === term)

/**
 * positionIn returns where a step of an older version of a story is now, or -1. Its text may have changed, but each
 * monitor's steps keep their order.
 * @param {RaftStory} story
 * @param {RaftStory} old
 * @param {number} at
 */
function positionIn(story, old, at) {
  const step = old.steps[at]
  const alike = (/** @type {RaftStory} */ { steps }) => steps.filter(s => s.mon === step?.mon && s.kind === step.kind)
  return story.steps.indexOf(alike(story)[alike(old).indexOf(step)])
}

export class View {
  /** @type {RaftView | null} the newest reply of the server */
  raft = null
  /** why that reply is out of date, if it is */
  trouble = ''
  /** @type {{story: RaftStory, at: number} | null} the step that the user has chosen; null follows the newest election */
  chosen = null

  /** @type {AbortController | null} aborted when the view closes; null while it is closed */
  #opened = null
  /** @type {{term: number, index: number, step: number} | null} what the URL asks for, until the monitors have replied */
  #linked = null
  #revealed = '' // the step that was last scrolled into view
  #root = Object.assign(document.createElement('section'), { id: 'raftview', ariaLabel: "the monitors' Raft", tabIndex: -1 })

  /** @param {Page} page */
  constructor(page) {
    this.page = page
  }

  get isOpen() {
    return this.#opened !== null
  }

  open() {
    if (this.isOpen) return
    this.#opened = new AbortController()
    const { signal } = this.#opened
    this.raft = this.chosen = null
    const [term, index, step] = ['term', 'entry', 'step'].map(key => askedNumber(this.page, key, whole, 0))
    this.#linked = term > 0 ? { term, index, step } : null
    if (!this.#linked && index + step > 0) this.page.notices.push('The URL names an entry or a step, but not its term.')
    if (!this.#linked) this.#updateURL()
    this.page.choose(null)
    document.body.classList.add('raft')
    $('map').after(this.#root)
    addEventListener('keydown', event => this.#onKey(event), { signal, capture: true })
    this.page.goLive() // the buttons work only then
    this.#root.focus({ preventScroll: true })
    this.#poll(signal)
  }

  close() {
    this.#opened?.abort()
    this.#opened = null
    this.#updateURL()
    this.#root.remove()
    document.body.classList.remove('raft')
    if (!this.page.chosen) document.getElementById('raft')?.focus()
    this.page.changed()
  }

  /** the story and the step that are shown, or null if no monitor has recorded an election */
  get shown() {
    const newest = this.raft?.elections.at(-1)
    return this.chosen ?? (newest ? { story: newest, at: newest.steps.length - 1 } : null)
  }

  /**
   * choose shows a step of a story.
   * @param {RaftStory} story
   * @param {number} at
   */
  choose(story, at) {
    this.chosen = { story, at: Math.max(0, Math.min(story.steps.length - 1, at)) }
    this.#updateURL()
    $('said').textContent = story.steps[this.chosen.at]?.text ?? ''
    this.page.changed()
  }

  /** @param {number} by the number of steps to move forward */
  move(by) {
    if (this.shown) this.choose(this.shown.story, this.shown.at + by)
  }

  followNewest() {
    this.chosen = null
    this.#updateURL()
    this.page.changed()
  }

  /** updateURL puts the view and its step into the address bar, so that a reload or a link returns to them. */
  #updateURL() {
    const link = asked()
    const chosen = this.isOpen ? this.chosen : null
    const values = { raft: this.isOpen ? '' : undefined, term: chosen?.story.term, entry: chosen?.story.index, step: chosen && chosen.at + 1 }
    for (const [key, value] of Object.entries(values)) {
      if (value === undefined || value === null) link.delete(key)
      else link.set(key, String(value))
    }
    const fragment = link.toString().replace(/\braft=/, 'raft')
    if (fragment !== location.hash.slice(1)) history.replaceState(null, '', fragment ? `#${fragment}` : location.pathname + location.search)
  }

  /** @param {AbortSignal} signal */
  async #poll(signal) {
    while (!signal.aborted) {
      if (!document.hidden || !this.raft) await this.#fetch(signal)
      await new Promise(resolve => setTimeout(resolve, pollPause))
    }
  }

  /** @param {AbortSignal} signal */
  async #fetch(signal) {
    try {
      /** @type {RaftView} */
      const raft = await request('api/raft', { signal })
      this.raft = raft
      this.trouble = ''
      this.#followLink(raft)
      this.#updateChosen(raft)
    } catch (error) {
      this.trouble = signal.aborted ? '' : `Cannot ask the monitors: ${messageOf(error)}`
    }
    this.page.changed()
  }

  /** @param {RaftView} raft */
  #followLink(raft) {
    if (!this.#linked) return
    const { term, index, step } = this.#linked
    this.#linked = null
    const story = storyOf(raft, term, index)
    if (story) return this.choose(story, step - 1)
    this.page.notices.push(`No monitor that replies remembers ${index ? `entry ${index}` : 'the election'} of term ${term}.`)
    this.followNewest()
  }

  /**
   * updateChosen takes the new steps of the chosen story, and stays at the chosen step wherever they go. A story that
   * loses steps, because a monitor has stopped or forgotten them, stays as it was, so that it does not change under the
   * reader.
   * @param {RaftView} raft
   */
  #updateChosen(raft) {
    if (!this.chosen) return
    const { story: old } = this.chosen
    const story = storyOf(raft, old.term, old.index)
    if (!story || story.steps.length < old.steps.length) return
    const at = positionIn(story, old, this.chosen.at)
    if (at < 0) return
    this.chosen = { story, at }
    this.#updateURL()
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (!isShortcut(event)) return
    if (event.key === 'Escape') this.close()
    else if (event.key === 'ArrowLeft') this.move(-1)
    else if (event.key === 'ArrowRight') this.move(1)
    else if (event.key !== ' ') return // Space would pause the timeline, which is hidden
    event.preventDefault()
    event.stopPropagation()
  }

  draw() {
    if (!this.isOpen) return
    if (this.page.chosen) return this.close() // the user has selected something in the header, which the map shows
    const { raft, page: { outcome } } = this
    const status = this.trouble ? { level: 'error', text: this.trouble } : outcome
    draw(this.#root,
      h('div', { class: 'raft-now' },
        h('div', { class: 'raft-head' },
          h('h1', {}, "The monitors' Raft", h('small', {}, raft?.summary ?? 'Asking the monitors…')),
          h('button', { class: 'plain', onclick: () => this.close() }, 'Back to the map')),
        h('p', { class: `raft-status ${status?.level ?? ''}`, role: 'status' }, sentence(status?.text ?? '')),
        ...(raft ? monitors(this, raft) : [])),
      h('div', { class: 'raft-past' }, ...(raft ? stories(this, raft) : [])))
    this.#revealStep()
  }

  /** revealStep scrolls the list of steps, and nothing else, when another step is shown. */
  #revealStep() {
    const list = this.#root.querySelector('.raft-steps')
    const step = list?.querySelector('[aria-current]')
    const position = `${this.shown?.story.title} ${this.shown?.at}`
    if (!list || !(step instanceof HTMLElement) || position === this.#revealed) return
    this.#revealed = position
    list.scrollTop = step.offsetTop - list.clientHeight / 2
  }
}
