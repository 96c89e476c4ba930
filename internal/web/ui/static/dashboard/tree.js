// Translates between the buckets of the CRUSH tree and lists of daemons.
import { list } from '../shared/words.js'

/**
 * osdsBelow returns the OSDs in a bucket.
 * @param {TreeNode[]} nodes the whole tree, depth first
 * @param {TreeNode} bucket
 */
export function osdsBelow(nodes, bucket) {
  const rest = nodes.slice(nodes.indexOf(bucket) + 1)
  const end = rest.findIndex(node => node.depth <= bucket.depth)
  return rest.slice(0, end < 0 ? rest.length : end).filter(node => node.type === 'osd')
}

/**
 * targetOf names one side of a fault.
 * @param {TreeNode[]} nodes
 * @param {string[]} side
 * @returns {import('./faults.js').Target}
 */
export function targetOf(nodes, side) {
  const zone = nodes.find(n => n.type === 'zone' && isSiteOf(side, osdsBelow(nodes, n).map(osd => osd.name)))
  const bucket = zone ?? (side.length > 1 && ['host', 'rack'].flatMap(type => nodes.filter(n => n.type === type))
    .find(n => isSameSet(side, osdsBelow(nodes, n).map(osd => osd.name))))
  const name = bucket ? `${bucket.type} ${bucket.name}` : list(side)
  const hasClients = side.some(node => node.startsWith('client.')) // a step can only name them all
  const daemons = [...side.filter(node => !node.startsWith('client.')), ...(hasClients ? ['clients'] : [])]
  return { name, daemons, site: Boolean(zone) }
}

/**
 * @param {string[]} a
 * @param {string[]} b
 */
export const isSameSet = (a, b) => a.length === b.length && a.every(name => b.includes(name))

/**
 * isSiteOf reports whether one side of a partition consists of the given OSDs plus monitors or clients.
 * @param {string[]} side
 * @param {string[]} osds
 */
const isSiteOf = (side, osds) => side.length > osds.length && isSameSet(side.filter(name => name.startsWith('osd.')), osds)
