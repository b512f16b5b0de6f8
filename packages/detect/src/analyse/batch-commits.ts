import { describeError, systemCode } from '@windlass/errors/describe-error'
import type { SourcedBatch } from '../read/sources/source.ts'
import { type OnFailure, retryDelayMs, retryUntilDone } from '../read/waiting/wait.ts'
import type { BatchScorer } from './batch-scorer.ts'
import type { ChainAnalysis } from './chain-analysis.ts'

interface BatchCommitsOptions {
  readonly scorer: Pick<BatchScorer, 'isFull' | 'storeAnomalies'>
  readonly analysis: Pick<ChainAnalysis, 'isSaveDue' | 'save'>
  readonly beforeCommit: () => Promise<void>
  /** Returns whether too many undelivered alerts wait for the disk. */
  readonly isOutboxFull: () => boolean
  readonly onFailure: OnFailure
  readonly now: () => number
  readonly signal: AbortSignal
}

const diskFaults: Readonly<Record<string, string>> = {
  ENOSPC: 'is full',
  EDQUOT: 'is full',
  EROFS: 'is read-only',
  EIO: 'fails',
  EACCES: 'refuses writes',
}

/**
 * Stores the results of one source, and then commits its position, so that a crash loses nothing. While a store fails, alerts are
 * still delivered, and the position stays: what follows it is read again after a restart.
 */
export class BatchCommits {
  readonly #options: BatchCommitsOptions
  #uncommitted: SourcedBatch | undefined
  #failures = 0
  #retryAtMs = 0
  /** The last failure since the last commit. */
  #error: unknown
  #pausedAtMs: number | undefined

  constructor(options: BatchCommitsOptions) {
    this.#options = options
  }

  /** Says that the disk keeps the position from being stored, if so. */
  get diskFault(): string | undefined {
    const fault = diskFaults[systemCode(this.#error) ?? '']
    return fault && `the detector's disk ${fault}`
  }

  /** Since when and why the source is not read, because no more results fit into memory. */
  get pause(): { readonly sinceMs: number; readonly reason: string } | undefined {
    if (this.#pausedAtMs === undefined) return undefined
    const cause = this.diskFault ?? describeError(this.#error).message
    return { sinceMs: this.#pausedAtMs, reason: `reading pauses until results can be stored: ${cause}` }
  }

  /** Stores the anomalies of a scored batch, and commits it if that is due. Only an urgent commit waits for a failing store. */
  async add(batch: SourcedBatch): Promise<void> {
    const { scorer, isOutboxFull, onFailure, now, signal } = this.#options
    if (batch.isPartial === true) return
    this.#uncommitted = batch
    if (batch.isCommitUrgent !== true && !scorer.isFull && !isOutboxFull()) return this.commitIfDue()
    const notePause: OnFailure = (error, facts) => {
      this.#error = error
      this.#pausedAtMs ??= now()
      onFailure(error, facts)
    }
    await retryUntilDone({ action: () => this.flush(), onFailure: notePause, signal })
    this.#pausedAtMs = undefined
  }

  /** Commits the last batch if that is due and possible. No partial batch must have been analysed since. */
  async commitIfDue(): Promise<void> {
    const { scorer, analysis, onFailure } = this.#options
    const batch = this.#uncommitted
    if (batch === undefined || performance.now() < this.#retryAtMs) return
    try {
      await scorer.storeAnomalies()
      if (analysis.isSaveDue(batch) || this.diskFault !== undefined) await this.#commit(batch)
      this.#failures = 0
    } catch (error) {
      this.#error = error
      onFailure(error, { isRepeated: this.#failures > 0 })
      this.#retryAtMs = performance.now() + retryDelayMs(++this.#failures)
    }
  }

  /** Stores and commits the last batch, unless that has been done. */
  async flush(): Promise<void> {
    const batch = this.#uncommitted
    if (batch === undefined) return
    await this.#options.scorer.storeAnomalies()
    await this.#commit(batch)
  }

  async #commit(batch: SourcedBatch): Promise<void> {
    await this.#options.beforeCommit()
    await this.#options.analysis.save(batch.position)
    await batch.commit()
    this.#uncommitted = undefined
    this.#error = undefined
  }
}
