import { hasCondition, isBlockedBy, isOnLostMachine } from '@windlass/target/condition'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import { isKind, objectName } from '@windlass/target/resource-id'
import type { RunPlanOptions } from '../../run/run-plan.ts'

/** The successor of an evicted pod may have to wait for a machine and its image. */
export const successorMs = 600_000
const lookMs = 500

/** Whether a pod is being taken away, for which its program is not to blame. */
export function isEvicted(replica: ObservedReplica): boolean {
  return hasCondition(replica, 'terminating') || isBlockedBy(replica, 'eviction')
}

/** Whether a pod is gone with its machine, and gets a successor elsewhere. That of a StatefulSet gets none by itself. */
export function movesOffLostMachine(workload: string, replica: ObservedReplica): boolean {
  return isKind(workload, 'Deployment') && isOnLostMachine(replica)
}

/** Lists the ids of the workloads that were ready `before`, and whose controllers are now replacing a pod without any sign of trouble. */
export function replacingPods(before: Observation, { resources }: Observation): readonly string[] {
  return resources
    .filter(({ id, desiredReplicas, readiness, replicas }) => {
      if (desiredReplicas === undefined || readiness.state !== 'progressing') return false
      if (before.resources.some((one) => one.id === id && one.readiness.state !== 'ready')) return false
      if (replicas.some(isOnLostMachine)) return replicas.some((one) => movesOffLostMachine(id, one))
      return replicas.length < desiredReplicas || replicas.some((one) => isEvicted(one) || isOnItsWay(one))
    })
    .map(({ id }) => id)
}

/** Whether a pod is still in its first start. */
export function isOnItsWay({ restarts, readiness: { state, condition } }: ObservedReplica): boolean {
  if (state !== 'progressing' || restarts > 0) return false
  return condition.kind === 'probe-fails'
    ? !condition.wasReady
    : ['starting', 'blocked', 'other'].includes(condition.kind)
}

/** Waits until evicted pods have ready successors, so that the next check does not blame the release for their absence. */
export async function awaitSuccessors(run: Omit<RunPlanOptions, 'plan' | 'stage'>, before: Observation): Promise<void> {
  const { target, clock, signal, emit, timedFromMs = clock.nowMs(), timeoutMs = Number.POSITIVE_INFINITY } = run
  if (before.resources.every(({ desiredReplicas }) => desiredReplicas === undefined)) return
  const endMs = Math.min(clock.nowMs() + successorMs, timedFromMs + timeoutMs)
  try {
    for (let looks = 0; clock.nowMs() < endMs; looks++) {
      const ids = replacingPods(before, await target.observe({ isQuick: true, isPolled: true, signal }))
      if (ids.length === 0) return
      const reason = `waiting for a new pod of ${ids.map(objectName).join(', ')} before the last checks`
      if (looks === 1) emit({ type: 'plan-delayed', reason, atMs: clock.nowMs() })
      await clock.sleep({ ms: lookMs, signal })
    }
  } catch {
    // The next check reports an interruption, or a state that cannot be read.
  }
}
