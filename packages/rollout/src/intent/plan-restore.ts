import type { Observation } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import type { BackedUpComponent } from '@windlass/target/volumes'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { operationOn } from '../plan/plan-context.ts'
import { noRestore } from '../run/volume-operations.ts'
import { type ComponentRestore, replicasOf } from '../store/restore-record.ts'

interface RestorePlanOptions {
  readonly rendered: Rendered
  readonly observation: Observation
  readonly restores: readonly ComponentRestore[]
}

/**
 * Plans restores. Pure. Every backup is read before any volume is exchanged, so that a damaged one changes nothing. With
 * `isBeside` none is exchanged.
 */
export function planRestore(options: RestorePlanOptions & { readonly isBeside?: boolean | undefined }): RunnablePlan {
  const { rendered, restores, isBeside } = options
  const fills = restores
    .filter(({ restore }) => restore.state === 'filling')
    .map(({ backedUp, restore }): AnyOperation => {
      const sources = restore.volumes.map(({ claim, from, id, atMs, machine, isEmpty }) => {
        if (restore.node)
          return `${restore.node}: ${restore.fetched ? 'using the download' : 'fetching the data'} of ${id}`
        if (isEmpty) return `${claim}: creating an empty volume`
        return `${claim}: restoring the ${from} of ${new Date(atMs).toISOString()}${machine ? ` from ${machine}` : ''}`
      })
      const fields = operationOnVolumes(rendered, backedUp, 'fill-volumes')
      return { ...fields, reason: sources.join('; '), purpose: isBeside ? 'beside' : 'restore', restore }
    })
  const after = fills.map(({ id }) => id)
  const exchanges = isBeside ? [] : restores.map((one) => ({ ...exchange(options, one, 'restore'), after }))
  return { rendered, operations: [...fills, ...exchanges], warnings: [] }
}

/**
 * Plans the return to the data from before restores, whichever step they have reached. Pure. Throws `CLUSTER_NO_RESTORE`.
 */
export function planUndo(options: RestorePlanOptions): RunnablePlan {
  const { rendered, restores } = options
  const operations = restores.map((one): AnyOperation => {
    const { backedUp, restore } = one
    const reason = `${backedUp.component}: giving up the restore, which no replica has used`
    if (restore.state === 'filling') return { ...operationOnVolumes(rendered, backedUp, 'discard-volumes'), reason }
    if (restore.volumes.some(({ replaced }) => replaced === undefined)) throw noRestore(backedUp.component)
    return exchange(options, one, 'undo')
  })
  return { rendered, operations, warnings: [] }
}

function exchange(
  { rendered, observation }: RestorePlanOptions,
  { backedUp, restore, keeps }: ComponentRestore,
  direction: 'restore' | 'undo',
): AnyOperation {
  const { component, resource } = backedUp
  const replicas = replicasOf({ backedUp, restore })
  const observed = observation.resources.find(({ id }) => id === resource)
  // An exchange that was cut short may have removed the resource.
  const hasBegun = restore.state === 'filled' || restore.state === 'undoing'
  const isDeployed = observed !== undefined || (hasBegun && restore.isDeployed)
  // An exchange that has begun is always finished.
  const keepsQuorum = isDeployed && !hasBegun
  const stop = isDeployed ? `stopping ${replicas.map(({ name }) => name).join(', ')} and ` : ''
  return {
    ...operationOnVolumes(rendered, backedUp, 'exchange-volumes'),
    reason: `${component}: ${stop}exchanging the volumes${direction === 'undo' ? ' back' : ''}; the present ones are kept`,
    direction,
    replicas: replicas.map(({ ordinal, name }) => ({ ordinal, name })),
    isDeployed,
    keepsQuorum,
    keeps,
  }
}

/** The fields that all operations on the volumes of a component share. */
export function operationOnVolumes<Kind extends AnyOperation['kind']>(
  { resources }: Rendered,
  { component, resource: id }: BackedUpComponent,
  kind: Kind,
) {
  const phase = resources.find((resource) => resource.id === id)?.phase ?? 'core'
  return { id: `${kind}:${id}`, kind, ...operationOn({ id, component, phase }, []) }
}

/** A plan after the resources that must be applied before it. Pure. */
export function withPreparation(plan: RunnablePlan, before: readonly Resource[]): RunnablePlan {
  if (plan.operations.length === 0) return plan
  const first = inSequence(applyOperations('prepare', before))
  const prepared = first.slice(-1).map(({ id }) => id)
  const main = plan.operations.map((operation) => ({ ...operation, after: [...prepared, ...operation.after] }))
  return { ...plan, operations: [...first, ...main] }
}

/** Plans to apply resources as they are given. `step` begins the ids of the operations. */
export function applyOperations(step: string, resources: readonly Resource[]): readonly AnyOperation[] {
  return resources.map((version) => ({
    id: `${step}:${version.id}`,
    kind: 'apply',
    ...operationOn(version, []),
    reason: `${version.id} is applied`,
    replicas: 'all',
    version,
  }))
}

/** Lets each operation wait for the one before it. */
export function inSequence(operations: readonly AnyOperation[]): readonly AnyOperation[] {
  return operations.map((operation, index) => ({
    ...operation,
    after: operations.slice(Math.max(0, index - 1), index).map(({ id }) => id),
  }))
}
