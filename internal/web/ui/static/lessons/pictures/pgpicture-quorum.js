// The picture of the quorum: the monitors and their changes to the osdmap, above a client that does not need them.
import { h } from '../../shared/dom.js'
import { chip, headcount, part, requests, valueChip } from './pgpicture.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

/** @param {Moment} m */
const majorityOf = m => Math.floor(m.monitors.length / 2) + 1

/**
 * changes lists the first osdmap, and each OSD that the monitors have been asked to mark down since.
 * @param {Moment} m
 */
function changes(m) {
  const row = (/** @type {string} */ text, /** @type {number | undefined} */ epoch) =>
    h('li', { class: !epoch && 'stuck' }, text, epoch ? chip(`epoch ${epoch} ✓`, 'good') : chip('cannot commit', 'error'))
  const isReported = m.ever('failure report').length > 0
  const failures = m.cast.map((name, i) => {
    const committed = m.past.find(({ state }) => state.osds[i].down)
    return isReported && !m.runs(name) && row(`${name} is down`, committed?.state.epoch)
  })
  return h('ol', { class: 'pg-changes' }, row('All OSDs are up', m.start.epoch), ...failures)
}

/** This explains a rule, and is not part of the run, which has only one client. */
const clientsCompared = [
  part('A connected client', h('ol', { class: 'pg-changes' },
    h('li', {}, 'Ticket from the monitors', chip('has one ✓', 'good')),
    h('li', {}, 'Reads and writes', chip('served ✓', 'good')))),
  part('A new client with a key', h('ol', { class: 'pg-changes' },
    h('li', { class: 'stuck' }, 'Ticket from the monitors', chip('no quorum', 'error')),
    h('li', { class: 'stuck' }, 'Reads and writes', chip('would wait', 'error')))),
]

/** @type {import('./pgpicture.js').Picture} */
export const quorumPicture = {
  seats: ({ client, monitors, cast: [primary, second, third] }) => ({
    ...Object.fromEntries(monitors.map((name, i) => [name, [0.25 + 0.25 * i, 0.17]])),
    [client]: [0.1, 0.7],
    [primary]: [0.47, 0.7],
    [second]: [0.87, 0.49],
    [third]: [0.87, 0.84],
  }),
  zones: m => {
    const running = m.monitors.filter(name => m.runs(name)).length
    const label = `${running} of ${m.monitors.length} monitors`
    if (running < majorityOf(m)) return [{ names: m.monitors, label: `${label}: no quorum`, tone: 'error' }]
    return [{ names: m.monitors, label: `${label}: a majority`, tone: 'good' }]
  },
  look: (m, osd) => ({ holds: [!m.runs(osd.name) && !osd.down ? chip('osdmap: up', 'warning') : valueChip(m, osd)] }),
  figure: m => m.shows === 'new client' ? clientsCompared : [
    part('Changes to the osdmap',
      headcount(m.monitors.map(name => ({ name, works: m.runs(name) })), majorityOf(m),
        `a majority needs ${majorityOf(m)}`),
      changes(m)),
    part('The client’s requests', requests(m.operations)),
  ],
}
