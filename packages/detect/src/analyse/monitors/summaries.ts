import { namedMatches } from '@windlass/interfaces/alert-text'
import { z } from 'zod'
import { type Anomaly, anomalyOf, jsonOf, scoredTransactionSchema } from '../../store/scored-transaction.ts'

/** How often the clock is asked while no block arrives. */
export const summaryCheckMs = 1_000
const listedHashes = 100
/** This many more matches keep their explanation, in case a reorganisation undoes the latest ones. */
const spareExplanations = 20
/** The worst matches of this many earlier blocks are kept for the same reason. */
const spareWorst = 5
/** A block ends a period. On a chain without further blocks the clock does, this much later. */
const graceMs = 15_000

const summarySchema = z.object({
  /** The matches of a summary have the same monitors and severity, so that a receiver wants all or none of them. */
  key: z.string(),
  first: scoredTransactionSchema,
  matches: z.array(z.object({ hash: z.string(), height: z.number(), explanation: z.string().optional() })),
  /** Each was the worst match when it arrived. */
  worst: z.array(z.object({ alert: scoredTransactionSchema, weight: z.number() })).default([]),
  conditions: z.array(z.string()).default([]),
  untilSeconds: z.number(),
  dueAtMs: z.number(),
})
const storedSchema = z.object({ version: z.literal(1), open: z.array(summarySchema) })

type Summary = z.output<typeof summarySchema>

/** Collects the folded matches of monitors until their period ends. */
export class Summaries {
  #open: Summary[]
  readonly #named: number

  /**
   * @param named How many of its latest matches a summary names.
   * @param stored What {@link stored} returned, if anything.
   */
  constructor(named = namedMatches, stored?: unknown) {
    this.#named = named
    this.#open = storedSchema.safeParse(stored).data?.open ?? []
  }

  get stored(): z.output<typeof storedSchema> | undefined {
    return this.#open.length === 0 ? undefined : { version: 1, open: this.#open }
  }

  add(alert: Anomaly, untilSeconds: number, weight = 0): void {
    const { hash, blockNumber, timestampSeconds } = alert.transaction
    const key = JSON.stringify([alert.monitors, alert.severity, untilSeconds])
    const match = { hash, height: Number(blockNumber), explanation: alert.explanation }
    const dueAtMs = alert.scoredAtMs + 1_000 * (untilSeconds - Number(timestampSeconds)) + graceMs
    let summary = this.#open.find((one) => one.key === key)
    if (summary === undefined) {
      summary = { key, first: jsonOf(alert), matches: [], worst: [], conditions: [], untilSeconds, dueAtMs }
      this.#open.push(summary)
    }
    summary.matches.push(match)
    summary.conditions = [...new Set([...summary.conditions, ...(alert.conditions ?? [])])]
    if (weight > (summary.worst.at(-1)?.weight ?? -Infinity)) {
      const ofEarlierBlocks = summary.worst.filter((one) => Number(one.alert.blockNumber) !== match.height)
      summary.worst = [...ofEarlierBlocks.slice(-spareWorst), { alert: jsonOf(alert), weight }]
    }
    const older = summary.matches.at(-1 - this.#named - spareExplanations)
    if (older !== undefined) older.explanation = undefined
  }

  /** Forgets the matches above a block, after a reorganisation. */
  revertTo(height: number): void {
    for (const summary of this.#open) {
      summary.matches = summary.matches.filter((match) => match.height <= height)
      summary.worst = summary.worst.filter(({ alert }) => Number(alert.blockNumber) <= height)
    }
    this.#open = this.#open.filter(({ matches }) => matches.length > 0)
  }

  /** Removes the summaries whose period has ended by the time of the chain or by the clock, and returns their alerts. */
  takeDue(chainSeconds: number, nowMs: number): Anomaly[] {
    const due = this.#open.filter(({ untilSeconds, dueAtMs }) => chainSeconds >= untilSeconds || nowMs >= dueAtMs)
    this.#open = this.#open.filter((summary) => !due.includes(summary))
    return due.map((summary) => alertOf(summary, this.#named, nowMs))
  }
}

/** A summary is the alert of its worst transaction, which has no other. */
function alertOf({ first, matches, worst, conditions }: Summary, named: number, nowMs: number): Anomaly {
  const [from = 0, to = 0] = [matches[0]?.height, matches.at(-1)?.height]
  const blocks = from === to ? `block ${from}` : `blocks ${from} to ${to}`
  const count = matches.length === 1 ? 'once more' : `${matches.length} more times`
  const latest = matches.slice(-named).map(({ hash, explanation }) => ({ hash, explanation }))
  const linked = worst.at(-1)?.alert ?? first
  // The last match has the present value of a view.
  const last =
    latest.at(-1)?.hash === linked.hash ? '' : ` The last: ${latest.at(-1)?.explanation ?? `${latest.at(-1)?.hash}.`}`
  const quoted = matches.length === 1 ? `: ${linked.explanation}` : `. The worst: ${linked.explanation}${last}`
  return {
    ...anomalyOf(linked),
    conditions: conditions.length > 0 ? conditions : undefined,
    scoredAtMs: nowMs,
    explanation: `${first.monitors?.join(' and ') ?? `The rule ${first.detector}`} matched ${count} in ${blocks}${quoted}`,
    summary: {
      matches: matches.length,
      hashes: matches.slice(0, listedHashes).map(({ hash }) => hash),
      latest,
      blocks: { from, to },
    },
  }
}
