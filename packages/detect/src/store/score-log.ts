import type { SharedCache } from './redis/shared-cache.ts'
import type { ScoredTransaction, ScoredTransactionJson } from './scored-transaction.ts'

/** Scores by the hashes of their transactions. */
export type FoundScores = ReadonlyMap<string, ScoredTransactionJson>

/** Keeps every scored transaction for some days, so that it can still be labelled. */
export interface ScoreLog {
  /** Adds transactions. They are stored once {@link flush} has returned. */
  add(scored: readonly ScoredTransaction[]): Promise<void>
  /** Stores the added transactions. After a failure, the next call tries again. */
  flush(): Promise<void>
  /** Stores transactions at once, or rejects. Only the log of a detector with topics offers this. */
  write?(scored: readonly ScoredTransaction[]): Promise<void>
  /** Returns the latest score of each transaction that has one. Reads the log once at most, from its end. */
  find(hashes: ReadonlySet<string>): Promise<FoundScores>
}

/** Returns the scores that a cache has; none if it does not answer. */
export async function cachedScores(cache: SharedCache | undefined, hashes: readonly string[]): Promise<FoundScores> {
  const texts = (hashes.length === 0 ? undefined : await cache?.get(hashes)) ?? []
  const scores = texts.flatMap((text): ScoredTransactionJson[] => (text === null ? [] : [JSON.parse(text)]))
  return new Map(scores.map((one) => [one.hash, one]))
}
