// The box beside the PG view: the selected daemon with its actions, or the selected message, and the messages so far.
import { h, lazy } from './dom.js'
import { familyOf } from './pgstage.js'
import { isBlocked, nameOf, outcomeOf, ownClient, preciseTime, span, summary } from './pgwords.js'
import { clientName, printable, sentence } from './words.js'

/** @typedef {import('./pgview.js').View} View */

const listed = 80 // the most messages in the list

/** @param {View} view */
export function side(view) {
  const { chosen } = view
  const message = chosen && 'message' in chosen ? view.tape.messages.get(chosen.message) : undefined
  const details = chosen && 'node' in chosen ? ofNode(view, chosen.node) : message ? ofMessage(view, message) : help()
  return [
    h('div', { key: 'details', class: 'pg-details' }, ...details),
    h('div', { key: 'title', class: 'pg-heading pg-title' }, h('h2', {}, 'Messages'),
      h('button', { id: 'pg-link', class: 'plain', onclick: () => view.copyLink() }, 'Copy link')),
    history(view),
  ]
}

function help() {
  return [
    h('h2', {}, 'Select a daemon or a message'),
    h('p', {}, 'A daemon can be killed or paused, and its links held or cut. A message says what it is for.'),
    h('p', {}, 'Each row of boxes is an OSD’s log of writes. The ring is the primary’s lease: how long it may still serve without hearing from the others.'),
    h('p', { class: 'pg-keys' }, ...[['←', ''], ['→', 'step'], ['Space', 'play'], ['W', 'write'], ['R', 'read'], ['H', 'heartbeats']]
      .map(([key, effect]) => h('span', {}, h('kbd', {}, key), effect && ` ${effect}`))),
  ]
}

/**
 * @param {View} view
 * @param {string} title
 */
const heading = (view, title) => h('div', { key: 'heading', class: 'pg-heading' }, h('h2', {}, title),
  h('button', { class: 'plain', 'aria-label': 'deselect', onclick: (/** @type {MouseEvent} */ event) => view.choose(null, event.detail === 0) }, '✕'))

/**
 * button renders an action. Its key stays when its label changes, so that it keeps the keyboard focus.
 * @param {View} view
 * @param {string} key
 * @param {string} label
 * @param {Step} step
 * @param {import('./dom.js').Props} [props]
 */
const button = (view, key, label, step, props = {}) => h('button', { key, 'data-action': key, onclick: () => view.act(step), ...props }, label)

/** @param {string} node */
const selectorOf = node => node === ownClient ? 'clients' : node

/**
 * @param {View} view
 * @param {string} name
 */
function ofNode(view, name) {
  const { state } = view.stop
  const node = [...state.osds, ...state.mons].find(n => n.name === name)
  const peers = [...state.osds.map(n => n.name), ownClient, ...state.mons.map(n => n.name)].filter(peer => peer !== name)
  const isDead = node?.process === 'dead'
  return [
    heading(view, node ? name : 'The client'),
    ...node ? [h('p', {}, sentence(summary(node)))] : (state.operations ?? []).slice(-3).map(op => h('p', {}, sentence(outcomeOf(op)))),
    node && h('div', { key: 'process', class: 'pg-actions' },
      isDead ? button(view, 'life', 'Restart', { do: 'start', on: name }) : button(view, 'life', 'Kill', { do: 'kill', on: name }),
      node.process === 'runs' && button(view, 'pause', 'Pause', { do: 'pause', on: name }),
      !isDead && node.process !== 'runs' && button(view, 'pause', 'Resume', { do: 'resume', on: name }),
      !isDead && button(view, 'power', 'Cut power', { do: 'kill', on: name, power: true }, { title: 'Like Kill, but its peers notice only through missing heartbeats' })),
    h('ul', { key: 'links', class: 'pg-links', 'aria-label': 'its links' },
      ...peers.map(peer => h('li', { key: peer }, h('span', {}, `to ${nameOf(peer)}`), ...linkButtons(view, name, peer)))),
  ]
}

/**
 * linkButtons renders what a network can do to a link: stall one direction, or both. It never reorders or drops single
 * messages, because each connection is a stream.
 * @param {View} view
 * @param {string} from
 * @param {string} to
 */
