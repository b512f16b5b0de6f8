import type { SourcedBatch } from '../read/sources/source.ts'
import { type OnFailure, retryDelayMs, retryUntilDone } from '../read/waiting/wait.ts'
import type { BatchScorer } from './batch-scorer.ts'
import type { ChainAnalysis } from './chain-analysis.ts'

interface BatchCommitsOptions {
  readonly scorer: BatchScorer
  readonly analysis: ChainAnalysis
  readonly beforeCommit: () => Promise<void>
  readonly onFailure: OnFailure
  readonly signal: AbortSignal
}

/** Stores the results of one source, and then commits its position, so that a crash loses nothing. */
export class BatchCommits {
  readonly #options: BatchCommitsOptions
  #uncommitted: SourcedBatch | undefined
  #failures = 0
  #retryAtMs = 0

  constructor(options: BatchCommitsOptions) {
    this.#options = options
  }

  /** Stores the anomalies of a scored batch, and commits it if that is due. Only an urgent commit waits for a failing store. */
  async add(batch: SourcedBatch): Promise<void> {
    const { scorer, analysis, onFailure, signal } = this.#options
    if (batch.isPartial === true) return
    this.#uncommitted = batch
    if (batch.isCommitUrgent === true || scorer.isFull) {
      await retryUntilDone({ action: () => this.flush(), onFailure, signal })
      return
    }
    if (performance.now() < this.#retryAtMs) return
    try {
      await scorer.storeAnomalies()
      if (analysis.isSaveDue(batch)) await this.#commit(batch)
      this.#failures = 0
    } catch (error) {
      // Go on: alerts are still delivered, and what is not committed is read again after a crash.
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
  }
}
