// Finds out which OSDs have joined together, and where the PGs were before that.

/**
 * @typedef {import('./history.js').Moment} Moment
 *
 * Growth is an addition of OSDs.
 * @typedef {object} Growth
 * @property {number[]} added
 * @property {Record<string, number[]>} before each PG's OSDs before they joined
 * @property {number} time when the last one joined
 * @property {string} basis what else the placement depended on at the time
 */

/** OSDs that join within this many milliseconds of each other are always one addition. */
const together = 3000

/**
 * growthOf returns the addition of OSDs that explains the placement at the last moment, if there is one.
 * @param {Moment[]} moments at least two
 * @returns {Growth | undefined}
 */
export function growthOf(moments) {
  const [before, now] = moments.slice(-2)
  const known = new Set(osdsOf(before).map(osd => osd.id))
  const added = osdsOf(now).map(osd => osd.id).filter(id => !known.has(id))
  const { growth } = before
  if (known.size === 0 || added.length === 0) return growth && !hasFailed(before, now) ? ifUndisturbed(growth, now) : undefined
  if (growth && continues(growth, added, before, now)) {
    const all = [...new Set([...growth.added, ...added])].sort((a, b) => a - b)
    return ifUndisturbed({ ...growth, added: all, time: now.time }, now)
  }
  // The homes can be newer than the tree, so look for the last ones without the new OSDs.
  const earlier = moments.findLast(m => !Object.values(m.home).some(set => set.some(id => added.includes(id))))
  return earlier && { added, before: earlier.home, time: now.time, basis: basisOf(now, added) }
}

/** @param {Moment} moment */
const osdsOf = ({ frame }) => frame.tree?.nodes.filter(node => node.type === 'osd') ?? []

/**
 * hasFailed reports whether an OSD has gone down. From then on, PGs are unclean because of that, and not the join.
 * @param {Moment} before
 * @param {Moment} now
 */
function hasFailed(before, now) {
  const wereUp = new Set(osdsOf(before).filter(osd => osd.status === 'up').map(osd => osd.id))
  return osdsOf(now).some(osd => wereUp.has(osd.id) && osd.status !== 'up')
}

/**
 * continues reports whether further OSDs belong to the previous addition, however slowly they have started.
 * @param {Growth} growth
 * @param {number[]} added
 * @param {Moment} before
 * @param {Moment} now
 */
function continues(growth, added, before, now) {
  const isStarting = osdsOf(before).some(osd => growth.added.includes(osd.id) && osd.status !== 'up')
  const isStillMoving = before.tally.clean < before.pgs.length
  const isNew = (/** @type {number} */ id) => growth.added.includes(id) || added.includes(id)
  const newHosts = now.frame.tree?.nodes.filter(node => node.type === 'host' && node.children.every(isNew)) ?? []
  const sharesNewHost = newHosts.some(({ children }) =>
    growth.added.some(id => children.includes(id)) && added.some(id => children.includes(id)))
  return now.time - growth.time < together || isStarting || isStillMoving || sharesNewHost
}

/**
 * @param {Moment} moment
 * @param {number[]} added
 */
function basisOf(moment, added) {
  const weights = osdsOf(moment).filter(osd => !added.includes(osd.id)).map(osd => osd.crush_weight * osd.reweight)
  return [moment.pgs.length, moment.frame.balancer?.active ?? false, ...weights].join()
}

/**
 * ifUndisturbed returns an addition, unless something else has moved data since.
 * @param {Growth} growth
 * @param {Moment} now
 */
const ifUndisturbed = (growth, now) => growth.basis === basisOf(now, growth.added) ? growth : undefined
