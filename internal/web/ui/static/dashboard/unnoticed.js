// In a lab or the simulator, the headline knows of a failure before the cluster does, so it can disagree with the PGs' states.
import { count } from '../shared/words.js'

/**
 * unnoticedIn says which of some PGs are blocked although their state does not show it. It returns '' if none is.
 * @param {import('../shared/page.js').Page} page
 * @param {PG[]} pgs
 */
export function unnoticedIn(page, pgs) {
  const unnoticed = new Set(page.moment.frame.unnoticed)
  const blocked = pgs.filter(pg => unnoticed.has(pg.pg))
  if (blocked.length === 0) return ''
  const which = pgs.length === 1 ? 'this PG is' : count(blocked.length, 'more is', 'more are')
  return `That is the cluster’s own view. In truth, ${which} blocked.`
}
