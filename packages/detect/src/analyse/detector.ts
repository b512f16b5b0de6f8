import { describeError } from '@windlass/errors/describe-error'
import type { Forecast } from '@windlass/interfaces/stream-status'
import type { Logger } from '@windlass/service/logger'
import type { ActiveModel } from '../models/active-model.ts'
import type { Trainer } from '../models/trainer.ts'
import { batchesOf, type Source, type SourcedBatch, workOf } from '../read/sources/source.ts'
import { publicChains } from '../read/transactions/public-chains.ts'
import { type OnFailure, retryDelayMs, retryUntilDone, withPauses } from '../read/waiting/wait.ts'
import type { BatchScorer, DetectorMetrics } from './batch-scorer.ts'
import type { ChainAnalysis } from './chain-analysis.ts'
import type { ChainReadings } from './monitors/chain-readings.ts'
import type { MonitorSight } from './monitors/monitor-sight.ts'
import { summaryCheckMs } from './monitors/summaries.ts'

export interface DetectorOptions {
  readonly sources: readonly Source[]
  /** Returns whether a source is read and scored. The others are only used for training. */
  readonly isRead: (source: Source) => boolean
  readonly model: ActiveModel
  readonly trainer: Trainer
  readonly scorer: BatchScorer
  /** Creates the analysis of a source, with an empty history. */
  readonly createAnalysis: (source: Source) => ChainAnalysis
  /** Creates the analysis of the blocks that a node source has skipped. */
  readonly createGapAnalysis: (source: Source) => ChainAnalysis
  /** The sight is absent without monitors. */
  readonly sight?: MonitorSight | undefined
  /** Reads the balances and views of monitors, for each source that is a node. */
  readonly readings?: readonly ChainReadings[]
  /** The callback runs before a commit, to store all scores: committed transactions are not delivered again. */
  readonly beforeCommit: () => Promise<void>
  readonly metrics: DetectorMetrics
  readonly logger: Logger
  readonly now: () => number
}

/** An error because of which a source is no longer read. */
export interface SourceFailure {
  readonly error: unknown
  readonly atMs: number
}

/** Reads the sources and scores every transaction with the active models. */
export class Detector {
  /** The sources that are read and scored. */
  readonly sources: readonly Source[]
  readonly model: ActiveModel
  readonly sight: MonitorSight | undefined
  readonly scorer: BatchScorer
  readonly #options: DetectorOptions
  readonly #failures = new Map<Source, SourceFailure>()
  readonly #finished = new Set<Source>()
  readonly #analyses = new Map<Source, ChainAnalysis>()
  readonly #chainIds = new Map<string, number | undefined>()

  constructor(options: DetectorOptions) {
    this.#options = options
    this.sources = options.sources.filter(options.isRead)
    this.model = options.model
    this.sight = options.sight
    this.scorer = options.scorer
  }

  /** Whether topics are only scored. */
  get areRulesOff(): boolean {
    const works = this.sources.map(workOf)
    return works.includes('scoring') && !works.includes('rules')
  }

  /** Whether another consumer trains. With two groups, the one with the rules of the first topic does, or else its partition 0. */
  get isStandby(): boolean {
    const topics = this.sources.filter((source) => source.kind === 'kafka')
    const leading = topics.find(({ work }) => work === (this.areRulesOff ? 'scoring' : 'rules'))
    return topics.length > 0 && !(leading ? [leading] : topics).some(({ state }) => state.partitions?.includes(0))
  }

  /** Returns the error because of which a source is no longer read, if any. */
  failureOf(source: Source): SourceFailure | undefined {
    return this.#failures.get(source)
  }

  /** Returns the phase of a source. A file is read ahead for the training, so it is `done` only once it is scored, too. */
  phaseOf(source: Source): Source['state']['phase'] {
    const { phase } = source.state
    return phase === 'done' && !this.#finished.has(source) ? 'reading' : phase
  }

