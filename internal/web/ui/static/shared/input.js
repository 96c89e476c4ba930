// Decides which key presses and taps the user has meant, in the same way for every view.

/** Two taps are a double tap if they are this close, in milliseconds and in pixels. */
const doubleTap = { time: 500, distance: 24 }

/** @param {Event} event */
export const elementOf = event => event.target instanceof Element ? event.target : document.body

/** @param {Element} element */
const takesKeys = element => element.matches('input:not([type=range]), select, textarea')

/**
 * isForPage reports whether a key press is neither a shortcut of the browser, nor meant for a dialog.
 * @param {KeyboardEvent} event
 */
export const isForPage = event => !event.ctrlKey && !event.metaKey && !event.altKey && !document.querySelector('dialog[open]')

/**
 * isShortcut reports whether a view may act on a key press, because the focused element has no use for it.
 * @param {KeyboardEvent} event
 */
export function isShortcut(event) {
  const element = elementOf(event)
  const activates = event.key === ' ' && element.closest('button, summary') !== null
  return isForPage(event) && !takesKeys(element) && !activates
}

/** @param {Event} event */
function discard(event) {
  event.preventDefault()
  event.stopImmediatePropagation()
}

/**
 * ignoreRepeats discards the repetitions of a held key, unless it moves something. It also discards the second half of a
 * double tap or a double Enter if that would hit another control, such as the one that the first half has put there.
 * A control whose meaning changes with each tap has the attribute data-once, and counts as another one.
 * Call it before any view listens to events.
 */
export function ignoreRepeats() {
  /** @type {{event: MouseEvent, control: Element | null} | null} the last tap that was passed on */
  let first = null
  addEventListener('keydown', event => {
    const activates = event.key === 'Enter' || event.key === ' '
    const acts = activates || event.key === 'Escape' || event.key?.length === 1 // autofill sends no key
    if (!activates) first = null // the user may have moved the focus
    if (event.repeat && acts && isForPage(event) && !takesKeys(elementOf(event))) discard(event)
  }, { capture: true })
  addEventListener('click', event => {
    if (!event.isTrusted) return
    const control = elementOf(event).closest('button, summary, a')
    const isAnother = control !== null && (control !== first?.control || control.hasAttribute('data-once'))
    if (first && isAnother && isDoubleTap(first.event, event)) discard(event)
    else first = { event, control }
  }, { capture: true })
}

/**
 * @param {MouseEvent} first
 * @param {MouseEvent} second
 */
function isDoubleTap(first, second) {
  const byKeyboard = first.detail === 0 && second.detail === 0
  const isNear = Math.hypot(second.clientX - first.clientX, second.clientY - first.clientY) <= doubleTap.distance
  return second.timeStamp - first.timeStamp < doubleTap.time && (byKeyboard || isNear)
}
