// Playback: play, pause, speed, and the loop that advances time.
import { $, draw, h } from '../shared/dom.js'
import { clock } from '../shared/words.js'

/** @typedef {import('../shared/page.js').Page} Page */

const speeds = [0.25, 1, 4, 16]
const turn = 50 // milliseconds

/** @param {Page} page */
export function drawPlayer(page) {
  const { behind } = page
  const slow = page.playing && page.at === page.last && page.pace > 0 && page.pace < 0.8 * page.speed
  draw($('player'),
    h('button', { class: 'play', 'aria-label': page.playing ? 'pause' : 'play', onclick: () => page.togglePlaying() },
      h('svg', { viewBox: '0 0 16 16', 'aria-hidden': 'true' }, h('path', { d: page.playing ? 'M4 3h3v10h-3zM9 3h3v10h-3z' : 'M4 2.5l9.5 5.5-9.5 5.5z' }))),
    h('button', { 'aria-label': `speed ${page.speed}`, title: slow ? `this machine simulates ${page.pace.toFixed(1)} seconds per second` : 'change the speed', onclick: () => faster(page) },
      `speed ${slow ? page.pace.toFixed(1) : page.speed === 0.25 ? '¼' : page.speed}×`),
    h('span', { class: 'clock' }, clock(page.moment.time)),
    page.isReal && h('button', { class: `now${behind ? '' : page.stale ? ' stale' : ' is'}`, 'aria-pressed': String(!behind), title: 'show the newest moment', onclick: () => page.goLive() },
      behind ? 'go live' : page.stale ? 'not live' : 'live'))
}

/** @param {Page} page */
function faster(page) {
  page.speed = speeds[(speeds.indexOf(page.speed) + 1) % speeds.length]
  page.changed()
}

/**
 * run plays through the recorded moments and, at the last one, advances the simulator.
 * @param {Page} page
 */
export function run(page) {
  let before = performance.now()
  let time = 0 // playback time, which may lie between two moments
  const pace = new Pace()
  const pass = async () => {
    const now = performance.now()
    const passed = Math.min(now - before, 4 * turn)
    before = now
    if (!page.playing || !page.moment) {
      time = 0
      pace.forget()
    } else {
      time = Math.max(time, page.moment.time) + passed * page.speed
      if (page.at < page.last) page.show(Math.max(page.at, page.history.indexAt(time)))
      else if (page.source.advance) {
        time = Math.min(time, await page.source.advance(time))
        page.pace = pace.of(time)
      } else if (page.about.kind === 'recording') {
        page.playing = false
        page.changed()
      }
    }
    setTimeout(pass, turn)
  }
  pass()
}

/** Pace measures how much virtual time passes in a second. */
class Pace {
  /** @type {{real: number, virtual: number}[]} samples from the last few seconds */
  #marks = []

  forget() {
    this.#marks = []
  }

  /** @param {number} virtual */
  of(virtual) {
    const real = performance.now()
    this.#marks.push({ real, virtual })
    while (real - this.#marks[0].real > 2000) this.#marks.shift()
    const [first] = this.#marks
    return real - first.real < 1000 ? 0 : (virtual - first.virtual) / (real - first.real)
  }
}
