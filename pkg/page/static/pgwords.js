// Says in words what has happened to the followed PG between two stops.
import { patience } from './pgtape.js'
import { clientName, list, printable, sentence } from './words.js'

/** @typedef {import('./pgview.js').View} View */

/** the client that writes and reads for the student */
export const ownClient = 'client.operator'

/** @param {string} node */
export const nameOf = node => node === ownClient ? 'the client' : clientName(node)

/** @param {Entry} entry */
export const versionOf = entry => `${entry.epoch}'${entry.seq}`

/** @param {number} us */
export const preciseTime = us => `${(us / 1e6).toFixed(6)} s`

/**
 * span formats a duration.
 * @param {number} us
 */
export function span(us) {
  if (us < 1000) return `${Math.round(us)} µs`
  return us < 1e6 ? `${+(us / 1000).toPrecision(us < 1e4 ? 2 : 3)} ms` : `${(us / 1e6).toFixed(1)} s`
}

/**
 * isBlocked returns the fault that blocks one direction of a link, if there is one.
 * @param {Snapshot} state
 * @param {string} from
 * @param {string} to
 */
export const isBlocked = (state, from, to) => state.blocked?.find(link => link.from === from && link.to === to)

/**
 * reminder warns that a daemon has restarted behind a blocked link, where it may never finish peering.
 * @param {Step} step
 * @param {Snapshot} state
 */
export function reminder(step, state) {
  const link = step.do === 'start' && state.blocked?.find(l => l.release_on && [l.from, l.to].some(name => name === step.on))
  if (!link) return ''
  const remedy = link.held ? 'held. Release' : 'cut. Heal'
  return `The link from ${nameOf(link.from)} to ${nameOf(link.to)} is still ${remedy} it, or press play to go on without it.`
}

/**
 * outcomeOf says how an operation is doing.
 * @param {Operation} op
 */
export function outcomeOf({ verb, object, value = '', done, error }) {
  const [name, text] = [printable(object), printable(value)]
  if (error) return `the ${verb} of ${name} has failed: ${error}`
  if (verb === 'write') return `the write of ${name} = ${text} is ${done ? 'acknowledged' : 'waiting for its reply'}`
  return done ? `the read returns ${name} = ${text}` : `the read of ${name} is waiting for its reply`
}

/** @type {WeakMap<object, {what: string, why: string}>} by the list of moving messages, which each move replaces */
const captions = new WeakMap()
let shown = { what: '', why: '' }

/**
 * caption says what has happened at the stop that is shown, and why. It stays while the view moves to the next stop.
 * @param {View} view
 */
export function caption(view) {
  if (view.phase < 1) return shown
  shown = captions.get(view.moving) ?? describe(view)
  captions.set(view.moving, shown)
  return shown
}

/** @param {View} view */
function describe({ from, to, moving }) {
  if (from === to) return { what: 'Write a value, or select a daemon to interfere with it.', why: 'Messages travel in slow motion, and idle time is skipped.' }
  if (to.idle) return { what: `Nothing has happened for ${span(patience)}, apart from heartbeats.`, why: 'It is your turn: write, read, or select a daemon.' }
  const ended = moving.filter(m => m.end_us && m.end_us <= to.us)
  const sent = moving.filter(m => m.sent_us > from.us)
  const changes = changesBetween(from.state, to.state)
  const traffic = [
    ...grouped(ended.filter(m => !m.lost), m => m.to, m => m.from).map(g => `${g.node} receives “${g.label}” from ${g.peers}`),
    ...grouped(ended.filter(m => m.lost), m => m.from, m => m.to).map(g => `“${g.label}” from ${g.node} to ${g.peers} is lost`),
    ...grouped(sent, m => m.from, m => m.to).map(g => `${g.node} sends “${g.label}” to ${g.peers}`),
  ]
  const winner = sent.find(m => m.type === 'pg activate')?.fields?.find(f => f.name === 'log ends at')?.value
  if (winner) changes.unshift({ what: `the log that ends at ${winner} wins` })
  const told = [...changes.map(c => c.what), ...traffic.slice(sent.length > 0 ? -1 : 0)]
  const why = changes.find(c => c.why)?.why ?? (sent[0] ?? ended[0])?.purpose ?? ''
  return { what: told.slice(0, 3).map(text => sentence(text)).join(' ') || 'Time passes.', why }
}

/**
 * grouped merges the messages of one kind that a node exchanges with several peers.
 * @param {Envelope[]} messages
 * @param {(m: Envelope) => string} nodeOf
 * @param {(m: Envelope) => string} peerOf
 */
function grouped(messages, nodeOf, peerOf) {
  const firsts = messages.filter(m => m === messages.find(o => nodeOf(o) === nodeOf(m) && o.label === m.label))
  return firsts.map(first => {
    const peers = messages.filter(m => nodeOf(m) === nodeOf(first) && m.label === first.label).map(m => nameOf(peerOf(m)))
    return { node: nameOf(nodeOf(first)), label: first.label, peers: list([...new Set(peers)]) }
  })
}

/** @typedef {{what: string, why?: string}} Change */

/**
 * changesBetween lists the differences between two states, the most important first.
 * @param {Snapshot} before
 * @param {Snapshot} after
 * @returns {Change[]}
 */
