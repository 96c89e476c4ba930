// Frames of a running cluster, streamed from the server.
import { Unconfirmed } from './actions.js'
import { openDialog, textToCopy } from './dialog.js'
import { h } from './dom.js'

/** @typedef {import('./page.js').Page} Page */

const kept = 15 * 60_000 // milliseconds
const shortest = 60_000 // minimum span of the time strip, in milliseconds
const silence = 10_000 // milliseconds without a frame before the server counts as unresponsive

/**
 * cluster returns a source for a real cluster or a lab.
 * @param {About} about
 * @returns {import('./page.js').Source}
 */
export function cluster(about) {
  let last = Date.now()
  let open = false
  const post = (/** @type {string} */ address, /** @type {Step} */ step) =>
    request(address, { method: 'POST', headers: { 'Zeph-Token': about.token ?? '' }, body: JSON.stringify(step) })
  return {
    async open(page) {
      page.history.keep = kept
      page.playing = true
      const events = new EventSource('api/events') // reconnects automatically
      events.onmessage = event => {
        last = Date.now()
        page.trouble = ''
        page.add(JSON.parse(event.data))
      }
      events.addEventListener('opened', event => { // the first frames are history
        last = Date.now()
        page.trouble = ''
        page.opened = JSON.parse(event.data).time_ms
        page.changed()
      })
      events.onopen = () => { open = true }
      events.onerror = () => { open = false }
      setInterval(() => {
        const quiet = Date.now() - last
        if (open && quiet < silence) return
        const since = quiet < 2000 ? '' : ` for ${Math.round(quiet / 1000)} s`
        const known = page.moment ? 'this is its last known state' : 'its state is not known'
        page.trouble = `The server has not responded${since}. The cluster may be fine; ${known}.`
        page.changed()
        if (events.readyState === EventSource.CLOSED) location.reload() // the browser gave up
      }, 1000)
    },
    length: () => shortest,
    controls: () => about.verbs?.length ? [h('button', { class: 'plain', onclick: copySteps }, 'copy as scenario')] : [],
    ask: (name, args) => request(`api/ask?${new URLSearchParams({ name, ...args })}`),
    act: about.verbs?.length ? async step => { await post('api/do', step) } : undefined,
    confirm: async step => { await post('api/do?yes=true', step) },
    preview: step => post('api/preview', step),
  }
}

/** copySteps shows the steps taken so far as a scenario. */
async function copySteps() {
  const { yaml } = await request('api/done').catch((/** @type {Error} */ error) => ({ yaml: '', error }))
  if (!yaml) return openDialog('No scenario yet', h('p', {}, 'Break something first: each click becomes a step.'))
  openDialog('These clicks as a scenario',
    h('p', {}, 'Save it as FILE, then replay it in the simulator or on a new lab:'),
    textToCopy('zeph sim run --seed 1 --scenario FILE'),
    textToCopy('zeph chaos run FILE'),
    textToCopy(yaml))
}

/** Conflict is the error of a write whose object is no longer in the state that the write expects. */
export class Conflict extends Error {}

/**
 * request returns the JSON response, or throws the error that it contains.
 * @param {string} address
 * @param {RequestInit} [how]
 */
export async function request(address, how) {
  const response = await fetch(address, how)
  const answer = await response.json().catch(error => {
    if (error instanceof SyntaxError) return {} // not JSON, so the status has to tell
    throw error // the connection broke halfway
  })
  if (answer.confirm) throw new Unconfirmed(answer.error)
  if (response.status === 412) throw new Conflict(answer.error)
  if (!response.ok || answer.error) throw new Error(answer.error ?? `${address}: ${response.status} ${response.statusText}`)
  return answer
}
