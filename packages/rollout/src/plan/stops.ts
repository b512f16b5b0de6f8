import type { Leaving } from '@windlass/facts/quorum'
import type { Observation } from '@windlass/target/observation'
import type { Rendered, Workload } from '@windlass/target/resource'
import type { AnyOperation, RunnablePlan } from './action-operation.ts'
import { isSingleNode, takesTurns } from './members.ts'
import { changesOnlyBackup } from './plan-context.ts'
import { replicaCount } from './replica-state.ts'

/** A stop is the effect of an operation that ends replicas of one resource at the same time. */
export interface Stop extends Leaving {
  readonly resource: string
  /** Whether the other replicas are meant to carry on meanwhile. They are not if the whole workload is removed, for example. */
  readonly keepsQuorum: boolean
}

/** Says which replicas an operation stops. Every new kind of operation must answer here. Pure. */
export function stopsOf(operation: AnyOperation, rendered: Rendered, observation: Observation): readonly Stop[] {
  const { resource } = operation
  const observed = observation.resources.find(({ id }) => id === resource)
  const all = ordinalsOf(observed?.replicas ?? [])
  const stop = (ordinals: readonly number[], outcome: Stop['outcome'], keepsQuorum: boolean): Stop[] =>
    ordinals.length === 0 ? [] : [{ resource, ordinals, outcome, keepsQuorum }]
  switch (operation.kind) {
    case 'apply': {
      const workload = rendered.workloads.find((one) => one.resource === resource)
      const count = workload ? replicaCount(workload, observed) : Number.POSITIVE_INFINITY
      const surplus = all.filter((ordinal) => ordinal >= count)
      const isRolling = operation.replicas === 'hold'
      const wanted = rendered.resources.find(({ id }) => id === resource)?.digest
      const restarts = observed?.digest !== wanted && !changesOnlyBackup(operation.difference)
      return [
        ...stop(surplus, 'removed', isRolling || isSingleNode(workload)),
        ...stop(isRolling ? [] : all, 'updated', isSingleNode(workload) && restarts),
      ]
    }
    case 'replace-replica':
      return stop([operation.ordinal], 'updated', operation.quorum > 0)
    case 'restart-replica':
      return stop([operation.ordinal], 'restarted', true)
    case 'stop-replicas':
      return stop(ordinalsOf(operation.replicas), 'stay-stopped', operation.stores === undefined)
    case 'exchange-volumes':
      return stop(ordinalsOf(operation.replicas), 'get-other-data', operation.keepsQuorum)
    case 'remove':
      return stop(operation.replicas === 'keep' ? [] : all, 'removed', false)
    case 'back-up':
      // The setting `backup.stop` has accepted what this does to a chain.
      return stop(all, 'copied', false)
    case 'fill-volumes': {
      const { source, fetched } = operation.restore
      if (fetched || source?.kind !== 'sibling' || source.isSnapshot) return []
      const donor = observation.resources.find(({ replicas }) => replicas.some(({ name }) => name === source.name))
      return donor ? [{ resource: donor.id, ordinals: [source.ordinal], outcome: 'copied', keepsQuorum: true }] : []
    }
    case 'start-replicas':
    case 'gate':
    case 'grow-volumes':
    case 'discard-volumes':
    case 'reset-directory':
    case 'mark-copies':
    case 'drill':
      return []
  }
}

/** Whether the quorum rule judges a stop of this workload. */
export function needsQuorum(stop: Stop, workload: Workload): boolean {
  if (stop.resource !== workload.resource || !stop.keepsQuorum) return false
  return (isSingleNode(workload) && stop.outcome !== 'get-other-data') || takesTurns(workload)
}

/** Lists the replicas of a resource that a rollback replaces one by one; `undefined` for any other plan. */
export function restoredOrdinals(
  { intent, operations }: Pick<RunnablePlan, 'intent' | 'operations'>,
  resource: string,
): readonly number[] | undefined {
  const own = operations.filter((operation) => operation.resource === resource)
  const replaced = ordinalsOf(own.filter((operation) => operation.kind === 'replace-replica'))
  const replacesAll = own.some((operation) => operation.kind === 'apply' && operation.replicas !== 'hold')
  return intent?.kind === 'rollback' && replaced.length > 0 && !replacesAll ? replaced : undefined
}

function ordinalsOf(replicas: readonly { readonly ordinal: number }[]): readonly number[] {
  return replicas.map(({ ordinal }) => ordinal)
}
