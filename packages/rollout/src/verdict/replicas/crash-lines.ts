import { mayFail } from '@windlass/errors/may-fail'
import { crashLines } from '@windlass/interfaces/log-text'
import { counted } from '@windlass/interfaces/wording'
import { crashOf, hasCondition } from '@windlass/target/condition'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'
import { isProcessSet } from '@windlass/target/resource-id'
import { logIn, readMaskedLogs } from '../../run/replica-log.ts'
import type { Failure } from '../../run/rollout-event.ts'
import type { TargetContext } from '../../store/target-context.ts'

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
  const current = hasEnded(replica) || previous.length === 0 ? logIn(files, replica.name) : []
  // Until a process restarts, the previous log is that of an earlier run, which may belong to another release.
  if (current.length === 0 && isProcessSet(resource.id) && (await isStillDown(replica, context))) return failure
  const lines = crashLines(current.length > 0 ? current : previous)
  return { ...failure, detail: [failure.detail, ...lines].join('\n') }
}

function hasEnded(replica: ObservedReplica): boolean {
  return crashOf(replica)?.phase === 'waiting' || hasCondition(replica, 'exited')
}

async function isStillDown(replica: ObservedReplica, { target, signal }: TargetContext): Promise<boolean> {
  if (!hasEnded(replica)) return false
  const { resources = [] } = (await target.observe({ isQuick: true, signal }).catch(mayFail())) ?? {}
  return resources.some(({ replicas }) => replicas.some((one) => one.name === replica.name && hasEnded(one)))
}

/** Explains an expired wait by the last crash of a new replica that is still not ready. Such a replica is not merely slow. */
export async function withLastCrash(failure: Failure, rendered: Rendered, context: TargetContext): Promise<Failure> {
  const desired = rendered.resources.find(({ id }) => id === failure.resource)
  if (failure.cause !== 'deadline' || desired === undefined || isJobWorkload(rendered, desired.id)) return failure
  const observation = await context.target.observe({ isQuick: true, signal: context.signal }).catch(mayFail())
  const crashed = observation?.resources
    .find(({ id }) => id === desired.id)
    ?.replicas.find((one) => one.digest === desired.digest && one.restarts > 0 && one.readiness.state === 'progressing')
  if (observation === undefined || crashed?.lastEnd === undefined) return failure
  const { name, ordinal, restarts, lastEnd } = crashed
  const detail = `${name} was not ready in time, after ${counted(restarts, 'restart')}: it last ${lastEnd.detail}`
  const hint = restarts === 1 ? failure.hint : undefined
  return withCrashLines(
    { ...failure, ordinals: [ordinal], condition: crashCondition, detail, hint },
    observation,
    context,
  )
}
