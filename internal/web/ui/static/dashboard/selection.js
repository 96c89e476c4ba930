// The box beside the map: the selected OSD, host, rack, PG or monitor, what is wrong with it, and what to do.
import { advice } from '../shared/advice.js'
import { holdings, ofBucket } from './buckets.js'
import { isCutOff, isSlowIn, stateOf } from './card.js'
import { $, draw, h } from '../shared/dom.js'
import { actionGrid, faultsOf, movesOf } from './faults.js'
import { followButton } from '../pgview/pgopen.js'
import { isOSD, shardList } from './shards.js'
import { hasReported, kindOf, kinds } from '../shared/states.js'
import { splitting } from './tools.js'
import { unnoticedIn } from './unnoticed.js'
import { count, duration, list, osdName, sentence, size } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('../shared/dom.js').Child} Child
 */

/** @param {Page} page */
export function drawSelection(page) {
  const box = $('selection')
  const focused = box.contains(document.activeElement)
  const isOpen = page.chosen !== null && !('browse' in page.chosen)
  box.classList.toggle('open', isOpen)
  draw(box, isOpen && h('button', { key: 'close', class: 'plain dismiss', 'aria-label': 'clear the selection', onclick: () => page.choose(null) }, '×'), ...panel(page))
  if (focused && document.activeElement === document.body) box.focus() // keep the tab order if the button is gone
  if (page.reveal) {
    box.scrollTop = 0
    box.scrollIntoView({ block: 'nearest' }) // in a low window, the page scrolls
    shownOnMap(page.chosen)?.scrollIntoView({ block: 'nearest' }) // on a phone, the box may have covered it
  }
  page.reveal = false
}

/**
 * shownOnMap returns the card of a selected OSD, or the heading of a selected bucket.
 * @param {Page['chosen']} chosen
 */
function shownOnMap(chosen) {
  if (chosen && 'osd' in chosen) return document.querySelector(`[data-osd="${chosen.osd}"]`)
  return chosen && 'bucket' in chosen ? document.querySelector(`[data-bucket="${CSS.escape(chosen.bucket)}"]`) : null
}

/**
 * panel describes what is selected. Each panel puts its buttons directly below the title, where they stay in place
 * while the text changes.
 * @param {Page} page
 * @returns {Child[]}
 */
function panel(page) {
  const { chosen } = page
  if (!chosen) return nothing(page)
  if ('browse' in chosen) return [] // objects.js has its own box
  if ('pg' in chosen) return ofPG(page, chosen.pg)
  if ('osd' in chosen) return ofOSD(page, chosen.osd)
  if ('bucket' in chosen) return ofBucket(page, chosen.bucket)
  return ofMon(page, chosen.mon)
}

/**
 * nothing describes the first problem while nothing is selected, unless a lesson explains what is going on.
 * @param {Page} page
 * @returns {Child[]}
 */
function nothing(page) {
  const status = page.source.lesson?.() ? undefined : page.moment.frame.status
  const down = status?.osds.down.find(d => d.in)
  if (down) return ofOSD(page, down.osd)
  const check = status?.health.checks.find(c => !c.muted)
  if (check) return [h('h2', {}, sentence(check.summary)), ...explained(page, check)]
  const act = page.source.act && page.about.verbs?.includes('kill')
  return [h('h2', {}, 'Select an OSD or a PG'), h('p', {}, act ? 'An OSD, a host, a rack or a monitor can be killed, paused or cut off. A PG shows where its copies are.' : 'An OSD shows its state. A PG shows where its copies are.')]
}

/**
 * explained renders what a health check means and what to do. The simulator has no command line, so it omits the steps.
 * Elsewhere they are folded, because they would leave no room for the log.
 * @param {Page} page
 * @param {Check} check
 * @returns {Child[]}
 */
function explained(page, check) {
  const why = h('p', {}, sentence(check.why))
  if (check.next.length === 0 || page.about.kind === 'simulator') return [why]
  const steps = h('ol', { class: 'next' }, ...check.next.map((_, step) => advice(check, step)))
  return [h('details', { key: check.code }, h('summary', {}, `What to do about ${check.code}`), why, steps)]
}

/**
 * ofOSD describes an OSD.
 * @param {Page} page
 * @param {number} id
 * @returns {Child[]}
 */
