// Uploads and downloads, and the lines that report their progress.
import { accessTo, Uncertain } from '../sources/access.js'
import { Conflict } from '../sources/cluster.js'
import { h } from '../shared/dom.js'
import { messageOf } from '../shared/query.js'
import { mib, printable, sentence, size } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 *
 * Transfer is one file.
 * @typedef {object} Transfer
 * @property {number} id
 * @property {string} pool
 * @property {string} name
 * @property {'stored' | 'downloaded'} goal
 * @property {string} text
 * @property {'busy' | 'done' | 'failed'} state
 * @property {boolean} [isSent] one of its writes was not acknowledged, so it may have been applied, or may still be
 * @property {boolean} [isUncertain] it has failed, and nothing shows whether the object is this file
 * @property {{label: 'retry' | 'replace', work: Work}} [again] its next attempt, unless that would be pointless
 * @property {() => void} [cancel] set while it waits for its turn or is in flight
 *
 * Work is an attempt, which marks its transfer as done or throws.
 * @typedef {(signal: AbortSignal) => Promise<void>} Work
 */

const tries = 3 // puts of one file, while other clients keep creating and removing its object

/** @type {Transfer[]} */
let transfers = []
let stored = 0
let lastID = 0

/** Taken is the error of an upload that has found an object with other content in its way. */
class Taken extends Error {}

/** storedCount returns the number of completed uploads, which tells views when to reload. */
export const storedCount = () => stored

/**
 * poolsOf returns the pools, each with its number of objects including chunks.
 * @param {Page} page
 */
export function poolsOf(page) {
  /** @type {Map<string, number>} */
  const pools = new Map()
  for (const pg of page.moment.pgs) pools.set(pg.pool, (pools.get(pg.pool) ?? 0) + pg.objects)
  return pools
}

/**
 * currentPool returns the pool that is being browsed, or else the first one.
 * @param {Page} page
 * @returns {string | undefined}
 */
export const currentPool = page => page.chosen && 'browse' in page.chosen ? page.chosen.browse : [...poolsOf(page).keys()][0]

/**
 * browse shows a pool's objects, or one of them. Unlike Page.choose, it never deselects.
 * @param {Page} page
 * @param {import('../shared/page.js').Browse} what
 */
export function browse(page, what) {
  page.chosen = null
  page.choose(what)
}

/**
 * listenToDrops stores the files that are dropped anywhere on the page. The browser asks before it leaves
 * the page with uploads in progress.
 * @param {Page} page
 */
export function listenToDrops(page) {
  addEventListener('beforeunload', event => {
    if (transfers.some(t => t.state === 'busy' && t.goal === 'stored')) event.preventDefault()
  })
  const hasFiles = (/** @type {DragEvent} */ event) => event.dataTransfer?.types.includes('Files')
  document.addEventListener('dragover', event => {
    if (!hasFiles(event) || !page.moment) return
    event.preventDefault()
    const limit = mib(page.about.max_upload ?? 0)
    document.body.dataset.drop = obstacle(page) || `Drop to store in pool ${currentPool(page)}, up to ${limit} per file`
  })
  document.addEventListener('dragleave', event => { if (!event.relatedTarget) delete document.body.dataset.drop })
  document.addEventListener('drop', event => {
    delete document.body.dataset.drop
    if (!hasFiles(event) || !page.moment) return
    event.preventDefault()
    const items = [...event.dataTransfer?.items ?? []].filter(item => item.kind === 'file')
    const directories = items.map(item => item.webkitGetAsEntry()).flatMap(entry => entry?.isDirectory ? [entry.name] : [])
    upload(page, [...event.dataTransfer?.files ?? []], directories)
  })
}

/**
 * obstacle returns why no file can be stored, or ''.
 * @param {Page} page
 */
export function obstacle(page) {
  if (page.about.link_command) return 'A visitor cannot store files.'
  if (!page.about.max_upload) return 'The web UI can store files only on a lab that allows faults, and in the simulator.'
  return currentPool(page) === undefined ? 'There is no pool to store objects in: create one first.' : ''
}

/**
 * upload stores files in the current pool, one after another.
 * @param {Page} page
 * @param {File[]} files
 * @param {string[]} [directories] the names of the files that are really directories
 */
