// The URL fragment, which says what a link to the web UI opens, such as #t=13&osd=3&theme=light.

/** asked returns the parameters in the URL fragment. */
export const asked = () => new URLSearchParams(location.hash.slice(1))

/**
 * askedNumber returns a numeric URL parameter. If it is malformed, it shows a notice and returns the default.
 * @param {import('./page.js').Page} page
 * @param {string} name
 * @param {RegExp} form
 * @param {number} otherwise
 */
export function askedNumber(page, name, form, otherwise) {
  const text = asked().get(name)
  if (text === null) return otherwise
  if (form.test(text) && Number(text) <= Number.MAX_SAFE_INTEGER) return Number(text)
  page.notices.push(`The URL has ${name}=${text}, which is not a ${form === seconds ? 'time in seconds' : 'whole number'}; using ${name}=${otherwise}.`)
  return otherwise
}

export const seconds = /^\d+(\.\d+)?$/
export const whole = /^\d+$/

/**
 * follow seeks to the time in the URL, and selects the OSD, PG or monitor that it names.
 * @param {import('./page.js').Page} page
 */
export function follow(page) {
  const wanted = asked()
  if (wanted.has('t') && page.about.kind !== 'simulator') { // the simulator seeks on its own
    page.playing = false
    page.show(page.history.indexAt(page.history.moments[0].time + 1000 * askedNumber(page, 't', seconds, 0)))
  }
  const { frame, pgs } = page.moment
  const osd = wanted.get('osd')
  const pg = wanted.get('pg')
  const mon = wanted.get('mon')
  const select = (/** @type {import('./page.js').Choice} */ choice, /** @type {string} */ name, /** @type {boolean | undefined} */ known) => {
    if (known) page.choose(choice)
    else page.notices.push(`This cluster has no ${name}.`)
  }
  if (osd) select({ osd: Number(osd) }, `osd.${osd}`, frame.tree?.nodes.some(n => n.type === 'osd' && n.id === Number(osd)))
  if (pg) select({ pg }, `PG ${pg}`, pgs.some(p => p.pg === pg))
  if (mon) select({ mon }, `mon.${mon}`, frame.mons?.includes(mon))
  page.changed()
}
