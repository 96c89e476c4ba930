// Reads the parameters of a link that repeats a run in the PG view. Times are in microseconds.

/** no run lasts longer */
export const longest = 600e6

/** @param {unknown} us */
const isTime = us => Number.isSafeInteger(us) && Number(us) >= 0 && Number(us) <= longest

/**
 * parseLink returns the steps of a link, and the times between which it shows the PG.
 * @param {URLSearchParams} [link]
 */
export function parseLink(link = new URLSearchParams()) {
  return { since: parseTime(link, 'since'), until: parseTime(link, 'until'), steps: parseSteps(link.get('steps') ?? '[]') }
}

/**
 * @param {URLSearchParams} link
 * @param {string} name
 */
function parseTime(link, name) {
  const us = Number(link.get(name) ?? 0)
  if (isTime(us)) return us
  throw new Error(`the URL has ${name}=${link.get(name)}, which is not a time of up to ten minutes, in microseconds`)
}

/**
 * @param {string} json
 * @returns {import('../sources/simulator.js').Taken[]}
 */
function parseSteps(json) {
  const malformed = new Error('the steps in the URL are incomplete or malformed: copy the whole link')
  let steps
  try {
    steps = JSON.parse(json)
  } catch {
    throw malformed
  }
  if (!Array.isArray(steps) || !steps.every(isStep)) throw malformed
  const isInOrder = steps.every((taken, i) => i === 0 || steps[i - 1].at <= taken.at)
  if (!isInOrder) throw malformed
  return steps
}

/**
 * isStep checks the shape of a step. The simulator checks its content.
 * @param {any} taken
 */
function isStep(taken) {
  if (!isTime(taken?.at) || !(taken.step instanceof Object)) return false
  return Object.keys(taken).every(key => ['at', 'step', 'exact'].includes(key))
}
