// Formats numbers, durations and lists for display.

/**
 * @param {number} n
 * @param {string} one
 * @param {string} [many]
 */
export function count(n, one, many = one + 's') {
  return `${n.toLocaleString('en')} ${n === 1 ? one : many}`
}

/** @param {number} bytes */
export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']
  let unit = 0
  while (bytes >= 1000 && unit < units.length - 1) {
    bytes /= 1024
    unit++
  }
  return `${unit > 0 && bytes < 10 ? bytes.toFixed(1) : Math.round(bytes)} ${units[unit]}`
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 120) return `${Math.round(seconds)} s`
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`
  return `${Math.floor(seconds / 3600)} h`
}

/** @param {string[]} names */
export function list(names) {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names[names.length - 1]}`
}

/**
 * blockedText says that a listing has left out the objects of some PGs.
 * @param {string[]} pgs
 */
export function blockedText(pgs) {
  if (pgs.length === 1) return `PG ${pgs[0]} is blocked, so its objects are left out`
  const names = pgs.length > 4 ? [...pgs.slice(0, 3), `${pgs.length - 3} more`] : pgs
  return `PGs ${list(names)} are blocked, so their objects are left out`
}

/**
 * sentence returns the text capitalized and with a final period. Daemon names stay lowercase.
 * @param {string} [text]
 */
export function sentence(text = '') {
  if (!text) return ''
  const first = /^(osd|mon|zeph)\b/.test(text) ? text : text[0].toUpperCase() + text.slice(1)
  return /[.?!:…]$/.test(first) ? first : first + '.'
}

/** @param {number} id */
export const osdName = id => `osd.${id}`

/**
 * clientName spells out the name of a simulated reader or writer, because r0 is also the name of a rack. Other names are
 * returned unchanged.
 * @param {string} name such as r0 or client.w1
 */
export const clientName = name => name.replace(/^(?:client\.)?([rw])(\d+)$/, (_, role, n) => `${role === 'r' ? 'reader' : 'writer'} ${n}`)

/**
 * withClientNames applies clientName to a text from the simulator: a log line, or the verdict's example of a waiting client.
 * @param {string} text
 */
export const withClientNames = text => text.replace(/\bclient\.[rw]\d+\b|(?<=such as )[rw]\d+(?=:)/g, clientName)

// Times below this belong to a simulated cluster, whose clock starts at 0. Others are wall clock times.
const oldestDate = 1e11

/**
 * clock formats a time as 21:51:16, or 3.08 s in the simulator.
 * @param {number} ms
 * @param {boolean} [short]
 */
export function clock(ms, short = false) {
  if (ms < oldestDate) return `${short ? +(ms / 1000).toFixed(1) : (ms / 1000).toFixed(2)} s`
  return new Date(ms).toLocaleTimeString('en-GB')
}

/**
 * printable returns a name with its invisible characters escaped, so that it cannot pass for another name or reorder the
 * text around it.
 * @param {string} name
 */
export const printable = name => name.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, c => `\\u{${c.codePointAt(0)?.toString(16)}}`)

/**
 * mib formats a limit that is a whole number of mebibytes.
 * @param {number} bytes
 */
export const mib = bytes => `${bytes / 2 ** 20} MiB`
