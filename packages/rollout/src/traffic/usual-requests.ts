import { mayFail } from '@windlass/errors/may-fail'
import type { GateReport } from '@windlass/facts/gate-state'
import type { Canary } from '@windlass/target/resource'
import { defineRecord } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import type { TargetContext } from '../store/target-context.ts'
import { grouped } from './compare-versions.ts'
import { countedSince, noRequests, type RequestCounts, readCounts, requestCountsSchema } from './request-counts.ts'

// At 100 %, the old version gets no requests, so its last counts serve as the baseline. They are stored so that another command can
// resume the release.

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
/** The minimum sampling time, in which a busy service gets enough requests for a good baseline. */
const leastMs = 40_000
/** A service that gets no request for this long counts as idle. */
const idleMs = 60_000

/** Counts the requests to the old version before all traffic switches to the new one. */
export async function* usualRequestsCounted(
  { target, clock, signal }: TargetContext,
  canary: Omit<Canary, 'steps'>,
): AsyncGenerator<GateReport> {
  const startedMs = clock.nowMs()
  const read = () => readCounts(target, canary, signal).catch(mayFail())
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
