// A figure that opens a client's write: the sockets that carry it, and the bytes of its ZeroMQ frame.
import { h } from '../../shared/dom.js'
import { chip, part } from './pgpicture.js'
import { fieldOf } from '../../pgview/pgwords.js'
import { count } from '../../shared/words.js'

/**
 * cell renders a byte, and its character if that is part of a text.
 * @param {string} hex
 * @param {string} text
 */
function cell(hex, text) {
  const character = String.fromCharCode(parseInt(hex, 16))
  return h('span', {}, hex, text.includes(character) && h('b', {}, character))
}

/**
 * @param {string} label
 * @param {Excerpt} excerpt
 * @param {string} tone
 * @param {string} [text] what a reader can recognize in the bytes
 */
function row(label, { size, hex }, tone, text = '') {
  const bytes = hex.match(/../g) ?? []
  return h('li', { class: `tone-${tone}` },
    h('p', {}, label, h('small', {}, count(size, 'byte'))),
    h('code', {}, ...bytes.map(byte => cell(byte, text)), bytes.length < size && '…'))
}

/** @param {Envelope} write */
export function openedWrite(write) {
  const { prefix, header, body, bulk } = /** @type {Encoding} */ (write.encoding)
  const object = fieldOf(write, 'object')
  return part('The write is one ZeroMQ frame',
    h('p', { class: 'pg-sockets' }, chip('client: DEALER', 'plain'), '→', chip(`${write.to}: ROUTER`, 'plain')),
    h('ol', { class: 'pg-frame' },
      row(`ZeroMQ: flags, length ${header.size + body.size + bulk.size}`, prefix, 'warning'),
      row('Header: type, sender, request id', header, 'other', 'ZEPH'),
      row(`Body, in CBOR: write object ${object}`, body, 'good', object),
      row('Data', bulk, 'data', write.value)))
}
