// Keyboard handling: the arrow keys move among the PGs of the focused OSD, and otherwise in time.
import { $ } from '../shared/dom.js'
import { elementOf, isForPage, isShortcut } from '../shared/input.js'
import { gridOf } from './map.js'
import { isParity, shardOn } from './shards.js'
import { kindOf } from '../shared/states.js'

/** @typedef {import('../shared/page.js').Page} Page */

/** @param {Page} page */
export function listenToKeys(page) {
  document.onkeydown = event => {
    const target = elementOf(event)
    if (event.key === 'Escape' && isForPage(event)) return clear(page, target)
    if (!isShortcut(event)) return
    const card = target.closest('[data-osd]')
    if (card instanceof HTMLElement && moveInCard(page, +(card.dataset.osd ?? 0), event)) event.preventDefault()
    else if (event.key === '/') {
      event.preventDefault()
      $('find').focus()
    } else if (event.key === ' ') {
      event.preventDefault()
      page.togglePlaying()
    } else if (!card && (event.key === 'ArrowLeft' || event.key === 'ArrowRight')) {
      event.preventDefault()
      page.playing = false
      page.show(page.at + (event.key === 'ArrowLeft' ? -1 : 1))
    }
  }
  document.addEventListener('focusin', event => {
    const card = event.target instanceof Element ? event.target.closest('[data-osd]') : null
    if (page.cursor && !(card instanceof HTMLElement && +(card.dataset.osd ?? -1) === page.cursor.osd)) {
      page.cursor = null
      page.changed()
    }
  })
}

/**
 * @param {Page} page
 * @param {Element} target
 */
function clear(page, target) {
  if (target instanceof HTMLInputElement && target.type === 'search') target.blur()
  page.only = null
  page.cursor = null
  page.choose(null)
}

/**
 * moveInCard moves the cursor to the next replica in a direction, and reports whether it handled the key. Enter then
 * selects that PG, like a click on the cell.
 * @param {Page} page
 * @param {number} osd
 * @param {KeyboardEvent} event
 */
function moveInCard(page, osd, event) {
  const grid = gridOf(osd)
  if (!grid) return false
  const place = page.cursor?.osd === osd ? page.cursor.place : -1
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -grid.columns, ArrowDown: grid.columns }[event.key]
  if (!step) return false
  let next = place < 0 ? (step > 0 ? 0 : grid.places.length - 1) : place + step
  while (next >= 0 && next < grid.places.length && !grid.places[next]) next += Math.sign(step) // skip empty cells
  const copy = grid.places[next]
  if (!copy) return true
  page.cursor = { osd, place: next }
  const shard = shardOn(copy.pg, osd)
  const role = shard > 0 ? `${isParity(copy.pg, shard) ? 'parity' : 'data'} shard ${shard}, ` : ''
  $('said').textContent = `PG ${copy.pg.pg}, ${role}${copy.cell === 'missing' ? 'missing here' : kindOf(copy.pg.state)}`
  page.changed()
  return true
}
