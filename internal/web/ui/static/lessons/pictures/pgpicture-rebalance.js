// The picture of rebalancing: a row for each PG and a column for each OSD, with an arrow for each replica that moves.
import { h } from '../../shared/dom.js'
import { lanes } from './pglanes.js'
import { costsOf, holdersOf, hostsOf, movesOf, pgsOf, shareOn } from '../pgmoves.js'
import { part } from './pgpicture.js'
import { classes } from '../../pgview/pgwords.js'

/**
 * @typedef {import('../pgmoment.js').Moment} Moment
 * @typedef {import('../pgmoves.js').Move} Move
 */

/** the host that joins, with the names that its OSDs will get */
export const newcomer = { host: 'h3', names: ['osd.6', 'osd.7'] }

/** Blocks of commands from the README. A test compares them. */
const commands = {
  'Start a cluster': [
    'scripts/up.sh',
    'zeph_dir=$PWD; zeph() { "$zeph_dir/scripts/zeph.sh" "$@"; }',
  ],
  'Put and get': ['zeph pool create demo', 'zeph put demo/docs/ docs', 'zeph get -r demo/docs/ ~/docs-copy', 'zeph status'],
  'Add a host': ['docker compose --profile h4 up -d', 'zeph host wait h4'],
  'Drain and remove it': [
    'zeph host drain h4',
    'docker compose stop h4-osd-40 h4-osd-41',
    'zeph host rm h4 --yes',
    'scripts/erase-h4.sh',
  ],
  'Delete the cluster': ['docker compose --profile demo --profile h4 down -v && rm -f zeph.yaml'],
}

const acknowledged = { glyph: '•', name: 'acknowledged', tone: 'good' }

/** @param {number} share */
export const percent = share => `${Math.round(100 * share)}%`

/** @param {Moment} m */
const isDraining = m => m.beforeStep.osds.length > m.start.osds.length

/**
 * joinCosts returns what the host's arrival has moved.
 * @param {Moment} m
 */
export const joinCosts = m => costsOf(m, isDraining(m) ? m.beforeStep : m.state)

/**
 * firstCopied returns the move whose new replica was complete first, of those that are the only one of their PG.
 * @param {Moment} m
 */
export function firstCopied(m) {
  const moves = movesOf(m)
  const simple = moves.filter(move => moves.every(other => other === move || other.pg !== move.pg))
  for (const { state } of m.past) {
    const copied = simple.find(move => shareOn(state, move.to, move) === 1)
    if (copied) return copied
  }
  return undefined
}

/**
 * sideMoves returns the moves of the join that lead from one old OSD to another.
 * @param {Moment} m
 */
export const sideMoves = m => movesOf(m).filter(move => !newcomer.names.includes(move.to))

/**
 * fillOf returns how many PGs each OSD held after the join. The drain must have started.
 * @param {Moment} m
 */
export const fillOf = m => m.beforeStep.osds
  .map(({ name }) => ({ name, pgs: pgsOf(m).filter(whole => shareOn(m.beforeStep, name, whole) === 1).length }))

/**
 * focusOf returns the PGs that the chapter is about, if it singles any out.
 * @param {Moment} m
 */
function focusOf(m) {
  if (m.shows === 'cost') return sideMoves(m).map(move => move.pg)
  const move = m.shows === 'one PG' && firstCopied(m)
  return move ? [move.pg] : []
}

/**
 * standingOf describes the new host in its heading.
 * @param {Moment} m
 */
function standingOf(m) {
  if (m.state.osds.length === m.start.osds.length) return { text: 'will join', tone: 'planned' }
  if (m.shows === 'if it died') return { text: 'if it died', tone: 'error' }
  if (!isDraining(m)) return { text: 'new', tone: 'good' }
  return { text: newcomer.names.some(name => m.osd(name).replicas) ? 'draining' : 'empty', tone: 'warning' }
}

/**
 * cell renders what an OSD has of a PG.
 * @param {string} name
 * @param {number} share
 * @param {Move[]} moves of the PG
 */
function cell(name, share, moves) {
  if (moves.some(move => move.to === name)) return replica('new', share)
  if (moves.some(move => move.from === name)) return replica(share > 0 ? 'old' : 'deleted', share)
  return share > 0 ? replica('stays', share) : h('i')
}

/**
 * @param {string} kind
 * @param {number} share
 */