function ofOSD(page, id) {
  const { frame, pgs } = page.moment
  const name = osdName(id)
  const node = frame.tree?.nodes.find(n => n.type === 'osd' && n.id === id)
  if (!node) return [h('h2', {}, name), h('p', {}, 'There is no such OSD at this moment.')]
  const process = frame.daemons?.find(d => d.name === name)
  const down = frame.status?.osds.down.find(d => d.osd === id)
  const { tag, look, cut } = stateOf(page, node)
  const checks = (frame.status?.health.checks ?? []).filter(c => mentions(c, name) || isSlowIn(c, id))
  let about = tag || 'up'
  if (down) {
    about = `${down.in ? 'down' : 'down and out'} for ${duration(down.down_seconds)}`
    if (cut) about = `cut off, ${about}`
  } else if (look === 'dead' && frame.status) {
    about += ', but the monitors have not noticed yet'
  }
  const leads = pgs.filter(pg => pg.primary === id).length
  const target = { name, daemons: [name] }
  return [
    h('h2', {}, name, h('small', {}, about)),
    actionGrid(page, [...faultsOf(page, target), ...movesOf(target, [node])], target),
    cut && process?.cut_from && h('p', {}, `It ${process.presumed ? '' : 'is running and '}keeps its data, but a partition separates it from ${
      process.cut_from.length > 4 ? count(process.cut_from.length, 'daemon') : list(process.cut_from)}. It rejoins once the partition heals.`),
    down?.reason && h('p', {}, sentence(down.reason)),
    down?.waits && h('p', {}, sentence(down.waits)),
    !down && h('p', {}, `${holdings(frame, [node])} It is primary for ${count(leads, 'PG')}. CRUSH weight ${node.crush_weight}.`),
    ...checks.slice(0, 2).flatMap(check => explained(page, check)),
  ]
}

/**
 * @param {Check} check
 * @param {string} name
 */
const mentions = (check, name) => [check.summary, ...check.detail].some(text => text.split(/[^\w.]+/).includes(name))

/**
 * The health checks that follow from a PG's state, by code. Their details cannot decide which PGs they are about,
 * because those list only a few, and can be older than the state.
 * @type {Record<string, (state: string, isListed: boolean) => boolean>}
 */
const raisedBy = {
  OBJECT_UNFOUND: (state, isListed) => state.includes('_unfound') || isListed,
  PG_AVAILABILITY: state => ['inactive', 'unknown'].includes(kindOf(state)),
  PG_DEGRADED: state => ['degraded', 'recovering'].includes(kindOf(state)),
  PG_DAMAGED: (state, isListed) => kindOf(state) === 'inconsistent' || isListed, // a rejected object has no state
  PG_BACKFILL_FULL: state => state.includes('backfill_toofull'),
  PG_RECOVERY_FULL: state => state.includes('recovery_toofull'),
}

/**
 * concerns reports whether a health check is about this PG, and not only about others.
 * @param {Check} check
 * @param {PG} pg
 */
function concerns(check, pg) {
  if (!/^(PG|OBJECT)_/.test(check.code)) return false
  const isListed = mentions(check, pg.pg)
  return raisedBy[check.code]?.(pg.state, isListed) ?? isListed
}

/**
 * ofPG describes a PG.
 * @param {Page} page
 * @param {string} name
 * @returns {Child[]}
 */
function ofPG(page, name) {
  const { pgs, home, frame } = page.moment
  const pg = pgs.find(p => p.pg === name)
  if (!pg) return [h('h2', {}, `PG ${name}`), h('p', {}, 'There is no such PG at this moment.')]
  const kind = kindOf(pg.state)
  const follow = pg.acting.filter(id => id !== pg.primary)
  const away = (home[name] ?? []).filter(id => isOSD(id) && !pg.acting.includes(id))
  const who = [
    pg.primary >= 0 ? `${osdName(pg.primary)} is primary` : 'There is no primary',
    !pg.k && follow.length > 0 && `${list(follow.map(osdName))} ${follow.length > 1 ? 'are replicas' : 'is a replica'}`,
    away.length > 0 && `${list(away.map(osdName))} ${away.length > 1 ? 'are' : 'is'} ${kind === 'misplaced' ? 'yet to be backfilled' : 'missing'}`,
  ].filter(Boolean).join(', ')
  const unnoticed = unnoticedIn(page, [pg])
  const primaryRuns = frame.daemons?.some(d => d.name === osdName(pg.primary) && d.state !== 'dead')
  const checks = kind === 'clean' ? [] : (frame.status?.health.checks ?? []).filter(check => concerns(check, pg))
  return [
    h('h2', {}, `PG ${name}`, h('small', {}, kinds.find(k => k.kind === kind)?.means)),
    actionGrid(page, [
      primaryRuns && { label: 'Kill primary', step: { do: 'kill', on: osdName(pg.primary) }, done: `${osdName(pg.primary)} has been killed` },
      kind === 'inconsistent'
        ? { label: 'Repair PG', step: { do: 'repair', on: `pg ${name}` }, done: `repairing PG ${name} from the intact replicas`, harmless: true }
        : { label: 'Deep-scrub PG', step: { do: 'scrub', on: `pg ${name}`, deep: true }, done: `PG ${name} is being scrubbed; it turns inconsistent if a replica is corrupt`, harmless: true },
      splitting(pgs, pg.pool, 'Double the PGs'),
    ]),
    followButton(page, { pg: name }),
    h('p', { class: 'mono' }, pg.state),
    unnoticed !== '' && h('p', { class: 'unnoticed' }, unnoticed),
    ...pg.k ? shardList(page, pg) : [],
    h('p', {}, `${who}.`),
    pg.upmapped && h('p', {}, `An upmap places it on ${list(pg.upmapped.map(osdName))}, which CRUSH did not choose.`),
    ...reasons(page, pg).map(text => h('p', {}, sentence(text))),
    pg.blocked_by.length > 0 && h('p', {}, `It is waiting for ${list(pg.blocked_by.map(osdName))}.`),
    h('p', {}, hasReported(pg)
      ? `As last reported: ${count(pg.objects, 'object')} including chunks, ${size(pg.bytes)}, pool ${pg.pool}, version ${pg.version}.`
      : `Pool ${pg.pool}. Its size is unknown until its primary reports.`),
    ...watched(page, pg).map(text => h('p', {}, text)),
    ...checks.slice(0, 1).flatMap(check => explained(page, check)),
  ]
}

