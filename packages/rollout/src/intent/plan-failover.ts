import type { ObservedResource } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { hasKindName, objectName } from '@windlass/target/resource-id'
import type { BackedUpComponent } from '@windlass/target/volumes'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { operationOn } from '../plan/plan-context.ts'
import { inSequence, operationOnVolumes } from './plan-restore.ts'

/** The release of a cluster as it is, or would be, while that is the active one. */
export interface ActiveRelease {
  readonly rendered: Rendered
  /** The components whose data moves through their copies, each before those that it calls. */
  readonly copied: readonly BackedUpComponent[]
}

/** Plans a backup of everything that runs and moves, which proves that the last one can be taken. Pure. */
export function planProof({ rendered, copied }: ActiveRelease, running: readonly ObservedResource[]): RunnablePlan {
  const operations = runningOf(copied, running).map(
    (backedUp): AnyOperation => ({
      ...operationOnVolumes(rendered, backedUp, 'back-up'),
      reason: `backing up ${backedUp.component}, before anything stops`,
    }),
  )
  return { rendered, operations: inSequence(operations), warnings: [] }
}

/**
 * Plans to stop the resources that run only in the active cluster; their volumes stay. With `last`, each component with
 * copies is backed up after its clients have stopped, and only then stopped itself. Pure.
 */
export function planFence(
  running: readonly ObservedResource[],
  { last, isLost }: { readonly last: ActiveRelease | undefined; readonly isLost: boolean },
): RunnablePlan {
  const rendered = last?.rendered ?? { resources: [], workloads: [] }
  const saved = runningOf(last?.copied ?? [], running)
  const stop = ({ id, component }: ObservedResource): AnyOperation => ({
    id: `remove:${id}`,
    kind: 'remove',
    ...operationOn({ id, component, phase: 'core' }, []),
    reason: `stopping ${objectName(id)}`,
    volumes: 'keep',
    replicas: isLost ? 'give-up-lost' : undefined,
  })
  // A Service stays until its component stops: a later one may call it to the end.
  const staysForBackup = ({ id, component }: ObservedResource) =>
    saved.some((backedUp) => backedUp.component === component) && !hasKindName(id, 'CronJob')
  const steps = [
    running.filter((resource) => !staysForBackup(resource)).map(stop),
    ...saved.flatMap((backedUp): AnyOperation[][] => {
      const reason = `taking the last backup of ${backedUp.component}`
      const own = running.filter((resource) => staysForBackup(resource) && resource.component === backedUp.component)
      return [[{ ...operationOnVolumes(rendered, backedUp, 'back-up'), reason }], own.map(stop)]
    }),
  ]
  const operations = steps.flatMap((step, index) =>
    step.map((operation) => ({ ...operation, after: (steps[index - 1] ?? []).map(({ id }) => id) })),
  )
  return { rendered, operations, warnings: [] }
}

/** Plans to mark the copies, so that no other cluster starts or backs up their components any more. Pure. */
export function planMarks({ rendered, copied }: ActiveRelease, cluster: string): RunnablePlan {
  const operations = copied.map(
    (backedUp): AnyOperation => ({
      ...operationOnVolumes(rendered, backedUp, 'mark-copies'),
      reason: `marking the copies of ${backedUp.component}`,
      cluster,
    }),
  )
  return { rendered, operations, warnings: [] }
}

function runningOf(copied: readonly BackedUpComponent[], running: readonly ObservedResource[]) {
  return copied.filter(({ resource }) => running.some(({ id }) => id === resource))
}
