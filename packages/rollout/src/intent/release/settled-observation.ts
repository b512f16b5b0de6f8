import { hasCondition } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import type { TargetContext } from '../../store/target-context.ts'

/** A change waits this long to learn why a process has ended. */
const settleMs = 10_000
const lookMs = 250

/** A replica that has just ended may have been stopped by a user. A plan that did not know that would wait for it in vain. */
export async function settledObservation(
  { target, clock, signal }: TargetContext,
  wanted: readonly Resource[],
): Promise<Observation> {
  const untilMs = clock.nowMs() + settleMs
  for (;;) {
    const observation = await target.observe({ wanted, signal })
    const isSettled = !observation.resources.some(({ replicas }) => replicas.some((one) => hasCondition(one, 'exited')))
    if (isSettled || clock.nowMs() >= untilMs) return observation
    await clock.sleep({ ms: lookMs, signal })
  }
}
