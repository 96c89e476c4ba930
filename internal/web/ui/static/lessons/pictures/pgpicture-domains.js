// The picture of failure domains: the replicas of two objects in three racks.
import { chip, columns, domainsOf, headcount, part, requests } from './pgpicture.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

// The photo's pool has only one PG. The mail is the object that the story has chosen.
export const photo = { name: 'photo', pool: 'photos', object: 'photo', pg: '1.0', level: 'rack', tone: 'data' }

/** @param {Moment} m */
export const mailOf = ({ place: { pool, object, pg } }) => ({ name: 'mail', pool, object, pg, level: 'host', tone: 'other' })

/**
 * holdersOf returns the OSDs to which CRUSH assigns a PG while all of them are up.
 * @param {Moment} m
 * @param {{pg: string}} item
 */
export const holdersOf = (m, { pg }) => (m.start.up?.[pg] ?? []).map(name => m.osd(name))

/** @type {import('./pgpicture.js').Picture} */
export const domainsPicture = {
  seats: m => columns(m, 'rack'),
  zones: m => [
    ...domainsOf(m, 'rack').map(rack => ({ ...rack, shape: /** @type {const} */ ('cabinet') })),
    ...domainsOf(m, 'host').map(host => ({ ...host, shape: /** @type {const} */ ('shelf') })),
  ],
  look: (m, osd) => ({
    holds: [photo, mailOf(m)].map(({ name, pg, tone }) => {
      const replica = m.replicaOn(osd, pg)
      return replica && chip(`${name} ${m.valueWritten(replica)}`, tone)
    }),
  }),
  figure: m => [photo, mailOf(m)].map(item => {
    const operations = m.operations.filter(op => op.pg === item.pg)
    const members = holdersOf(m, item).map(({ name, rack }) => ({ name: `rack ${rack}`, works: m.runs(name) }))
    return operations.length > 0 && part(`${item.name}: one replica per ${item.level}`,
      headcount(members, m.shows === 'no rule' ? 0 : m.minSize, `needs ${m.minSize}`),
      requests(operations))
  }),
}
