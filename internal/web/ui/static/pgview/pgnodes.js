// The daemons and clients on the PG view's stage, and the frames that a story draws around them.
import { h } from '../shared/dom.js'
import { styleAt } from './pglayout.js'
import { classes, leaseOf, ownClient, roleOf, shardOf, summary } from './pgwords.js'
import { printable } from '../shared/words.js'

/**
 * @typedef {import('./pgview.js').View} View
 * @typedef {import('./pglayout.js').Layout} Layout
 * @typedef {import('./pglayout.js').Spot} Spot
 */

/**
 * nodes renders everyone who has a spot.
 * @param {View} view
 * @param {Layout} layout
 */
export function nodes(view, layout) {
  const { osds, mons } = view.state
  return [...layout.spots].map(([name, spot]) => {
    if (name.startsWith('client.')) return client(view, name, spot)
    const node = [...osds, ...mons].find(other => other.name === name)
    return node && daemon(view, node, spot)
  })
}

/**
 * marginAround leaves room for a zone's label, and for the text above a client and below its OSD.
 * @param {import('../lessons/pictures/pgpicture.js').Zone} zone
 * @param {Layout} layout
 */
function marginAround({ names, shape }, { hasCards, width }) {
  if (shape === 'cabinet') return { x: width / 45 + 10, top: 24, bottom: 25 }
  if (shape === 'shelf') return { x: width / 45, top: 5, bottom: 11 }
  if (hasCards) return { x: width / 30, top: 10, bottom: 16 }
  if (names.some(name => name.startsWith('client.'))) return { x: 26, top: 28, bottom: 48 }
  return { x: 11, top: 16, bottom: 11 }
}

/**
 * zone renders a frame around some nodes.
 * @param {import('../lessons/pictures/pgpicture.js').Zone} zone
 * @param {Layout} layout
 */
export function zone({ names, label, tone = 'plain', shape }, layout) {
  const spots = names.map(name => layout.spotOf(name))
  const margin = marginAround({ names, label, shape }, layout)
  const x = Math.min(...spots.map(spot => spot.x - spot.r)) - margin.x
  const y = Math.min(...spots.map(spot => spot.y - spot.r)) - margin.top
  const right = Math.max(...spots.map(spot => spot.x + spot.r)) + margin.x
  const bottom = Math.max(...spots.map(spot => spot.y + spot.r)) + margin.bottom
  const style = { ...styleAt({ x, y }), width: `${right - x}px`, height: `${bottom - y}px` }
  return h('div', { class: classes('pg-zone', `tone-${tone}`, shape), style, role: 'img', 'aria-label': `${label}: ${names.join(', ')}` },
    h('span', {}, label))
}

/**
 * selects returns the props of a button that selects a daemon or a client.
 * @param {View} view
 * @param {string} name
 */
const selects = (view, name) => ({
  key: name,
  'data-node': name,
  'aria-pressed': String(view.chosen?.node === name),
  onclick: (/** @type {MouseEvent} */ event) => view.choose({ node: name }, event.detail === 0),
})

/**
 * statusOf says in two words how a client's latest operation is doing.
 * @param {Operation} [op]
 */
function statusOf(op) {
  if (!op) return { text: '' }
  if (op.error) return { text: `${op.verb} failed`, tone: 'bad' }
  const text = printable(op.value ?? '')
  const value = text.length > 8 ? 'data' : text
  if (op.done) return { text: op.verb === 'write' ? `wrote ${value} ✓` : `read ${value} ✓`, tone: 'fine' }
  return { text: op.verb === 'write' ? `writing ${value}…` : 'reading…', tone: 'pending' }
}

/**
 * @param {View} view
 * @param {string} name
 * @param {Spot} spot
 */
function client(view, name, spot) {
  const { text, tone } = statusOf(view.state.operations?.findLast(op => op.client === name))
  const carried = !text && view.teller?.story.picture.carried
  return h('button', { ...selects(view, name), class: 'pg-node caller', style: styleAt(spot) },
    name === ownClient ? 'client' : 'reader',
    h('small', { class: tone }, text),
    carried && h('span', { class: 'pg-holds' }, h('span', { class: 'pg-chip tone-data' }, carried)))
}

/**
 * lookOf returns what a story's picture makes of a daemon. Without a story, a primary shows its lease.
 * @param {View} view
 * @param {Participant} node
 * @returns {import('../lessons/pictures/pgpicture.js').Look}
 */
function lookOf(view, node) {
  const { teller } = view
  if (node.name.startsWith('mon.')) return {}
  if (teller) return teller.story.picture.look?.(teller.moment, node, view) ?? {}
  const { left, share, isOlder } = leaseOf(node, view.us)
  return left > 0 ? { ring: { share, tone: isOlder ? 'warning' : 'good' } } : {}
}

/**
 * labelOf returns the word below a daemon's name.
 * @param {Participant} node
 * @param {number} k
 */
function labelOf(node, k) {
  if (node.down) return node.out ? 'out' : 'down'
  const role = roleOf(node, k)
  return role === 'member' ? shardOf(node, k) : role
}

/**
 * @param {View} view
 * @param {Participant} actual
 * @param {Spot} spot
 */
function daemon(view, actual, spot) {
  const { k, followsAll } = view.tape
  const { role, ring, holds } = lookOf(view, actual)
  const node = { ...actual, role: role ?? actual.role }
  const size = `${2 * spot.r}px`
  const props = {
    ...selects(view, node.name),
    class: classes('pg-node', `${node.name.slice(0, 3)}-node`, `is-${roleOf(node, k)}`, node.down && 'is-down', followsAll && 'card'),
    title: summary(node, k),
    style: { ...styleAt(spot), width: size, height: size },
  }
  const isDeposed = node.down && node.process === 'runs' && role === 'primary'
  return h('button', props,
    ring && h('svg', { class: `pg-ring tone-${ring.tone}`, viewBox: '-50 -50 100 100', 'aria-hidden': 'true' },
      h('circle', { class: 'track', r: 46 }),
      h('circle', { r: 46, pathLength: 1, 'stroke-dasharray': `${ring.share.toFixed(3)} 1` })),
    node.name,
    h('small', {}, isDeposed ? 'primary?' : labelOf(node, k)),
    holds && h('span', { class: 'pg-holds' }, ...holds))
}
