import { isAtLeast } from '@windlass/interfaces/alert-choice'
import type { AnomalyPage, AnomalyStore } from './anomaly-store.ts'
import type { Anomaly } from './scored-transaction.ts'

/** The bounds of each list of serious alerts. Its evictions are not those of the buffer, so no metric counts them. */
export const seriousBounds = { maxSize: 500, ttlMs: 7 * 24 * 3_600_000, onEvicted: () => {} }

type ListOptions = Parameters<AnomalyStore['list']>[0]

/** The buffer of recent anomalies, and behind it the `high` and `critical` alerts of a week. */
export class WithSeriousAlerts implements AnomalyStore {
  readonly #recent: AnomalyStore
  /** The user's alerts have a list of their own, so that those about strangers cannot displace them. */
  readonly #own: AnomalyStore
  readonly #others: AnomalyStore

  constructor(recent: AnomalyStore, own: AnomalyStore, others: AnomalyStore) {
    this.#recent = recent
    this.#own = own
    this.#others = others
  }

  async add(anomalies: readonly Anomaly[]): Promise<void> {
    await this.#recent.add(anomalies)
    const serious = anomalies.filter(
      ({ detector, severity, isTest }) => detector && !isTest && isAtLeast(severity, 'high'),
    )
    for (const [store, alerts] of Map.groupBy(serious, ({ own }) => (own ? this.#own : this.#others)))
      await store.add(alerts)
  }

  async list(options: ListOptions): Promise<AnomalyPage> {
    if (!options.isSerious) return this.#recent.list(options)
    const { severity, ownFirst, limit, skip } = options
    const whole = { severity, limit: seriousBounds.maxSize, skip: 0 }
    const pages = await Promise.all([this.#own.list(whole), this.#others.list(whole)])
    const all = pages.flatMap(({ anomalies }) => anomalies)
    if (!ownFirst) all.sort((one, other) => other.scoredAtMs - one.scoredAtMs)
    return { total: all.length, anomalies: all.slice(skip, skip + limit) }
  }

  async find(hash: string): Promise<Anomaly | undefined> {
    return (await this.#recent.find(hash)) ?? (await this.#own.find(hash)) ?? this.#others.find(hash)
  }

  async dropBlocks(hashes: ReadonlySet<string>): Promise<void> {
    for (const store of [this.#own, this.#others, this.#recent]) await store.dropBlocks(hashes)
  }

  async clear(): Promise<number> {
    for (const store of [this.#own, this.#others]) await store.clear()
    return this.#recent.clear()
  }
}
