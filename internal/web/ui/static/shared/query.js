// Results of requests that draw functions need, such as a page of objects.

const pause = 1500 // minimum milliseconds between refreshes of one result

/** @param {unknown} error */
export const messageOf = error => error instanceof Error ? error.message : String(error)

/**
 * Query holds the result of the latest request for one part of the view.
 * @template T
 */
export class Query {
  /** @type {T | null} null until the first reply, and after an error */
  value = null
  error = ''
  /** whether a request is in flight */
  busy = false

  #key = ''
  #state = ''
  #resting = false
  #serial = 0

  /**
   * need starts a request if necessary, and redraws when it completes. A new key discards the result at once. A new
   * state only refreshes it, at a limited rate.
   * @param {import('./page.js').Page} page
   * @param {unknown[]} key identifies the request
   * @param {unknown[]} state changes when the result may be outdated
   * @param {() => Promise<T>} send
   */
  need(page, key, state, send) {
    const [k, s] = [JSON.stringify(key), JSON.stringify(state)]
    if (k !== this.#key) this.clear()
    else if (s === this.#state || this.busy || this.#resting) return this
    this.#key = k
    this.#state = s
    this.busy = true
    const serial = ++this.#serial
    const finish = (/** @type {T | null} */ value, /** @type {string} */ error) => {
      if (serial !== this.#serial) return
      Object.assign(this, { value, error, busy: false })
      this.#resting = true
      page.changed()
      setTimeout(() => {
        this.#resting = false
        page.changed()
      }, pause)
    }
    send().then(value => finish(value, ''), error => finish(null, messageOf(error)))
    return this
  }

  /** clear discards the result and any request in flight, so that the next call to need starts over. */
  clear() {
    Object.assign(this, { value: null, error: '', busy: false })
    this.#key = ''
    this.#serial++
  }
}
