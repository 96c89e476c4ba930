// Groups PG states into a few kinds for display. A PG has the first kind that matches.

/** @typedef {'inconsistent' | 'unknown' | 'inactive' | 'recovering' | 'degraded' | 'misplaced' | 'clean'} Kind */

/** @type {{kind: Kind, name: string, means: string}[]} */
export const kinds = [
  { kind: 'inconsistent', name: 'inconsistent', means: 'a copy is corrupt' },
  { kind: 'unknown', name: 'unknown', means: 'there is no current report from its primary' },
  { kind: 'inactive', name: 'blocked', means: 'clients are blocked' },
  { kind: 'recovering', name: 'recovering', means: 'a copy is being recovered' },
  { kind: 'degraded', name: 'degraded', means: 'a copy is missing' },
  { kind: 'misplaced', name: 'misplaced', means: 'all copies are present, and some are moving to other OSDs' },
  { kind: 'clean', name: 'clean', means: 'all copies are present' },
]

/** @type {Map<string, Kind>} */
const known = new Map()

/**
 * kindOf returns the kind of a state such as active+undersized+degraded.
 * @param {string} state
 * @returns {Kind}
 */
export function kindOf(state) {
  const kind = known.get(state) ?? judge(state.split('+'))
  known.set(state, kind)
  return kind
}

/**
 * @param {string[]} words
 * @returns {Kind}
 */
function judge(words) {
  const has = (/** @type {string[]} */ ...some) => some.some(word => words.includes(word))
  if (has('inconsistent')) return 'inconsistent'
  if (has('unknown', 'stale')) return 'unknown'
  if (!has('active') || has('laggy', 'wait')) return 'inactive'
  if (has('remapped') && !has('degraded', 'undersized')) return 'misplaced'
  if (has('recovering', 'backfilling')) return 'recovering'
  if (has('degraded', 'undersized', 'recovery_wait', 'backfill_wait')) return 'degraded'
  return 'clean'
}

/**
 * isCopying reports whether a PG in this state is copying objects between OSDs.
 * @param {string} state
 */
export const isCopying = state => kindOf(state) === 'recovering' || kindOf(state) === 'misplaced' && state.includes('backfilling')

/**
 * isActive reports whether a PG in this state has peered with enough OSDs, according to a current report.
 * @param {string} state
 */
export const isActive = state => state.split('+').includes('active') && kindOf(state) !== 'unknown'

/**
 * lacks reports whether an OSD in a PG's up or acting set may still be missing some of its data.
 * @param {PG} pg
 * @param {number} osd
 */
export const lacks = (pg, osd) => !pg.acting.includes(osd) || (isActive(pg.state) && (pg.lacking?.includes(osd) ?? false))

/**
 * knowsLacking reports whether it is known which of a PG's OSDs are missing data. Older monitors name none, so an absent
 * list means "none" only if the state agrees.
 * @param {PG} pg
 */
export function knowsLacking({ state, lacking }) {
  const mayLack = /recover|backfill/.test(state) || (state.includes('degraded') && !state.includes('undersized'))
  return isActive(state) && (lacking !== undefined || !mayLack)
}

/**
 * hasReported reports whether the monitor leader has heard from a PG's primary. Until then, the PG's counts are zero.
 * @param {PG} pg
 */
export const hasReported = pg => pg.reported_epoch > 0

/**
 * rank returns 0 for the worst kind.
 * @param {Kind} kind
 */
export const rank = kind => kinds.findIndex(k => k.kind === kind)

/**
 * tally counts PGs by kind.
 * @param {{state: string}[]} pgs
 */
export function tally(pgs) {
  /** @type {Record<Kind, number>} */
  const n = { inconsistent: 0, unknown: 0, inactive: 0, recovering: 0, degraded: 0, misplaced: 0, clean: 0 }
  for (const pg of pgs) n[kindOf(pg.state)]++
  return n
}
