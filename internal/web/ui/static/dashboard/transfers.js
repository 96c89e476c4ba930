// Uploads and downloads, and the lines that report their progress.
import { accessTo } from '../sources/access.js'
import { Conflict } from '../sources/cluster.js'
import { h } from '../shared/dom.js'
import { messageOf } from '../shared/query.js'
import { mib, printable, sentence, size } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 *
 * Transfer is one file. `replace` is set while the user has yet to confirm that an object may be overwritten.
 * @typedef {{name: string, text: string, state: 'busy' | 'done' | 'failed', replace?: () => void}} Transfer
 */

const tries = 3 // puts of one file, while other clients keep creating and removing its object

/** @type {Transfer[]} */
let transfers = []
let stored = 0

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
 * listenToDrops stores the files that are dropped anywhere on the page.
 * @param {Page} page
 */
export function listenToDrops(page) {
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
  const queue = begin(files.map(file => file.name)).flatMap((transfer, i) => {
    const file = files[i]
    if (directories.includes(file.name)) fail(transfer, 'not stored: it is a directory, so drop the files in it instead')
    else if (file.size > limit) fail(transfer, `not stored: it has ${file.size.toLocaleString('en')} bytes, and the limit is ${mib(limit)}; ${other}`)
    return transfer.state === 'busy' ? [{ transfer, file }] : []
  })
  for (const { transfer, file } of queue) await store(page, pool, file, transfer, null)
}

/**
 * begin adds transfers, and removes the lines of those that have ended.
 * @param {string[]} names
 */
function begin(names) {
  /** @type {Transfer[]} */
  const added = names.map(name => ({ name, text: 'waiting…', state: 'busy' }))
  forgetEnded()
  transfers.push(...added)
  return added
}

/** forgetEnded removes the lines of all transfers except those that are in progress or await confirmation. */
export function forgetEnded() {
  transfers = transfers.filter(t => t.state === 'busy' || t.replace)
}

/**
 * @param {Transfer} transfer
 * @param {string} text
 */
const fail = (transfer, text) => Object.assign(transfer, { text, state: 'failed' })

/**
 * store stores one file. If it is the only transfer, the new object is then selected.
 * @param {Page} page
 * @param {string} pool
 * @param {File} file
 * @param {Transfer} transfer
 * @param {StoredObject | null} confirmed the object that the user has agreed to overwrite
 */
async function store(page, pool, file, transfer, confirmed) {
  const object = file.name
  Object.assign(transfer, { text: `storing ${size(file.size)}…`, state: 'busy', replace: undefined })
  page.changed()
  try {
    const other = await putUnlessTaken(page, pool, file, confirmed)
    if (other) {
      const why = confirmed ? 'the object has changed since you were asked' : `pool ${pool} already has an object with this name`
      fail(transfer, `not stored: ${why} (${size(other.size)}); this file has ${size(file.size)}`)
      transfer.replace = () => store(page, pool, file, transfer, other)
    } else {
      stored++
      Object.assign(transfer, { text: `stored ${size(file.size)} in pool ${pool}`, state: 'done' })
      if (transfers.length === 1 && page.chosen && 'browse' in page.chosen) browse(page, { browse: pool, object })
    }
  } catch (error) {
    fail(transfer, messageOf(error))
  }
  report(page, pool, transfer)
}

/**
 * putUnlessTaken stores a file, unless that would overwrite anything but the confirmed version. It then returns the
 * object that is in the way.
 * @param {Page} page
 * @param {string} pool
 * @param {File} file
 * @param {StoredObject | null} confirmed
 * @returns {Promise<StoredObject | null>}
 */
async function putUnlessTaken(page, pool, file, confirmed) {
  const access = accessTo(page)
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
 * download saves an object as a file.
 * @param {Page} page
 * @param {string} pool
 * @param {string} object
 */
export async function download(page, pool, object) {
  const [transfer] = begin([object])
  transfer.text = 'downloading…'
  page.changed()
  try {
    const blob = await accessTo(page)?.get(pool, object) ?? new Blob()
    const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(blob), download: object })
    link.click()
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000) // the browser reads it after the click returns
    Object.assign(transfer, { text: `downloaded ${size(blob.size)}`, state: 'done' })
  } catch (error) {
    fail(transfer, `not downloaded: ${messageOf(error)}`)
  }
  report(page, pool, transfer)
}

/**
 * report shows the outcome of a transfer. A failure reopens the box if the user has closed it in the meantime.
 * @param {Page} page
 * @param {string} pool
 * @param {Transfer} transfer
 */
function report(page, pool, transfer) {
  if (transfer.state === 'failed' && !(page.chosen && 'browse' in page.chosen)) browse(page, { browse: pool })
  page.changed()
}

/**
 * transferLines renders the transfers.
 * @param {Page} page
 */
export function transferLines(page) {
  const dismiss = (/** @type {Transfer} */ transfer) => {
    transfers = transfers.filter(t => t !== transfer)
    page.changed()
  }
  return h('ul', { key: 'transfers', class: 'transfers', 'aria-live': 'polite' }, ...transfers.map(t => h('li', { class: t.state },
    h('span', {}, h('bdi', {}, printable(t.name)), ' ', t.state === 'busy' ? t.text : sentence(t.text)),
    t.replace && h('button', { class: 'plain replace', onclick: t.replace }, 'replace'),
    t.state !== 'busy' && h('button', { class: 'plain', 'aria-label': 'dismiss', onclick: () => dismiss(t) }, '×'))))
}
