// Pools whose PGs split: their progress, and the position of each PG on a card. A PG that splits divides its cell.
import { h } from '../shared/dom.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {{pool: string, row: number}} Label a pool's name on a card
 */

/** Cells divide in place only while a card needs at most this many positions per PG. */
const sparsest = 4

/** With more pools than this, their names would take too much of a card. */
const mostLabeled = 3

/** @param {string} name such as 1.1f */
export function parsePG(name) {
  const [pool, seed] = name.split('.')
  return { pool, seed: parseInt(seed, 16) }
}

/**
 * positions returns the size of a card's grid, and the position of each PG in it, counted row by row. Each PG that
 * existed when its pool was first seen has a block, which it shares with its descendants. If there are a few pools,
 * each starts on a new row, under a row for its name.
 * @param {PG[]} pgs
 * @param {Map<string, number>} firstPGNum by pool id
 * @param {number} aspect the width of the room for cells, divided by its height
 * @returns {{columns: number, rows: number, at: number[], labels: Label[]}}
 */
export function positions(pgs, firstPGNum, aspect) {
  /** @type {Map<string, number>} */
  const blocks = new Map()
  /** @type {string[]} */
  const poolOfBlock = []
  let depth = 0
  const lineages = pgs.map(pg => {
    const { pool, seed } = parsePG(pg.pg)
    const { ancestor, path } = lineage(seed, firstPGNum.get(pool) ?? Infinity)
    const key = `${pool}.${ancestor}`
    const block = blocks.get(key) ?? blocks.size
    blocks.set(key, block)
    poolOfBlock[block] = pg.pool
    depth = Math.max(depth, bitLength(path))
    return { block, path }
  })
  if (blocks.size * 2 ** depth > sparsest * pgs.length) return positions(pgs, new Map(), aspect)
  const fewest = pgs.some(pg => pg.k) ? 8 : 4 // shard numbers would spill out of very large cells
  const across = bestAcross(poolOfBlock, aspect, fewest)
  const width = 2 ** Math.ceil(depth / 2)
  const height = 2 ** depth / width
  const { corners, rows, labels } = placeBlocks(poolOfBlock, across, height)
  const at = lineages.map(({ block, path }) => {
    let [column, row] = [0, 0]
    for (let i = 0; i < depth; i++) { // splits alternate between columns and rows
      const half = (path >> i) & 1
      if (i % 2 === 0) column = 2 * column + half
      else row = 2 * row + half
    }
    const corner = corners[block]
    return (corner.row + row) * across * width + corner.column * width + column
  })
  return { columns: across * width, rows, at, labels }
}

/**
 * bestAcross returns the number of blocks per row with which they are largest. It ignores splits, so that they move no
 * block.
 * @param {string[]} pools the name of each block's pool
 * @param {number} aspect
 * @param {number} fewest
 */
function bestAcross(pools, aspect, fewest) {
  const sizeWith = (/** @type {number} */ across) => Math.min(aspect / across, 1 / placeBlocks(pools, across, 1).rows)
  const least = Math.max(fewest, Math.floor(Math.sqrt(aspect * pools.length)))
  const candidates = Array.from({ length: 6 }, (_, i) => least + i) // names and partial rows favor a few more
  return candidates.reduce((best, across) => sizeWith(across) > sizeWith(best) ? across : best)
}

/**
 * placeBlocks returns the top left corner of each block, with its column counted in blocks and its row in cells.
 * @param {string[]} pools the name of each block's pool; the blocks of a pool are adjacent
 * @param {number} across blocks per row
 * @param {number} height rows of cells per block
 */
function placeBlocks(pools, across, height) {
  const distinct = new Set(pools).size
  const isLabeled = distinct > 1 && distinct <= mostLabeled
  /** @type {Label[]} */
  const labels = []
  /** @type {{column: number, row: number}[]} */
  const corners = []
  let rows = 0
  let column = across // the next free one in the last row
  for (const pool of pools) {
    if (isLabeled && pool !== labels.at(-1)?.pool) {
      labels.push({ pool, row: rows })
      rows++
      column = across
    }
    if (column === across) {
      rows += height
      column = 0
    }
    corners.push({ column, row: rows - height })
    column++
  }
  return { corners, rows: Math.max(rows, height), labels }
}

/**
 * lineage returns the PG that contained a PG when the pool had pgNum PGs. The bits of path, lowest first, say which
 * half it took in each split since then.
 * @param {number} seed
 * @param {number} pgNum
 */
function lineage(seed, pgNum) {
  if (seed < pgNum) return { ancestor: seed, path: 0 }
  let bits = bitLength(pgNum - 1)
  if (bits > 0 && (seed % 2 ** bits | 2 ** (bits - 1)) >= pgNum) bits-- // its ancestor had missed the last round of splits
  return { ancestor: seed % 2 ** bits, path: seed >> bits }
}

/** @param {number} n */
const bitLength = n => 32 - Math.clz32(n)

/**
 * resizes describes the progress of each pool that is being resized.
 * @param {Page} page
 */
export function resizes({ history, moment }) {
  return (moment.frame.status?.resizing ?? []).map(r => {
    const first = history.firstPGNum.get(String(r.pool_id)) ?? r.pg_num
    const goal = `${first < r.pg_num_target ? `${first} → ` : ''}${r.pg_num_target} PGs`
    const placed = `${r.pgp_num}${r.pgp_num_target === r.pg_num_target ? '' : ` of ${r.pgp_num_target}`}`
    const part = (/** @type {string} */ name, /** @type {number} */ n) =>
      h('i', { class: name, style: { width: `${(100 * n / r.pg_num_target).toFixed(1)}%` } })
    return h('p', { key: `resize ${r.pool_id}`, class: 'resize' },
      h('span', { class: 'steps' }, part('split', r.pg_num), part('placed', r.pgp_num)),
      `pool ${r.pool}: ${goal}; ${r.pg_num} split, ${placed} placed${r.waits ? `; waits ${r.waits}` : ''}`)
  })
}