const replica = (kind, share) =>
  h('i', { class: `pg-replica is-${kind}`, style: { backgroundSize: `${percent(share)} 100%` } }, kind === 'lost' && '✕')

/**
 * arrow renders a move.
 * @param {Move} move
 * @param {string[]} columns
 */
function arrow({ from, to, isOver }, columns) {
  const [a, b] = [columns.indexOf(from), columns.indexOf(to)]
  const style = { left: `${100 * (Math.min(a, b) + 0.5) / columns.length}%`, width: `${100 * Math.abs(a - b) / columns.length}%` }
  return h('span', { class: classes('pg-move', b < a && 'leftward', isOver && 'over'), style })
}

/**
 * @param {Moment} m
 * @param {{pg: string, objects: number}} whole
 * @param {{columns: string[], moves: Move[], focus: string[], written?: string}} table
 */
function row(m, whole, { columns, moves, focus, written }) {
  const { pg } = whole
  const own = moves.filter(move => move.pg === pg)
  const holders = holdersOf(m.state, whole).map(osd => osd.name)
  const lost = m.shows === 'if it died' ? holders.filter(name => newcomer.names.includes(name)) : []
  const complete = holders.length - lost.length
  const tone = ['error', 'plain', 'good'][1 + Math.sign(complete - m.up(pg).length)]
  const label = [
    `PG ${pg}: ${complete} complete replicas`,
    ...own.map(({ from, to, share, isOver }) => `${from} to ${to}, ${percent(share)} copied, old one ${isOver ? 'deleted' : 'kept'}`),
  ].join('; ')
  return h('div', { class: classes('pg-row', focus.includes(pg) && 'told'), role: 'img', 'aria-label': label },
    h('span', { class: pg === written && 'pg-written' }, `PG ${pg}`),
    h('div', {},
      ...columns.map(name => lost.includes(name) ? replica('lost', 0) : cell(name, shareOn(m.state, name, whole), own)),
      ...own.map(move => arrow(move, columns))),
    h('b', { class: `tone-${tone}` }, String(complete)))
}

/** @param {Moment} m */
function table(m) {
  const hosts = [...hostsOf(m.start), newcomer]
  const columns = hosts.flatMap(host => host.names)
  const moves = m.shows === 'if it died' ? [] : movesOf(m)
  const focus = focusOf(m)
  const written = m.shows in figures ? undefined : m.ever('write').at(-1)?.pg
  const frames = hosts.map(({ host, names }) => {
    const { text, tone } = host === newcomer.host ? standingOf(m) : { text: '', tone: 'plain' }
    return h('div', { class: `tone-${tone}` }, h('b', {}, `host ${host}`), h('em', {}, text), ...names.map(name => h('small', {}, name)))
  })
  const key = (/** @type {string} */ kind, /** @type {number} */ share, /** @type {string} */ text) =>
    h('span', {}, replica(kind, share), text)
  return [
    h('div', { class: 'pg-table' },
      h('div', { class: 'pg-hosts' }, ...frames),
      h('small', { class: 'pg-tally' }, 'complete replicas'),
      ...pgsOf(m).map(whole => row(m, whole, { columns, moves, focus, written }))),
    h('p', { class: 'pg-key', 'aria-hidden': 'true' },
      written && h('span', {}, h('span', { class: 'pg-written' }, 'PG'), 'latest write'),
      key('stays', 1, 'replica'),
      moves.length > 0 && [key('old', 1, 'old'), key('deleted', 0, 'deleted'), key('new', 0, 'new, empty'), key('new', 1, 'copied')],
      m.shows === 'if it died' && key('lost', 0, 'would be missing')),
  ]
}

/** @param {Moment} m */
function comparison(m) {
  const { all, least, crush, modulo } = joinCosts(m)
  const bar = (/** @type {string} */ label, /** @type {number} */ moved, /** @type {string} */ tone) =>
    h('li', { class: `tone-${tone}` },
      h('span', {}, label),
      h('b', { style: { backgroundSize: `${percent(moved / all)} 100%` } }, percent(moved / all), h('small', {}, `${moved} of ${all}`)))
  return part(`Data moved when ${newcomer.host} joined`,
    h('ul', { class: 'pg-costs' },
      bar('least possible', least, 'plain'),
      bar('CRUSH, this run', crush, 'good'),
      m.shows === 'modulo' && bar('hash mod N', modulo, 'error')),
    h('p', { class: 'pg-note' }, `Counted over the replicas of this run’s ${m.places.length} objects.`))
}

