import { PassThrough } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Forecast } from '@windlass/interfaces/stream-status'
import type { Logger } from '@windlass/service/logger'
import type { ActiveModel } from '../models/active-model.ts'
import type { Model } from '../models/model.ts'
import { trainForest } from '../models/train-model.ts'
import type { Trainer } from '../models/trainer.ts'
import { BlockFiles } from '../read/sources/block-files.ts'
import { readSampleRows } from '../read/sources/sample-rows.ts'
import {
  type BlockSource,
  batchesOf,
  type Source,
  type SourcedBatch,
  type SourcedBlock,
  workOf,
} from '../read/sources/source.ts'
import { publicChains } from '../read/transactions/public-chains.ts'
import { allAtOnce } from '../read/waiting/in-turns.ts'
import { type OnFailure, retryUntilDone, withPauses } from '../read/waiting/wait.ts'
import type { AnnouncementCheck } from './announcements/announcement-check.ts'
import { BatchCommits } from './batch-commits.ts'
import type { BatchScorer, DetectorMetrics } from './batch-scorer.ts'
import type { ChainAnalysis } from './chain-analysis.ts'
import type { ChainReadings } from './monitors/chain-readings.ts'
import type { MonitorSight } from './monitors/monitor-sight.ts'
import { summaryCheckMs } from './monitors/summaries.ts'
import type { KnownHistory } from './record-verdict.ts'
import { Seeder } from './seeding/seeder.ts'

/** Restoring a history and reaching a node may take this long without counting as blindness. */
const toleratedStartMs = 5_000
/** How long a file is scored before other work gets its turn. */
const fileTurnMs = 10

export interface DetectorOptions {
  readonly sources: readonly Source[]
  /** Returns whether a source is read and scored. The others are only used for training. */
  readonly isRead: (source: Source) => boolean
  /** Returns whether a source is the bundled sample beside others. Only the first model is trained on it. */
  readonly isForTraining: (source: Source) => boolean
  readonly model: ActiveModel
  readonly trainer: Trainer
  readonly scorer: BatchScorer
  readonly announcements: AnnouncementCheck
  /** Creates the analysis of a source, with an empty history. */
  readonly createAnalysis: (source: Source) => ChainAnalysis
  /** Creates the analysis of the blocks that a node source has skipped. */
  readonly createGapAnalysis: (source: Source) => ChainAnalysis
  /** The sight is absent without monitors. */
  readonly sight?: MonitorSight | undefined
  readonly hasOwnAddresses?: boolean
  /** Reads the balances and views of monitors, for each source that is a node. */
  readonly readings?: readonly ChainReadings[]
  /** The callback runs before a commit, to store all results: committed transactions are not delivered again. */
  readonly beforeCommit: () => Promise<void>
  /** Returns whether too many undelivered alerts wait for the disk. */
  readonly isOutboxFull: () => boolean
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
  readonly seeder: Seeder
  readonly announcements: AnnouncementCheck
  readonly #options: DetectorOptions
  readonly #failures = new Map<Source, SourceFailure>()
  readonly #finished = new Set<Source>()
  readonly #analyses = new Map<Source, ChainAnalysis>()
  readonly #commits = new Map<BatchCommits, Source>()
  /** The sources whose histories are being restored for the first time. */
  readonly #restoring: Set<Source>
  readonly #chainIds = new Map<string, number | undefined>()
  readonly #startedAtMs: number
  #interimModel: Promise<Model> | undefined

