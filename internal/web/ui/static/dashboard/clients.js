// Shows what a simulated cluster's clients are waiting for.
import { $, draw, h } from '../shared/dom.js'
import { clientName, count } from '../shared/words.js'

const late = 200 // milliseconds

/** @param {import('../shared/page.js').Page} page */
export function drawClients(page) {
  const clients = page.moment.frame.clients ?? []
  const waiting = clients.filter(c => (c.waits_ms ?? 0) > late)
  const others = clients.length - waiting.length
  draw($('clients'),
    ...waiting.map(c => h('span', { key: c.name, class: 'client' }, h('b', {}, clientName(c.name)), ` has waited ${((c.waits_ms ?? 0) / 1000).toFixed(1)} s: ${c.op}`)),
    others > 0 && (!page.moment.frame.load ? 'The load is off' : waiting.length > 0 ? `${others} more being served` : `${count(others, 'client')} active, none waiting`))
}
