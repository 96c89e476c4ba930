// Calls into the simulator, which runs in a web worker or on the server.
import { Rejected, request } from './cluster.js'
import { messageOf } from '../shared/query.js'

/**
 * Engine calls one of the simulator's functions, which internal/web/play lists, and throws any error that it returns.
 * @typedef {(name: string, ...args: any[]) => Promise<any>} Engine
 */

/**
 * engineOf returns the engine that the server offers.
 * @param {About} about
 * @returns {Engine}
 */
export function engineOf(about) {
  if (about.engine === 'worker') return inWorker()
  const post = { method: 'POST', headers: { 'Zeph-Token': about.token ?? '' } }
  addEventListener('pagehide', ({ persisted }) => { // the server keeps only a few runs, and a reload starts a new one
    if (!persisted) fetch('sim/close', { ...post, keepalive: true }).catch(() => {})
  })
  return (name, ...args) => request(`sim/${name}`, { ...post, body: JSON.stringify(args) }).catch(error => {
    throw error instanceof Rejected ? error : new Error(`${messageOf(error)}; if it has stopped, start it and reload this page`)
  })
}

/** @returns {Engine} */
function inWorker() {
  const worker = new Worker('worker.js')
  /** @type {Map<number, (value: any) => void>} */
  const waiting = new Map()
  let last = 0
  worker.onmessage = ({ data: { id, value } }) => {
    waiting.get(id)?.(value)
    waiting.delete(id)
  }
  let failure = '' // why the worker cannot run
  worker.onerror = () => {
    failure = 'the simulator cannot load: check that the server is reachable, and reload the page'
    for (const resolve of waiting.values()) resolve({ error: failure })
    waiting.clear()
  }
  return async (call, ...args) => {
    if (failure) throw new Error(failure)
    const id = ++last
    const value = await new Promise(resolve => {
      waiting.set(id, resolve)
      worker.postMessage({ id, call, args })
    })
    if (value?.error) throw new Error(value.error)
    return value
  }
}
