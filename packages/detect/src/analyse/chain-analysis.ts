import { createHash } from 'node:crypto'
import { isCodedError } from '@windlass/errors/coded-error'
import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { namedMatches } from '@windlass/interfaces/alert-text'
import type { Forecast } from '@windlass/interfaces/stream-status'
import type { Logger } from '@windlass/service/logger'
import { z } from 'zod'
import type { Model } from '../models/model.ts'
import type { Source, SourcedBatch, SourcePosition } from '../read/sources/source.ts'
import type { Transaction } from '../read/transactions/transaction.ts'
import { type Anomaly, anomalyOf, jsonOf, scoredTransactionSchema } from '../store/scored-transaction.ts'
import { invalidSnapshot } from '../store/snapshot.ts'
import type { SnapshotStore } from '../store/snapshot-store.ts'
import { Summaries } from './monitors/summaries.ts'
import { Pipeline, type PipelineOptions } from './pipeline.ts'

/** The interval between snapshots is this many times the duration of one, which limits their cost. */
const intervalFactor = 40
/** Maximum interval for its cost. Transactions after a snapshot are analysed again if another consumer takes over. */
const maxIntervalMs = 10_000
/** While the rules are behind, their time is better spent on catching up. */
const backlogIntervalMs = 60_000
/** A node has few transactions: analysing them again after a crash costs less than more snapshots. */
const nodeIntervalMs = 30_000
/** A file has no snapshots, but each commit waits for the disk, and a ledger has a block for each row. */
const fileIntervalMs = 1_000
/** The store writes each snapshot to its disk. */
const maxBytesPerMs = 2_000

export interface ChainAnalysisOptions {
  /** Name of the source. */
  readonly source: string
  readonly kind: Source['kind']
  /** How many of its latest matches a summary names, if not as many as a message. */
  readonly namedMatches?: number
  readonly pipeline: Omit<PipelineOptions, 'models'>
  /** There is no store for a source that is read from its beginning at each start. */
  readonly snapshots?: SnapshotStore | undefined
  /** Returns the chain of a node, once it has answered. */
  readonly identity?: () => { readonly chainId?: number | undefined } | undefined
  readonly logger?: Logger
}

/** Runs the pipeline of one source and stores snapshots of its history together with the position in the source. */
export class ChainAnalysis {
  summaries: Summaries
  replayed = new ReplayedAlerts()
  /** Whether the stored history has been restored. What is added before that would be lost. */
  isResumed = false
  /** Increases whenever the history loses something. */
  generation = 0
  /** Increases whenever the history changes. */
  revision = 0
  readonly #options: ChainAnalysisOptions
  #pipeline: Pipeline | undefined
  /** Height of the last block, if the source provides blocks. */
  #height: number | undefined
  #dueAtMs = 0
  #savedAtMs = 0

  constructor(options: ChainAnalysisOptions) {
    this.#options = options
    this.summaries = new Summaries(options.namedMatches)
  }