export async function upload(page, files, directories = []) {
  const pool = currentPool(page)
  if (obstacle(page) || pool === undefined) {
    page.notices.push(obstacle(page))
    return page.changed()
  }
  browse(page, { browse: pool })
  const limit = page.about.max_upload ?? 0
  const other = page.about.kind === 'lab' ? 'use zeph put for larger files' : 'a lab accepts larger files'
  const added = files.map(file => {
    const transfer = waiting(pool, file.name, 'stored', signal => store(page, transfer, file, null, signal))
    const tooLarge = file.size > limit && `it has ${file.size.toLocaleString('en')} bytes, and the limit is ${mib(limit)}; ${other}`
    const why = directories.includes(file.name) ? 'it is a directory, so drop the files in it instead' : tooLarge
    if (why) Object.assign(transfer, { text: `not stored: ${why}`, state: 'failed', again: undefined })
    return transfer
  })
  add(added)
  await runInOrder(page, added.filter(transfer => transfer.again))
}

/**
 * download saves an object as a file.
 * @param {Page} page
 * @param {string} pool
 * @param {string} object
 */
export async function download(page, pool, object) {
  const transfer = waiting(pool, object, 'downloaded', async signal => {
    transfer.text = 'downloading…'
    const blob = await accessTo(page, signal)?.get(pool, object) ?? new Blob()
    const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(blob), download: object })
    link.click()
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000) // the browser reads it after the click returns
    Object.assign(transfer, { text: `downloaded ${size(blob.size)}`, state: 'done' })
  })
  add([transfer])
  await runInOrder(page, [transfer])
}

/**
 * waiting returns a transfer that has not started.
 * @param {string} pool
 * @param {string} name
 * @param {Transfer['goal']} goal
 * @param {Work} work
 * @returns {Transfer}
 */
const waiting = (pool, name, goal, work) => ({ id: ++lastID, pool, name, goal, text: '', state: 'busy', again: { label: 'retry', work } })

/** @param {Transfer[]} added */
function add(added) {
  forgetDone()
  transfers = transfers.concat(added)
}

/** forgetDone removes the lines of the transfers that have succeeded. A failure stays until it is dismissed. */
export function forgetDone() {
  transfers = transfers.filter(t => t.state !== 'done')
}

/**
 * runInOrder starts or repeats transfers, one after another. It skips those that are already on their way.
 * @param {Page} page
 * @param {Transfer[]} all
 */
async function runInOrder(page, all) {
  const queue = all.filter(transfer => !transfer.cancel).map(transfer => {
    const controller = new AbortController()
    const cancel = () => controller.abort(new Error('it was canceled'))
    const cancelWaiting = () => {
      cancel()
      transfer.cancel = undefined
      fail(transfer, controller.signal.reason)
    }
    Object.assign(transfer, { text: 'waiting…', state: 'busy', cancel: cancelWaiting })
    return { transfer, cancel, signal: controller.signal }
  })
  page.changed()
  for (const { transfer, cancel, signal } of queue) {
    if (signal.aborted) continue
    transfer.cancel = cancel
    await transfer.again?.work(signal).catch(error => fail(transfer, error))
    transfer.cancel = undefined
    const isBoxClosed = !(page.chosen && 'browse' in page.chosen)
    if (transfer.state === 'failed' && isBoxClosed) browse(page, { browse: transfer.pool })
    page.changed()
  }
}

/**
 * @param {Transfer} transfer
 * @param {unknown} error
 */
function fail(transfer, error) {
  if (transfer.again) transfer.again.label = error instanceof Taken ? 'replace' : 'retry'
  transfer.isSent ||= error instanceof Uncertain
  transfer.isUncertain = transfer.isSent && !(error instanceof Taken)
  const outcome = transfer.isUncertain ? 'may or may not be stored' : `not ${transfer.goal}`
  Object.assign(transfer, { text: `${outcome}: ${messageOf(error)}`, state: 'failed' })
}

/**
 * store stores one file. If it is the only transfer, the new object is then selected.
 * @param {Page} page
 * @param {Transfer} transfer
 * @param {File} file
 * @param {StoredObject | null} confirmed the object that the user has agreed to overwrite
 * @param {AbortSignal} signal
 */
async function store(page, transfer, file, confirmed, signal) {
  const { pool } = transfer
  transfer.text = `storing ${size(file.size)}…`
  const copy = await snapshotOf(file)
  if (!copy) {
    transfer.again = undefined
    throw new Error('the file has changed or is no longer readable, so choose it again')
  }
  const access = accessTo(page, signal)
  const other = await putUnlessTaken(access, pool, copy, confirmed)
  const isOwn = other && transfer.isSent && await hasContent(access, pool, other, copy)
  if (other && !isOwn) {
    const why = confirmed ? 'the object has changed since you were asked' : `pool ${pool} already has an object with this name`
    transfer.again = { label: 'replace', work: signal => store(page, transfer, file, other, signal) }
    throw new Taken(`${why} (${size(other.size)}); this file has ${size(file.size)}`)
  }
  stored++
  Object.assign(transfer, { text: `stored ${size(file.size)} in pool ${pool}`, state: 'done', again: undefined })
  if (transfers.length === 1 && page.chosen && 'browse' in page.chosen) browse(page, { browse: pool, object: file.name })
}

