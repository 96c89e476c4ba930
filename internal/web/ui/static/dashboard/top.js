// The header: the cluster's name, the monitors and the search box.
import { asked } from '../shared/address.js'
import { isCutOff } from './card.js'
import { draw, h } from '../shared/dom.js'
import { raftButton } from '../raftview/raftopen.js'
import { searchBox } from './search.js'

/** @typedef {import('../shared/page.js').Page} Page */

/** @param {Page} page */
export function drawTop(page) {
  const { about, moment } = page
  const status = moment.frame.status
  const daemons = moment.frame.daemons ?? []
  const mons = (moment.frame.mons ?? status?.mons.quorum.concat(status.mons.missing) ?? []).map(name => {
    const process = daemons.find(d => d.name === `mon.${name}`)
    const gone = process ? process.state !== 'runs' : status?.mons.missing.includes(name)
    const leads = status?.mons.leader === name
    const cut = isCutOff(process, status?.mons.missing.includes(name))
    const how = cut ? ' cut off' : gone ? ` ${process ? process.state : 'is gone'}` : leads ? ' leads' : ''
    return h('button', {
      key: name, class: `mon${cut ? ' cut' : gone ? ' gone' : ''}${leads ? ' leads' : ''}`, onclick: () => page.choose({ mon: name }),
      'aria-pressed': String(page.chosen !== null && 'mon' in page.chosen && page.chosen.mon === name),
    }, h('b'), `mon.${name}${how}`)
  })
  draw(document.getElementById('top') ?? document.body,
    h('span', { class: 'brand' }, 'Zeph', h('i', {}, about.name || about.kind)),
    h('span', { class: 'mons' }, ...mons),
    status && h('span', { class: 'epoch' }, `epoch ${status.epoch}`),
    h('span', { class: 'push' },
      about.course && courseLink(about.course),
      ...(page.source.controls?.() ?? []),
      raftButton(page),
      searchBox(page),
      h('button', { class: 'plain theme', onclick: () => otherTheme(page) }, isDark() ? 'light theme' : 'dark theme')))
}

/**
 * courseLink opens the course in another tab, so that this one keeps recording the cluster's timeline.
 * @param {string} href
 */
function courseLink(href) {
  const title = 'Lessons on simulated clusters, which do not affect this one'
  return h('a', { class: 'plain', href, target: '_blank', title }, 'Take the course')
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
  const linked = ['light', 'dark'].find(theme => theme === asked().get('theme'))
  document.documentElement.dataset.theme = linked ?? (light.matches ? 'light' : 'dark')
}