  constructor(options: DetectorOptions) {
    this.#startedAtMs = options.now()
    this.#options = options
    this.sources = options.sources.filter(options.isRead)
    this.#restoring = new Set(this.sources.filter(({ kind }) => kind === 'node'))
    this.model = options.model
    this.sight = options.sight
    this.scorer = options.scorer
    this.announcements = options.announcements
    const { sources, logger } = options
    this.seeder = new Seeder({ sources, readSources: this.sources, analyses: this.#analyses, logger })
  }

  /** The histories of the user's data that this process keeps up to date. */
  get histories(): KnownHistory[] {
    const histories: KnownHistory[] = []
    for (const [source, { pipeline, chain, revision }] of this.#analyses) {
      if (pipeline === undefined || (source instanceof BlockFiles && source.isBundled)) continue
      // The topic has moved to another consumer.
      if (source.kind === 'kafka' && source.state.partitions?.length === 0) continue
      const kind = source.kind === 'blocks' ? 'file' : 'live'
      const isIncomplete = kind === 'file' ? !this.#finished.has(source) : this.seeder.isSeeding
      const chainId = chain?.id
      histories.push({
        kind,
        source: source.name,
        chainId,
        pipeline,
        isIncomplete,
        revision: `${revision} ${isIncomplete} ${chainId}`,
      })
    }
    return histories
  }

  /** Whether a stored history has yet to be restored, which keeps the process from answering for a while. */
  get isRestoring(): boolean {
    return this.#restoring.size > 0
  }

  /** Says that the disk keeps positions from being stored, in one sentence. */
  get diskProblem(): string | undefined {
    const fault = this.#commits.keys().find(({ diskFault }) => diskFault)?.diskFault
    return fault && `${fault}: it delivers alerts from memory, and repeats them after a restart`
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

  /** Returns why the monitors do not see the chain of a source, if so. */
  blindnessOf(source: Source): Source['state']['blind'] {
    // The source cannot tell a pause of its reader from a node that stands still.
    const [paused] = this.#commits.entries().find(([{ pause }, owner]) => owner === source && pause) ?? []
    if (paused?.pause && source.kind !== 'blocks') return { ...paused.pause, fromHeight: source.state.height }
    const failure = this.failureOf(source)
    const isWaiting = failure === undefined && source.kind === 'node' && source.state.phase === 'waiting'
    if (isWaiting && this.#options.now() - this.#startedAtMs > toleratedStartMs)
      return { sinceMs: this.#startedAtMs, reason: 'the detector has not read the node since its start' }
    if (failure === undefined || source.kind !== 'node' || !this.#options.readings?.length) return source.state.blind
    return { sinceMs: failure.atMs, reason: describeError(failure.error).message, fromHeight: source.state.height }
  }

  /** Says what monitors could not read from a node, each in one sentence. */
  get monitorProblems(): readonly string[] {
    return (this.#options.readings ?? []).flatMap(({ problems }) => problems)
  }

  /** Names the sources whose chain has no prices of its own, each in one sentence. */
  get priceNotes(): string[] {
    return [...this.#chainIds].flatMap(([source, id]) => {
      if (publicChains.has(id ?? 0)) return []
      const chain = id === undefined ? 'names no chain ID' : `has the unknown chain ID ${id}`
      const { pipeline } = [...this.#analyses].find(([{ name }]) => name === source)?.[1] ?? {}
      const prices = pipeline?.prices.assetsOf(id).priceNote ?? 'the prices of Ethereum and of `assets` are used'
      return `source ${source} ${chain}, so ${prices}`
    })
  }

  /** Returns the latest forecasts and values for the chain of a source; empty during the first hours. */
  forecastsOf(source: Source): readonly Forecast[] {
    return this.#analyses.get(source)?.forecasts ?? []
  }

  /**
   * Runs until every source has ended or `signal` aborts. Reads all live sources at once, and beside them the files, one
   * after the other. Monitors and own addresses do not wait for the first training.
   *
   * @throws the errors of {@link ActiveModel.loadOrTrain}.
   */
  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const nodes = this.sources.filter((source): source is BlockSource => source.kind === 'node')
    const starts = [
      ...nodes.map((node) => node.noteStart?.(signal)),
      ...this.sources.map((source) => this.announcements.start(source, signal)),
    ]
    const shared = new Map<Source, SharedBlocks>(
      this.#isWatching ? nodes.map((node) => [node, new SharedBlocks(node)]) : [],
    )
    const trainable = this.#options.sources.filter((source) => source.kind !== 'kafka')
    const training = this.model.loadOrTrain({ sources: trainable.map((one) => shared.get(one)?.copy ?? one), signal })
    const blocksOf = async (source: BlockSource) => {
      const early = shared.get(source)?.blocks(() => this.model.current === undefined, signal)
      if (early !== undefined) return early
      const trainedOn = await training
      return source === trainedOn?.source ? trainedOn.stream : source.blocks({ signal })
    }
    const readFiles = async () => {
      await training
      for (const source of this.sources) if (source.kind === 'blocks') await this.#read(source, blocksOf, signal)
      await this.seeder.keepSeeded(signal)
    }
    const follow = async (source: Source) => {
      if (!this.#isWatching) await training
      await this.#read(source, blocksOf, signal).finally(() => shared.get(source)?.end())
    }
    const all = [readFiles(), ...this.sources.filter(({ kind }) => kind !== 'blocks').map(follow), ...starts]
    // At a shutdown, each source still stores its results.
    await Promise.all(all).finally(() => signal.aborted && Promise.allSettled(all))
  }

  get #isWatching(): boolean {
    return this.sight !== undefined || this.#options.hasOwnAddresses === true
  }

  /** Restores the history of a source, and scores its transactions and those of the blocks that it skips. */
  async #read(
    source: Source,
    blocksOf: (source: BlockSource) => Promise<AsyncIterable<SourcedBlock>>,
    signal: AbortSignal,
  ): Promise<void> {
    const analysis = this.#options.createAnalysis(source)
    this.#analyses.set(source, analysis)
    const onFailure = this.#reported('waiting for the history of the chain')
    const resume = () => retryUntilDone({ action: () => analysis.resume(), onFailure, signal })
    if (source.kind === 'kafka') {
      const resumeTopic = () => {
        // A later assignment of partitions is no part of the start.
        if (analysis.generation === 0) this.#restoring.add(source)
        return resume().finally(() => this.#restoring.delete(source))
      }
      return this.#scoreAll(source, analysis, source.batches({ signal, resume: resumeTopic }), signal)
    }
    if (source.kind === 'node') await resume()
    const blocks = this.seeder.alongside(source, await blocksOf(source), signal)
    const scored = this.#scoreAll(source, analysis, batchesOf(blocks), signal)
    const { gapFiller } = source
    const ofGaps = gapFiller && this.#options.createGapAnalysis(source)
    if (ofGaps) await retryUntilDone({ action: () => ofGaps.resume(), onFailure, signal })
    this.#restoring.delete(source)
    await Promise.all([scored, ofGaps && this.#scoreAll(source, ofGaps, gapFiller.batches(signal), signal)])
  }

  async #models(): Promise<readonly Model[]> {
    await this.model.loadStored()
    if (this.model.current !== undefined) return this.model.all
    this.#interimModel ??= interimModel(this.#options.now())
    return [await this.#interimModel]
  }

  async #scoreAll(
    source: Source,
    analysis: ChainAnalysis,
    batches: AsyncIterable<SourcedBatch>,
    signal: AbortSignal,
  ): Promise<void> {
    const { scorer, beforeCommit, isOutboxFull, metrics, logger, now } = this.#options
    const onFailure = this.#reported('cannot store results at present')
    const commits = new BatchCommits({ scorer, analysis, beforeCommit, isOutboxFull, onFailure, now, signal })
    this.#commits.set(commits, source)
    const isNode = source.kind === 'node'
    let turnEndsMs = 0
    try {
      for await (const batch of this.#isWatching || isNode ? withPauses(batches, summaryCheckMs) : batches) {
        if (batch === undefined) {
          await scorer.publishSummaries(analysis.summaries.takeDue(0, now()), signal)
          await scorer.storeAnomalies().catch((error: unknown) => onFailure(error, { isRepeated: true }))
          // A quiet chain may bring no block that would show that the disk has room again.
          if (isNode) await commits.commitIfDue()
          continue
        }
        this.#noteChain(source, batch)
        const marked = await this.announcements.mark(source, batch, signal)
        const described = await scorer.score({ source, analysis, batch: marked, signal, models: await this.#models() })
        // A file that is in memory must not keep live sources and the API waiting.
        if (source.kind === 'blocks' && performance.now() >= turnEndsMs) {
          await nextTurn()
          turnEndsMs = performance.now() + fileTurnMs
        }
        const isLearned = (workOf(source) !== 'scoring' || this.areRulesOff) && !this.#options.isForTraining(source)
        if (isLearned) this.#options.trainer.observe(described)
        this.#logScored(source, batch)
        await commits.add(batch)
      }
      await this.#finish(source, analysis, commits, signal)
    } catch (error) {
      // Uncommitted transactions are delivered again after a restart.
      if (signal.aborted) return
      // Keep reading the other sources. Status and readiness report the failure of this one.
      this.#failures.set(source, { error, atMs: now() })
      metrics.metric.sourceErrors.inc({ source: source.name })
      logger.error({ err: error, source: source.name }, 'stopped reading the source')
    } finally {
      this.#commits.delete(commits)
    }
  }

  /** Stores what is left once a source has ended or was stopped. */
  async #finish(source: Source, analysis: ChainAnalysis, commits: BatchCommits, signal: AbortSignal): Promise<void> {
    const { scorer, logger, now } = this.#options
    if (source.state.phase === 'done') {
      await scorer.publishSummaries(analysis.summaries.takeDue(Number.POSITIVE_INFINITY, now()), signal)
      await scorer.storeAnomalies()
    }
    // The consumer has already left the group of a topic, so its last messages are delivered again. So is whatever a failing
    // store leaves uncommitted.
    if (source.kind !== 'kafka') await commits.flush().catch(mayFail())
    this.#finished.add(source)
    if (source.state.phase === 'done')
      logger.info({ source: source.name, transactions: scorer.transactionsScored(source.name) }, 'source finished')
  }

  #noteChain({ name }: Source, { subjects }: SourcedBatch): void {
    const chainId = subjects.find(({ transaction }) => transaction.chainId !== undefined)?.transaction.chainId
    if (subjects.length > 0) this.#chainIds.set(name, chainId ?? this.#chainIds.get(name))
  }

  #logScored(source: Source, { subjects, block, dropped }: SourcedBatch): void {
    const { logger } = this.#options
    const facts = { source: source.name, height: block?.height, transactions: subjects.length }
    logger.debug(facts, 'batch scored')
    if (dropped.length > 0) logger.info({ ...facts, dropped: dropped.length }, 'the chain was reorganised')
  }

  #reported(message: string): OnFailure {
    return (error, { isRepeated }) => this.#options.logger[isRepeated ? 'debug' : 'warn']({ err: error }, message)
  }
}

const interimForest = { trees: 20, sampleSize: 256, seed: 1 }

/** Trains a small forest on the bundled sample. It scores live blocks until the first model exists, and is never stored. */
async function interimModel(trainedAtMs: number): Promise<Model> {
  return { id: 'model-000000', ...allAtOnce(trainForest(await readSampleRows(), interimForest, trainedAtMs)) }
}

/** Lets the first training use the blocks of a node while they are analysed. A source can be read only once. */
class SharedBlocks {
  /** Stands in for the node in the training. */
  readonly copy: BlockSource
  readonly #source: BlockSource
  readonly #copies = new PassThrough({ objectMode: true })

  constructor(source: BlockSource) {
    this.#source = source
    this.copy = { kind: source.kind, name: source.name, state: source.state, blocks: () => this.#copies }
  }

  /** Yields the blocks of the node, and copies them as long as `isWanted` returns true. */
  async *blocks(isWanted: () => boolean, signal: AbortSignal): AsyncGenerator<SourcedBlock> {
    for await (const block of this.#source.blocks({ signal })) {
      if (isWanted()) this.#copies.write(block)
      else this.#copies.destroy()
      yield block
    }
  }

  /** Tells the training that no more blocks follow. */
  end(): void {
    this.#copies.end()
  }
}
