// The picture of placement: an object's way from its name to its OSDs, for the story's object or any other name.
import { h } from '../../shared/dom.js'
import { chip, columns, domainsOf, part } from './pgpicture.js'
import { classes } from '../../pgview/pgwords.js'
import { messageOf } from '../../shared/query.js'
import { osdName, printable, sentence } from '../../shared/words.js'

/**
 * @typedef {import('../pgmoment.js').Moment} Moment
 * @typedef {import('../../pgview/pgview.js').View} View
 */

export const greeting = 'greeting'

/** @type {WeakMap<View, {typed: string, place?: Explanation, error?: string}>} the name that the student has tried */
const trials = new WeakMap()

/**
 * placeOf returns the placement that is shown.
 * @param {Moment} m
 * @param {View} view
 */
function placeOf(m, view) {
  const tried = m.shows === 'any name' ? trials.get(view)?.place : undefined
  return tried ?? m.place
}

/**
 * tryName looks up where an object would be stored, which does not affect the run.
 * @param {View} view
 * @param {string} typed
 */
async function tryName(view, typed) {
  const trial = { typed, place: trials.get(view)?.place, error: '' }
  trials.set(view, trial)
  try {
    trial.place = await view.tape.locate(typed || greeting)
  } catch (error) {
    trial.place = undefined
    trial.error = sentence(messageOf(error))
  }
  view.draw()
}

/** @param {View} view */
const nameInput = view => h('input', {
  id: 'story-name',
  'aria-label': 'object name',
  placeholder: greeting,
  autocomplete: 'off',
  autocapitalize: 'off',
  value: trials.get(view)?.typed ?? '',
  oninput: (/** @type {Event} */ event) => tryName(view, /** @type {HTMLInputElement} */ (event.target).value),
})

/**
 * @param {Moment} m
 * @param {View} view
 */
function figure(m, view) {
  const { hash, pg, raw } = placeOf(m, view)
  const pgs = Object.keys(m.state.up ?? {})
  const isTrying = m.shows === 'any name'
  const hasPG = m.shows !== 'name'
  const hasOSDs = hasPG && m.shows !== 'PG'
  const link = (/** @type {string} */ name, /** @type {import('../../shared/dom.js').Child[] | false} */ content) =>
    h('li', { class: !content && 'unknown' }, h('span', {}, name), h('div', {}, ...content || ['?']))
  const slot = (/** @type {string} */ id) =>
    h('span', { class: classes('pg-bin', id === pg && 'hit'), 'aria-hidden': id !== pg && 'true' }, id)
  const osd = (/** @type {string} */ name) => m.runs(name) ? chip(name, 'data') : chip(`${name} ✕`, 'error')
  const error = isTrying && trials.get(view)?.error
  return [part('Where does the object go?',
    h('ol', { class: 'pg-chain', 'aria-live': isTrying && 'polite' },
      link('name', [isTrying ? nameInput(view) : chip(greeting, 'data')]),
      link('hash', hasPG && [h('b', {}, String(hash)), h('small', {}, `÷ ${pgs.length} leaves ${hash % pgs.length}`)]),
      link('PG', hasPG && pgs.map(slot)),
      link('OSDs', hasOSDs && raw.osds.map(osdName).map(osd))),
    error && h('p', { class: 'pg-notice', role: 'alert' }, error))]
}

/** @type {import('./pgpicture.js').Picture} */
export const placementPicture = {
  seats: m => columns(m, 'host'),
  zones: m => domainsOf(m, 'host'),
  carried: greeting,
  look: (m, osd, view) => {
    if (m.shows === 'name' || m.shows === 'PG') return {}
    const { object, pg } = placeOf(m, view)
    const position = m.up(pg).indexOf(osd.name)
    const isStored = m.replicaOn(osd, m.place.pg) !== undefined
    const isPlanned = position >= 0 && !(isStored && object === greeting)
    return {
      role: ['primary', 'replica', 'replica'][position],
      holds: [isStored && chip(greeting, 'data'), isPlanned && chip(printable(object), 'planned')],
    }
  },
  figure,
}
