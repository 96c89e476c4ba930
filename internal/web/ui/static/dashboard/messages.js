// The messages of one write or degraded read as lines from daemon to daemon, with time from left to right.
import { $, draw, h } from '../shared/dom.js'
import { decoding } from './shards.js'
import { kindOf } from '../shared/states.js'
import { clientName, count, osdName } from '../shared/words.js'

const left = 68
const right = 52
const row = 32

/** @param {import('../shared/page.js').Page} page */
export function drawMessages(page) {
  const { chosen, moment } = page
  const pg = chosen && 'pg' in chosen ? moment.pgs.find(p => p.pg === chosen.pg) : undefined
  const read = pg && kindOf(pg.state) !== 'clean' && kindOf(pg.state) !== 'inactive' ? moment.frame.degraded_read : undefined
  const shown = read ? { first: read.messages[0], messages: read.messages, last: read.messages[read.messages.length - 1] } : lastWrite(moment.frame.messages ?? [])
  const box = $('messages')
  if (!pg || !shown) return draw(box)
  const { first, messages, last } = shown
  const members = [first.from, osdName(pg.primary), ...pg.acting.filter(id => id !== pg.primary).map(osdName)]
  draw(box, h('h2', {}, `${last ? 'Its last' : 'A pending'} ${read ? 'degraded ' : ''}${first.type}`, first.object && h('small', {}, first.object)),
    read && decoding(pg, read), diagram(members, messages, last, Math.max(300, box.clientWidth - 34)))
}

/**
 * lastWrite returns the messages of the latest completed write, or else of a pending one.
 * @param {Message[]} all
 */
function lastWrite(all) {
  const replies = new Map(all.filter(m => m.reply && !isOSD(m.to)).map(m => [`${m.to} ${m.request}`, m]))
  const calls = all.filter(m => !m.reply && !isOSD(m.from) && all.some(o => isOSD(o.from) && isOSD(o.to) && o.object === m.object && o.sent_us >= m.at_us))
  const ended = calls.filter(m => replies.has(`${m.from} ${m.request}`))
  const first = ended[ended.length - 1] ?? calls[calls.length - 1]
  if (!first) return null
  const last = replies.get(`${first.from} ${first.request}`) ?? null
  const messages = all.filter(m => m.object === first.object && m.sent_us >= first.sent_us && (!last || m.at_us <= last.at_us))
  return { first, last, messages }
}

/** @param {string} name */
const isOSD = name => name.startsWith('osd.')

/**
 * diagram draws messages between daemons. It knows nothing of PGs, so it also works for traces of real clusters.
 * @param {string[]} names the top rows; other daemons follow in order of appearance
 * @param {Message[]} messages
 * @param {Message | null} last the reply that ends it
 * @param {number} width
 */
export function diagram(names, messages, last, width) {
  const rows = [...new Set([...names, ...messages.flatMap(m => [m.from, m.to])])]
  const start = messages[0].sent_us
  const end = Math.max(...messages.map(m => m.at_us))
  const x = (/** @type {number} */ us) => left + ((us - start) / (end - start || 1)) * (width - left - right)
  const y = (/** @type {string} */ name) => 30 + rows.indexOf(name) * row
  const time = last ? `${((last.at_us - start) / 1000).toFixed(1)} ms` : 'waiting'
  return h('svg', { viewBox: `0 0 ${width} ${rows.length * row + 22}`, role: 'img', 'aria-label': `${count(messages.length, 'message')}, ${time}` },
    ...rows.flatMap(name => [
      h('line', { x1: left, x2: width - right, y1: y(name), y2: y(name), class: 'life' }),
      h('text', { x: left - 10, y: y(name) + 4, 'text-anchor': 'end', class: 'name' }, clientName(name)),
    ]),
    ...messages.flatMap(m => {
      const kind = m.reply ? 'reply' : 'call'
      return [
        h('line', { x1: x(m.sent_us), y1: y(m.from), x2: x(m.at_us), y2: y(m.to), class: kind }),
        h('circle', { cx: x(m.at_us), cy: y(m.to), r: 3.5, class: kind }),
      ]
    }),
    ...labels(messages).map(m => m.reply
      ? h('text', { x: x(m.sent_us) - 5, y: y(m.from) + 14, 'text-anchor': 'end' }, m.type === 'sub-read' ? `shard ${m.shard ?? 'missing'}` : 'on disk')
      : h('text', { x: x(m.at_us) + 7, y: y(m.to) - 6 }, m.type)),
    h('text', { x: width - right + 10, y: y(messages[0].from) + 4, class: 'name' }, time))
}

/**
 * labels returns the messages that get a label: each call, and the replies of OSDs to each other. Of a sub-read, only
 * the reply gets one, which names the shard.
 * @param {Message[]} messages
 */
const labels = messages => messages.filter(m => m.reply ? isOSD(m.from) && isOSD(m.to) : m.type !== 'sub-read')
