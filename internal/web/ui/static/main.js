// Entry point: determines what to show, and redraws it whenever something changes.
import { drawOutcome } from './dashboard/actions.js'
import { asked, follow } from './shared/address.js'
import { drawArrows } from './dashboard/arrows.js'
import { drawClients } from './dashboard/clients.js'
import { cluster, request } from './sources/cluster.js'
import { $, draw, h } from './shared/dom.js'
import { isTelling } from './lessons/focus.js'
import { ignoreRepeats } from './shared/input.js'
import { listenToKeys } from './dashboard/keys.js'
import { drawLesson } from './lessons/lesson.js'
import { drawLog } from './dashboard/log.js'
import { drawMap } from './dashboard/map.js'
import { drawMessages } from './dashboard/messages.js'
import { drawObjects } from './dashboard/objects.js'
import { Page } from './shared/page.js'
import { loadPG, openLinkedPG, syncPG } from './pgview/pgopen.js'
import { drawPlayer, run } from './dashboard/player.js'
import { messageOf } from './shared/query.js'
import { drawRaft, openLinkedRaft } from './raftview/raftopen.js'
import { recorded, recording } from './sources/recording.js'
import { drawSelection } from './dashboard/selection.js'
import { simulator } from './sources/simulator.js'
import { drawStrip, listenToStrip } from './dashboard/strip.js'
import { introduce, linkedToken } from './shared/token.js'
import { drawTools } from './dashboard/tools.js'
import { drawTop, followTheme } from './dashboard/top.js'
import { listenToDrops } from './dashboard/transfers.js'
import { drawVerdict, drawWaiting } from './dashboard/verdict.js'

/** @param {Page} page */
function drawAll(page) {
  document.body.classList.toggle('stale', page.stale)
  document.body.classList.toggle('behind', Boolean(page.moment) && page.behind)
  if (!page.moment) return drawWaiting(page)
  drawLesson(page) // first, because its column takes width from the others
  drawTop(page)
  drawVerdict(page)
  if (isTelling(page)) return syncPG(page) // a story hides the rest
  drawObjects(page)
  drawTools(page)
  drawSelection(page)
  drawOutcome(page)
  drawMap(page)
  drawClients(page)
  drawMessages(page)
  drawLog(page)
  syncPG(page)
  drawRaft()
  drawPlayer(page)
  drawStrip(page)
  drawArrows(page) // last, because it measures where the cards are
}

async function start() {
  followTheme()
  const inside = recorded()
  const { about, isRejected } = inside
    ? { about: inside.about, isRejected: false }
    : await introduce(headers => request('about.json', { headers }))
  if (!about.kind) throw new Error('about.json does not describe a cluster')
  const source = inside ? recording(about, inside.frames) : about.kind === 'simulator' ? simulator(about) : cluster(about)
  const page = new Page(about, source, drawAll)
  if (isRejected) page.notices.push('The token in this link is not valid here: it is incomplete, or belongs to another cluster or key.')
  document.title = `Zeph ${about.name || about.kind}`
  ignoreRepeats()
  listenToDrops(page)
  listenToKeys(page)
  listenToStrip(page)
  addEventListener('resize', () => page.changed())
  addEventListener('hashchange', () => { // the user went back or forward, or opened another link to this page
    if (linkedToken() !== undefined || !source.visit?.(asked())) location.reload()
  })
  page.changed()
  run(page)
  try {
    if (source.drive) await loadPG()
    await source.open(page)
    follow(page)
    if (page.moment) openLinkedPG(page)
    openLinkedRaft(page)
  } catch (error) {
    page.trouble = messageOf(error)
    page.changed()
  }
}

start().catch(error => draw($('verdict'), h('p', { class: 'trouble', role: 'alert' },
  `The web UI cannot load: ${messageOf(error)}. Check that the server is reachable, and reload the page.`)))
