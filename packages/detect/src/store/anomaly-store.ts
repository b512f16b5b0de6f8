import { isCodedError } from '@windlass/errors/coded-error'
import type { Anomaly } from './scored-transaction.ts'
import type { Severity } from './severity.ts'

/** Why an anomaly was evicted: the list was full, it expired, its block left the chain, or a client cleared the list. */
export const evictionReasons = ['capacity', 'age', 'reorg', 'cleared'] as const

export type EvictionReason = (typeof evictionReasons)[number]

export interface AnomalyStoreOptions {
  readonly maxSize: number
  readonly ttlMs: number
  readonly now: () => number
  readonly onEvicted: (reason: EvictionReason, count: number) => void
}

export interface AnomalyPage {
  /** Number of anomalies on all pages. */
  readonly total: number
  readonly anomalies: readonly Anomaly[]
}

/**
 * Stores the latest anomalies: at most `maxSize`, none older than `ttlMs`, the oldest dropped first.
 *
 * The methods of a store in Redis reject with `DETECT_REDIS_AWAY` while it is unavailable.
 */
export interface AnomalyStore {
  /**
   * Returns once the anomalies are stored. Existing alerts stay unchanged. An entry that is listed only for its score
   * gives way to an alert, and to a score in another block.
   */
  add(anomalies: readonly Anomaly[]): Promise<void>
  /** Lists one page of anomalies, latest first. */
  list(options: {
    readonly severity?: Severity | undefined
    /** Whether those about the user's own addresses come before all others. */
    readonly ownFirst?: boolean
    /** Whether to list the serious alerts of a week instead, if the store keeps them. */
    readonly isSerious?: boolean
    readonly limit: number
    readonly skip: number
  }): Promise<AnomalyPage>
  find(transactionHash: string): Promise<Anomaly | undefined>
  /** Drops the anomalies of blocks that are no longer part of the chain. */
  dropBlocks(hashes: ReadonlySet<string>): Promise<void>
  /** Drops all anomalies and returns their number. */
  clear(): Promise<number>
}

/** Returns the number of anomalies; `null` while Redis is unavailable. */
export async function sizeOf(anomalies: AnomalyStore): Promise<number | null> {
  try {
    return (await anomalies.list({ limit: 1, skip: 0 })).total
  } catch (error) {
    if (isCodedError(error, 'DETECT_REDIS_AWAY')) return null
    throw error
  }
}
