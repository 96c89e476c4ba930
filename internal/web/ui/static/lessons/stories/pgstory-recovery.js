// The story of recovery: an OSD dies, and after a delay, many OSDs rebuild its replicas at once.
import { colors, recoveryPicture, repairs } from '../pictures/pgpicture-recovery.js'
import { span } from '../../pgview/pgwords.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

/** @param {Moment} m */
const copying = m => repairs(m).filter(({ from, share }) => from && share < 1)

/** @param {Moment} m */
const progress = m => repairs(m).reduce((sum, { share }) => sum + share, 0) / repairs(m).length

/** @param {(string | undefined)[]} names */
const distinct = names => new Set(names).size

/** @param {Moment} m */
function copyingTime(m) {
  const pushes = m.arrived('push', 'bundle')
  return Math.max(...pushes.map(push => Number(push.end_us))) - pushes[0].sent_us
}

/**
 * choose picks the OSD whose replicas would go to the most others. With so few PGs, that number varies a lot.
 * @param {import('../../pgview/pgtape.js').Recording} tape
 */
async function choose({ last, page }) {
  let best = { victim: '', heirs: -1 }
  for (const { name, replicas = [] } of last.state.osds) {
    if (replicas.length > colors) continue
    const preview = await page.source.preview?.({ do: 'out', on: name })
    const heirs = preview?.changes?.filter(change => change.gains > 0).length ?? 0
    if (heirs > best.heirs) best = { victim: name, heirs }
  }
  return { victim: best.victim }
}

/** @type {import('../pgteller.js').Story} */
export const recovery = {
  name: 'lose-an-osd',
  picture: recoveryPicture,
  choose,
  prediction: {
    question: 'If it stays dead, where will its replicas be rebuilt?',
    options: ['All on the emptiest OSD', 'On many different OSDs', 'Nowhere, until someone replaces the disk'],
    right: 1,
  },
  chapters: [
    {
      title: 'Every OSD holds many PGs',
      lingers: () => 1e6,
      text: m => `Each small square is a [[replica]] of a [[PG]]. The ${repairs(m).length} PGs on ${m.victim} are in color, ` +
        'so that you can find their other two replicas.',
    },
    {
      title: 'An OSD dies',
      steps: m => [{ do: 'kill', on: m.victim }],
      until: m => m.isDown(m.victim),
      lingers: () => 1e6,
      text: m => `${m.victim} is dead, and marked down. Its ${repairs(m).length} PGs are [[degraded]]: they can serve ` +
        'clients, but have only two replicas left.',
      prediction: 'asks',
    },
    {
      title: 'The cluster waits',
      lingers: () => 3.5e6,
      lapse: 2000,
      text: () => 'Nothing is copied yet. Most OSDs that go down are only restarting, and copying a whole disk is ' +
        'expensive. This cluster waits five seconds; by default, Zeph waits one minute, and Ceph ten.',
    },
    {
      title: 'Each PG gets a new home',
      until: m => m.osd(m.victim).out === true,
      lapse: 600,
      text: m => `The monitors give up, and mark ${m.victim} [[out]]. [[CRUSH]] picks a replacement for each PG ` +
        `separately, so the new replicas, which are still empty, are on ${distinct(repairs(m).map(r => r.to))} OSDs.`,
      prediction: 'answers',
    },
    {
      title: 'Many OSDs copy at once',
      until: m => progress(m) >= 0.3,
      lapse: 3500,
      text: m => `This is [[recovery]]. Right now, ${distinct(copying(m).map(r => r.from))} OSDs are sending objects and ` +
        `${distinct(copying(m).map(r => r.to))} are receiving them, each with its own disk and network link. A single ` +
        'spare disk would have to take in everything alone.',
      messages: m => copying(m).flatMap(({ pg }) => m.arrived('push').findLast(push => push.pg === pg) ?? []),
    },
    {
      title: 'Three replicas again',
      until: m => repairs(m).every(({ share }) => share === 1),
      lingers: () => 0.2e6, // until the primaries know it
      lapse: 4500,
      text: m => `The copying took ${span(copyingTime(m))}, and needed no operator. The ` +
        'sooner the PGs are [[clean]] again, the smaller the chance that their other replicas fail first.',
    },
  ],
}
