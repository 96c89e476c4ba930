// The PG view's names for daemons, entries, times and operations.
import { clientName, printable } from '../shared/words.js'

/** the client that writes and reads for the student */
export const ownClient = 'client.operator'

/** @param {string} node */
export const nameOf = node => node === ownClient ? 'the client' : clientName(node)

/**
 * classes joins the names of CSS classes, leaving out those whose condition is false.
 * @param {(string | boolean | undefined)[]} names
 */
export const classes = (...names) => names.filter(Boolean).join(' ')

/**
 * @param {Envelope} m
 * @param {string} name
 */
export const fieldOf = (m, name) => m.fields?.find(field => field.name === name)?.value

/**
 * leaseOf returns the lease that a primary holds, or the older one that it is waiting for.
 * @param {Participant} osd
 * @param {number} us
 */
export function leaseOf({ lease_us: own = 0, older_lease_us: older = 0, lease_length_us: length = 1 }, us) {
  const isOlder = older > us
  const left = Math.max(0, (isOlder ? older : own) - us)
  return { isOlder, left, share: Math.min(1, left / length) }
}

/** @param {Entry} entry */
export const versionOf = entry => `${entry.epoch}'${entry.seq}`

/** @param {number} us */
export const preciseTime = us => `${(us / 1e6).toFixed(6)} s`

/**
 * countdown formats the time that is left, in a width that does not change.
 * @param {number} us
 */
export const countdown = us => `${(Math.ceil(us / 1e5) / 10).toFixed(1)} s`

/**
 * span formats a duration.
 * @param {number} us
 */
export function span(us) {
  if (us < 1000) return `${Math.round(us)} µs`
  if (us >= 1e6) return `${(us / 1e6).toFixed(1)} s`
  const digits = us < 1e4 ? 2 : 3
  return `${Number((us / 1000).toPrecision(digits))} ms`
}

/**
 * isBlocked returns the fault that blocks one direction of a link, if there is one.
 * @param {Snapshot} state
 * @param {string} from
 * @param {string} to
 */
export const isBlocked = (state, from, to) => state.blocked?.find(link => link.from === from && link.to === to)

/** @param {{from: string, to: string}} link */
export const wayOf = ({ from, to }) => `from ${nameOf(from)} to ${nameOf(to)}`

/**
 * reminder warns that a daemon has restarted behind a blocked link, where it may never finish peering.
 * @param {Step} step
 * @param {Snapshot} state
 */
export function reminder(step, state) {
  const link = step.do === 'start' && state.blocked?.find(l => l.release_on && [l.from, l.to].some(name => name === step.on))
  if (!link) return ''
  const remedy = link.held ? 'held. Release' : 'cut. Heal'
  return `The link ${wayOf(link)} is still ${remedy} it, or press play to go on without it.`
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

/**
 * shardOf names an OSD's shard, such as "shard 2", or "shard 3p" for parity. It returns '' if the OSD has none.
 * @param {Participant} osd
 * @param {number} k the number of data shards
 */
export function shardOf({ shard }, k) {
  if (!shard) return ''
  return shard > k ? `shard ${shard}p` : `shard ${shard}`
}

/**
 * roleOf says what a daemon is doing. In an erasure-coded PG, the other members are not replicas of the primary.
 * @param {Participant} node
 * @param {number} k
 */
export function roleOf({ process, role = '' }, k) {
  if (process !== 'runs') return process
  return k > 0 && role === 'replica' ? 'member' : role
}

/**
 * primaryOf returns the OSD that acts as the primary, if there is one that the monitors have not marked down.
 * @param {Snapshot} state
 */
export const primaryOf = state => state.osds.find(osd => osd.role === 'primary' && !osd.down)

/**
 * summary describes a daemon for a screen reader, and for its details.
 * @param {Participant} node
 * @param {number} k
 */
export function summary(node, k) {
  const { epoch, down, activated, state, phase } = node
  const parts = [
    roleOf(node, k),
    down && 'marked down',
    node.host && `on host ${node.host}`,
    shardOf(node, k),
    epoch && `epoch ${epoch}`,
    activated && `log last activated in epoch ${activated}`,
    state,
    phase && `peering phase: ${phase}`,
  ]
  return parts.filter(Boolean).join(', ')
}
