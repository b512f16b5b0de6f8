import { isDeepStrictEqual } from 'node:util'
import { hasSpareReplica, processSetSchema } from '@windlass/target/process-set'
import type { Workload } from '@windlass/target/resource'
import { isProcessSet } from '@windlass/target/resource-id'
import type { FieldChange } from '../plan.ts'
import { appliedVersion, changesSinceApplied, type ResourceStep } from '../plan-context.ts'
import { serves } from '../replica-state.ts'

/** Whether a workload is a service on one machine whose replicas are replaced one at a time. It has no quorum to keep. */
export function isRollingService(workload: Workload | undefined): boolean {
  return workload?.rolling.kind === 'in-turn' && isProcessSet(workload.resource)
}

/** Whether a change of a process set adds or removes replicas, as opposed to changing the ports or variables of one. */
export function isScaling({ path }: FieldChange): boolean {
  return /^replicas(\[[^\]]*\])?$/.test(path)
}

/**
 * Whether such a service is applied at once after all. Scaling replaces no replica, and with other ports a new replica may need
 * the port of an old one.
 */
export function skipsTurns({ context, resource, workload }: ResourceStep): boolean {
  if (!isRollingService(workload)) return false
  const changes = changesSinceApplied(context, resource)
  if (changes.length > 0 && changes.every(isScaling)) return true
  const desired = processSetSchema.safeParse(resource.body).data?.replicas ?? []
  return (context.observed.get(resource.id)?.replicas ?? []).some(({ ordinal, addresses }) =>
    desired
      .filter((other) => other.ordinal !== ordinal)
      .flatMap(({ ports }) => Object.values(ports))
      .some((port) => Object.values(addresses).some((address) => address.endsWith(`:${port}`))),
  )
}

/** While two versions of one replica run side by side, the applied one has the ordinal 0, and the other one this. */
export const predecessorOrdinal = 1

/** Whether a single replica starts beside a version that serves. A change of its ports or their number replaces it in place. */
export function startsBeside({ context, resource }: ResourceStep): boolean {
  const observed = context.observed.get(resource.id)
  if (!hasSpareReplica(resource.body) || observed?.stopped || !observed?.replicas.some(serves)) return false
  const isSettled = observed.replicas.length === 1 && observed.replicas[0]?.digest === resource.digest
  const wanted = processSetSchema.parse(resource.body)
  const slots = [...wanted.replicas, wanted.sideBySide?.spare]
  // A body that was derived from the running processes describes only the slot that is in use.
  const [applied, ...others] =
    processSetSchema.safeParse(appliedVersion(context, resource.id)?.body).data?.replicas ?? []
  if (isSettled || applied === undefined || others.length > 0) return false
  return isDeepStrictEqual(applied.ports, slots[applied.ordinal]?.ports)
}