function changesBetween(before, after) {
  /** @type {Change[]} */
  const all = []
  for (const op of after.operations ?? []) {
    const was = before.operations?.find(o => o.number === op.number)
    if (op.done && !was?.done) all.push({ what: outcomeOf(op) })
    else if (!was) all.push({ what: `the client starts to ${op.verb} ${printable(op.object)}`, why: 'It computes the PG’s primary from its map, and connects to that OSD.' })
  }
  const old = (/** @type {Participant} */ node) => [...before.mons, ...before.osds].find(n => n.name === node.name) ?? node
  for (const node of [...after.mons, ...after.osds]) {
    if (node.process !== old(node).process) all.push(processChange(old(node), node))
  }
  for (const link of after.blocked ?? []) {
    if (isBlocked(before, link.from, link.to)) continue
    all.push({ what: `messages from ${nameOf(link.from)} to ${nameOf(link.to)} are ${link.held ? 'held' : 'blocked'}`,
      why: 'They wait in order, as they do in TCP when packets are lost. After 5 s, their connection is reset.' })
  }
  for (const link of before.blocked ?? []) {
    if (!isBlocked(after, link.from, link.to)) all.push({ what: `messages from ${nameOf(link.from)} to ${nameOf(link.to)} get through again` })
  }
  if (after.epoch !== before.epoch) {
    const marked = after.osds.filter(osd => osd.down !== old(osd).down).map(osd => `${osd.name} is ${osd.down ? 'down' : 'up'}`)
    all.push({ what: `the monitors commit map ${after.epoch}${marked.length > 0 ? `: ${list(marked)}` : ''}`,
      why: 'The monitors agree on each map through Raft, whose messages the simulator does not model.' })
  }
  for (const mon of after.mons) if (mon.role && !old(mon).role) all.push({ what: `${mon.name} is elected leader` })
  return [...all, ...after.osds.flatMap(osd => logChanges(old(osd), osd)), ...after.osds.flatMap(osd => roleChanges(old(osd), osd))]
}

/**
 * @param {Participant} before
 * @param {Participant} after
 * @returns {Change}
 */
function processChange(before, { name, process }) {
  if (process === 'dead') return { what: `${name} is dead`, why: 'Its disk keeps what was durable. The others do not know yet.' }
  if (process !== 'runs') return { what: `${name} is ${process}`, why: 'Its peers cannot tell that from a slow network.' }
  return { what: `${name} ${before.process === 'dead' ? 'restarts from its disk' : 'continues'}` }
}

/**
 * @param {Participant} before
 * @param {Participant} after
 * @returns {Change[]}
 */
function logChanges(before, after) {
  const { name, log = [] } = after
  const find = (/** @type {Entry[] | undefined} */ entries, /** @type {Entry} */ e) => entries?.find(o => o.epoch === e.epoch && o.seq === e.seq)
  const newest = Math.max(0, ...log.map(e => e.seq))
  const dropped = (before.log ?? []).filter(e => !find(log, e) && (e.state === 'divergent' || e.seq > newest || e.state === 'pending'))
  const changes = dropped.map(e => e.state === 'pending'
    ? { what: `${name} loses entry ${versionOf(e)}`, why: 'It was not durable yet.' }
    : { what: `${name} has dropped entry ${versionOf(e)}`, why: 'The log that has won does not have it, and no client was ever told that it succeeded.' })
  return [...changes, ...log.flatMap(e => {
    const [was, version] = [find(before.log, e)?.state, versionOf(e)]
    if (was === e.state) return []
    if (e.state === 'pending') return { what: `${name} appends entry ${version}` }
    if (e.state === 'divergent') return { what: `entry ${version} on ${name} is divergent`, why: 'Peering has chosen a log without this entry, so the OSD has to undo it.' }
    if (e.state === 'missing') return { what: `${name} has entry ${version}, but is missing its data`, why: 'Peering copies only the log. Recovery then copies the object.' }
    if (was === 'missing') return { what: `${name} is no longer missing ${printable(e.object)}` }
    return { what: `entry ${version} is durable on ${name}` }
  })]
}

/**
 * @param {Participant} before
 * @param {Participant} after
 * @returns {Change[]}
 */
function roleChanges(before, after) {
  const { name, epoch, role, state, older_lease_us: older } = after
  if (after.process === 'dead') return []
  if (role === 'primary' && before.role !== role) return [{ what: `${name} is the primary in its map ${epoch}` }]
  if (role === 'primary' && state !== before.state) {
    const why = older && state?.includes('wait') ? 'The old primary may still be serving reads, so the new one waits until that lease has expired.' : undefined
    return [{ what: `the PG is ${state} on ${name}`, why }]
  }
  return epoch && epoch !== before.epoch ? [{ what: `${name} now acts on map ${epoch}` }] : []
}

/**
 * summary describes a daemon for a screen reader, and for its details.
 * @param {Participant} node
 */
export function summary({ process, role, epoch, down, shard, state, phase }) {
  return [process === 'runs' ? role : process, down && 'marked down', shard && `shard ${shard}`, epoch && `epoch ${epoch}`, state,
    phase && `peering phase: ${phase}`].filter(Boolean).join(', ')
}
