import type { Metrics } from '@windlass/service/metrics'
import { RecentEntries } from '../models/recent-entries.ts'
import type { FeatureSubject } from '../read/features/feature-subject.ts'
import { type Source, type SourcedBatch, workOf } from '../read/sources/source.ts'
import { publicChains } from '../read/transactions/public-chains.ts'
import { type OnFailure, oneByOne, retryUntilDone } from '../read/waiting/wait.ts'
import type { detectorMetrics } from '../schemas/detector-metrics.ts'
import type { AnomalyStore } from '../store/anomaly-store.ts'
import { DroppedBlocks } from '../store/dropped-blocks.ts'
import type { SharedCache } from '../store/redis/shared-cache.ts'
import {
  type Anomaly,
  isAnomaly,
  jsonOf,
  type ScoredTransaction,
  type ScoredTransactionJson,
} from '../store/scored-transaction.ts'
import type { Withheld } from './alert.ts'
import type { MonitorSight } from './monitors/monitor-sight.ts'
import { type BatchToScore, type ScoreSettings, scoreBatch } from './score-batch.ts'

export type DetectorMetrics = Metrics<typeof detectorMetrics>

export interface BatchScorerOptions extends ScoreSettings {
  /** The sight learns what the monitors get to see, and is absent without monitors. */
  readonly sight?: MonitorSight | undefined
  readonly anomalies: AnomalyStore
  /** Returns whether a source only trains the model. It is scored, but raises no alerts. */
  readonly isForTraining?: (source: Source) => boolean
  /**
   * The callback gets all scored transactions and the alerts among them, before the batch is committed. Retried after a delay
   * if it rejects.
   */
  readonly publish: (results: {
    readonly scored: readonly ScoredTransaction[]
    readonly alerts: readonly Anomaly[]
    /** Returns whether the block of an earlier alert has left the chain with this batch. */
    readonly isUndone: (alert: ScoredTransactionJson) => boolean
  }) => Promise<void>
  /** The callback stores the results of a batch that is only scored. Retried after a delay if it rejects. */
  readonly storeScores?: (scored: readonly ScoredTransaction[]) => Promise<void>
  /** Where processes share the blocks that left the chain. */
  readonly droppedBlocks?: SharedCache | undefined
  readonly metrics: DetectorMetrics
  /** The callback runs after each failed attempt to publish results. */
  readonly onFailure: OnFailure
}

/** Maximum number of anomalies that wait until they can be stored. */
const maxUnstored = 10_000

interface ScoreOptions extends BatchToScore {
  readonly source: Source
}

/** Scores the batches of sources and stores the anomalies. */
export class BatchScorer {
  readonly anomalies: AnomalyStore
  readonly droppedBlocks: DroppedBlocks
  readonly #options: BatchScorerOptions
  readonly #scoredBySource = new Map<string, number>()
  readonly #withheldBySource = new Map<string, Record<Withheld['reason'], number>>()
  /** The latest transactions that were only scored. The history recognises the other duplicates. */
  readonly #recent = new RecentEntries<true>({ minKept: 10_000 })
  readonly #storeInOrder = oneByOne()
  /** Anomalies to store, and those that must be dropped first. */
  #unstored: { readonly found: readonly Anomaly[]; readonly undone?: UndoneAlerts }[] = []

  constructor(options: BatchScorerOptions) {
    this.#options = options
    this.anomalies = options.anomalies
    this.droppedBlocks = new DroppedBlocks(options.droppedBlocks)
  }

  transactionsScored(source: string): number {
    return this.#scoredBySource.get(source) ?? 0
  }

  /** Returns how many matches raised no alert, by reason; `undefined` if there are none. */
  withheld(source: string): Readonly<Record<Withheld['reason'], number>> | undefined {
    return this.#withheldBySource.get(source)
  }

