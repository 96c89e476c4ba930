// What a story can ask about its run: the state at one stop, and the messages that have led there.
import { hasEnded } from '../pgview/pgtape.js'
import { fieldOf, ownClient, primaryOf } from '../pgview/pgwords.js'

export class Moment {
  #tape
  #since

  /**
   * @param {import('../pgview/pgtape.js').Recording} tape
   * @param {import('../pgview/pgtape.js').Stop} stop
   * @param {import('./pgteller.js').Subject & {since: number, shows?: string}} story see Told and Chapter
   */
  constructor(tape, stop, { since, shows = '', place, places = [], victim = '' }) {
    this.#tape = tape
    this.#since = since
    this.us = stop.us
    this.state = stop.state
    /** the state in which the story started */
    this.start = tape.stops[0].state
    /** the names of the PG's OSDs, in the order in which they become its primary */
    this.cast = this.start.osds.map(osd => osd.name)
    this.monitors = this.start.mons.map(mon => mon.name)
    this.operations = stop.state.operations ?? []
    this.minSize = tape.minSize
    this.grace = tape.grace
    this.shows = shows
    /** where the story's object is, if the story has chosen one */
    this.place = /** @type {Explanation} */ (place)
    /** where all objects were at the start, if the story has looked them up */
    this.places = places
    this.victim = victim
    this.client = ownClient
    /** the step keys that name the story's object */
    this.object = { pool: tape.pool, object: place?.object ?? tape.object }
  }

  /** how long ago the story last took a step, in microseconds */
  get elapsed() {
    return this.us - this.#since
  }

  /** the state in which the story last took a step */
  get beforeStep() {
    return this.#tape.stopAt(this.#since).state
  }

  /** the stops up to this moment */
  get past() {
    return this.#tape.stops.filter(stop => stop.us <= this.us)
  }

  /**
   * elapsedUntil returns how long after the story's last step a condition first held.
   * @param {(state: Snapshot) => boolean} holds
   */
  elapsedUntil(holds) {
    const first = this.past.find(({ us, state }) => us > this.#since && holds(state))
    return (first?.us ?? this.us) - this.#since
  }

  /**
   * bands divides the past into periods that have the same description, and leaves out those that have none.
   * @param {(state: Snapshot) => {text: string, tone: string} | undefined} describe
   * @returns {import('./pictures/pglanes.js').Band[]}
   */
  bands(describe) {
    const all = this.past.map(({ us, state }) => ({ us, look: describe(state) }))
    const changes = all.filter(({ look }, i) => look?.text !== all[i - 1]?.look?.text)
    return changes.flatMap(({ us, look }, i) => look ? [{ ...look, from: us, to: changes[i + 1]?.us ?? this.us }] : [])
  }

  /**
   * pgIs reports whether the PG's state has all of some words.
   * @param {string[]} words
   */
  pgIs(...words) {
    return words.every(word => this.primary?.state?.split('+').includes(word))
  }

  get primary() {
    return primaryOf(this.state)
  }

  /** whether the client has the reply to each of its operations */
  get isAnswered() {
    return this.operations.every(op => op.done && !op.error)
  }

  /** @param {string} name */
  osd(name) {
    return /** @type {Participant} */ (this.state.osds.find(osd => osd.name === name))
  }

  /** @param {string} name of an OSD or a monitor */
  runs(name) {
    return [...this.state.osds, ...this.state.mons].some(daemon => daemon.name === name && daemon.process === 'runs')
  }

  /** @param {string} name */
  isDown(name) {
    return this.osd(name).down === true
  }

  /**
   * up returns the OSDs that the newest map chooses for a PG. Like replicaOn, it needs a tape of all PGs.
   * @param {string} pg
   */
  up(pg) {
    return this.state.up?.[pg] ?? []
  }

  /**
   * @param {Participant} osd
   * @param {string} pg
   */
  replicaOn(osd, pg) {
    return osd.replicas?.find(replica => replica.pg === pg)
  }

  /**
   * valueWritten returns the value of a log entry, or of a replica's newest entry.
   * @param {{request?: string}} [entry]
   */
  valueWritten(entry) {
    return this.#tape.values.get(entry?.request ?? '') ?? ''
  }

  /**
   * valueOn returns the newest value on an OSD's disk, or ''. A story writes only one object of its PG.
   * @param {Participant} osd
   */
  valueOn(osd) {
    return this.valueWritten(osd.log?.findLast(entry => entry.state === 'durable'))
  }

  /**
   * entry returns the entry at a position of an OSD's log.
   * @param {string} name
   * @param {number} seq
   */
  entry(name, seq) {
    return this.osd(name).log?.find(entry => entry.seq === seq)
  }

  /**
   * hasStored reports whether an OSD has an entry and its data on disk.
   * @param {string} name
   * @param {number} seq
   */
  hasStored(name, seq) {
    return this.entry(name, seq)?.state === 'durable'
  }

  /** @param {Envelope} m */
  hasArrived(m) {
    return hasEnded(m, this.us) && !m.lost
  }

  /**
   * ever returns the messages with one of some labels that have been sent so far.
   * @param {string[]} labels
   */
  ever(...labels) {
    return [...this.#tape.messages.values()].filter(m => labels.includes(m.label) && m.sent_us <= this.us)
  }

  /**
   * sent returns the messages with one of some labels that have been sent, or were still in flight, since the story
   * last took a step.
   * @param {string[]} labels
   */
  sent(...labels) {
    return this.ever(...labels).filter(m => !hasEnded(m, this.#since))
  }

  /**
   * latest returns the last of them with each label on each link.
   * @param {string[]} labels
   */
  latest(...labels) {
    return [...new Map(this.sent(...labels).map(m => [`${m.label} ${m.from} ${m.to}`, m])).values()]
  }

  /**
   * reportsAbout returns the first failure report that has arrived from each OSD, which repeats it every second.
   * @param {string} suspect
   */
  reportsAbout(suspect) {
    const reports = this.arrived('failure report').filter(report => fieldOf(report, 'about') === suspect)
    return this.cast.flatMap(osd => reports.find(report => report.from === osd) ?? [])
  }

  /**
   * arrived returns those of them that have reached their receiver.
   * @param {string[]} labels
   */
  arrived(...labels) {
    return this.sent(...labels).filter(m => this.hasArrived(m))
  }

  /**
   * inFlight returns those of them that have neither arrived nor been lost.
   * @param {string[]} labels
   */
  inFlight(...labels) {
    return this.sent(...labels).filter(m => !hasEnded(m, this.us))
  }
}
