import type { BatchScorer } from '../analyse/batch-scorer.ts'
import { oneByOne } from '../read/waiting/wait.ts'
import type { SharedCache } from '../store/redis/shared-cache.ts'
import { cachedScores, type FoundScores, type ScoreLog } from '../store/score-log.ts'
import { jsonOf, type ScoredTransactionJson } from '../store/scored-transaction.ts'

const anomaliesAtOnce = 100

/** Finds transactions, whichever process scored them. */
export type FindScored = (hashes: readonly string[]) => Promise<FoundScores>

/** Searches the anomalies of all replicas, then the score log. That may take long, so `cache` keeps its results for a while. */
export function findScoredIn(
  { anomalies, droppedBlocks }: Pick<BatchScorer, 'anomalies' | 'droppedBlocks'>,
  scoreLog: Pick<ScoreLog, 'flush' | 'find'> | undefined,
  cache: SharedCache | undefined,
): FindScored {
  const search = scoreLog && inSharedPasses(scoreLog)
  return async (hashes) => {
    const found = new Map<string, ScoredTransactionJson>()
    const missing = () => hashes.filter((hash) => !found.has(hash))
    let failure: { readonly error: unknown } | undefined
    try {
      for (let first = 0; first < hashes.length; first += anomaliesAtOnce) {
        const some = await Promise.all(hashes.slice(first, first + anomaliesAtOnce).map((hash) => anomalies.find(hash)))
        for (const anomaly of some) if (anomaly !== undefined) found.set(anomaly.transaction.hash, jsonOf(anomaly))
      }
    } catch (error) {
      failure = { error }
    }
    for (const [hash, scored] of await cachedScores(cache, missing())) found.set(hash, scored)
    const wanted = missing()
    const logged = wanted.length === 0 ? undefined : await search?.(wanted)
    // A transaction may be among the anomalies that cannot be read.
    if (failure !== undefined && wanted.some((hash) => !logged?.has(hash))) throw failure.error
    const onChain = wanted
      .flatMap((hash) => logged?.get(hash) ?? [])
      .filter(({ blockHash }) => blockHash === null || !droppedBlocks.has(blockHash))
    for (const scored of onChain) found.set(scored.hash, scored)
    if (onChain.length > 0) cache?.set(new Map(onChain.map((scored) => [scored.hash, JSON.stringify(scored)])))
    return found
  }
}

/** Reads the log once at a time. All look-ups that wait meanwhile share the next pass, and get its results. */
function inSharedPasses(scoreLog: Pick<ScoreLog, 'flush' | 'find'>): FindScored {
  const inOrder = oneByOne()
  const waiting = new Set<string>()
  let next: Promise<FoundScores> | undefined
  return (hashes) => {
    for (const hash of hashes) waiting.add(hash)
    next ??= inOrder(async () => {
      const wanted = new Set(waiting)
      waiting.clear()
      next = undefined
      await scoreLog.flush()
      return scoreLog.find(wanted)
    })
    return next
  }
}