/** the primary's latest explanation of why a PG is not clean */
const answer = { key: '', why: /** @type {string[]} */ ([]) }

/**
 * reasons returns why a PG of a running cluster is not clean. It queries the primary once per state, then redraws.
 * @param {Page} page
 * @param {PG} pg
 */
function reasons(page, pg) {
  if (!page.source.ask || kindOf(pg.state) === 'clean' || page.at < page.last) return []
  const key = `${pg.pg} ${pg.state} ${pg.acting}`
  if (answer.key !== key) {
    answer.key = key
    answer.why = []
    page.source.ask('pg query', { pg: pg.pg }).then(({ why }) => {
      if (answer.key === key) answer.why = why
      page.changed()
    }, () => {}) // the PG may have no primary, which is already shown
  }
  return answer.why
}

/** the primary's latest list of a PG's watched objects, and when it was requested */
const watches = { pg: '', asked: 0, lines: /** @type {string[]} */ ([]) }

/**
 * watched describes the watched objects in a PG of a running cluster. It queries the primary at most every two seconds,
 * and redraws if the result has changed.
 * @param {Page} page
 * @param {PG} pg
 */
function watched(page, pg) {
  if (!page.source.ask || page.at < page.last) return []
  if (watches.pg !== pg.pg) Object.assign(watches, { pg: pg.pg, asked: 0, lines: [] })
  if (Date.now() - watches.asked >= 2000) {
    watches.asked = Date.now()
    page.source.ask('pg query', { pg: pg.pg }).then(({ detail }) => {
      /** @type {{ object: string }[]} */
      const objects = detail.watched ?? []
      const names = objects.slice(0, 3).map(o => o.object).join(', ') + (objects.length > 3 ? ', …' : '')
      const lines = objects.length > 0 ? [`${count(detail.watchers, 'watcher')} on ${names}.`] : []
      if (watches.pg !== pg.pg || lines.join() === watches.lines.join()) return
      watches.lines = lines
      page.changed()
    }).catch(() => {}) // the PG may have no primary, which is already shown
  }
  return watches.lines
}

/**
 * roleOf returns the role of a monitor that is not known to have failed.
 * @param {string} mon
 * @param {Mons} [mons] unset while there is no leader
 * @returns {string}
 */
function roleOf(mon, mons) {
  if (!mons) return 'no quorum'
  return mons.leader === mon ? 'leader' : 'follower'
}

/**
 * ofMon describes a monitor.
 * @param {Page} page
 * @param {string} mon
 * @returns {Child[]}
 */
function ofMon(page, mon) {
  const { frame } = page.moment
  const name = `mon.${mon}`
  const process = frame.daemons?.find(d => d.name === name)
  const mons = frame.status?.mons
  const gone = process ? process.state !== 'runs' : mons?.missing.includes(mon)
  let about = roleOf(mon, mons)
  if (isCutOff(process, mons?.missing.includes(mon))) about = 'cut off by a partition'
  else if (gone) about = process?.state ?? 'not responding'
  const checks = (frame.status?.health.checks ?? []).filter(c => mentions(c, name))
  const target = { name, daemons: [name] }
  return [
    h('h2', {}, name, h('small', {}, about)),
    actionGrid(page, faultsOf(page, target), target),
    mons && h('p', {}, `${mons.quorum.length} of ${count(mons.total, 'monitor')} in quorum. The map can only change while a majority is.`),
    ...checks.slice(0, 1).flatMap(check => explained(page, check)),
  ]
}
