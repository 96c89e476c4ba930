// The story of an erasure-coded PG with two data and two parity shards: a write, a read, and a write that gets halfway.
import { erasurePicture, k } from '../pictures/pgpicture-erasure.js'
import { shardOf } from '../../pgview/pgwords.js'
import { list } from '../../shared/words.js'

/** @typedef {import('../pgmoment.js').Moment} Moment */

const bytes = 8192 // one block for each data shard; a smaller object would leave the second one empty

const first = 1 // positions in the log
const second = 2

/** @param {Moment} m */
const stalledLinks = ({ cast: [old, , ...behind] }) => behind.map(osd => ({ on: old, from: osd }))

/**
 * sourcesOf names the shards that the primary has fetched.
 * @param {Moment} m
 */
const sourcesOf = m => list(m.arrived('shard').map(reply => `${shardOf(m.osd(reply.from), k)} from ${reply.from}`))

/** @type {import('../pgteller.js').Story} */
export const erasure = {
  name: 'one-erasure-pg',
  picture: erasurePicture,
  prediction: {
    question: 'One of the three OSDs that are left has the write. What will become of it?',
    options: ['It will be copied to the others', 'It will be undone', 'The PG will wait for the dead OSD'],
    right: 1,
  },
  chapters: [
    {
      title: 'Four different shards',
      shows: 'encoding',
      text: () => 'With [[erasure coding]], no OSD stores a whole object. Picture it as a photo: [[shards|shard]] 1 and 2 ' +
        'are its halves, and 3p and 4p are [[parity]], which is computed from both. Any two of the four can rebuild it.',
    },
    {
      title: 'The primary encodes a write',
      shows: 'encoding',
      steps: m => [{ do: 'put', ...m.object, bytes }],
      until: m => m.sent('sub-write').length === 3,
      text: ({ cast: [primary] }) => `The client sends all 8 KiB of object x to ${primary}, which cuts it in half and ` +
        'computes the parity. It keeps one shard of 4 KiB, and sends one to each of the others.',
      messages: m => m.sent('write', 'sub-write'),
      entries: m => ({ seq: first, on: [m.cast[0]] }),
    },
    {
      title: 'Less space than replicas',
      shows: 'encoding',
      until: m => m.isAnswered,
      text: () => 'The write is acknowledged when all four shards are on disk. They take 16 KiB and survive the loss ' +
        'of two OSDs, for which replicas would need 24 KiB.',
      messages: m => m.sent('stored', 'ack'),
      entries: m => ({ seq: first, on: m.cast }),
    },
    {
      title: 'A read needs two OSDs',
      shows: 'decoding',
      steps: m => [{ do: 'get', ...m.object }],
      until: m => m.isAnswered,
      text: m => `The primary has only half of x, so it fetches ${sourcesOf(m)} before it replies. That extra round ` +
        'trip is part of the price for the saved space.',
      messages: m => m.sent('read', 'sub-read', 'shard', 'value'),
    },
    {
      title: 'A write gets halfway',
      steps: m => [...stalledLinks(m).map(link => ({ do: 'hold', ...link })), { do: 'put', ...m.object, bytes }],
      until: m => m.arrived('stored').length > 0 && m.hasStored(m.cast[0], second),
      text: ({ cast: [old, heir] }) => `The client overwrites x with a night view, but two messages are stuck in the network. ${old} and ` +
        `${heir} store their new shards, and keep the old ones too, because the write may never be completed.`,
      messages: m => m.sent('write', 'sub-write'),
      entries: m => ({ seq: second, on: m.cast }),
    },
    {
      title: 'The primary dies',
      steps: m => [
        { do: 'kill', on: m.cast[0], power: true },
        ...stalledLinks(m).map(link => ({ do: 'release', ...link })),
      ],
      until: m => m.osd(m.cast[0]).process === 'dead',
      text: ({ cast: [old] }) => `${old} loses power, and its stuck messages are lost. As with replicas, the monitors ` +
        'will mark it down, and a new primary will compare the logs.',
      entries: m => ({ seq: second, on: m.cast.slice(1) }),
      prediction: 'asks',
    },
    {
      title: 'The shorter log wins',
      until: m => m.entry(m.cast[1], second)?.state === 'divergent',
      text: ({ cast: [, heir] }) => 'One new shard is too few to rebuild the object, so the log without the write ' +
        `wins, and ${heir} goes back to its old shard. That is safe, because the write was never acknowledged.`,
      messages: m => m.arrived('info'),
      entries: m => ({ seq: second, on: m.cast.slice(1) }),
      prediction: 'answers',
    },
    {
      title: 'The client writes again',
      until: m => m.isAnswered,
      text: ({ cast: [, heir] }) => `The client still has the whole object, and has sent it again. ${heir} encodes it ` +
        'as a new write, which is acknowledged when the three OSDs that are left have their shards.',
      messages: m => m.arrived('resend', 'sub-write', 'ack'),
      entries: m => ({ seq: second, on: m.cast.slice(1) }),
    },
    {
      title: 'Parity replaces the lost half',
      shows: 'decoding',
      steps: m => [{ do: 'get', ...m.object }],
      until: m => m.isAnswered,
      text: m => `The client reads x, although ${shardOf(m.osd(m.cast[0]), k)} is gone. ${m.cast[1]} fetches ` +
        `${sourcesOf(m)}, and computes the missing half from that and its own shard.`,
      messages: m => m.sent('read', 'sub-read', 'shard', 'value'),
    },
  ],
}
