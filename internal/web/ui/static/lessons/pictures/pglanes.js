// A figure in which time runs from left to right, with a lane for each thing that is watched. Times are in microseconds.
import { h } from '../../shared/dom.js'
import { span } from '../../pgview/pgwords.js'

/**
 * @typedef {{from: number, to: number, text: string, tone: string, isBackdrop?: boolean}} Band something that lasts.
 *   A backdrop has marks on it, so its text is in the key.
 * @typedef {{glyph: string, name: string, tone: string}} Sign a kind of event
 * @typedef {{label: string, bands?: Band[], marks?: {us: number, sign: Sign}[]}} Lane
 */

/** about how many letters fit along a lane on a phone */
const letters = 48

/**
 * lanes renders the time up to now, and scrolls once that is longer than the figure.
 * @param {{start: number, length: number, now: number}} time
 * @param {Lane[]} all
 */
export function lanes({ start, length, now }, all) {
  const left = Math.max(start, now - 0.97 * length)
  const percent = (/** @type {number} */ us) => `${(100 * us / length).toFixed(2)}%`
  const shown = all.map(({ label, bands = [], marks = [] }) => ({
    label,
    bands: bands.map(b => ({ ...b, from: Math.max(b.from, left), to: Math.min(b.to, now) })).filter(b => b.to >= b.from),
    marks: marks.filter(({ us }) => us >= left && us <= now),
  }))
  const band = (/** @type {Band} */ { from, to, text, tone, isBackdrop }) =>
    h('span', { class: `pg-band tone-${tone}`, title: text, style: { left: percent(from - left), width: percent(to - from) } },
      !isBackdrop && text.length < letters * (to - from) / length && text)
  const rows = shown.map(lane => h('div', { class: 'pg-lane', role: 'img', 'aria-label': describe(lane) },
    h('span', {}, lane.label),
    h('div', {},
      ...lane.bands.map(band),
      ...lane.marks.map(({ us, sign }) => h('b', { class: `tone-${sign.tone}`, style: { left: percent(us - left) } }, sign.glyph)))))
  const signs = new Set(shown.flatMap(lane => lane.marks.map(mark => mark.sign)))
  const backdrop = shown.flatMap(lane => lane.bands).find(b => b.isBackdrop)
  if (backdrop) signs.add({ glyph: '▭', name: backdrop.text, tone: backdrop.tone })
  return h('div', { class: 'pg-lanes' },
    ...rows,
    h('p', { class: 'pg-key', 'aria-hidden': 'true' },
      ...[...signs].map(({ glyph, name, tone }) => h('span', {}, h('b', { class: `tone-${tone}` }, glyph), name)),
      h('span', { class: 'pg-axis' }, 'time →')))
}

/**
 * describe tells a screen reader what a lane shows.
 * @param {Required<Lane>} lane
 */
function describe({ label, bands, marks }) {
  const events = [
    ...bands.map(({ from, to, text }) => ({ us: from, text: `${text} for ${span(to - from)}` })),
    ...marks.map(({ us, sign }) => ({ us, text: sign.name })),
  ]
  const texts = events.sort((a, b) => a.us - b.us).map(event => event.text)
  return `${label}: ${texts.filter((text, i) => text !== texts[i - 1]).join(', then ') || 'nothing yet'}`
}