  /**
   * Scores every transaction of a batch. The results are complete once {@link storeAnomalies} has returned.
   *
   * @returns The new transactions with their payments, as the models saw them.
   * @throws the reason of `signal` when it aborts.
   */
  async score(options: ScoreOptions): Promise<readonly FeatureSubject[]> {
    const { source, batch, signal } = options
    if (batch.isScoreOnly) return this.#scoreOnly(options)
    const { metrics, onFailure, publish } = this.#options
    const startedMs = performance.now()
    if (batch.newChain) this.#options.sight?.forgetChain(source.name)
    this.droppedBlocks.add(batch.dropped)
    this.droppedBlocks.restore(batch.block?.hash ?? batch.subjects.at(-1)?.blockHash ?? '')
    const raisesAlerts = this.#options.isForTraining?.(source) !== true
    const {
      subjects,
      scored: results,
      withheld,
      folded,
      summaries,
      recoveries,
    } = await scoreBatch(options, { ...this.#options, raisesAlerts })
    for (const match of withheld.values()) this.#countWithheld(source, match)
    const { replayed } = options.analysis
    const found = results.filter(isAnomaly).map((anomaly) => replayed.mark(anomaly, batch))
    this.#options.sight?.observe(source.name, batch.subjects, [...found, ...folded])
    if (batch.block !== undefined || batch.subjects.length > 0)
      metrics.metric.streamProcessingDuration.observe((performance.now() - startedMs) / 1000)
    const alerts = found.filter(({ detector }) => detector !== undefined)
    const undone = new UndoneAlerts(source, batch, alerts)
    if (batch.newChain || batch.dropped.length + found.length > 0) this.#unstored.push({ found, undone })
    // An alert is delivered even while the list of anomalies is not available.
    const isUndone = (alert: ScoredTransactionJson) => undone.has(alert)
    await retryUntilDone({ action: () => publish({ scored: results, alerts, isUndone }), onFailure, signal })
    const ofMonitors = summaries.map((summary) => replayed.mark(summary, batch))
    await this.publishSummaries([...ofMonitors, ...recoveries, ...replayed.takeDue(batch, this.#options.now())], signal)
    // The scoring group counts every transaction, and those that it lists.
    const isUncounted = ({ score }: Anomaly) => score < (this.#options.anomalyThreshold ?? Number.POSITIVE_INFINITY)
    if (workOf(source) === 'rules') this.#count(source, batch, 0, found.filter(isUncounted))
    else this.#count(source, batch, results.length - found.filter(({ isBlock }) => isBlock).length, found)
    return subjects
  }

  async #scoreOnly(options: ScoreOptions): Promise<readonly FeatureSubject[]> {
    const { source, signal } = options
    const { metrics, onFailure, storeScores } = this.#options
    const startedMs = performance.now()
    const batch = {
      ...options.batch,
      subjects: options.batch.subjects.filter((subject) => this.#isNew(source, subject)),
    }
    if (batch.subjects.length === 0) return []
    const { subjects, scored } = await scoreBatch({ ...options, batch }, { ...this.#options, raisesAlerts: false })
    metrics.metric.streamProcessingDuration.observe((performance.now() - startedMs) / 1000)
    await retryUntilDone({ action: async () => storeScores?.(scored), onFailure, signal })
    const found = await this.droppedBlocks.remaining(scored.filter(isAnomaly))
    if (found.length > 0) this.#unstored.push({ found })
    this.#count(source, batch, scored.length, found)
    return subjects
  }

  #isNew({ name }: Source, { transaction, blockHash }: FeatureSubject): boolean {
    const key = `${transaction.hash} ${blockHash ?? transaction.blockNumber} ${name}`
    if (this.#recent.get(key)) return false
    this.#recent.set(key, true)
    return true
  }

  /** Delivers summaries or recoveries, and lists them at the next {@link storeAnomalies}. No metric counts them. */
  async publishSummaries(alerts: readonly Anomaly[], signal: AbortSignal): Promise<void> {
    if (alerts.length === 0) return
    const { onFailure, publish } = this.#options
    this.#unstored.push({ found: alerts })
    await retryUntilDone({ action: () => publish({ scored: [], alerts, isUndone: () => false }), onFailure, signal })
  }

  /** Whether so many anomalies wait to be stored that scoring has to pause. */
  get isFull(): boolean {
    return this.#unstored.reduce((sum, { found }) => sum + found.length, 0) >= maxUnstored
  }

  /** Stores the anomalies found since the last call. Rejects while the store is not available; then call again. */
  storeAnomalies(): Promise<void> {
    return this.#storeInOrder(async () => {
      for (let next = this.#unstored[0]; next !== undefined; next = this.#unstored[0]) {
        if (next.undone) await this.#drop(next.undone)
        if (next.found.length > 0) await this.anomalies.add(next.found)
        this.#unstored.shift()
      }
    })
  }

  async #drop(undone: UndoneAlerts): Promise<void> {
    const others = await undone.findOtherBlocks(this.anomalies)
    this.droppedBlocks.add(others)
    const blocks = new Set([...undone.dropped, ...others])
    if (blocks.size > 0) await this.anomalies.dropBlocks(blocks)
  }

  #countWithheld({ name }: Source, withheld: Withheld): void {
    const counts = this.#withheldBySource.get(name) ?? { budget: 0, repeat: 0, label: 0 }
    counts[withheld.reason]++
    this.#withheldBySource.set(name, counts)
    this.#options.metrics.metric.withheldMatches.inc(withheld)
  }

  #count(source: Source, { position }: SourcedBatch, scored: number, found: readonly Anomaly[]): void {
    const { metric } = this.#options.metrics
    this.#scoredBySource.set(source.name, this.transactionsScored(source.name) + scored)
    metric.transactionsProcessed.inc({ source: source.name }, scored)
    for (const { severity, replay } of found) if (replay === undefined) metric.anomaliesDetected.inc({ severity })
    if (source.kind === 'node' && position.height !== undefined) metric.sourceHeight.set(position.height)
  }
}

/** The earlier alerts whose blocks have left the chain with a batch. */
class UndoneAlerts {
  /** The hashes of the blocks that the source itself has dropped. */
  readonly dropped: readonly string[]
  readonly #source: string
  /** The block of the batch, if it comes from a node. */
  readonly #block: SourcedBatch['block']
  readonly #transactionHashes: ReadonlySet<string>
  readonly #resetChainId: number | undefined

  /** @param alerts The alerts that the batch has raised. */
  constructor(source: Pick<Source, 'kind' | 'name'>, batch: SourcedBatch, alerts: readonly Anomaly[]) {
    this.#source = source.name
    this.dropped = batch.dropped
    this.#block = source.kind === 'node' ? batch.block : undefined
    this.#transactionHashes = new Set(this.#block ? alerts.map(({ transaction }) => transaction.hash) : [])
    this.#resetChainId = resetChainId(batch)
  }

  has({ source, hash, blockHash, blockNumber, chainId }: ScoredTransactionJson): boolean {
    if (source !== this.#source) return false
    if (this.dropped.includes(blockHash ?? '')) return true
    if (this.#block === undefined || blockHash === this.#block.hash) return false
    if (chainId !== undefined && chainId === this.#resetChainId) return true
    // After a crash, a node source drops no blocks. It delivers their heights or transactions again.
    return Number(blockNumber) === this.#block.height || this.#transactionHashes.has(hash)
  }

  /** Finds the undone blocks that the source has not named, by their listed anomalies. */
  async findOtherBlocks(anomalies: AnomalyStore): Promise<readonly string[]> {
    const candidates =
      this.#resetChainId === undefined
        ? await Promise.all([...this.#transactionHashes].map((hash) => anomalies.find(hash)))
        : await listAll(anomalies)
    const blocks = candidates.flatMap((one) => (one?.blockHash && this.has(jsonOf(one)) ? one.blockHash : []))
    return blocks.filter((hash) => !this.dropped.includes(hash))
  }
}

/**
 * Returns the ID of the chain that was reset before a batch. A source that was switched to another network, or to a local copy
 * of a public one, undoes nothing: its earlier alerts are still true.
 */
function resetChainId({ newChain, block }: SourcedBatch): number | undefined {
  return block?.height === 0 && !publicChains.has(newChain?.chainId ?? 0) ? newChain?.chainId : undefined
}

async function listAll(anomalies: AnomalyStore): Promise<readonly Anomaly[]> {
  const { total } = await anomalies.list({ limit: 1, skip: 0 })
  return total === 0 ? [] : (await anomalies.list({ limit: total, skip: 0 })).anomalies
}
