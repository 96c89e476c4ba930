// The actions on the whole cluster, above the map, and the ongoing partitions and balancing, below it.
import { actionButtons, take } from './actions.js'
import { adding } from './buckets.js'
import { faultSettings } from './compose.js'
import { closeDialog, openDialog } from '../shared/dialog.js'
import { $, draw, h } from '../shared/dom.js'
import { healing, undelaying } from './faults.js'
import { objectsButton } from './objects.js'
import { isSameSet, targetOf } from './tree.js'
import { count, duration, list, sentence } from '../shared/words.js'

/**
 * @typedef {import('../shared/page.js').Page} Page
 * @typedef {import('./actions.js').Action} Action
 */

const mostSplits = 3 // with more pools, the others are split from the panel of one of their PGs

/** @param {Page} page */
export function drawTools(page) {
  const { frame, pgs } = page.moment
  const nodes = frame.tree?.nodes ?? []
  const harmless = true
  const balancing = frame.balancer?.active
  const corrupt = pgs.filter(pg => pg.state.includes('inconsistent')).map(pg => `pg ${pg.pg}`)
  const pools = [...new Set(pgs.map(pg => pg.pool))]
  // Other clusters have no toolbar, because acting on all of their PGs at once is not a matter for one click.
  const hasToolbar = page.source.act && (page.about.kind !== 'cluster' || page.about.compose)
  draw($('tools'), visitorNote(page.about), objectsButton(page), hasToolbar ? actionButtons(page, [
    frame.load
      ? { label: 'Stop client load', step: { do: 'load', to: 'off' }, done: 'the load has stopped', harmless }
      : { label: 'Start client load', step: { do: 'load', to: 'on' }, done: 'clients are reading and writing objects', harmless },
    ...growth(nodes),
    newPool(page, pools, nodes),
    ...pools.slice(0, mostSplits).map(pool => splitting(pgs, pool, pools.length > 1 ? `Double PGs of ${pool}` : 'Double the PGs')),
    balancing
      ? { label: 'Turn balancer off', step: { do: 'balancer', to: 'off' }, done: 'the balancer is off; its upmaps stay', harmless }
      : { label: 'Turn balancer on', step: { do: 'balancer', to: 'on' }, done: 'the balancer is on; the replicas that it places are underlined', harmless },
    corrupt.length > 0
      ? { label: 'Repair PGs', step: { do: 'repair', on: corrupt.join(', ') }, done: `repairing ${list(corrupt)} from the intact replicas`, harmless }
      : pgs.length > 0 && { label: 'Deep-scrub all PGs', step: { do: 'scrub', on: 'all pgs', deep: true }, done: 'all PGs are being scrubbed; one with a corrupt replica turns inconsistent', harmless },
  ]) : [], page.about.verbs?.includes('delay') && page.about.compose ? faultSettings(page) : [])
  const sides = new Map(frame.partitions?.map(side => [side.join(), side])) // partitions with the same side heal together
  draw($('ongoing'), ...[...sides.values()].map(side => partition(page, nodes, side)),
    ...(frame.faults ?? []).filter(fault => fault.verb === 'delay').map(fault => delay(page, nodes, fault)),
    balancing && h('span', { key: 'balancer' }, `Balancer: ${frame.balancer?.reason || frame.balancer?.state}`))
}

/**
 * visitorNote tells a visitor how the owner gets in.
 * @param {About} about
 */
function visitorNote({ link_command }) {
  if (!link_command) return null
  const address = new URL('.', location.href).href
  const argument = /^[\w:/.-]+$/.test(address) ? address : `'${address.replaceAll("'", '%27')}'`
  return h('p', { key: 'visitor', id: 'visitor' },
    'You are a visitor, so you see no objects and no buttons. If this is your cluster, open the link that this command prints: ',
    h('code', { class: 'mono' }, `${link_command} ${argument}`))
}

/**
 * growth returns the actions that add an OSD to the smallest host that is not drained, and a host of the
 * smallest size.
 * @param {TreeNode[]} nodes
 */
function growth(nodes) {
  const numberOf = (/** @type {TreeNode} */ host) => Number(/^h(\d+)$/.exec(host.name)?.[1] ?? -1)
  const hosts = nodes.filter(n => n.type === 'host')
    .sort((a, b) => a.children.length - b.children.length || numberOf(a) - numberOf(b))
  const smallest = hosts.find(host => numberOf(host) >= 0 && host.crush_weight > 0)
  const next = Math.max(0, ...hosts.map(numberOf)) + 1
  const newHost = adding('Add host', `h${next}`, hosts[0]?.children.length || 1)
  return [
    smallest && adding('Add OSD', smallest.name, 1),
    newHost && { ...newHost, step: { ...newHost.step, new_host: true } },
  ]
}

/**
 * splitting returns the action that doubles a pool's number of PGs.
 * @param {PG[]} pgs
 * @param {string} pool
 * @param {string} label
 * @returns {Action}
 */
export function splitting(pgs, pool, label) {
  const now = pgs.filter(pg => pg.pool === pool).length
  const target = 2 ** (Math.floor(Math.log2(now)) + 1)
  return { label, step: { do: 'pool', pool, pg_num: target }, done: `pool ${pool} is splitting into ${target} PGs`, harmless: true }
}

