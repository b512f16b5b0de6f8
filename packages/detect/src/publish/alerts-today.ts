import type { Anomaly } from '../store/scored-transaction.ts'

const dayMs = 24 * 60 * 60 * 1_000

/** Counts the alerts that this process has raised in the last 24 hours. The list of alerts forgets them sooner. */
export class AlertsToday {
  /** The alerts by their hash, oldest first. */
  readonly #raised = new Map<string, Pick<Anomaly, 'source' | 'scoredAtMs'>>()

  /** Counts each transaction once, and neither tests nor the messages that are no alerts. */
  add(alerts: readonly Anomaly[]): void {
    for (const { transaction, source, scoredAtMs, recovery, replay, isTest } of alerts) {
      if (recovery || replay || isTest || this.#raised.has(transaction.hash)) continue
      this.#forgetUntil(scoredAtMs - dayMs)
      this.#raised.set(transaction.hash, { source, scoredAtMs })
    }
  }

  of(source: string, nowMs: number): number {
    this.#forgetUntil(nowMs - dayMs)
    return [...this.#raised.values()].filter((alert) => alert.source === source).length
  }

  #forgetUntil(atMs: number): void {
    for (const [hash, { scoredAtMs }] of this.#raised) {
      if (scoredAtMs > atMs) return
      this.#raised.delete(hash)
    }
  }
}
