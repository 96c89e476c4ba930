// The time strip: PG states over time, the steps taken, and the client operation rate.
import { $ } from '../shared/dom.js'
import { kinds } from '../shared/states.js'
import { clock } from '../shared/words.js'

/** @typedef {import('../shared/page.js').Page} Page */

const band = { top: 20, height: 20 }
const graph = { top: band.top + band.height + 4, height: 14 } // the rate of operations
const base = graph.top + graph.height
const ticks = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600]

/** @param {Page} page */
export function drawStrip(page) {
  const strip = $('strip')
  const canvas = /** @type {HTMLCanvasElement} */ (strip.querySelector('canvas'))
  const slider = /** @type {HTMLInputElement} */ (strip.querySelector('input'))
  slider.max = String(page.last)
  slider.value = String(page.at)
  slider.setAttribute('aria-valuetext', `${clock(page.moment.time)}: ${page.moment.frame.verdict.headline}`)
  const width = canvas.clientWidth
  const height = canvas.clientHeight
  const ratio = devicePixelRatio
  canvas.width = width * ratio
  canvas.height = height * ratio
  const pen = canvas.getContext('2d')
  if (!pen || width === 0) return
  pen.scale(ratio, ratio)
  const style = getComputedStyle(document.documentElement)
  const font = getComputedStyle(document.body).fontFamily
  const color = (/** @type {string} */ name) => style.getPropertyValue(`--${name}`)
  const { moments } = page.history
  const start = moments[0].time
  const x = scale(page, width)
  const whole = (/** @type {number} */ time) => Math.round(x(time) * ratio) / ratio // a pixel belongs to one moment

  moments.forEach((moment, i) => {
    const from = whole(moment.time)
    const next = i < page.last ? whole(moments[i + 1].time) : from + 1
    const gap = i < page.last && moments[i + 1].frame.gap
    const to = gap ? from + 1 : next
    if (gap) hatch(pen, to, next, band, color('faint'))
    const total = moment.pgs.length || 1
    let y = band.top
    for (const { kind } of kinds) {
      const part = (band.height * moment.tally[kind]) / total
      pen.fillStyle = color(kind === 'misplaced' ? 'recovering' : kind)
      pen.globalAlpha = kind === 'clean' || kind === 'misplaced' ? 0.5 : 1
      pen.fillRect(from, y, to - from, part)
      y += part
    }
  })
  pen.globalAlpha = 1

  drawRate(pen, moments, x, color)

  pen.font = `600 12px ${font}`
  pen.fillStyle = color('ink')
  const steps = page.history.log.filter(line => line.channel === 'step' && line.time_ms >= start)
  drawSteps(pen, steps.map(line => ({ at: x(line.time_ms), text: line.text })), width)

  pen.font = `12px ${font}`
  pen.fillStyle = color('dim')
  const long = length(page)
  const tick = 1000 * (ticks.find(n => x(start + 1000 * n) > 74) ?? 7200)
  for (let t = Math.ceil(start / tick) * tick; t < start + long - tick / 4; t += tick) {
    const text = clock(t, true)
    const left = x(t) - pen.measureText(text).width / 2
    if (left > 0 && t > start && 2 * x(t) - left < width) pen.fillText(text, left, height - 3)
  }

  const now = x(page.moment.time)
  const { ops } = page.moment
  const text = ops === null ? 'ops/s unknown' : `${ops.toLocaleString('en')} ops/s`
  const wide = pen.measureText(text).width
  const left = now + 8 + wide > width ? now - 8 - wide : now + 8
  pen.fillStyle = color('panel')
  pen.fillRect(left - 4, base - 13, wide + 8, 15)
  pen.fillStyle = color('soft')
  pen.fillText(text, left, base - 2)
  pen.fillStyle = color('ink')
  pen.fillRect(now - 1.25, band.top, 2.5, base - band.top + 2)
  pen.beginPath()
  pen.arc(now, band.top - 1, 4, 0, 7)
  pen.fill()
}

