// What moves when a host joins or is drained, computed from the replicas on the OSDs' disks.

/**
 * @typedef {import('./pgmoment.js').Moment} Moment
 *
 * Move is a replica that changes its OSD.
 * @typedef {object} Move
 * @property {string} pg
 * @property {number} objects in the PG
 * @property {string} from
 * @property {string} to
 * @property {number} share how much of it the new OSD has, from 0 to 1
 * @property {boolean} isOver whether the old OSD has deleted it
 */

/** @param {number[]} numbers */
const sum = numbers => numbers.reduce((a, b) => a + b, 0)

/**
 * objectsOn counts the objects that an OSD has of a PG.
 * @param {Snapshot} state
 * @param {string} name
 * @param {string} pg
 */
const objectsOn = ({ osds }, name, pg) =>
  osds.find(osd => osd.name === name)?.replicas?.find(replica => replica.pg === pg)?.objects ?? 0

/**
 * pgsOf returns the PGs that have objects. The story's client only overwrites objects, so their numbers never change.
 * @param {Moment} m
 */
export const pgsOf = ({ start }) => Object.entries(start.up ?? {})
  .map(([pg, osds]) => ({ pg, objects: objectsOn(start, osds[0], pg) }))
  .filter(({ objects }) => objects > 0)

/**
 * shareOn returns how much of a PG is on an OSD's disk, from 0 to 1.
 * @param {Snapshot} state
 * @param {string} name
 * @param {{pg: string, objects: number}} whole
 */
export const shareOn = (state, name, { pg, objects }) => objectsOn(state, name, pg) / objects

/**
 * holdersOf returns the OSDs that have all objects of a PG.
 * @param {Snapshot} state
 * @param {{pg: string, objects: number}} whole
 */
export const holdersOf = (state, whole) => state.osds.filter(osd => shareOn(state, osd.name, whole) === 1)

/**
 * hostsOf groups the OSDs by host.
 * @param {Snapshot} state
 */
export const hostsOf = ({ osds }) => [...new Set(osds.map(osd => osd.host ?? ''))]
  .map(host => ({ host, names: osds.filter(osd => osd.host === host).map(osd => osd.name) }))

/**
 * movesOf compares the placement with the one before the story's last step.
 * @param {Moment} m
 * @returns {Move[]}
 */
export function movesOf(m) {
  const { up } = m.beforeStep
  const hosts = hostsOf(m.state)
  const columns = hosts.flatMap(host => host.names)
  /** @type {(name: string, among: string[]) => boolean} */
  const sharesHost = (name, among) => hosts.some(({ names }) => names.includes(name) && names.some(n => among.includes(n)))
  return pgsOf(m).flatMap(whole => {
    const { pg } = whole
    const before = up?.[pg] ?? []
    const gone = columns.filter(name => before.includes(name) && !m.up(pg).includes(name))
    const added = columns.filter(name => !before.includes(name) && m.up(pg).includes(name))
    // A replica that stays on its host is paired with its successor there. The others are paired in the order of the
    // picture's columns, so that their arrows rarely overlap.
    const leaving = gone.filter(name => !sharesHost(name, added))
    return added.flatMap(to => {
      const from = gone.find(name => sharesHost(name, [to])) ?? leaving.shift()
      return from ? { ...whole, from, to, share: shareOn(m.state, to, whole), isOver: objectsOn(m.state, from, pg) === 0 } : []
    })
  })
}

/**
 * byModulo places an object on OSD number hash mod N and the ones after it. The OSDs are numbered across the hosts, so
 * that this also puts each replica on another host.
 * @param {Snapshot} state
 * @param {Explanation} place
 */
function byModulo(state, { hash, up }) {
  const hosts = hostsOf(state)
  const names = hosts[0].names.flatMap((_, i) => hosts.map(host => host.names[i]))
  return up.osds.map((_, i) => names[(hash + i) % names.length])
}

/**
 * costsOf counts the replicas of objects that move between the story's start and a later state. As in "zeph host wait",
 * the least possible is what any algorithm would have to move to fill the OSDs in the same proportions.
 * @param {Moment} m
 * @param {Snapshot} after
 */
export function costsOf(m, after) {
  const { start, places } = m
  const gains = after.osds.map(({ name }) => pgsOf(m).map(({ pg }) => objectsOn(after, name, pg) - objectsOn(start, name, pg)))
  const movedByModulo = (/** @type {Explanation} */ place) =>
    byModulo(after, place).filter(name => !byModulo(start, place).includes(name)).length
  return {
    all: sum(places.map(place => place.up.osds.length)),
    least: sum(gains.map(ofOSD => Math.max(0, sum(ofOSD)))),
    crush: sum(gains.flat().filter(gain => gain > 0)),
    modulo: sum(places.map(movedByModulo)),
  }
}
