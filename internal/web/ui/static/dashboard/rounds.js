// The monitors log a plan with one of its upmaps, and monitors of release 0.12 logged every upmap. The web UI shows one
// plain line for each epoch instead.
import { count } from '../shared/words.js'

/** @type {{ pattern: RegExp, summary: (pgs: string) => string }[]} */
const kinds = [
  { pattern: /^balancer: pg (\S+) .* has no room$/, summary: pgs => `the balancer redirects ${pgs} away from OSDs without room` },
  { pattern: /^balancer: pg (\S+) has (the|no upmap for its) primary/, summary: pgs => `the balancer changes the primary of ${pgs}` },
  { pattern: /^balancer: pg (\S+) /, summary: pgs => `the balancer reassigns ${pgs} to even out the OSDs` },
  { pattern: /^pg (\S+): removed an upmap|^removed \d+ more upmaps/, summary: () => 'some exceptions to CRUSH’s placement no longer apply, and were removed' },
]

const plan = /^balancer: changed the upmaps of (\S+ PGs?), .*?; for example, (.*)$/

/**
 * withRoundsSummed replaces each epoch's lines about upmaps with a summary.
 * @param {LogLine[]} lines
 */
export function withRoundsSummed(lines) {
  /** @type {Map<string, { line: LogLine, pgs: Set<string | undefined> }>} */
  const rounds = new Map()
  return lines.flatMap(line => {
    const [, pgs, example] = plan.exec(line.text) ?? []
    const kind = kinds.find(({ pattern }) => pattern.test(example ? `balancer: ${example}` : line.text))
    if (!kind) return [line]
    if (pgs) return [{ ...line, text: kind.summary(pgs) }]
    const key = `${line.epoch} ${kinds.indexOf(kind)}`
    const known = rounds.get(key)
    const round = known ?? { line: { ...line }, pgs: new Set() }
    rounds.set(key, round)
    round.pgs.add(kind.pattern.exec(line.text)?.[1])
    round.line.text = kind.summary(count(round.pgs.size, 'PG'))
    return known ? [] : [round.line]
  })
}
