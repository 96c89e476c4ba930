// Frames of a running cluster, streamed from the server.
import { Unconfirmed } from '../dashboard/actions.js'
import { openDialog, textToCopy } from '../shared/dialog.js'
import { h } from '../shared/dom.js'
import { listen } from './events.js'
import { messageOf } from '../shared/query.js'
import { headersWith } from '../shared/token.js'
import { sentence } from '../shared/words.js'

/** @typedef {import('../shared/page.js').Page} Page */

const kept = 15 * 60_000 // milliseconds
const shortest = 60_000 // minimum span of the time strip, in milliseconds
const silence = 10_000 // milliseconds without a frame before the server counts as unresponsive

/**
 * cluster returns a source for a real cluster or a lab.
 * @param {About} about
 * @returns {import('../shared/page.js').Source}
 */
export function cluster(about) {
  let last = Date.now()
  let open = false
  const headers = headersWith(about.token)
  const post = (/** @type {string} */ address, /** @type {Step} */ step) =>
    request(address, { method: 'POST', headers, body: JSON.stringify(step) })
  return {
    async open(page) {
      page.history.keep = kept
      page.playing = true
      listen('api/events', headers, (name, data) => {
        open = true
        last = Date.now()
        page.trouble = ''
        if (name !== 'opened') return page.add(JSON.parse(data))
        const { time_ms, owner } = JSON.parse(data)
        if (about.owner && !owner) location.reload() // the server's key has changed, so the buttons no longer work
        page.opened = time_ms // the first frames are history
        page.changed()
      }, () => { open = false })
      setInterval(() => {
        const quiet = Date.now() - last
        if (open && quiet < silence) return
        const since = quiet < 2000 ? '' : ` for ${Math.round(quiet / 1000)} s`
        const known = page.moment ? 'this is its last known state' : 'its state is not known'
        page.trouble = `The server has not responded${since}. The cluster may be fine; ${known}.`
        page.changed()
      }, 1000)
    },
    length: () => shortest,
    controls: () => about.verbs?.length ? [h('button', { class: 'plain', onclick: () => copySteps(headers) }, 'copy as scenario')] : [],
    ask: about.owner ? (name, args) => request(`api/ask?${new URLSearchParams({ name, ...args })}`, { headers }) : undefined,
    act: about.verbs?.length ? async step => { await post('api/do', step) } : undefined,
    confirm: async step => { await post('api/do?yes=true', step) },
    preview: step => post('api/preview', step),
  }
}

/**
 * copySteps shows the steps taken so far as a scenario.
 * @param {Record<string, string>} headers
 */
async function copySteps(headers) {
  const { yaml, error } = await request('api/done', { headers }).catch(error => ({ error }))
  if (error) return openDialog('Cannot copy the scenario', h('p', { class: 'refusal' }, sentence(messageOf(error))))
  openDialog('These clicks as a scenario',
    h('p', {}, 'Save it as FILE, then replay it in the simulator or on a new lab:'),
    textToCopy('zeph sim run --seed 1 --scenario FILE'),
    textToCopy('zeph chaos run FILE'),
    textToCopy(yaml))
}

/** Conflict is the error of a write whose object is no longer in the state that the write expects. */
export class Conflict extends Error {}

/** Rejected is an error that the server has sent, unless it says that the outcome is unknown. */
export class Rejected extends Error {}

/**
 * unreachable throws the error of a request, in place of the browser's words for a network error.
 * @param {unknown} error
 * @returns {never}
 */
export function unreachable(error) {
  throw error instanceof TypeError ? new Error('the server does not respond') : error
}

/**
 * request returns the JSON response, or throws the error that it contains.
 * @param {string} address
 * @param {RequestInit} [how]
 */
export async function request(address, how) {
  const response = await fetch(address, how).catch(unreachable)
  const answer = await response.json().catch(error => {
    if (error instanceof SyntaxError) return {} // not JSON, so the status has to tell
    return unreachable(error) // the connection broke halfway
  })
  if (answer.confirm) throw new Unconfirmed(answer.error)
  if (response.status === 412) throw new Conflict(answer.error)
  if (answer.error && !answer.unknown) throw new Rejected(answer.error)
  if (!response.ok || answer.error) throw new Error(answer.error ?? `${address}: ${response.status} ${response.statusText}`)
  return answer
}
