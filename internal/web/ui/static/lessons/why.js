// Entry point of why.html: steps through a recorded lesson, with one rule missing on the left and in place on the right.
import { asked } from '../shared/address.js'
import { request } from '../sources/cluster.js'
import { $, draw, h } from '../shared/dom.js'
import { isShortcut } from '../shared/input.js'
import { messageOf } from '../shared/query.js'
import { followTheme } from '../dashboard/top.js'

/**
 * The format of why.json; see internal/learn/lessons.
 * @typedef {{kind: string, from?: string, node?: string, text: string, caption?: string, mark?: string}} Row
 * @typedef {{title: string, scenes: Row[][]}} Run
 * @typedef {{name: string, rule: string, setup: string, moral: string, lanes: string[], without: Run, with: Run}} Recorded
 *
 * A stop is a moment at which the class can pause. For each side, it has the number of rows to show and whether the
 * caption is about the last of them.
 * @typedef {{shown: number[], about: boolean[], caption: string}} Stop
 */

const width = 680
const rowHeight = 27
const letterWidth = 6.8 // an estimate, which keeps labels inside the diagram
const sides = ['without', 'with']
const sideNames = ['Without the rule', 'With the rule']

/**
 * arrange returns the rows of both runs, padded so that each scene starts at the same height, and the stops. Within a
 * scene, the stops cover what the runs have in common, then the rest of the left run, and then the rest of the right.
 * @param {Recorded} lesson
 */
function arrange(lesson) {
  /** @type {(Row | null)[][]} */
  const rows = [[], []]
  /** @type {Stop[]} */
  const stops = [{ shown: [0, 0], about: [false, false], caption: 'Press Next, or the right arrow key. What will the clients see?' }]
  lesson.without.scenes.forEach((left, n) => {
    const scene = [left, lesson.with.scenes[n]]
    const start = rows[0].length
    let common = 0
    for (; common < left.length && JSON.stringify(left[common]) === JSON.stringify(scene[1][common]); common++) {
      const { caption } = left[common]
      if (caption) stops.push({ shown: [start + common + 1, start + common + 1], about: [true, true], caption })
    }
    const height = Math.max(left.length, scene[1].length)
    scene.forEach((steps, side) => {
      steps.forEach(({ caption }, i) => {
        const shown = side === 0 ? [start + i + 1, start + common] : [start + height, start + i + 1]
        if (caption && i >= common) stops.push({ shown, about: [side === 0, side === 1], caption })
      })
      rows[side].push(...steps, ...Array(height - steps.length).fill(null))
    })
  })
  stops.push({ shown: rows.map(r => r.length), about: [false, false], caption: lesson.moral })
  return { rows, stops }
}

/**
 * diagram draws the first rows of a run.
 * @param {string[]} lanes
 * @param {(Row | null)[]} rows
 * @param {number} shown
 * @param {boolean} current whether the last row shown is the current step
 */
function diagram(lanes, rows, shown, current) {
  const dead = new Set()
  return h('svg', { viewBox: `0 0 ${width} ${rows.length * rowHeight + 8}` }, rows.map((row, i) => {
    const visible = i < shown ? row : null
    if (visible?.kind === 'fault' && visible.text === 'start') dead.delete(visible.node)
    const lines = lanes.map(name => h('line', { class: dead.has(name) ? 'lane dead' : 'lane', x1: laneX(lanes, name), x2: laneX(lanes, name), y2: rowHeight }))
    if (visible?.kind === 'fault' && /^(crash|exit|power cut)/.test(visible.text)) dead.add(visible.node)
    const classes = [visible?.kind, visible?.mark && 'marked', current && i === shown - 1 && 'now']
    return h('g', { transform: `translate(0 ${i * rowHeight + 2})`, class: classes.filter(Boolean).join(' ') },
      h('rect', { class: 'band', x: 3, width: width - 6, height: rowHeight, rx: 6 }), lines, visible ? marks(lanes, visible) : [])
  }))
}

/**
 * @param {string[]} lanes
 * @param {string} [name] if absent, the result is the middle of the diagram
 */
const laneX = (lanes, name) => name ? (lanes.indexOf(name) + 0.5) * width / lanes.length : width / 2

/**
 * marks draws a message as an arrow, and any other step as a label on its lane.
 * @param {string[]} lanes
 * @param {Row} row
 */
