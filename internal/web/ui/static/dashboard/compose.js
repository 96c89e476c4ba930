// What the web UI offers on the Compose cluster, where it can inject network faults but cannot control containers.
import { openDialog, textToCopy } from '../shared/dialog.js'
import { h } from '../shared/dom.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('./faults.js').Target} Target
 * @typedef {{label: string, ns: number}} Span
 */

/** @type {Span[]} */
const durations = [
  { label: '10 s', ns: 10e9 }, { label: '1 min', ns: 60e9 }, { label: '10 min', ns: 600e9 }, { label: '1 h', ns: 3600e9 },
]

/** @type {Span[]} */
const delays = [{ label: '20 ms', ns: 20e6 }, { label: '200 ms', ns: 200e6 }, { label: '500 ms', ns: 500e6 }]

/** How long the next fault lasts, and what the next delay adds to each message. */
export const chosen = { duration: durations[2], delay: delays[1] }

/**
 * faultSettings renders the menus that change `chosen`.
 * @param {Page} page
 */
export function faultSettings(page) {
  const menu = (/** @type {'duration' | 'delay'} */ key, /** @type {string} */ text, /** @type {Span[]} */ spans) => {
    const onchange = (/** @type {Event} */ event) => {
      chosen[key] = spans[/** @type {HTMLSelectElement} */ (event.currentTarget).selectedIndex]
      page.changed()
    }
    return h('label', { key }, text, h('select', { id: `fault-${key}`, onchange },
      ...spans.map(span => h('option', { selected: span === chosen[key] }, span.label))))
  }
  return [menu('duration', 'Faults last', durations), menu('delay', 'Delay by', delays)]
}

/**
 * Each button's commands, with the sentence that introduces them.
 * @param {string} daemons their names
 * @param {string} services their Compose services
 */
const commandsFor = (daemons, services) => ({
  Start: [['If a fault has stopped or paused it:', `zeph chaos heal ${daemons}`],
    ['If it has stopped otherwise:', `docker compose up -d --no-deps --no-recreate ${services}`]],
  Kill: [['To stop it without warning:', `zeph chaos kill ${daemons}`], ['To start it again, with its data:', `zeph chaos heal ${daemons}`]],
  Pause: [['To freeze it:', `zeph chaos pause ${daemons}`], ['To let it continue:', `zeph chaos heal ${daemons}`]],
})

/**
 * mayHaveStopped reports whether a daemon is not known to respond, and no network fault explains that.
 * @param {Frame} frame
 * @param {string} name
 */
export function mayHaveStopped({ status, daemons }, name) {
  const known = daemons?.find(d => d.name === name)
  if (known) return known.state !== 'runs'
  return !status || status.osds.down.some(down => name === `osd.${down.osd}`) || status.mons.missing.some(mon => name === `mon.${mon}`)
}

/**
 * engineButtons renders the buttons for what needs the container engine. Each shows the commands to copy.
 * @param {Page} page
 * @param {Target} target
 */
export function engineButtons(page, { name, daemons }) {
  const { frame } = page.moment
  const { services = {} } = frame
  if (!page.about.compose || !daemons.every(daemon => daemon in services)) return []
  const commands = commandsFor(daemons.join(' '), daemons.map(daemon => services[daemon]).join(' '))
  return Object.entries(commands).filter(([label]) => label !== 'Start' || daemons.some(daemon => mayHaveStopped(frame, daemon))).map(([label, steps]) =>
    h('button', { key: label, title: 'Show the command', onclick: () => openDialog(`${label}: ${name}`,
      h('p', {}, 'The web UI has no access to Docker. Run these commands on the host, in the directory of docker-compose.yml.'),
      ...steps.flatMap(([text, command]) => [h('p', {}, text), textToCopy(command)])) }, `${label}…`))
}