/**
 * codesFor returns the usual erasure codes that fit a cluster, each with its label. They spread shards over hosts, or
 * over OSDs if there are too few hosts for any code.
 * @param {number} hosts
 * @param {number} osds
 */
function codesFor(hosts, osds) {
  const [domain, room] = hosts >= 3 ? ['host', hosts] : ['osd', osds]
  return [[2, 1], [2, 2], [3, 2], [4, 2], [6, 3], [8, 3]].filter(([k, m]) => k + m <= room).map(([k, m]) => ({
    keys: { k, size: k + m, failure_domain: domain },
    label: `Erasure code ${k}+${m}: ${+((k + m) / k).toFixed(2)}× the space, survives losing ${count(m, domain === 'host' ? 'host' : 'OSD')}`,
  }))
}

/**
 * newPool returns the action that opens the form for a new pool. Its preview uses the form's defaults.
 * @param {Page} page
 * @param {string[]} pools
 * @param {TreeNode[]} nodes
 * @returns {Action}
 */
function newPool(page, pools, nodes) {
  const [hosts, osds] = ['host', 'osd'].map(type => nodes.filter(n => n.type === type && n.crush_weight > 0).length)
  const codes = codesFor(hosts, osds)
  let n = pools.length + 1
  while (pools.includes(`pool${n}`)) n++
  const label = 'Create pool'
  const step = { do: 'create', pool: `pool${n}`, pg_num: 16, size: Math.max(1, Math.min(3, hosts)) }
  const field = (/** @type {string} */ text, /** @type {import('../shared/dom.js').Props} */ props) => h('label', {}, text, h('input', { required: true, ...props }))
  const submit = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault()
    const element = /** @type {HTMLFormElement} */ (event.currentTarget)
    const form = new FormData(element)
    const pool = String(form.get('pool'))
    const keys = form.has('size') ? { size: Number(form.get('size')) } : codes[Number(form.get('code'))].keys
    const wanted = { do: 'create', pool, pg_num: Number(form.get('pgs')), ...keys }
    const error = await take(page, { label, step: wanted, done: `pool ${pool} has been created` })
    if (!element.isConnected) return // another dialog has replaced the form
    if (error) draw($('form-error'), sentence(error)) // drawing the whole form would reset its fields
    else closeDialog()
  }
  const pickCode = (/** @type {Event} */ event) => {
    const select = /** @type {HTMLSelectElement} */ (event.currentTarget)
    select.form?.querySelector('[name=size]')?.toggleAttribute('disabled', select.value !== 'replicas')
  }
  const open = () => openDialog(label,
    h('p', {}, 'A new pool is empty, so no data moves. Each replica of a PG goes to a different host. ',
      `A k+m erasure code needs k+m ${hosts >= 3 ? `hosts, and this cluster has ${hosts}` : `OSDs, and this cluster has ${osds}`}.`),
    h('form', { onsubmit: submit },
      field('Name', { name: 'pool', value: step.pool }),
      field('PGs', { name: 'pgs', type: 'number', min: 1, value: String(step.pg_num) }),
      h('label', {}, 'Redundancy', h('select', { name: 'code', onchange: pickCode },
        h('option', { value: 'replicas' }, 'Replicas'), ...codes.map((code, i) => h('option', { value: String(i) }, code.label)))),
      field('Replicas', { name: 'size', type: 'number', min: 1, value: String(step.size) }),
      h('button', { class: 'plain confirm' }, label)),
    h('p', { id: 'form-error', class: 'refusal', role: 'alert' }))
  return { label, step, done: '', harmless: true, open }
}

/**
 * partition renders a partition, with a button that heals it.
 * @param {Page} page
 * @param {TreeNode[]} nodes
 * @param {string[]} side
 */
function partition(page, nodes, side) {
  const target = targetOf(nodes, side)
  const fault = page.moment.frame.faults?.find(f => ['cut', 'refuse'].includes(f.verb) && isSameSet(f.side, side))
  return h('span', { key: side.join(), class: 'partition', title: fault?.effect }, `${target.name} partitioned${endOf(page, fault)}`,
    ...actionButtons(page, [!fault?.of_run && healing(target)]))
}

/**
 * delay renders a delay, with a button that ends it.
 * @param {Page} page
 * @param {TreeNode[]} nodes
 * @param {Fault} fault
 */
function delay(page, nodes, fault) {
  const target = targetOf(nodes, fault.side)
  return h('span', { key: `${fault.side} ${fault.effect}`, class: 'partition delay', title: fault.effect },
    `${target.name} delayed${fault.delay_us ? ` by ${fault.delay_us / 1000} ms` : ''}${endOf(page, fault)}`,
    ...actionButtons(page, [!fault.of_run && undelaying(target)]))
}

/**
 * endOf says when a fault ends. It returns '' for one that lasts until it is healed.
 * @param {Page} page
 * @param {Fault} [fault]
 */
function endOf({ moment }, fault) {
  if (fault?.of_run) return ', in a chaos run'
  if (!fault?.until_ms) return ''
  return `, ${duration(Math.max(0, Math.ceil((fault.until_ms - moment.time) / 1000)))} left`
}