  /** Returns why the monitors do not see the chain of a node, if so. */
  blindnessOf(source: Source): Source['state']['blind'] {
    const failure = this.failureOf(source)
    if (failure === undefined || source.kind !== 'node' || !this.#options.readings?.length) return source.state.blind
    return { sinceMs: failure.atMs, reason: describeError(failure.error).message, fromHeight: source.state.height }
  }

  /** Says what monitors could not read from a node, each in one sentence. */
  get monitorProblems(): readonly string[] {
    return (this.#options.readings ?? []).flatMap(({ problems }) => problems)
  }

  /** Names the sources whose chain has no prices of its own, each in one sentence. */
  get priceNotes(): string[] {
    const unknown = [...this.#chainIds].filter(([, id = 0]) => !publicChains.has(id))
    return unknown.map(([source, id]) => {
      const chain = id === undefined ? 'names no chain ID' : `has the unknown chain ID ${id}`
      return `source ${source} ${chain}, so the prices of Ethereum and of \`assets\` are used`
    })
  }

  /** Returns the latest forecasts and values for the chain of a source; empty during the first hours. */
  forecastsOf(source: Source): readonly Forecast[] {
    return this.#analyses.get(source)?.forecasts ?? []
  }

  /**
   * Runs until every source has ended or `signal` aborts. Reads finite sources first, one after the other, then all
   * live sources concurrently.
   *
   * @throws the errors of {@link ActiveModel.loadOrTrain}.
   */
  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const followed = this.sources.map((source) => (source.kind === 'node' ? source.noteStart?.(signal) : undefined))
    const trainable = this.#options.sources.filter((source) => source.kind !== 'kafka')
    const trainedOn = await this.model.loadOrTrain({ sources: trainable, signal })
    for (const source of this.sources) {
      const analysis = this.#options.createAnalysis(source)
      this.#analyses.set(source, analysis)
      const onFailure = this.#reported('waiting for the history of the chain')
      const resume = () => retryUntilDone({ action: () => analysis.resume(), onFailure, signal })
      const isTrainedOn = source === trainedOn?.source
      const batches =
        source.kind === 'kafka'
          ? source.batches({ signal, resume })
          : batchesOf(isTrainedOn ? trainedOn.stream : source.blocks({ signal }))
      if (source.kind === 'node') await resume()
      const scored = this.#scoreAll(source, analysis, batches, signal)
      if (source.kind === 'blocks') await scored
      else followed.push(scored)
      if (source.kind !== 'node' || source.gapFiller === undefined) continue
      const ofGaps = this.#options.createGapAnalysis(source)
      await retryUntilDone({ action: () => ofGaps.resume(), onFailure, signal })
      followed.push(this.#scoreAll(source, ofGaps, source.gapFiller.batches(signal), signal))
    }
    await Promise.all(followed)
  }

  async #scoreAll(
    source: Source,
    analysis: ChainAnalysis,
    batches: AsyncIterable<SourcedBatch>,
    signal: AbortSignal,
  ): Promise<void> {
    const { beforeCommit, trainer, metrics, logger, now } = this.#options
    const onFailure = this.#reported('cannot store results at present')
    let uncommitted: SourcedBatch | undefined
    const commit = async (batch: SourcedBatch) => {
      await beforeCommit()
      await analysis.save(batch.position)
      await batch.commit()
      uncommitted = undefined
    }
    let failures = 0
    let retryAtMs = 0
    try {
      for await (const batch of this.sight === undefined ? batches : withPauses(batches, summaryCheckMs)) {
        if (batch === undefined) {
          await this.scorer.publishSummaries(analysis.summaries.takeDue(0, now()), signal)
          await this.scorer.storeAnomalies().catch((error: unknown) => onFailure(error, { isRepeated: true }))
          continue
        }
        const { subjects, block, dropped } = batch
        const chainId = subjects.find(({ transaction }) => transaction.chainId !== undefined)?.transaction.chainId
        if (subjects.length > 0) this.#chainIds.set(source.name, chainId ?? this.#chainIds.get(source.name))
        await this.scorer.score({ source, analysis, batch, signal, models: this.model.all })
        if (workOf(source) !== 'scoring' || this.areRulesOff) trainer.observe(subjects)
        const facts = { source: source.name, height: block?.height, transactions: subjects.length }
        logger.debug(facts, 'batch scored')
        if (dropped.length > 0) logger.info({ ...facts, dropped: dropped.length }, 'the chain was reorganised')
        if (batch.isPartial === true) continue
        uncommitted = batch
        const isUrgent = batch.isCommitUrgent === true || this.scorer.isFull
        const store = async () => {
          await this.scorer.storeAnomalies()
          if (isUrgent || analysis.isSaveDue(batch)) await commit(batch)
        }
        if (isUrgent) await retryUntilDone({ action: store, onFailure, signal })
        else if (performance.now() >= retryAtMs)
          try {
            await store()
            failures = 0
          } catch (error) {
            // Go on: alerts are still delivered, and what is not committed is read again after a crash.
            onFailure(error, { isRepeated: failures > 0 })
            retryAtMs = performance.now() + retryDelayMs(++failures)
          }
      }
      if (source.state.phase === 'done') {
        await this.scorer.publishSummaries(analysis.summaries.takeDue(Number.POSITIVE_INFINITY, now()), signal)
        await this.scorer.storeAnomalies()
      }
      const last = uncommitted
      // The consumer has already left the group of a topic, so its last messages are delivered again.
      if (last !== undefined && source.kind !== 'kafka') {
        await this.scorer.storeAnomalies()
        await commit(last)
      }
      this.#finished.add(source)
      if (source.state.phase === 'done')
        logger.info(
          { source: source.name, transactions: this.scorer.transactionsScored(source.name) },
          'source finished',
        )
    } catch (error) {
      // Uncommitted transactions are delivered again after a restart.
      if (signal.aborted) return
      // Keep reading the other sources. Status and readiness report the failure of this one.
      this.#failures.set(source, { error, atMs: now() })
      metrics.metric.sourceErrors.inc({ source: source.name })
      logger.error({ err: error, source: source.name }, 'stopped reading the source')
    }
  }

  #reported(message: string): OnFailure {
    return (error, { isRepeated }) => this.#options.logger[isRepeated ? 'debug' : 'warn']({ err: error }, message)
  }
}
