import { createHash } from 'node:crypto'
import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { namedMatches } from '@windlass/interfaces/alert-text'
import { z } from 'zod'
import type { SourcedBatch } from '../read/sources/source.ts'
import { type Anomaly, anomalyOf, jsonOf, scoredTransactionSchema } from '../store/scored-transaction.ts'

const storedSchema = z.object({
  version: z.literal(1),
  count: z.int(),
  worst: scoredTransactionSchema,
  latest: z.array(z.object({ hash: z.string(), explanation: z.string().optional() })),
  monitors: z.array(z.string()),
  own: z.array(z.string()),
})

type Tally = z.output<typeof storedSchema>

/** Collects the alerts that are raised again after a restore. Receivers have had them before, and get only one summary. */
export class ReplayedAlerts {
  #tally: Tally | undefined

  /** @param stored What {@link stored} returned; earlier versions (up to format 5) stored nothing. */
  constructor(stored?: unknown) {
    this.#tally = storedSchema.safeParse(stored).data
  }

  get stored(): Tally | undefined {
    return this.#tally
  }

  /** Marks and counts an anomaly of a batch if it is a replayed one. A monitor's summary is, if it ends during the replay. */
  mark(anomaly: Anomaly, { replay }: SourcedBatch): Anomaly {
    const isReplayed = anomaly.summary ? replay !== undefined : replay?.hashes.has(anomaly.transaction.hash)
    if (!isReplayed) return anomaly
    if (anomaly.detector !== undefined) this.#count(anomaly)
    return { ...anomaly, replay: 'repeated' }
  }

  #count(alert: Anomaly): void {
    const { count = 0, worst, latest = [], monitors = [], own = [] } = this.#tally ?? {}
    this.#tally = {
      version: 1,
      count: count + 1,
      worst: worst?.severity && isAtLeast(worst.severity, alert.severity) ? worst : jsonOf(alert),
      latest: [...latest, { hash: alert.transaction.hash, explanation: alert.explanation }].slice(-namedMatches),
      monitors: [...new Set([...monitors, ...(alert.monitors ?? [])])],
      own: [...new Set([...own, ...(alert.own ?? [])])],
    }
  }

  /** Returns the summary if the replay has ended with this batch. It needs a hash of its own, because its alerts are listed too. */
  takeDue({ replay, isPartial }: SourcedBatch, nowMs: number): Anomaly[] {
    if (this.#tally === undefined || isPartial || replay?.isLast === false) return []
    const { count, worst, latest, monitors, own } = this.#tally
    this.#tally = undefined
    const hashes = latest.map(({ hash }) => hash)
    const summary = anomalyOf({
      ...worst,
      hash: `0x${createHash('sha256').update(`replay ${count} ${hashes}`).digest('hex')}`,
      blockHash: null,
      scoredAtMs: nowMs,
      explanation: `After a restore, ${count === 1 ? '1 earlier alert was' : `${count} earlier alerts were`} raised again. The worst: ${worst.explanation}`,
      nextStep: 'Check that each was handled when it was first raised.',
      monitors: monitors.length > 0 ? monitors : undefined,
      own: own.length > 0 ? own : undefined,
      summary: { matches: count, hashes, latest },
      isLive: true,
      replay: 'summary',
    })
    return [summary]
  }
}
