import { setTimeout as waitFor } from 'node:timers/promises'
import { mayFail } from '@windlass/errors/may-fail'
import type { AnomalyStore } from './anomaly-store.ts'
import type { Anomaly } from './scored-transaction.ts'

const pollMs = 1_000
const pageSize = 20
const rememberedHashes = 10_000

/**
 * Yields the anomalies of all replicas from now on, or after the transaction `afterHash`. Yields `undefined` about once
 * a second as a keep-alive. Ends when `signal` aborts; rejects if the store is unavailable.
 */
export async function* newAnomalies(options: {
  readonly anomalies: AnomalyStore
  readonly afterHash?: string | undefined
  readonly signal: AbortSignal
}): AsyncGenerator<Anomaly | undefined> {
  const { anomalies, afterHash, signal } = options
  const last = afterHash === undefined ? undefined : await anomalies.find(afterHash)
  const { anomalies: latest } = await anomalies.list({ limit: pageSize, skip: 0 })
  const index = latest.findIndex(({ transaction }) => transaction.hash === afterHash)
  // Remember several, because a reorganisation may drop the latest ones.
  let known = new Set((last === undefined ? latest : index < 0 ? [last] : latest.slice(index)).map(keyOf))
  while (!signal.aborted) {
    const found = await listUntil(known, anomalies)
    for (const anomaly of found) {
      known.add(keyOf(anomaly))
      yield anomaly
    }
    if (known.size > rememberedHashes) known = new Set([...known].slice(-rememberedHashes / 2))
    yield undefined
    await waitFor(pollMs, undefined, { signal }).catch(mayFail())
  }
}

/** Includes the time, because a transaction that is scored again in another block is a new anomaly. */
function keyOf({ transaction, scoredAtMs }: Anomaly): string {
  return `${transaction.hash} ${scoredAtMs}`
}

/** Returns the anomalies listed after the latest known one, in order of arrival. */
async function listUntil(known: ReadonlySet<string>, anomalies: AnomalyStore): Promise<Anomaly[]> {
  const found: Anomaly[] = []
  while (true) {
    const page = (await anomalies.list({ limit: pageSize, skip: found.length })).anomalies
    const end = page.findIndex((anomaly) => known.has(keyOf(anomaly)))
    found.push(...page.slice(0, end === -1 ? page.length : end))
    if (end !== -1 || page.length < pageSize) return found.reverse()
  }
}
