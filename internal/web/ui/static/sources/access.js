// Access to objects, with one interface for a lab and for the simulator.
import { Conflict, Rejected, request, unreachable } from './cluster.js'
import { messageOf } from '../shared/query.js'
import { headersWith } from '../shared/token.js'

/**
 * @typedef {object} Access
 * @property {(op: string, pool: string, args: Record<string, string>) => Promise<any>} ask executes list, place, stat
 *   or trace
 * @property {(pool: string, object: string) => Promise<Blob>} get
 * @property {(pool: string, file: File, old: StoredObject | null) => Promise<void>} put replaces exactly the version
 *   `old`, or creates the object if that is null. It resolves once the write is acknowledged, or throws a Conflict.
 *   After any error but Uncertain, nothing has been stored.
 */

/** Uncertain is the error of a write that may have been applied, or may still be applied later. */
export class Uncertain extends Error {}

/**
 * accessTo returns the access to a page's objects, or null for a recording. If about.max_upload is not set, only the
 * place operation is allowed.
 * @param {import('../shared/page.js').Page} page
 * @param {AbortSignal} [signal] cancels what is in progress
 * @returns {Access | null}
 */
export function accessTo(page, signal) {
  if (page.source.call) return inSimulator(page.source, page.source.call, signal)
  return page.about.kind === 'recording' ? null : onServer(page.about, signal)
}

/**
 * @param {About} about
 * @param {AbortSignal} [signal]
 * @returns {Access}
 */
function onServer(about, signal) {
  const post = { method: 'POST', headers: headersWith(about.token), signal }
  return {
    ask(op, pool, args) {
      const query = new URLSearchParams({ pool, ...args })
      return op === 'place' ? request(`api/place?${query}`) : request(`api/objects/${op}?${query}`, post)
    },
    async get(pool, object) {
      const response = await fetch(`api/objects/get?${new URLSearchParams({ pool, object })}`, post).catch(unreachable)
      if (!response.ok) throw new Error((await response.json().catch(() => ({}))).error ?? response.statusText)
      return response.blob().catch(() => {
        signal?.throwIfAborted()
        throw new Error('the download was interrupted, because the object changed or became unreadable: try again')
      })
    },
    async put(pool, file, old) {
      const query = new URLSearchParams({ pool, object: file.name })
      if (old) query.set('if_version', old.version)
      else query.set('if_absent', 'true')
      await request(`api/objects/put?${query}`, { ...post, body: file }).catch(error => {
        throw error instanceof Conflict || error instanceof Rejected ? error : new Uncertain(messageOf(error))
      })
    },
  }
}

const poll = 50 // milliseconds between checks of a simulated write

/**
 * @param {import('../shared/page.js').Source} source
 * @param {import('./engine.js').Engine} call
 * @param {AbortSignal} [signal]
 * @returns {Access}
 */
function inSimulator(source, call, signal) {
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
        if (!now || now.object?.version !== old?.version) throw new Conflict('the object keeps changing')
      }
      await until(isIdle, signal)
      await source.act?.({ do: 'put', pool, object, bytes: file.size }, content, check)
      await until(isDone, signal).catch(error => { throw new Uncertain(messageOf(error)) })
    },
  }
}

/**
 * @param {() => Promise<boolean>} condition
 * @param {AbortSignal} [signal]
 */
async function until(condition, signal) {
  while (!await condition()) {
    signal?.throwIfAborted()
    await new Promise(wake => setTimeout(wake, poll))
  }
}

/** @param {File} file */
async function base64Of(file) {
  const bytes = new Uint8Array(await file.arrayBuffer())
  const slice = 8192 // a call accepts only a limited number of arguments
  let text = ''
  for (let at = 0; at < bytes.length; at += slice) text += String.fromCharCode(...bytes.subarray(at, at + slice))
  return btoa(text)
}