function linkButtons(view, from, to) {
  const [out, back] = [isBlocked(view.stop.state, from, to), isBlocked(view.stop.state, to, from)]
  const sides = { on: selectorOf(from), from: selectorOf(to) }
  const way = `from ${nameOf(from)} to ${nameOf(to)}`
  if (out && !out.release_on) return [h('small', {}, 'blocked by a random fault')]
  if (out) {
    const label = out.held ? 'Release' : 'Heal'
    const step = { do: 'release', on: out.release_on, from: out.release_from }
    return [button(view, `${out.held ? 'hold' : 'cut'} ${to}`, label, step, { class: 'pg-undo', 'aria-label': `${label} the link ${way}` })]
  }
  const canCut = !back && from !== ownClient && to !== ownClient // a cut step never selects the client
  return [
    button(view, `hold ${to}`, 'Hold', { do: 'hold', ...sides }, { 'aria-label': `Hold the messages ${way}`, title: 'Stall this direction' }),
    canCut ? button(view, `cut ${to}`, 'Cut', { do: 'cut', ...sides }, { 'aria-label': `Cut the link ${way}`, title: 'Stall both directions' }) : h('i'),
  ]
}

/**
 * fateOf says what has become of a message at a time.
 * @param {Envelope} m
 * @param {import('./pgtape.js').Stop} stop
 */
function fateOf(m, { us, state }) {
  if (m.sent_us > us) return 'not sent yet'
  if (m.end_us && m.end_us <= us) return m.lost ? 'lost' : `took ${span(m.end_us - m.sent_us)}`
  return isBlocked(state, m.from, m.to) ? 'held' : 'in flight'
}

/**
 * @param {View} view
 * @param {Envelope} m
 */
function ofMessage(view, m) {
  const { state } = view.stop
  const isShown = (/** @type {string} */ name) => name === ownClient || [...state.osds, ...state.mons].some(n => n.name === name)
  const fields = [...m.fields ?? [], { name: 'type', value: `${m.type}${m.reply ? ' (reply)' : ''}` }, { name: 'sent at', value: preciseTime(m.sent_us) }]
  return [
    heading(view, `“${m.label}”`),
    h('p', {}, `From ${nameOf(m.from)} to ${nameOf(m.to)}; ${fateOf(m, view.stop)}.`),
    h('p', { class: 'pg-purpose' }, `${m.purpose} `, h('a', { href: `rules.html#${m.rule}`, target: '_blank' }, `Rule ${m.rule}`)),
    h('dl', {}, ...fields.flatMap(f => [h('dt', {}, f.name), h('dd', {}, printable(f.value))])),
    h('ul', { key: 'links', class: 'pg-links' }, h('li', {},
      h('button', { onclick: () => view.seek(m.sent_us) }, 'Go there'), h('span', {}),
      ...isShown(m.from) && isShown(m.to) ? linkButtons(view, m.from, m.to) : [])),
  ]
}

/**
 * history lists the messages that have been sent up to the stop that is shown, newest first.
 * @param {View} view
 */
function history(view) {
  const { stop, heartbeats, tape } = view
  const chosen = view.chosen && 'message' in view.chosen ? view.chosen.message : 0
  const short = (/** @type {string} */ name) => name === ownClient ? 'client' : clientName(name)
  return lazy('ol', { key: 'history', class: 'pg-history', same: `${stop.us} ${heartbeats} ${chosen} ${tape.now}` }, () =>
    [...tape.messages.values()].filter(m => m.sent_us <= stop.us && (heartbeats || !m.heartbeat)).slice(-listed).reverse().map(m =>
      h('li', { key: String(m.id) }, h('button', {
        class: familyOf(m), 'aria-pressed': String(m.id === chosen),
        onclick: (/** @type {MouseEvent} */ event) => view.choose({ message: m.id }, event.detail === 0),
      }, h('i', { class: m.reply ? 'back' : '' }), h('b', {}, m.label), h('span', {}, `${short(m.from)} → ${short(m.to)}`),
      h('small', {}, fateOf(m, stop).replace(/^took.*/, ''))))))
}