function marks(lanes, row) {
  const to = laneX(lanes, row.node)
  const from = row.from ? laneX(lanes, row.from) : to
  const text = row.kind === 'gap' ? `⋮ ${row.text} ⋮` : row.text
  const half = text.length * letterWidth / 2 + 6
  const middle = Math.min(width - half, Math.max(half, (from + to) / 2))
  const parts = [h('text', { x: middle, y: 14 }, text)]
  if (row.mark) parts.push(h('text', { class: 'badge', x: middle < width / 2 ? width - 56 : 56, y: 14 }, row.mark))
  const back = from < to ? -8 : 8
  const y = rowHeight - 6
  if (row.kind === 'blocked') {
    parts.push(h('path', { class: 'arrow', d: `M${from} ${y}H${to + 3 * back}m-4 -4l8 8m0 -8l-8 8` }))
  } else if (row.from) {
    parts.push(h('path', { class: 'arrow', d: `M${from} ${y}H${to + back}` }), h('path', { class: 'tip', d: `M${to} ${y}l${back} -4v8z` }))
  } else if (row.node) {
    parts.push(h('circle', { class: 'tip', cx: to, cy: y + 1, r: 3.5 }))
  }
  return parts
}

/**
 * show draws the lesson and step that the URL names, such as #rule=lease&step=3.
 * @param {Recorded[]} lessons
 */
function show(lessons) {
  const name = asked().get('rule') ?? lessons[0].name
  const lesson = lessons.find(l => l.name === name) ?? lessons[0]
  const { rows, stops } = arrange(lesson)
  const last = stops.length - 1
  const step = Math.min(last, Math.max(0, Math.trunc(Number(asked().get('step'))) || 0))
  const { shown, about, caption } = stops[step]
  const go = (/** @type {string} */ rule, /** @type {number} */ to) => {
    const address = asked()
    address.set('rule', rule)
    address.set('step', String(Math.min(last, Math.max(0, to))))
    location.replace(`#${address}`)
  }
  const button = (/** @type {string} */ label, /** @type {number} */ to) =>
    h('button', { class: 'plain', id: label.toLowerCase(), disabled: to === step || to < 0 || to > last, onclick: () => go(lesson.name, to) }, label)
  onkeydown = e => {
    const to = { ArrowRight: step + 1, PageDown: step + 1, ArrowLeft: step - 1, PageUp: step - 1, Home: 0, End: last }[e.key]
    if (to === undefined || !isShortcut(e)) return
    e.preventDefault()
    go(lesson.name, to)
  }
  draw($('top'), h('span', { class: 'brand' }, 'Zeph', h('i', {}, 'Why does Ceph need this?')),
    h('select', { 'aria-label': 'rule', onchange: (/** @type {Event} */ e) => go(/** @type {HTMLSelectElement} */ (e.target).value, 0), key: lesson.name },
      lessons.map(l => h('option', { value: l.name, selected: l === lesson }, l.name))),
    h('span', { class: 'push' }, h('a', { class: 'plain', href: '.' }, 'back to the cluster')))
  draw($('rule'), name !== lesson.name && h('p', { class: 'trouble' }, `There is no lesson ${name}; showing ${lesson.name}. The menu above lists them all.`),
    h('h1', {}, lesson.rule), h('p', {}, `${lesson.setup} A version such as 7'2 is an epoch and a sequence number. Heartbeats, leases and maps are not drawn.`))
  draw($('runs'), [lesson.without, lesson.with].map((run, side) => h('section', { class: `run ${sides[side]}${about[side] ? ' current' : ''}` },
    h('div', { class: 'heads' }, h('h2', {}, h('b', {}, `${sideNames[side]}: `), run.title),
      h('svg', { viewBox: `0 0 ${width} 26` }, lesson.lanes.map(lane => h('text', { x: laneX(lesson.lanes, lane), y: 19 }, lane.replace('client.', ''))))),
    diagram(lesson.lanes, rows[side], shown[side], about[side]))))
  const whose = about[0] === about[1] ? '' : `: ${sideNames[about.indexOf(true)].toLowerCase()}`
  draw($('caption'), button('Back', step - 1), button('Next', step + 1), button('All', last),
    h('p', { 'aria-live': 'polite' }, h('small', {}, `step ${step} of ${last}${whose}`), caption))
  if (step === 0) $('runs').scrollTo(0, 0)
  document.querySelector('.now')?.scrollIntoView({ block: 'nearest', inline: 'nearest' })
}

async function start() {
  followTheme()
  try {
    const lessons = await request('lessons/why.json')
    addEventListener('hashchange', () => show(lessons))
    show(lessons)
  } catch (error) {
    draw($('rule'), h('p', { class: 'trouble' }, `The lessons cannot be loaded: ${messageOf(error)}.`))
  }
}

start()