/** @param {Moment} m */
function fill(m) {
  const osds = fillOf(m)
  const most = Math.max(...osds.map(osd => osd.pgs))
  const mean = osds.reduce((sum, osd) => sum + osd.pgs, 0) / osds.length
  const bars = osds.map(({ name, pgs }) => h('li', { class: newcomer.names.includes(name) ? 'tone-good' : 'tone-plain' },
    h('b', { style: { backgroundSize: `100% ${percent(pgs / most)}` } }, String(pgs)),
    h('small', {}, name)))
  return part(`PGs per OSD with ${newcomer.host}, by CRUSH alone`,
    h('ul', { class: 'pg-fill' }, ...bars),
    h('p', { class: 'pg-note' }, `An even share would be ${Number(mean.toFixed(1))} each.`))
}

/** @type {WeakMap<Snapshot, number>} the results of fewestIn, which each frame needs for the whole past */
const fewest = new WeakMap()

/**
 * fewestIn returns the lowest number of complete replicas that any PG has.
 * @param {Moment} m
 * @param {Snapshot} state
 */
function fewestIn(m, state) {
  const n = fewest.get(state) ?? Math.min(...pgsOf(m).map(whole => holdersOf(state, whole).length))
  fewest.set(state, n)
  return n
}

/** @param {Moment} m */
function timeline(m) {
  const acks = m.ever('ack').filter(ack => m.hasArrived(ack))
  const size = m.places[0].up.osds.length
  const isSettled = (/** @type {Snapshot} */ { osds, up }) =>
    osds.every(({ name, replicas = [] }) => replicas.every(({ pg }) => up?.[pg].includes(name)))
  const safety = (/** @type {Snapshot} */ state) =>
    ({ text: String(fewestIn(m, state)), tone: fewestIn(m, state) < size ? 'error' : 'good' })
  return lanes({ start: 0, length: Math.max(10e6, 1.04 * m.us), now: m.us }, [
    { label: 'Rebalancing', bands: m.bands(state => isSettled(state) ? undefined : { text: 'data moves', tone: 'warning' }) },
    { label: `The client’s writes: ${acks.length} so far`, marks: acks.map(ack => ({ us: Number(ack.end_us), sign: acknowledged })) },
    { label: 'Fewest complete replicas of any PG', bands: m.bands(safety) },
  ])
}

/**
 * contrast compares a host's death, which does not happen in this run, with its drain.
 * @param {Moment} m
 */
function contrast(m) {
  const pgs = pgsOf(m)
  const full = isDraining(m) ? m.beforeStep : m.state
  const exposed = pgs.filter(whole => holdersOf(full, whole).some(osd => osd.host === newcomer.host))
  const short = pgs.filter(whole => m.past.some(({ state }) => holdersOf(state, whole).length < m.up(whole.pg).length))
  const bar = (/** @type {string} */ label, /** @type {number} */ n) =>
    h('li', { class: n > 0 ? 'tone-error' : 'tone-good' },
      h('span', {}, label),
      h('b', { style: { backgroundSize: `${percent(n / pgs.length)} 100%` } }, `${n} of ${pgs.length}`))
  return part('PGs that are short of a replica',
    h('ul', { class: 'pg-costs' },
      bar(`if ${newcomer.host} died (lesson 4)`, exposed.length),
      isDraining(m) && bar('during the drain', short.length)))
}

/** @param {string[]} lines */
const block = lines => h('pre', {}, ...lines.map(line => h('code', {}, line)))

const commandList = () => [
  part('On real containers, in a clone of Zeph',
    h('dl', { class: 'pg-commands' },
      ...Object.entries(commands).flatMap(([title, lines]) => [h('dt', {}, title), h('dd', {}, block(lines))]))),
]

/** @type {Record<string, (m: Moment) => import('../../shared/dom.js').Child>} the figures that replace the timeline */
const figures = { cost: comparison, modulo: comparison, commands: comparison, 'if it died': contrast, contrast }

/** @type {import('./pgpicture.js').Picture} */
export const rebalancePicture = {
  board: m => m.shows === 'commands' ? commandList() : table(m),
  figure: m => [m.shows === 'commands' && fill(m), (figures[m.shows] ?? timeline)(m)],
}
