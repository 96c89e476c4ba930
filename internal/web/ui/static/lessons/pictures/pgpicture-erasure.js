// The picture of erasure coding. A small landscape stands for the object's content, so that its halves are recognizable.
import { h } from '../../shared/dom.js'
import { logs } from '../../pgview/pglogs.js'
import { part } from './pgpicture.js'
import { classes, shardOf } from '../../pgview/pgwords.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

/** the number of data shards */
export const k = 2

const side = 40 // of a shard, in the drawing's units

/**
 * landscape draws a part of the object. The first write stores it by day, and the second by night.
 * @param {number} left
 * @param {number} width
 */
const landscape = (left, width) => h('svg', { viewBox: `${left} 0 ${width} ${side}`, width, height: side },
  h('rect', { class: 'sky', width: k * side, height: side }),
  h('circle', { class: 'sun', cx: 15, cy: 13, r: 7 }),
  h('path', { class: 'mountain', d: 'M22 40L56 6L80 32V40z' }),
  h('path', { class: 'snow', d: 'M56 6l9 10l-6-2l-3 4l-4-4l-6 2z' }),
  h('path', { class: 'meadow', d: 'M0 31Q20 24 42 34T80 35V40H0z' }))

/**
 * jumble draws parity, which is made from the whole object but looks like no part of it.
 * @param {number} shard
 */
function jumble(shard) {
  const paints = ['sky', 'mountain', 'sun', 'sky', 'meadow', 'snow', 'mountain']
  const cell = side / 5
  return h('g', {}, ...Array.from({ length: 25 }, (_, i) =>
    h('rect', { class: paints[i * shard % paints.length], x: i % 5 * cell, y: Math.floor(i / 5) * cell, width: cell, height: cell })))
}

/** @param {number} shard from 1 */
const shardArt = shard => shard > k ? jumble(shard) : landscape((shard - 1) * side, side)

/** @param {number} version the write's position in the log */
const artClass = version => classes('pg-art', version > 1 && 'night')

/**
 * versionOn returns the log position of the write whose shard an OSD has, or 0. A dead OSD cannot undo anything.
 * @param {Participant} osd
 */
const versionOn = ({ log = [], process }) =>
  log.findLast(({ state }) => state === 'divergent' ? process === 'dead' : state !== 'pending')?.seq ?? 0

/**
 * coding draws the object above the shards that it is cut into, or below the shards that it is put together from.
 * @param {Moment} m
 * @param {boolean} isRead
 */
function coding(m, isRead) {
  const sources = [m.primary?.name, ...m.arrived('shard').map(reply => reply.from)]
  const [objectY, shardY] = isRead ? [100, 26] : [14, 88]
  const text = (/** @type {number} */ x, /** @type {number} */ y, /** @type {string} */ words) => h('text', { x, y }, words)
  const shards = m.state.osds.map(osd => {
    const shard = osd.shard ?? 0
    const x = 60 * shard - 30
    const isUsed = !isRead || sources.includes(osd.name)
    const kind = shard > k ? 'parity' : 'data'
    const [from, to] = isRead ? [x, 120 + (x - 120) / 3] : [120 + (x - 120) / 3, x]
    const top = Math.min(objectY, shardY) + side + 3
    return h('g', {},
      isUsed && h('path', { class: `pg-coding-line ${kind}`, d: `M${from} ${top}c0 16 ${to - from} 6 ${to - from} 28m-3-4l3 4l3-4` }),
      h('g', { transform: `translate(${x - side / 2} ${shardY})`, opacity: isUsed ? 1 : 0.2 }, shardArt(shard)),
      !m.runs(osd.name) && h('path', { class: 'pg-coding-cross', d: `M${x - 12} ${shardY + 8}l24 24m0-24l-24 24` }),
      text(x, isRead ? 10 : 140, shardOf(osd, k)),
      text(x, isRead ? 21 : 151, kind))
  })
  const isWhole = !isRead || sources.length >= k
  const used = m.state.osds.filter(osd => sources.includes(osd.name)).map(osd => shardOf(osd, k))
  const label = isRead ? `x is put together from ${used.join(' and ')}` : 'x is cut into two halves, and two parity shards are added'
  const version = m.primary ? versionOn(m.primary) : 0
  return h('svg', { class: `pg-coding ${artClass(version)}`, viewBox: '0 0 240 156', role: 'img', 'aria-label': label },
    ...shards,
    h('g', { transform: `translate(80 ${objectY})`, opacity: isWhole ? 1 : 0.2 },
      landscape(0, k * side),
      !isRead && h('path', { class: 'pg-coding-cut', d: `M${side} 0v${side}` })),
    text(120, isRead ? 152 : 9, 'object x'))
}

/** @type {import('./pgpicture.js').Picture} */
export const erasurePicture = {
  seats: ({ client, cast: [first, second, third, fourth] }) =>
    ({ [client]: [0.13, 0.17], [first]: [0.24, 0.72], [second]: [0.52, 0.14], [third]: [0.88, 0.32], [fourth]: [0.74, 0.77] }),
  look: (_, osd) => {
    const version = versionOn(osd)
    const label = `${shardOf(osd, k)} of write ${version}`
    const props = { class: artClass(version), viewBox: `0 0 ${side} ${side}`, role: 'img', 'aria-label': label }
    return { holds: [version > 0 && h('svg', props, shardArt(osd.shard ?? 0))] }
  },
  figure: (m, view) => {
    if (m.shows === 'encoding') return [part('Cut into data and parity', coding(m, false))]
    if (m.shows === 'decoding') return [part('Put together from any two', coding(m, true))]
    return [part('Each OSD’s log of writes', logs(view))]
  },
}