  /** Restores the last snapshot and returns its position in the source; `undefined` if the history starts empty. */
  async resume(): Promise<SourcePosition | undefined> {
    const { source, snapshots, logger } = this.#options
    this.isResumed = false
    this.#noteLoss()
    this.#pipeline = undefined
    this.#height = undefined
    this.summaries = new Summaries(this.#options.namedMatches)
    this.replayed = new ReplayedAlerts()
    const stored = await snapshots?.load(source)
    this.isResumed = true
    this.#savedAtMs = performance.now()
    if (stored === undefined) return undefined
    try {
      const { position, summaries, replayed, state } = decode(stored)
      this.replayed = new ReplayedAlerts(replayed)
      this.summaries = new Summaries(this.#options.namedMatches, summaries)
      const pipeline = this.#create([])
      pipeline.restore(state)
      this.#pipeline = pipeline
      this.#height = position.height
      logger?.info({ source, position }, 'restored the history of the chain')
      return position
    } catch (error) {
      if (!isCodedError(error)) throw error
      logger?.warn({ err: error, source }, 'cannot restore the history of the chain; starting with an empty one')
      return undefined
    }
  }

  /** Analyses a batch like {@link Pipeline.analyze}, after undoing the blocks that it replaces. */
  analyze(batch: SourcedBatch, models: readonly Model[]): ReturnType<Pipeline['analyze']> {
    if (batch.newChain) this.#forgetChain()
    this.#pipeline ??= this.#create(models)
    const height = batch.position?.height
    if (height !== undefined && this.#height !== undefined && height <= this.#height) this.#revertTo(height - 1)
    this.#height = height
    if (batch.replacesAbove !== undefined) this.#revertTo(batch.replacesAbove)
    this.#pipeline.useModels(models)
    if (batch.subjects.length > 0) this.revision++
    return batch.subjects.length === 0 ? [] : this.#pipeline.analyze(batch.subjects)
  }

  /** Returns the alert about the block of the batch that was just analysed. */
  analyzeBlock({ blockSubject }: SourcedBatch): ReturnType<Pipeline['analyzeBlock']> | undefined {
    return blockSubject && this.#pipeline?.analyzeBlock(blockSubject)
  }

  /** The pipeline with the history; `undefined` while that is empty. */
  get pipeline(): Pipeline | undefined {
    return this.#pipeline
  }

  /** The chain of the source, which may have no ID; `undefined` as long as it is unknown. */
  get chain(): { readonly id: number | undefined } | undefined {
    const identity = this.#options.identity?.()
    const seen = this.#pipeline?.counted.chain
    return identity === undefined ? seen : { id: identity.chainId ?? seen?.id }
  }

  /** Adds a row of a file like {@link Pipeline.seed}. */
  seed(transaction: Transaction, isAttack: boolean): boolean {
    this.#pipeline ??= this.#create([])
    this.revision++
    return this.#pipeline.seed(transaction, isAttack)
  }

  /** Returns whether the history contains all of the file with this digest. */
  hasFile(digest: string): boolean {
    return this.#pipeline?.counted.hasFile(digest) ?? false
  }

  addFile(digest: string): void {
    this.#pipeline ??= this.#create([])
    this.#pipeline.counted.addFile(digest)
  }

  get forecasts(): readonly Forecast[] {
    return this.#pipeline?.forecasts ?? []
  }

  /** Returns whether it is time for the next snapshot after this batch. */
  isSaveDue({ hasBacklog = false }: SourcedBatch): boolean {
    return performance.now() >= Math.max(this.#dueAtMs, hasBacklog ? this.#savedAtMs + backlogIntervalMs : 0)
  }

  /** Stores a snapshot of the history together with its position in the source. */
  async save(position: SourcePosition): Promise<void> {
    const { source, kind, snapshots } = this.#options
    if (kind === 'blocks') this.#dueAtMs = performance.now() + fileIntervalMs
    if (snapshots === undefined || this.#pipeline === undefined) return
    const startedMs = performance.now()
    const header = JSON.stringify({ ...position, summaries: this.summaries.stored, replayed: this.replayed.stored })
    const snapshot = Buffer.concat([Buffer.from(`${header}\n`), this.#pipeline.snapshot()])
    await snapshots.save(source, snapshot)
    const endedMs = performance.now()
    this.#savedAtMs = endedMs
    const leastMs = Math.min(maxIntervalMs, intervalFactor * (endedMs - startedMs))
    const pauseMs = Math.max(leastMs, snapshot.length / maxBytesPerMs)
    this.#dueAtMs = endedMs + (kind === 'node' ? nodeIntervalMs : pauseMs)
  }

  #noteLoss(): void {
    this.generation++
    this.revision++
  }

  #forgetChain(): void {
    this.#noteLoss()
    const { source, logger } = this.#options
    logger?.info({ source }, 'the source serves a new chain; starting with an empty history')
    this.summaries.revertTo(-1)
    this.#pipeline = undefined
    this.#height = undefined
  }

  #revertTo(height: number): void {
    const { source, logger } = this.#options
    this.#noteLoss()
    this.summaries.revertTo(height)
    try {
      this.#pipeline?.revertTo(BigInt(height))
    } catch (error) {
      if (!isCodedError(error, 'DETECT_REVERT_TOO_DEEP')) throw error
      logger?.warn({ err: error, source }, 'starting with an empty history of the chain')
      this.#pipeline = this.#create([])
    }
  }

  #create(models: readonly Model[]): Pipeline {
    const { pipeline, kind } = this.#options
    return new Pipeline({ ...pipeline, models, isFinal: kind === 'blocks' })
  }
}

/** A stored snapshot has the position and the open summaries as a line of JSON, then the state. */
function decode(stored: Uint8Array): {
  readonly position: SourcePosition
  readonly summaries: unknown
  readonly replayed: unknown
  readonly state: Uint8Array
} {
  const end = stored.indexOf(0x0a)
  try {
    const { summaries, replayed, ...position } = JSON.parse(Buffer.from(stored.subarray(0, end)).toString())
    return { position, summaries, replayed, state: stored.subarray(end + 1) }
  } catch (cause) {
    throw invalidSnapshot('it has no position in the source', cause)
  }
}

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
class ReplayedAlerts {
  #tally: Tally | undefined

  /** @param stored What {@link stored} returned, if anything. */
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
