// The pictures of the stories about a replicated PG's logs: one write, and a failover.
import { h } from '../../shared/dom.js'
import { openedWrite } from './pgframe.js'
import { logs } from '../../pgview/pglogs.js'
import { chip, monitorColumn, part, triangle, valueChip } from './pgpicture.js'
import { fieldOf } from '../../pgview/pgwords.js'

const versions = h('p', { class: 'pg-note' },
  'An entry’s version is the epoch, which counts the changes to the cluster, and its place in the log.')

/** @param {import('../../pgview/pgview.js').View} view */
const logsPart = view => part('Each OSD’s log of writes', logs(view), versions)

/**
 * lateWrite compares the epoch of the message that was stuck with its receiver's.
 * @param {import('../pgmoment.js').Moment} m
 */
function lateWrite(m) {
  const [late] = m.sent('sub-write')
  return part('The late write is out of date', h('ol', { class: 'pg-changes' },
    h('li', { class: 'stuck' }, `${late.from} sent it in`, chip(`epoch ${fieldOf(late, "sender's epoch")} ✕`, 'error')),
    h('li', {}, `${late.to} is the primary in`, chip(`epoch ${m.osd(late.to).epoch} ✓`, 'good'))))
}

/** @type {import('./pgpicture.js').Picture} */
export const writePicture = {
  seats: triangle,
  look: (m, osd) => ({ holds: [valueChip(m, osd)] }),
  figure: (m, view) => [m.shows === 'frame' ? openedWrite(m.ever('write')[0]) : logsPart(view)],
}

/** @type {import('./pgpicture.js').Picture} */
export const failoverPicture = {
  ...writePicture,
  seats: m => {
    const [old, heir, witness] = m.cast
    return { [m.client]: [0.11, 0.16], [old]: [0.13, 0.78], [heir]: [0.54, 0.16], [witness]: [0.54, 0.78], ...monitorColumn(m) }
  },
  zones: m => [{ names: m.monitors, label: 'monitors' }],
  figure: (m, view) => m.shows === 'late write' ? [lateWrite(m), part('No log changes', logs(view))] : [logsPart(view)],
}
