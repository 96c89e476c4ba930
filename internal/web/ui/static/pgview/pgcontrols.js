// The PG view's heading, caption, playback controls and keyboard.
import { h } from '../shared/dom.js'
import { isShortcut } from '../shared/input.js'
import { routineLine } from './pgcaption.js'
import { closePG } from './pgopen.js'
import { preciseTime, span } from './pgwords.js'
import { count } from '../shared/words.js'

/** @typedef {import('./pgview.js').View} View */

/** microseconds between two stops that count as idle time */
export const longGap = 20_000

const speeds = [1, 2, 4, 0.5]

const icons = {
  previous: 'M3 3h2v10H3zM13 3v10L6 8z',
  play: 'M4 2.5l9.5 5.5-9.5 5.5z',
  pause: 'M4 3h3v10h-3zM9 3h3v10h-3z',
  next: 'M11 3h2v10h-2zM3 3v10l7-5z',
}

/** @param {Event} event */
const valueOf = event => /** @type {HTMLInputElement} */ (event.target).value

/** @param {View} view */
export function head(view) {
  const { pg, k } = view.tape
  const title = h('h1', {}, `PG ${pg}`, h('small', {}, k ? `erasure-coded, k = ${k}` : 'replicated'))
  const close = h('button', { id: 'pg-close', class: 'plain', onclick: closePG }, 'Back to map')
  return h('div', { key: 'head', class: 'pg-head' }, title, writeForm(view), close)
}

/** @param {View} view */
function writeForm(view) {
  const { object } = view.tape
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault()
    view.put(view.value)
  }
  const input = h('input', {
    'aria-label': `value of ${object}`,
    maxlength: 16,
    autocomplete: 'off',
    placeholder: view.value,
    value: view.typed,
    oninput: (/** @type {Event} */ event) => { view.typed = valueOf(event) },
  })
  return h('form', { onsubmit },
    h('label', {}, h('bdi', {}, object), ' = ', input),
    h('button', { id: 'pg-write', class: 'pg-main', 'aria-keyshortcuts': 'w' }, 'Write'),
    h('button', { id: 'pg-read', type: 'button', 'aria-keyshortcuts': 'r', onclick: () => view.get() }, 'Read'))
}

/**
 * captionBox says what has happened and why, which routine messages were left out, and why nothing more can happen.
 * @param {View} view
 */
export function captionBox(view) {
  const { caption, notice, folded, obstacle } = view
  return [
    obstacle !== '' && h('p', { key: 'obstacle', class: 'pg-obstacle', role: 'status' }, obstacle),
    h('div', { key: 'caption', class: 'pg-caption' },
      h('p', {}, caption.what),
      h('p', { class: notice && 'pg-notice', role: 'status', 'aria-live': notice ? 'polite' : 'off' }, notice || caption.why),
      folded.length > 0 && h('p', { class: 'pg-folded' },
        `Meanwhile, ${routineLine(folded)}. `,
        h('button', { id: 'pg-unfold', onclick: () => view.unfold() }, `Show ${count(folded.length, 'message')}`))),
  ]
}

/**
 * @param {string} id
 * @param {string} name
 * @param {string} path
 * @param {() => unknown} onclick
 */
const iconButton = (id, name, path, onclick) => h('button', { id, 'aria-label': name, title: name, onclick },
  h('svg', { viewBox: '0 0 16 16', 'aria-hidden': 'true' }, h('path', { d: path })))

/** @param {View} view */
export function controls(view) {
  const { playing, speed, filter, from, to } = view
  const gap = to.us - from.us
  const changeSpeed = () => {
    view.speed = speeds[(speeds.indexOf(speed) + 1) % speeds.length]
    view.draw()
  }
  const toggle = (/** @type {string} */ id, /** @type {import('./pgtape.js').Kind} */ kind, /** @type {string} */ label) =>
    h('button', { id, class: 'plain', 'aria-pressed': String(filter[kind]), onclick: () => view.toggle(kind) }, label)
  return h('div', { key: 'controls', class: 'pg-controls' },
    h('div', { class: 'pg-time' },
      slider(view),
      h('span', { class: 'pg-clock' }, preciseTime(view.us))),
    iconButton('pg-previous', 'previous message', icons.previous, () => view.previous()),
    playing
      ? iconButton('pg-play', 'pause', icons.pause, () => view.pause())
      : iconButton('pg-play', 'play in slow motion', icons.play, () => view.play()),
    iconButton('pg-next', 'next message', icons.next, () => view.next()),
    h('button', { id: 'pg-speed', title: 'speed', onclick: changeSpeed }, speed === 0.5 ? '½×' : `${speed}×`),
    h('small', { class: 'pg-skipped' }, gap > longGap && `${span(gap)} skipped`),
    toggle('pg-routine', 'routine', 'Routine'),
    toggle('pg-heartbeats', 'heartbeat', 'Heartbeats'))
}

/**
 * slider has a notch for each stop. On a scale of seconds, a whole write would fall on one pixel.
 * @param {View} view
 */
function slider(view) {
  const { stops, stop } = view
  return h('input', {
    id: 'pg-time',
    type: 'range',
    'aria-label': 'time',
    'aria-valuetext': preciseTime(stop.us),
    min: 0,
    max: stops.length - 1,
    value: String(stops.findLastIndex(({ us }) => us <= stop.us)),
    onpointerdown: () => view.pause(),
    oninput: (/** @type {Event} */ event) => view.seek(stops[Number(valueOf(event))].us),
  })
}

/**
 * keysOf returns what each key does.
 * @param {View} view
 * @returns {Record<string, () => unknown>}
 */
function keysOf(view) {
  const { teller } = view
  if (teller) {
    return {
      ' ': () => teller.proceed(),
      ArrowRight: () => teller.proceed(),
      ArrowLeft: () => teller.back(),
      Escape: () => view.choose(null, true),
    }
  }
  return {
    ' ': () => view.playing ? view.pause() : view.play(),
    ArrowRight: () => view.next(),
    ArrowLeft: () => view.previous(),
    Home: () => view.seek(0),
    End: () => view.seek(Infinity),
    Escape: () => view.chosen ? view.choose(null, true) : closePG(),
    w: () => view.put(view.value),
    r: () => view.get(),
    f: () => view.toggle('routine'),
    h: () => view.toggle('heartbeat'),
  }
}

/**
 * onKey handles a key before the rest of the page does.
 * @param {View} view
 * @param {KeyboardEvent} event
 */
export function onKey(view, event) {
  if (!isShortcut(event)) return
  const keys = keysOf(view)
  const key = event.key.length === 1 ? event.key.toLowerCase() : event.key
  if (!Object.hasOwn(keys, key)) return
  event.preventDefault()
  event.stopPropagation()
  keys[key]()
}
