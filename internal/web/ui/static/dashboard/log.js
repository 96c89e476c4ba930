// The log up to the moment being shown, newest first.
import { $, draw, h } from '../shared/dom.js'
import { growthNote } from './growth.js'
import { withRoundsSummed } from './rounds.js'
import { clock, withClientNames } from '../shared/words.js'

const most = 100
const mostSummed = 2000

/** @param {import('../shared/page.js').Page} page */
export function drawLog(page) {
  const past = page.history.log.filter(line => line.time_ms <= page.moment.time)
  const lines = withRoundsSummed(past.slice(-mostSummed)).slice(-most).reverse()
  draw($('log'), h('h2', { id: 'log-title' }, 'What happened'),
    h('ol', { tabindex: 0, 'aria-labelledby': 'log-title' }, growthNote(page.moment), ...lines.map(line =>
      h('li', { key: `${line.time_ms} ${line.seq} ${line.text}`, class: `${line.channel} ${line.level}` }, h('time', {}, clock(line.time_ms)), h('span', {}, withClientNames(line.text))))))
}
