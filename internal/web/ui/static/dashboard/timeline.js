// The timeline of one write: zeph trace, drawn. Each process has a lane, and time runs from left to right. All text is
// outside the lanes, so labels cannot overlap however short a stage is.
import { h } from '../shared/dom.js'
import { sentence } from '../shared/words.js'

const left = 52 // pixels for the names of the lanes
const right = 96 // pixels for their durations
const row = 26

/** @param {number} us */
const ms = us => `${(us / 1000).toFixed(us < 10_000 ? 2 : us < 100_000 ? 1 : 0)} ms`

/** @param {Stage} stage */
const onDisk = stage => stage.kind === 'storing' || stage.kind === 'reading'

/**
 * timeline renders a trace.
 * @param {Trace} trace
 * @param {number} width in pixels
 */
export function timeline({ messages, stages, total_us, text }, width) {
  const lanes = [...new Set(messages.flatMap(m => [m.from, m.to]))]
  const local = (stages ?? []).filter(s => !s.to)
  const end = Math.max(1, total_us, ...messages.map(m => m.at_us))
  const x = (/** @type {number} */ us) => left + Math.min(1, us / end) * (width - left - right)
  const y = (/** @type {string} */ lane) => 12 + lanes.indexOf(lane) * row
  const disk = (/** @type {string} */ lane) => local.reduce((sum, s) => sum + (s.at === lane && onDisk(s) ? s.took_us : 0), 0)
  const key = (/** @type {string} */ kind, /** @type {string} */ label) => h('span', {}, h('i', { class: kind }), label)
  return [
    h('svg', { viewBox: `0 0 ${width} ${lanes.length * row}`, role: 'img', 'aria-label': `timeline of a write that took ${ms(total_us)}` },
      ...lanes.flatMap((lane, i) => [
        h('line', { class: 'life', x1: left, x2: width - right, y1: y(lane), y2: y(lane) }),
        h('text', { class: 'name', x: 0, y: y(lane) + 4 }, lane),
        h('text', { class: i === 0 ? 'name' : '', x: width, y: y(lane) + 4, 'text-anchor': 'end' }, i === 0 ? `total ${ms(total_us)}` : `disk ${ms(disk(lane))}`),
      ]),
      ...local.map(s => h('rect', {
        class: onDisk(s) ? 'disk' : 'queue', x: x(s.start_us), y: y(s.at) - 6, rx: 2, height: 12, width: Math.max(1, x(s.start_us + s.took_us) - x(s.start_us)),
      }, h('title', {}, `${s.at}: ${s.kind}, ${ms(s.took_us)}`))),
      ...messages.flatMap(m => [
        h('line', { class: m.reply ? 'reply' : 'call', x1: x(m.sent_us), y1: y(m.from), x2: x(m.at_us), y2: y(m.to) }),
        h('circle', { class: m.reply ? 'reply' : 'call', cx: x(m.at_us), cy: y(m.to), r: 3 }),
      ])),
    h('div', { class: 'key' }, key('call', 'write'), key('disk', 'disk'), key('queue', 'waiting'), key('reply', 'acknowledgement')),
    h('p', {}, sentence(`longest stage: ${text}`)),
  ]
}