/**
 * drawRate draws the rate of client operations as a line, and hatches the periods in which it is unknown.
 * @param {CanvasRenderingContext2D} pen
 * @param {import('../sources/history.js').Moment[]} moments
 * @param {(time: number) => number} x
 * @param {(name: string) => string} color
 */
function drawRate(pen, moments, x, color) {
  const most = moments.reduce((most, m) => Math.max(most, m.ops ?? 0), 1)
  const line = new Path2D()
  let unknownSince = -1 // the first moment of the current period without a rate, if there is one
  moments.forEach(({ time, ops, frame }, i) => {
    if (ops !== null) {
      const y = base - (graph.height * ops) / most
      if (frame.gap || unknownSince >= 0) line.moveTo(x(time), y)
      else line.lineTo(x(time), y)
    } else if (unknownSince < 0) unknownSince = i
    if (unknownSince >= 0 && (ops !== null || i === moments.length - 1)) {
      hatch(pen, x(moments[unknownSince].time), x(time), graph, color('faint'))
      unknownSince = -1
    }
  })
  pen.strokeStyle = color('soft')
  pen.lineWidth = 1.3
  pen.stroke(line)
}

/**
 * drawSteps marks the steps and labels them. Newer labels take precedence, so an older one is shortened or left out.
 * @param {CanvasRenderingContext2D} pen
 * @param {{at: number, text: string}[]} steps oldest first
 * @param {number} width
 */
function drawSteps(pen, steps, width) {
  let end = width // where the free space for labels ends
  for (const { at, text } of steps.reverse()) {
    const wide = (/** @type {string} */ label) => pen.measureText(label).width
    const left = end === width ? Math.max(0, Math.min(at + 5, width - wide(text))) : at + 5
    let label = text
    for (let n = text.length - 1; label && left + wide(label) > end; n--) label = n < 4 ? '' : `${text.slice(0, n)}…`
    const top = label && left > at ? 4 : band.top - 3 // a short mark stays below the labels
    pen.fillRect(at - 0.75, top, 1.5, band.top + band.height - top)
    if (!label) continue
    pen.fillText(label, left, 12)
    end = Math.min(left, at) - 8
  }
}

/**
 * hatch marks a period with no data.
 * @param {CanvasRenderingContext2D} pen
 * @param {number} from
 * @param {number} to
 * @param {{top: number, height: number}} row
 * @param {string} color
 */
function hatch(pen, from, to, { top, height }, color) {
  pen.save()
  pen.beginPath()
  pen.rect(from, top, to - from, height)
  pen.clip()
  pen.strokeStyle = color
  pen.lineWidth = 1
  pen.beginPath()
  for (let x = from - height - (from % 7); x < to; x += 7) {
    pen.moveTo(x, top + height)
    pen.lineTo(x + height, top)
  }
  pen.stroke()
  pen.restore()
}

/**
 * length returns the duration that the strip shows.
 * @param {Page} page
 */
function length(page) {
  const { moments } = page.history
  return Math.max(page.source.length?.() ?? 0, moments[page.last].time - moments[0].time, 1)
}

/**
 * scale returns a function that maps times to x coordinates.
 * @param {Page} page
 * @param {number} width
 */
function scale(page, width) {
  const start = page.history.moments[0].time
  const long = length(page)
  return (/** @type {number} */ time) => 6 + ((time - start) / long) * (width - 12)
}

/**
 * listenToStrip lets the slider and the pointer select a moment.
 * @param {Page} page
 */
export function listenToStrip(page) {
  const strip = $('strip')
  const slider = /** @type {HTMLInputElement} */ (strip.querySelector('input'))
  slider.oninput = () => {
    page.playing = false
    page.show(+slider.value)
  }
  const point = (/** @type {PointerEvent} */ event) => {
    if (event.buttons !== 1 || page.last < 1) return
    event.preventDefault() // unlike the slider's steps, moments are unevenly spaced
    slider.focus()
    const box = strip.getBoundingClientRect()
    const start = page.history.moments[0].time
    const time = start + ((event.clientX - box.x - 6) / (box.width - 12)) * length(page)
    page.playing = false
    page.show(page.history.indexAt(time))
  }
  strip.onpointerdown = point
  strip.onpointermove = point
}
