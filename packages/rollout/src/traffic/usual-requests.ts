import type { GateReport } from '@windlass/facts/gate-state'
import type { Canary } from '@windlass/target/resource'
import { defineRecord } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import type { TargetContext } from '../store/target-context.ts'
import { grouped } from './compare-versions.ts'
import { countedSince, noRequests, type RequestCounts, readCounts, requestCountsSchema } from './request-counts.ts'

// The old version gets no requests once the new one gets all. Its last ones before that are the measure, and are
// recorded for a command that takes over.

interface Stored {
  readonly target: Target
  readonly component: string
  readonly signal: AbortSignal
}

const record = defineRecord({
  name: 'usual-requests-*',
  schema: requestCountsSchema,
  onDamage: 'ignore',
  loss: 'An interrupted canary has no earlier requests to compare with.',
})

export function writeUsual({ target, component, signal }: Stored, value: RequestCounts): Promise<void> {
  return record.write({ records: target.records, signal }, value, component)
}

export async function readUsual({ target, component, signal }: Stored): Promise<RequestCounts> {
  return (await record.read({ records: target.records, signal }, component)) ?? noRequests
}

const lookMs = 2_000
/** More requests make a better measure, and a busy service has them in this time. */
const leastMs = 40_000
/** A service without a request in this time has no clients now. */
const idleMs = 60_000

/** Counts the requests to the old version before a switch that leaves it none. */
export async function* usualRequestsCounted(
  { target, clock, signal }: TargetContext,
  canary: Omit<Canary, 'steps'>,
): AsyncGenerator<GateReport> {
  const startedMs = clock.nowMs()
  const read = () => readCounts(target, canary, signal).catch(() => undefined)
  let first = await read()
  let counts = noRequests
  for (;;) {
    await clock.sleep({ ms: lookMs, signal })
    const now = await read()
    first ??= now
    if (now !== undefined) counts = countedSince('old', first, now)
    const tookMs = clock.nowMs() - startedMs
    const limitMs = counts.requests === 0 ? idleMs : counts.requests < canary.requests ? canary.stepMs : leastMs
    const reason = `${grouped(counts.requests)} requests to the old version were counted`
    if (tookMs >= limitMs) {
      await writeUsual({ target, component: canary.component, signal }, counts)
      return yield { state: 'pass', reason }
    }
    yield { state: 'waiting', reason: `${reason}; the new one is compared with ${grouped(canary.requests)} or more` }
  }
}