/**
 * snapshotOf copies a file into memory, or returns null if it has changed since it was chosen. If the browser found
 * that out while it sends the file, it would report a network error.
 * @param {File} file
 */
async function snapshotOf(file) {
  const bytes = await file.arrayBuffer().catch(() => null)
  return bytes?.byteLength === file.size ? new File([bytes], file.name) : null
}

/**
 * hasContent reports whether an object has the same bytes as a file.
 * @param {import('../sources/access.js').Access | null} access
 * @param {string} pool
 * @param {StoredObject} object
 * @param {File} file
 */
async function hasContent(access, pool, object, file) {
  if (!access || object.corrupt || object.size !== file.size) return false
  const theirs = new Uint8Array(await (await access.get(pool, object.name)).arrayBuffer())
  const ours = new Uint8Array(await file.arrayBuffer())
  return theirs.length === ours.length && theirs.every((byte, i) => byte === ours[i])
}

/**
 * putUnlessTaken stores a file, unless that would overwrite anything but the confirmed version. It then returns the
 * object that is in the way.
 * @param {import('../sources/access.js').Access | null} access
 * @param {string} pool
 * @param {File} file
 * @param {StoredObject | null} confirmed
 * @returns {Promise<StoredObject | null>}
 */
async function putUnlessTaken(access, pool, file, confirmed) {
  for (let attempt = 1; ; attempt++) {
    /** @type {StoredObject | null} */
    const old = (await access?.ask('stat', pool, { object: file.name }))?.object ?? null
    if (old && old.version !== confirmed?.version) return old
    try {
      await access?.put(pool, file, old)
      return null
    } catch (error) {
      if (!(error instanceof Conflict) || attempt === tries) throw error
    }
  }
}

/**
 * standingOf returns the words under which a transfer is counted.
 * @param {Transfer} transfer
 */
function standingOf({ state, goal, again, isUncertain }) {
  if (state === 'done') return goal
  if (state === 'busy') return 'to go'
  if (isUncertain) return 'uncertain'
  return again?.label === 'replace' ? 'to confirm' : 'failed'
}

/** tally counts the transfers, as in "5 stored, 1 failed". */
function tally() {
  const standings = transfers.map(standingOf)
  const parts = ['stored', 'downloaded', 'to go', 'to confirm', 'uncertain', 'failed'].filter(words => standings.some(s => s === words))
  return parts.map(words => `${standings.filter(s => s === words).length} ${words}`).join(', ')
}

/**
 * transferLines renders the transfers, after their count and buttons for whatever several of them have in common. Those
 * that need the user come first, because the list shows only a few lines at a time.
 * @param {Page} page
 */
export function transferLines(page) {
  const busy = transfers.filter(t => t.state === 'busy')
  const failed = transfers.filter(t => t.state === 'failed')
  const lines = [...failed, ...transfers.filter(t => t.state !== 'failed')]
  const retriable = failed.filter(t => t.again?.label === 'retry')
  const button = (/** @type {string} */ name, /** @type {string} */ text, /** @type {() => unknown} */ act) =>
    h('button', { key: name, class: `plain ${name}`, 'aria-label': text === '×' && name, onclick: () => {
      act()
      page.changed()
    } }, text)
  const dismiss = (/** @type {Transfer[]} */ some) => {
    const gone = new Set(some)
    transfers = transfers.filter(t => !gone.has(t))
  }
  return [
    transfers.length > 1 && h('div', { key: 'all transfers', class: 'pages all-transfers' },
      h('span', {}, tally()),
      busy.length > 1 && button('cancel', 'cancel all', () => busy.forEach(t => t.cancel?.())),
      retriable.length > 1 && button('retry', 'retry all', () => runInOrder(page, retriable)),
      failed.length > 1 && button('dismiss', 'dismiss all', () => dismiss(failed))),
    h('ul', { key: 'transfers', class: 'transfers', 'aria-live': 'polite' }, ...lines.map(t => h('li', { key: t.id, class: t.state },
      h('span', {}, h('bdi', {}, printable(t.name)), ' ', t.state === 'busy' ? t.text : sentence(t.text)),
      t.state === 'failed' && t.again && button(t.again.label, t.again.label, () => runInOrder(page, [t])),
      t.state === 'busy' ? button('cancel', 'cancel', () => t.cancel?.()) : button('dismiss', '×', () => dismiss([t]))))),
  ]
}
