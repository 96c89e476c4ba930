// The student's progress, which the browser keeps across reloads. Storage may be unavailable or full, and may hold
// anything, so every value is checked when it is read, and the progress is also kept in memory.

/**
 * Saved is the progress in one lesson.
 * @typedef {object} Saved
 * @property {boolean} isDone whether the student has ever finished the lesson; restarting it does not change that
 * @property {boolean} isFinished whether the current attempt has reached the end
 * @property {number | null} guess the option that the student predicted; -1 for "I don't know"
 * @property {number} stop how far a story has been told
 */

/** Each lesson has its own key, so that two tabs with different lessons do not overwrite each other's progress. */
const prefix = 'zeph.lesson.'

/** These stories have a chapter for each step that their lesson had in release 0.8, and ask the same question. */
const retold = ['erasure-coding', 'flapping-osd']

/** @type {Map<string, Saved>} by lesson name */
const cache = new Map()

addEventListener('storage', () => cache.clear()) // another tab has saved something

/**
 * recall returns the progress in a lesson.
 * @param {string} lesson
 * @returns {Saved}
 */
export function recall(lesson) {
  const saved = cache.get(lesson) ?? checked(upgraded(lesson, read(lesson)))
  cache.set(lesson, saved)
  return saved
}

/**
 * remember changes a part of the progress in a lesson.
 * @param {string} lesson
 * @param {Partial<Saved>} change
 */
export function remember(lesson, change) {
  const saved = { ...recall(lesson), ...change }
  saved.isDone ||= saved.isFinished
  cache.set(lesson, saved)
  try {
    localStorage.setItem(prefix + lesson, JSON.stringify(saved))
  } catch {
    // The progress lasts until the page is closed.
  }
}

/**
 * forgetAttempt takes a lesson back to its start. If it was done, it stays marked as done.
 * @param {string} lesson
 */
export function forgetAttempt(lesson) {
  remember(lesson, { isFinished: false, guess: null, stop: 0 })
}

/** forgetAll removes the progress in all lessons. */
export function forgetAll() {
  cache.clear()
  try {
    const keys = Object.keys(localStorage).filter(key => key.startsWith(prefix))
    for (const key of keys) localStorage.removeItem(key)
  } catch {
    // Without storage, there was only the cache.
  }
}

/**
 * read returns whatever is stored for a lesson, or null.
 * @param {string} lesson
 */
function read(lesson) {
  try {
    return JSON.parse(localStorage.getItem(prefix + lesson) ?? 'null')
  } catch {
    return null
  }
}

/**
 * upgraded converts what an older release has stored for a lesson with steps, which it kept in a run.
 * @param {string} lesson
 * @param {any} value
 */
function upgraded(lesson, value) {
  if (!value?.run) return value
  if (!retold.includes(lesson)) return { ...value, guess: null } // the lesson asked something else
  const lastStep = value.run.ticks?.length
  return { ...value, stop: value.isFinished ? lastStep + 1 : lastStep } // the conclusion follows the last chapter
}

/**
 * checked returns the valid fields of a stored value, and defaults for the others.
 * @param {any} value
 * @returns {Saved}
 */
function checked(value) {
  return {
    isDone: value?.isDone === true,
    isFinished: value?.isFinished === true,
    guess: isWhole(value?.guess) || value?.guess === -1 ? value.guess : null,
    stop: isWhole(value?.stop) ? value.stop : 0,
  }
}

/** @param {any} n */
const isWhole = n => Number.isSafeInteger(n) && n >= 0
