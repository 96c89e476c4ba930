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

/** @typedef {import('./page.js').Page} Page */

/** @type {{names: string[], kinds?: About['kind'][], where?: string}[]} all parameters, and where they work if not everywhere */
const parameters = [
  { names: ['osd', 'pg', 'mon', 'theme'] },
  { names: ['t'], kinds: ['simulator', 'recording'], where: 'in the simulator and in recordings' },
  { names: ['lesson', 'seed', 'show', 'cluster', 'play', 'follow', 'object', 'steps', 'since', 'until'], kinds: ['simulator'], where: 'in the simulator' },
  { names: ['raft', 'term', 'entry', 'step'], kinds: ['lab', 'cluster'], where: 'on a lab or a real cluster' },
]

/** @type {Record<string, string[]>} the parameters that have only a few values */
const values = { show: ['all'], cluster: ['story'], play: ['0', '1'], theme: ['light', 'dark'] }

/**
 * objectionTo says why a parameter has no effect, or returns ''.
 * @param {About['kind']} kind
 * @param {string} name
 * @param {string} value
 */
function objectionTo(kind, name, value) {
  const known = parameters.find(({ names }) => names.includes(name))
  if (!known) return `The URL has the unknown parameter ${name}.`
  if (known.kinds && !known.kinds.includes(kind)) return `The URL has the parameter ${name}, which works only ${known.where}.`
  if (!values[name] || values[name].includes(value)) return ''
  return `The URL has ${name}=${value}, but the value can only be ${values[name].join(' or ')}.`
}

/** asksForRaft reports whether the URL describes the view of Raft. */
export const asksForRaft = () => ['raft', 'term', 'entry', 'step'].some(name => asked().has(name))

/**
 * follow seeks to the time in the URL, selects what it names, and shows a notice for each parameter without effect.
 * @param {Page} page
 */
export function follow(page) {
  const wanted = asked()
  page.notices.push(...[...wanted].map(([name, value]) => objectionTo(page.about.kind, name, value)).filter(Boolean))
  if (wanted.has('t') && page.about.kind === 'recording' && page.moment) { // the simulator seeks on its own
    page.playing = false
    page.show(page.history.indexAt(page.history.moments[0].time + 1000 * askedNumber(page, 't', seconds, 0)))
  }
  page.changed()
  if (page.isReal && !asksForRaft()) selectOnceKnown(page, wanted) // a selection would close that view
  else if (!page.isReal && page.moment) select(page, wanted)
}

/**
 * selectOnceKnown waits for a frame that shows whether the cluster has what the URL names. A server's first frames are
 * history, and without a quorum, frames name only the monitors.
 * @param {Page} page
 * @param {URLSearchParams} wanted
 */
async function selectOnceKnown(page, wanted) {
  const needsMap = wanted.has('osd') || wanted.has('pg')
  await page.until(() => {
    const newest = page.history.moments[page.last]
    if (!newest || page.opened > 0) return false
    return newest.reported !== null || (!needsMap && newest.frame.mons !== undefined)
  })
  if (!page.chosen && !asksForRaft()) select(page, wanted) // unless the user has been quicker
}

/**
 * select selects the OSD, PG or monitor that the URL names.
 * @param {Page} page
 * @param {URLSearchParams} wanted
 */
function select(page, wanted) {
  const { frame, pgs } = page.isReal ? page.history.moments[page.last] : page.moment
  const osd = wanted.get('osd')
  const pg = wanted.get('pg')
  const mon = wanted.get('mon')
  let selected = ''
  const choose = (/** @type {import('./page.js').Choice} */ choice, /** @type {string} */ name, /** @type {boolean | undefined} */ exists) => {
    if (!exists) page.notices.push(`This cluster has no ${name}.`)
    else if (selected) page.notices.push(`The URL also names ${name}, but only ${selected} can be selected.`)
    else {
      selected = name
      page.choose(choice)
    }
  }
  if (mon) choose({ mon }, `mon.${mon}`, frame.mons?.includes(mon))
  if (pg) choose({ pg }, `PG ${pg}`, pgs.some(p => p.pg === pg))
  if (osd) choose({ osd: Number(osd) }, `osd.${osd}`, frame.tree?.nodes.some(n => n.type === 'osd' && n.id === Number(osd)))
  page.changed()
}
