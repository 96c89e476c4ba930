// The box beside the PG view: the selected daemon with its actions, or the selected message, and the messages so far.
import { h, lazy } from '../shared/dom.js'
import { routineLine } from './pgcaption.js'
import { familyOf } from './pgstage.js'
import { hasEnded, kindOf } from './pgtape.js'
import { classes, isBlocked, nameOf, outcomeOf, ownClient, preciseTime, span, summary, wayOf } from './pgwords.js'
import { clientName, printable, sentence } from '../shared/words.js'

/** @typedef {import('./pgview.js').View} View */

const listed = 160 // the most messages in the list, including the folded ones

/** @param {View} view */
export function side(view) {
  return [
    h('div', { key: 'details', class: 'pg-details' }, ...details(view)),
    h('div', { key: 'title', class: 'pg-heading pg-title' },
      h('h2', {}, 'Messages'),
      !view.teller && h('button', { id: 'pg-link', class: 'plain', onclick: () => view.copyLink() }, 'Copy link')),
    history(view),
  ]
}

/** @param {View} view */
function details(view) {
  const { chosen, tape, teller } = view
  if (chosen?.node) return ofNode(view, chosen.node)
  const message = tape.messages.get(chosen?.message ?? 0)
  if (message) return ofMessage(view, message)
  if (teller) return [h('p', {}, 'Select a message to see what is in it.'), keys({ '←': 'back', '→': 'continue' })]
  return [
    h('h2', {}, 'Select a daemon or a message'),
    h('p', {}, 'A daemon can be killed or paused, and its links held or cut. A message says what it is for.'),
    h('p', {}, 'Each row of boxes is an OSD’s log of writes. The ring is the primary’s lease: how long it may still ' +
      'serve without hearing from the others.'),
    keys({ '← →': 'step', Space: 'play', W: 'write', R: 'read', F: 'routine', H: 'heartbeats' }),
  ]
}

/** @param {Record<string, string>} effects by key */
const keys = effects => h('p', { class: 'pg-keys' },
  ...Object.entries(effects).map(([key, effect]) => h('span', {}, h('kbd', {}, key), ` ${effect}`)))

/**
 * @param {View} view
 * @param {string} title
 */
function heading(view, title) {
  const onclick = (/** @type {MouseEvent} */ event) => view.choose(null, event.detail === 0)
  return h('div', { key: 'heading', class: 'pg-heading' },
    h('h2', {}, title),
    h('button', { class: 'plain', 'aria-label': 'deselect', onclick }, '✕'))
}

/**
 * button renders an action. Its key stays when its label changes, so that it keeps the keyboard focus.
 * @param {View} view
 * @param {string} key
 * @param {string} label
 * @param {Step} step
 * @param {import('../shared/dom.js').Props} [props]
 */
const button = (view, key, label, step, props = {}) =>
  h('button', { key, 'data-action': key, onclick: () => view.act(step), ...props }, label)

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
  const lines = node ? [summary(node, view.tape.k)] : (state.operations ?? []).filter(op => op.client === name).slice(-3).map(outcomeOf)
  const description = [heading(view, node ? name : 'The client'), ...lines.map(line => h('p', {}, sentence(line)))]
  if (view.teller) return [...description, h('p', {}, 'You get the controls after the story, or if you skip it.')]
  const links = peers.map(peer => h('li', { key: peer }, h('span', {}, `to ${nameOf(peer)}`), ...linkButtons(view, name, peer)))
  return [
    ...description,
    node && h('div', { key: 'process', class: 'pg-actions' }, ...processButtons(view, node)),
    h('ul', { key: 'links', class: 'pg-links', 'aria-label': 'its links' }, ...links),
  ]
}

/**
 * @param {View} view
 * @param {Participant} daemon
 */
