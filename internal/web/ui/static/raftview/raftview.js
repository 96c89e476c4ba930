// The view of the monitors' Raft, which takes the place of the map: its polling, its selection and the keyboard.
//
// The left half shows the monitors as they are now, and the right half steps through one election or one change.
import { request } from '../sources/cluster.js'
import { $, draw, h } from '../shared/dom.js'
import { messageOf } from '../shared/query.js'
import { monitors } from './raftlogs.js'
import { stories } from './raftstory.js'
import { sentence } from '../shared/words.js'

/** @typedef {import('../shared/page.js').Page} Page */

const pollPause = 500 // milliseconds between a reply and the next request

document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href: 'raftview/raftview.css' }))

export class View {
  /** @type {RaftView | null} the newest reply of the server */
  raft = null
  /** why that reply is out of date, if it is */
  trouble = ''
  /** @type {{story: RaftStory, at: number} | null} the step that the user has chosen; null follows the newest election */
  chosen = null

  /** @type {AbortController | null} aborted when the view closes; null while it is closed */
  #opened = null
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
    this.page.choose(null)
    document.body.classList.add('raft')
    $('map').after(this.#root)
    addEventListener('keydown', event => this.#onKey(event), { signal, capture: true })
    this.page.playing = true // the buttons must act on the lab as it is now
    this.page.show(this.page.last)
    this.#root.focus({ preventScroll: true })
    this.#poll(signal)
  }

  close() {
    this.#opened?.abort()
    this.#opened = null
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
    $('said').textContent = story.steps[this.chosen.at]?.text ?? ''
    this.page.changed()
  }

  /** @param {number} by the number of steps to move forward */
  move(by) {
    if (this.shown) this.choose(this.shown.story, this.shown.at + by)
  }

  followNewest() {
    this.chosen = null
    this.page.changed()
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
      this.#updateChosen(raft)
    } catch (error) {
      this.trouble = signal.aborted ? '' : `Cannot ask the monitors: ${messageOf(error)}`
    }
    this.page.changed()
  }

  /**
   * updateChosen takes the new steps of the chosen story. A story that loses steps, because a monitor has stopped or
   * forgotten them, stays as it was, so that it does not change under the reader.
   * @param {RaftView} raft
   */
  #updateChosen({ elections, changes }) {
    if (!this.chosen) return
    const { story: old, at } = this.chosen
    const story = [...elections, ...changes].find(s => s.term === old.term && s.index === old.index)
    if (story && story.steps.length >= old.steps.length) this.chosen = { story, at }
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const target = event.target instanceof Element ? event.target : document.body
    if (event.ctrlKey || event.metaKey || event.altKey || target.closest('dialog, input, select')) return
    if (event.key === 'Escape') this.close()
    else if (event.key === 'ArrowLeft') this.move(-1)
    else if (event.key === 'ArrowRight') this.move(1)
    else if (event.key !== ' ' || target.closest('button')) return // Space would pause the timeline, which is hidden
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
