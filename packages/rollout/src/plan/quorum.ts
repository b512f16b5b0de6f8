import { CodedError } from '@windlass/errors/coded-error'
import type { ObservedResource } from '@windlass/target/observation'
import type { Workload } from '@windlass/target/resource'

/** A replica at the moment of a step. One whose state is unknown may serve, and counts as serving. */
interface Member {
  readonly ordinal: number
  readonly name: string
  readonly serves: boolean
}

/** The replicas that a workload has or should have, in the order of their ordinals. */
export function membersOf(workload: Workload | undefined, observed: ObservedResource | undefined): readonly Member[] {
  const present = (observed?.replicas ?? []).map(({ ordinal, name, readiness: { state } }) => ({
    ordinal,
    name,
    serves: state === 'ready' || state === 'unknown',
  }))
  const missing = Array.from({ length: workload?.replicas ?? 0 }, (_, ordinal) => ordinal)
    .filter((ordinal) => !present.some((member) => member.ordinal === ordinal))
    .map((ordinal) => ({ ordinal, name: `${workload?.component}-${ordinal}`, serves: false }))
  return [...present, ...missing].toSorted((a, b) => a.ordinal - b.ordinal)
}

/**
 * Number of the other replicas that must go on serving while those with the ordinals `stopped` are stopped.
 *
 * Throws `ROLLOUT_QUORUM` only if the step loses a quorum that it could have kept, or stops the last replica that serves
 * beside failed ones. So a chain of one or two nodes can be stopped, and so can any replica that does not serve.
 */
export function quorumWhileStopping(
  workload: Workload | undefined,
  members: readonly Member[],
  stopped: readonly number[],
): number {
  if (workload?.rolling.kind !== 'one-at-a-time' && workload?.rolling.kind !== 'in-turn') return 0
  const others = members.filter(({ ordinal }) => !stopped.includes(ordinal))
  const taken = members.filter(({ ordinal, serves }) => serves && stopped.includes(ordinal))
  if (taken.length === 0) return 0
  const quorum = workload.rolling.kind === 'one-at-a-time' ? workload.rolling.quorum : 1
  const down = others.filter(({ serves }) => !serves)
  const left = others.length - down.length
  const losesQuorum = left < quorum && left + taken.length >= quorum && others.length >= quorum
  const stopsLast = left === 0 && down.length > 0
  if (!losesQuorum && !stopsLast) return Math.min(quorum, left)
  const names = (some: readonly Member[]) => some.map(({ name }) => name).join(', ')
  throw new CodedError(
    'ROLLOUT_QUORUM',
    `${workload.component} would lose its quorum: without ${names(taken)}, ${left} of its replicas would serve, and ${quorum} must. Not ready: ${names(down)}.`,
    {
      hint: 'Nothing was changed. Bring back the replicas that are not ready first, or pass --accept-quorum-loss.',
      details: { component: workload.component, quorum, serving: left },
    },
  )
}