function processButtons(view, { name: on, process }) {
  if (process === 'dead') return [button(view, 'life', 'Restart', { do: 'start', on })]
  const title = 'Like Kill, but its peers notice only through missing heartbeats'
  return [
    button(view, 'life', 'Kill', { do: 'kill', on }),
    process === 'runs'
      ? button(view, 'pause', 'Pause', { do: 'pause', on })
      : button(view, 'pause', 'Resume', { do: 'resume', on }),
    button(view, 'power', 'Cut power', { do: 'kill', on, power: true }, { title }),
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
  const out = isBlocked(view.stop.state, from, to)
  const way = wayOf({ from, to })
  if (out && !out.release_on) return [h('small', {}, 'blocked by a random fault')]
  if (out) {
    const [verb, label] = out.held ? ['hold', 'Release'] : ['cut', 'Heal']
    const step = { do: 'release', on: out.release_on, from: out.release_from }
    return [button(view, `${verb} ${to}`, label, step, { class: 'pg-undo', 'aria-label': `${label} the link ${way}` })]
  }
  const sides = { on: selectorOf(from), from: selectorOf(to) }
  const hold = button(view, `hold ${to}`, 'Hold', { do: 'hold', ...sides },
    { 'aria-label': `Hold the messages ${way}`, title: 'Stall this direction' })
  const cut = button(view, `cut ${to}`, 'Cut', { do: 'cut', ...sides },
    { 'aria-label': `Cut the link ${way}`, title: 'Stall both directions' })
  const hasClient = from === ownClient || to === ownClient // a cut step never selects the client
  const canCut = !hasClient && !isBlocked(view.stop.state, to, from)
  return [hold, canCut ? cut : h('i')]
}

/**
 * fateOf says what has become of a message at a time.
 * @param {Envelope} m
 * @param {import('./pgtape.js').Stop} stop
 */
function fateOf(m, { us, state }) {
  if (m.sent_us > us) return 'not sent yet'
  if (hasEnded(m, us)) return m.lost ? 'lost' : `took ${span(Number(m.end_us) - m.sent_us)}`
  return isBlocked(state, m.from, m.to) ? 'held' : 'in flight'
}

/**
 * @param {View} view
 * @param {Envelope} m
 */
function ofMessage(view, m) {
  const { state } = view.stop
  const shown = [ownClient, ...[...state.osds, ...state.mons].map(node => node.name)]
  const fields = [
    ...m.fields ?? [],
    { name: 'type', value: m.reply ? `${m.type} (reply)` : m.type },
    { name: 'sent at', value: preciseTime(m.sent_us) },
  ]
  const rule = h('a', { href: `rules.html#${m.rule}`, target: '_blank' }, `Rule ${m.rule}`)
  return [
    heading(view, `“${m.label}”`),
    h('p', {}, `From ${nameOf(m.from)} to ${nameOf(m.to)}; ${fateOf(m, view.stop)}.`),
    h('p', { class: 'pg-purpose' }, `${m.purpose} `, rule),
    h('dl', {}, ...fields.flatMap(f => [h('dt', {}, f.name), h('dd', {}, printable(f.value))])),
    !view.teller && h('ul', { key: 'links', class: 'pg-links' }, h('li', {},
      h('button', { onclick: () => view.seek(m.sent_us) }, 'Go there'), h('span', {}),
      ...shown.includes(m.from) && shown.includes(m.to) ? linkButtons(view, m.from, m.to) : [])),
  ]
}

/**
 * history lists the messages that have been sent up to the stop that is shown, newest first.
 * @param {View} view
 */
function history(view) {
  const { stop, filter, tape, chosen, teller } = view
  const same = JSON.stringify([stop.us, filter, chosen, tape.now, teller?.at])
  return lazy('ol', { key: 'history', class: 'pg-history', same }, () => {
    const isListed = (/** @type {Envelope} */ m) => filter.heartbeat || !m.heartbeat || teller?.isAbout(m)
    const sent = [...tape.messages.values()].filter(m => m.sent_us <= stop.us && isListed(m))
    const isFolded = (/** @type {Envelope} */ m) => !filter[kindOf(m)] && !teller?.isAbout(m)
    const rows = runsOf(sent.slice(-listed), isFolded)
    return rows.reverse().map(run => isFolded(run[0]) ? foldedRow(view, run) : row(view, run[0]))
  })
}

/**
 * runsOf joins the folded messages that follow each other. Each other message is a run of its own.
 * @param {Envelope[]} messages
 * @param {(m: Envelope) => boolean} isFolded
 */
function runsOf(messages, isFolded) {
  /** @type {Envelope[][]} */
  const runs = []
  for (const m of messages) {
    const run = runs.at(-1)
    if (run && isFolded(run[0]) && isFolded(m)) run.push(m)
    else runs.push([m])
  }
  return runs
}

/**
 * @param {View} view
 * @param {Envelope[]} run
 */
function foldedRow(view, run) {
  const line = routineLine(run)
  return h('li', { key: `from ${run[0].id}` },
    h('details', {},
      h('summary', { title: line }, h('span', {}, line), h('small', {}, String(run.length))),
      h('ol', {}, ...run.toReversed().map(m => row(view, m)))))
}

/**
 * @param {View} view
 * @param {Envelope} m
 */
function row(view, m) {
  const short = (/** @type {string} */ name) => name === ownClient ? 'client' : clientName(name)
  const hasArrived = hasEnded(m, view.stop.us) && !m.lost
  const props = {
    class: classes(familyOf(m), view.teller?.isAbout(m) && 'told'),
    'aria-pressed': String(m.id === view.chosen?.message),
    onclick: (/** @type {MouseEvent} */ event) => view.choose({ message: m.id }, event.detail === 0),
  }
  return h('li', { key: String(m.id) },
    h('button', props,
      h('i', { class: m.reply && 'back' }),
      h('b', {}, m.label),
      h('span', {}, `${short(m.from)} → ${short(m.to)}`),
      h('small', {}, hasArrived ? '' : fateOf(m, view.stop))))
}
