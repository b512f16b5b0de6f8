import { z } from 'zod'
import { type Anomaly, anomalyOf, jsonOf, scoredTransactionSchema } from '../../store/scored-transaction.ts'

/** How often the clock is asked while no block arrives. */
export const summaryCheckMs = 1_000
const listedHashes = 100
/** A block ends a period. On a chain without further blocks the clock does, this much later. */
const graceMs = 15_000

const summarySchema = z.object({
  /** The matches of a summary have the same monitors and severity, so that a receiver wants all or none of them. */
  key: z.string(),
  first: scoredTransactionSchema,
  matches: z.array(z.object({ hash: z.string(), height: z.number() })),
  untilSeconds: z.number(),
  dueAtMs: z.number(),
})
const storedSchema = z.object({ version: z.literal(1), open: z.array(summarySchema) })

type Summary = z.output<typeof summarySchema>

/** Collects the folded matches of monitors until their period ends. */
export class Summaries {
  #open: Summary[]

  /** @param stored What {@link stored} returned; earlier versions stored nothing. */
  constructor(stored?: unknown) {
    this.#open = storedSchema.safeParse(stored).data?.open ?? []
  }

  get stored(): z.output<typeof storedSchema> | undefined {
    return this.#open.length === 0 ? undefined : { version: 1, open: this.#open }
  }

  add(alert: Anomaly, untilSeconds: number): void {
    const { hash, blockNumber, timestampSeconds } = alert.transaction
    const key = JSON.stringify([alert.monitors, alert.severity, untilSeconds])
    const match = { hash, height: Number(blockNumber) }
    const dueAtMs = alert.scoredAtMs + 1_000 * (untilSeconds - Number(timestampSeconds)) + graceMs
    const summary = this.#open.find((one) => one.key === key)
    if (summary !== undefined) summary.matches.push(match)
    else this.#open.push({ key, first: jsonOf(alert), matches: [match], untilSeconds, dueAtMs })
  }

  /** Forgets the matches above a block, after a reorganisation. */
  revertTo(height: number): void {
    for (const summary of this.#open) summary.matches = summary.matches.filter((match) => match.height <= height)
    this.#open = this.#open.filter(({ matches }) => matches.length > 0)
  }

  /** Removes the summaries whose period has ended by the time of the chain or by the clock, and returns their alerts. */
  takeDue(chainSeconds: number, nowMs: number): Anomaly[] {
    const due = this.#open.filter(({ untilSeconds, dueAtMs }) => chainSeconds >= untilSeconds || nowMs >= dueAtMs)
    this.#open = this.#open.filter((summary) => !due.includes(summary))
    return due.map((summary) => alertOf(summary, nowMs))
  }
}

/** A summary is the alert of its first transaction, which has no other. */
function alertOf({ first, matches }: Summary, nowMs: number): Anomaly {
  const [from, to] = [matches[0]?.height, matches.at(-1)?.height]
  const blocks = from === to ? `block ${from}` : `blocks ${from} to ${to}`
  const count = matches.length === 1 ? 'once more' : `${matches.length} more times`
  return {
    ...anomalyOf(first),
    scoredAtMs: nowMs,
    explanation: `${first.monitors?.join(' and ')} matched ${count} in ${blocks}${matches.length > 1 ? '. The first' : ''}: ${first.explanation}`,
    summary: { matches: matches.length, hashes: matches.slice(0, listedHashes).map(({ hash }) => hash) },
  }
}
