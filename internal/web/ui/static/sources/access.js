// Access to objects, with one interface for a lab and for the simulator.
import { Conflict, request } from './cluster.js'
import { headersWith } from '../shared/token.js'

/**
 * @typedef {object} Access
 * @property {(op: string, pool: string, args: Record<string, string>) => Promise<any>} ask executes list, place, stat
 *   or trace
 * @property {(pool: string, object: string) => Promise<Blob>} get
 * @property {(pool: string, file: File, old: StoredObject | null) => Promise<void>} put replaces exactly the version
 *   `old`, or creates the object if that is null. It resolves once the write is acknowledged, or throws a Conflict.
 */

/**
 * accessTo returns the access to a page's objects, or null for a recording. If about.max_upload is not set, only the
 * place operation is allowed.
 * @param {import('../shared/page.js').Page} page
 * @returns {Access | null}
 */
export function accessTo(page) {
  if (page.source.call) return inSimulator(page.source, page.source.call)
  return page.about.kind === 'recording' ? null : onServer(page.about)
}

/**
 * @param {About} about
 * @returns {Access}
 */
function onServer(about) {
  const post = { method: 'POST', headers: headersWith(about.token) }
  return {
    ask(op, pool, args) {
      const query = new URLSearchParams({ pool, ...args })
      return op === 'place' ? request(`api/place?${query}`) : request(`api/objects/${op}?${query}`, post)
    },
    async get(pool, object) {
      const response = await fetch(`api/objects/get?${new URLSearchParams({ pool, object })}`, post)
      if (!response.ok) throw new Error((await response.json().catch(() => ({}))).error ?? response.statusText)
      return response.blob().catch(() => {
        throw new Error('the download was interrupted, because the object changed or became unreadable: try again')
      })
    },
    async put(pool, file, old) {
      const query = new URLSearchParams({ pool, object: file.name })
      if (old) query.set('if_version', old.version)
      else query.set('if_absent', 'true')
      await request(`api/objects/put?${query}`, { ...post, body: file })
    },
  }
}

const poll = 50 // milliseconds between checks of a simulated write

/**
 * @param {import('../shared/page.js').Source} source
 * @param {import('./engine.js').Engine} call
 * @returns {Access}
 */
function inSimulator(source, call) {
  return {
    ask: (op, pool, args) => call('objects', op, pool, args),
    async get(pool, object) {
      const { base64 } = await call('objects', 'get', pool, { object })
      const text = atob(base64)
      const bytes = new Uint8Array(text.length).map((_, i) => text.charCodeAt(i))
      return new Blob([bytes], { type: 'application/octet-stream' })
    },
    async put(pool, file, old) {
      const object = file.name
      const content = await base64Of(file)
      const isDone = async () => (await call('objects', 'stored', pool, { object })).done
      const isIdle = () => isDone().catch(() => true) // there has been no write, or it has failed
      // The simulation does not advance between this check and the write, and one client sends all put steps in order.
      const check = async () => {
        const now = await isIdle() && await call('objects', 'stat', pool, { object })
        if (!now || now.object?.version !== old?.version) throw new Conflict('not stored: the object keeps changing')
      }
      await until(isIdle)
      await source.act?.({ do: 'put', pool, object, bytes: file.size }, content, check)
      await until(isDone)
    },
  }
}

/** @param {() => Promise<boolean>} condition */
async function until(condition) {
  while (!await condition()) await new Promise(wake => setTimeout(wake, poll))
}

/** @param {File} file */
async function base64Of(file) {
  const bytes = new Uint8Array(await file.arrayBuffer())
  const slice = 8192 // a call accepts only a limited number of arguments
  let text = ''
  for (let at = 0; at < bytes.length; at += slice) text += String.fromCharCode(...bytes.subarray(at, at + slice))
  return btoa(text)
}
