// What the stories' pictures have in common. A picture says where the daemons sit on the stage and what they carry, and
// adds a figure beside it. All of that is computed from a Moment of the run, so it moves with the run's time.
import { h } from '../../shared/dom.js'
import { classes } from '../../pgview/pgwords.js'

/**
 * @typedef {import('../pgmoment.js').Moment} Moment
 * @typedef {import('../../shared/dom.js').Child} Child
 *
 * @typedef {object} Picture
 * @property {(m: Moment) => Seats} [seats] a daemon without a seat is left out, with its messages
 * @property {(m: Moment) => Child[]} [board] replaces the stage, for a picture without seats
 * @property {boolean} [isRecorded] whether it shows a recording, which has nothing to do with the run's messages
 * @property {(m: Moment, view: import('../../pgview/pgview.js').View) => Child[]} figure
 * @property {string} [carried] what the client holds until its first request
 * @property {(m: Moment) => Zone[]} [zones]
 * @property {(m: Moment, osd: Participant, view: import('../../pgview/pgview.js').View) => Look} [look]
 * @property {(m: Moment) => Flow[]} [flows]
 * @property {(message: Envelope, m: Moment) => boolean} [traffic] the messages that move during a time lapse
 *
 * Seats are positions by name, as shares of the stage's width and height.
 * @typedef {Record<string, number[]>} Seats
 *
 * Flow is an arrow that stands for all messages that copy one PG, and gives them its tone.
 * @typedef {{pg: string, from: string, to: string, tone: string, isOver: boolean}} Flow
 *
 * Zone is a frame around some daemons. A rack has the shape of a cabinet, and each host in it is a shelf.
 * @typedef {{names: string[], label: string, tone?: string, shape?: 'cabinet' | 'shelf'}} Zone
 *
 * Look is how an OSD is drawn.
 * @typedef {object} Look
 * @property {string} [role] replaces its role while it is running
 * @property {Child[]} [holds] what is shown with its name
 * @property {{share: number, tone: string}} [ring]
 */

/**
 * chip renders a short fact, such as a replica's value.
 * @param {string} text
 * @param {string} tone
 */
export const chip = (text, tone) => h('span', { class: `pg-chip tone-${tone}` }, text)

/**
 * part renders a part of a figure.
 * @param {string} title
 * @param {(Child | Child[])[]} content
 */
export const part = (title, ...content) => h('div', { class: 'pg-part' }, h('h2', {}, title), ...content)

/**
 * valueChip renders the value that an OSD has on its disk, and says so if a newer one has been acknowledged.
 * @param {Moment} m
 * @param {Participant} osd
 */
export function valueChip(m, osd) {
  const value = m.valueOn(osd)
  if (!value) return null
  const written = m.operations.filter(op => op.verb === 'write')
  const isOld = written.findLastIndex(op => op.value === value) < written.findLastIndex(op => op.done && !op.error)
  const text = `${m.object.object} = ${value}`
  return isOld ? chip(`${text}, old`, 'warning') : chip(text, 'data')
}

/**
 * requests lists the clients' reads and writes, with what has become of each.
 * @param {Operation[]} operations
 */
export function requests(operations) {
  return h('ul', { class: 'pg-requests' }, ...operations.map(({ verb, value = '', done, error }) => {
    const text = `${verb} ${value}`.trim()
    if (error) return h('li', {}, chip(`${text} failed`, 'error'))
    return h('li', {}, done ? chip(`${text} ✓`, 'good') : chip(`${text} waits…`, 'error'))
  }))
}

/**
 * headcount renders a slot for each member of a group, the working ones first, and a bracket over as many as it needs.
 * @param {{name: string, works: boolean}[]} members
 * @param {number} needed 0 leaves the bracket out
 * @param {string} rule the bracket's label
 * @param {string} [verb] what the members that count do, for a screen reader
 */
export function headcount(members, needed, rule, verb = 'are working') {
  const working = members.filter(member => member.works)
  const slots = [...working, ...members.filter(member => !member.works)].map(({ name, works }) =>
    h('span', { class: classes('pg-member', !works && 'absent') }, h('b', {}, works ? '✓' : '✕'), name))
  const bracket = needed > 0 && h('span', { class: 'pg-threshold', style: { gridColumn: `1 / span ${needed}` } }, rule)
  const label = [`${working.length} of ${members.length} ${verb}`, needed > 0 && rule].filter(Boolean).join('; ')
  const tone = working.length < needed ? 'warning' : 'good'
  return h('div', { class: `pg-headcount tone-${tone}`, role: 'img', 'aria-label': label }, bracket, ...slots)
}

/**
 * triangle seats the client beside the three OSDs of a PG.
 * @param {Moment} m
 * @returns {Seats}
 */
export const triangle = ({ client, cast: [primary, second, third] }) =>
  ({ [client]: [0.11, 0.48], [primary]: [0.51, 0.48], [second]: [0.86, 0.16], [third]: [0.86, 0.8] })

/**
 * monitorColumn seats the monitors at the right edge.
 * @param {Moment} m
 * @returns {Seats}
 */
export const monitorColumn = m => Object.fromEntries(m.monitors.map((name, i) => [name, [0.89, 0.24 + 0.27 * i]]))

/**
 * domainsOf groups the OSDs by their host or rack.
 * @param {Moment} m
 * @param {'host' | 'rack'} level
 * @returns {Zone[]}
 */
export function domainsOf({ state: { osds } }, level) {
  return [...new Set(osds.map(osd => osd[level]))].map(domain => {
    const members = osds.filter(osd => osd[level] === domain)
    const names = members.map(osd => osd.name)
    const isDead = members.every(osd => osd.process === 'dead')
    return isDead ? { names, label: `${level} ${domain} is off`, tone: 'error' } : { names, label: `${level} ${domain}` }
  })
}

/**
 * columns seats the client above three hosts or racks of two OSDs each.
 * @param {Moment} m
 * @param {'host' | 'rack'} level
 * @returns {Seats}
 */
export function columns(m, level) {
  const seats = { [m.client]: [0.335, 0.135] }
  domainsOf(m, level).forEach(({ names }, column) => {
    names.forEach((name, row) => { seats[name] = [0.17 + 0.33 * column, 0.42 + 0.38 * row] })
  })
  return seats
}
