// The header: the cluster's name, the monitors and the search box.
import { asked } from './address.js'
import { draw, h } from './dom.js'

/** @typedef {import('./page.js').Page} Page */

/** @param {Page} page */
export function drawTop(page) {
  const { about, moment } = page
  const status = moment.frame.status
  const daemons = moment.frame.daemons ?? []
  const mons = (moment.frame.mons ?? status?.mons.quorum.concat(status.mons.missing) ?? []).map(name => {
    const process = daemons.find(d => d.name === `mon.${name}`)
    const gone = process ? process.state !== 'runs' : status?.mons.missing.includes(name)
    const leads = status?.mons.leader === name
    const how = leads ? ' leads' : gone ? ` ${process ? process.state : 'is gone'}` : ''
    return h('button', {
      key: name, class: `mon${gone ? ' gone' : ''}${leads ? ' leads' : ''}`, onclick: () => page.choose({ mon: name }),
      'aria-pressed': String(page.chosen !== null && 'mon' in page.chosen && page.chosen.mon === name),
    }, h('b'), `mon.${name}${how}`)
  })
  draw(document.getElementById('top') ?? document.body,
    h('span', { class: 'brand' }, 'Zeph', h('i', {}, about.name || about.kind)),
    h('span', { class: 'mons' }, ...mons),
    status && h('span', {}, `epoch ${status.epoch}`),
    h('span', { class: 'push' },
      ...(page.source.controls?.() ?? []),
      h('input', { id: 'find', type: 'search', 'aria-label': 'find an OSD, a PG or an object', placeholder: 'find osd.3, 1.c', onchange: (/** @type {Event} */ e) => find(page, e) }),
      h('button', { class: 'plain', onclick: () => otherTheme(page) }, isDark() ? 'light' : 'dark')))
}

const isDark = () => document.documentElement.dataset.theme !== 'light'

/** @param {Page} page */
function otherTheme(page) {
  document.documentElement.dataset.theme = isDark() ? 'light' : 'dark'
  page.changed()
}

/** followTheme uses the system's theme until the user presses the button. */
export function followTheme() {
  const light = matchMedia('(prefers-color-scheme: light)')
  document.documentElement.dataset.theme = asked().get('theme') ?? (light.matches ? 'light' : 'dark')
}

/**
 * find selects what the user typed: osd.3 or 3, mon.a, a PG such as 1.c, or an object such as demo/readme.
 * @param {Page} page
 * @param {Event} event
 */
async function find(page, event) {
  const field = /** @type {HTMLInputElement} */ (event.target)
  const wanted = field.value.trim()
  if (wanted === '') return
  const choice = await lookUp(page, wanted)
  field.setCustomValidity(choice ? '' : `there is no ${wanted}`)
  field.reportValidity()
  if (choice && JSON.stringify(choice) !== JSON.stringify(page.chosen)) page.choose(choice)
}

/**
 * @param {Page} page
 * @param {string} wanted
 * @returns {Promise<import('./page.js').Choice | null>}
 */
async function lookUp(page, wanted) {
  const { frame, pgs } = page.moment
  const osd = wanted.match(/^(?:osd\.)?(\d+)$/)
  if (osd) return frame.tree?.nodes.some(n => n.type === 'osd' && n.id === +osd[1]) ? { osd: +osd[1] } : null
  if (pgs.some(pg => pg.pg === wanted.toLowerCase())) return { pg: wanted.toLowerCase() }
  const mon = wanted.match(/^mon\.(.+)$/)
  if (mon) return frame.mons?.includes(mon[1]) ? { mon: mon[1] } : null
  const slash = wanted.indexOf('/')
  if (slash < 0 || !page.source.ask) return null
  try {
    const place = await page.source.ask('pg map', { pool: wanted.slice(0, slash), object: wanted.slice(slash + 1) })
    return { pg: place.pg }
  } catch {
    return null
  }
}
