// In a lab or the simulator, the headline knows of a failure before the cluster does, so it can disagree with the PGs' states.
import { stateOf } from './card.js'
import { kindOf } from '../shared/states.js'
import { count } from '../shared/words.js'

/**
 * unnoticedIn says which of some PGs are blocked although their state does not show it. It returns '' if none is.
 * @param {import('../shared/page.js').Page} page
 * @param {PG[]} pgs
 */
export function unnoticedIn(page, pgs) {
  const { daemons, tree, status } = page.moment.frame
  if (!daemons || !tree || !status) return ''
  const failed = tree.nodes.filter(node => {
    if (node.type !== 'osd') return false
    const { look, tag } = stateOf(page, node)
    return look === 'dead' || tag === 'stuck disk'
  })
  const blocked = pgs.filter(pg => kindOf(pg.state) !== 'inactive' && failed.some(osd => pg.acting.includes(osd.id)))
  if (blocked.length === 0) return ''
  const which = pgs.length === 1 ? 'this PG is' : count(blocked.length, 'more is', 'more are')
  return `That is the cluster’s own view. In truth, ${which} blocked.`
}
