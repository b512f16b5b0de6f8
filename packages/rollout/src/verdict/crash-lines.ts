import { crashLines } from '@windlass/interfaces/log-text'
import { crashOf, hasCondition } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import { logIn, readMaskedLogs } from '../run/replica-log.ts'
import type { Failure } from '../run/rollout-event.ts'
import type { TargetContext } from '../store/target-context.ts'

/** The condition of a failure for which a new replica has crashed. */
export const crashCondition = 'CrashLoop'

/** Adds the end of its log to the failure of a replica that has crashed. Once it runs again, its state no longer has these lines. */
export async function withCrashLines(
  failure: Failure,
  { resources }: Observation,
  context: TargetContext,
): Promise<Failure> {
  const resource = resources.find(({ id }) => id === failure.resource)
  const replica = resource?.replicas.find(({ ordinal }) => failure.ordinals.includes(ordinal))
  if (failure.condition !== crashCondition || failure.detail.includes('\n') || !resource || !replica) return failure
  const files = await readMaskedLogs(context, resource.component)
  const previous = logIn(files, replica.name, 'previous')
  const hasEnded = crashOf(replica)?.phase === 'waiting' || hasCondition(replica, 'exited') || previous.length === 0
  const current = hasEnded ? logIn(files, replica.name) : []
  const lines = crashLines(current.length > 0 ? current : previous)
  return { ...failure, detail: [failure.detail, ...lines].join('\n') }
}
