import { sourceOf } from '@windlass/facts/node-source'
import type { Member } from '@windlass/facts/quorum'
import type { ObservedResource } from '@windlass/target/observation'
import type { Workload } from '@windlass/target/resource'
import { chainGateOf } from './chain-gate.ts'
import { isRollingService } from './resource/service-turns.ts'

/** Returns the members of a workload in the order of their ordinals. */
export function membersOf(workload: Workload | undefined, observed: ObservedResource | undefined): readonly Member[] {
  const present = (observed?.replicas ?? []).map(({ ordinal, name, readiness: { state } }) => ({
    ordinal,
    name,
    state,
  }))
  const absent = Array.from({ length: workload?.replicas ?? 0 }, (_, ordinal) => ordinal)
    .filter((ordinal) => !present.some((member) => member.ordinal === ordinal))
    .map((ordinal): Member => {
      const stopped = observed?.stopped?.find((replica) => replica.ordinal === ordinal)
      return {
        ordinal,
        name: stopped?.name ?? `${workload?.component}-${ordinal}`,
        state: stopped ? 'stopped' : 'missing',
      }
    })
  return [...present, ...absent].toSorted((a, b) => a.ordinal - b.ordinal)
}

/** Returns the number of replicas that a workload needs for its work. Only chains have such a quorum. */
export function quorumOf(workload: Workload | undefined): number {
  return workload?.rolling.kind === 'one-at-a-time' ? workload.rolling.quorum : 0
}

/** Whether the replicas of a workload stand in for each other, so that they are stopped in turn. */
export function takesTurns(workload: Workload | undefined): workload is Workload {
  return quorumOf(workload) > 0 || (workload?.rolling.kind === 'in-turn' && !isRollingService(workload))
}

/** Whether a workload is a single node of Windlass. It has no other replicas, but signers outside its stack may need it. */
export function isSingleNode(workload: Workload | undefined): boolean {
  const spec = chainGateOf(workload)
  return workload?.rolling.kind === 'together' && spec !== undefined && sourceOf(spec).knowsReadiness
}
