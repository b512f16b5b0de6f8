import type { Unverified } from '@windlass/facts/gate-state'
import { autoscalerMinimumOf, isMadeByWindlass, scalingOf } from '@windlass/target/object-traits'
import type { Observation, ObservedResource } from '@windlass/target/observation'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import { workloadsAmong } from '@windlass/target/workload-names'
import { replicaCount, unstoppedOrdinals } from './replica-state.ts'

/** A workload of a release, whether Windlass has rendered it or has adopted it from manifests or a chart. */
export interface ReleaseWorkload {
  readonly resource: string
  readonly component: string
  /** The name in messages. An adopted component may have many workloads, each with the name of its object. */
  readonly name: string
  /** How Windlass replaces and checks the replicas. It does so for the nodes of an adopted chain too. */
  readonly rollout?: Workload
  /** The kind of the object, such as `Deployment`, if there is no `rollout` and Kubernetes alone replaces the pods. */
  readonly kind?: string
  /** Whether another tool may have made it. Inline objects and the charts that Windlass installed itself are not adopted. */
  readonly isAdopted: boolean
  readonly isJob: boolean
  /** How many replicas should run now, without those that a user has stopped. */
  readonly desired: number
  /** With fewer serving replicas, the workload is down. */
  readonly needed: number
  readonly observed: ObservedResource | undefined
}

/** Lists all workloads of a release. The list is derived, so it changes no stored release and restarts nothing. */
export function workloadsOf(rendered: Rendered | undefined, observation?: Observation): readonly ReleaseWorkload[] {
  const { workloads = [], resources = [] } = rendered ?? {}
  const observedById = new Map(observation?.resources.map((one) => [one.id, one]))
  const rolledOut = workloads.map((rollout): ReleaseWorkload => {
    const { resource, component, rolling } = rollout
    const observed = observedById.get(resource)
    const desired = unstoppedOrdinals(replicaCount(rollout, observed), observed).length
    const needed = Math.min(rolling.kind === 'one-at-a-time' ? rolling.quorum : 1, desired)
    const isJob = rolling.kind === 'once'
    return { resource, component, name: component, rollout, isAdopted: false, isJob, desired, needed, observed }
  })
  const others = workloadsAmong(resources).flatMap(({ id, component, kind, name }): ReleaseWorkload | [] => {
    const resource = resources.find((one) => one.id === id)
    if (resource === undefined || workloads.some((one) => one.resource === id)) return []
    const isAdopted = !isMadeByWindlass(resource.body)
    const isJob = kind === 'CronJob'
    const observed = observedById.get(id)
    const desired = isJob ? 0 : desiredPods(resource, resources, observed)
    const needed = Math.min(1, desired)
    return {
      resource: id,
      component,
      name: isJob && !isAdopted ? component : name,
      kind,
      isAdopted,
      isJob,
      desired,
      needed,
      observed,
    }
  })
  const all = [...rolledOut, ...others]
  // Beside a rollout or an adopted workload, a CronJob of Windlass makes backups.
  const backedUp = new Set(all.flatMap(({ component, rollout, isAdopted }) => (rollout || isAdopted ? component : [])))
  return all.filter(({ component, kind, isAdopted }) => kind !== 'CronJob' || isAdopted || !backedUp.has(component))
}

/** Whether the controller of a workload aims at no pods although the release asks for some. */
export function isScaledToZero({ needed, observed }: ReleaseWorkload): boolean {
  return needed > 0 && observed?.desiredReplicas === 0
}

/** Reports a workload that a change leaves at zero. */
export function leftAtZero({ name }: ReleaseWorkload): Unverified {
  return { what: `${name} is still scaled to zero`, command: 'windlass diagnose', kind: 'still-failing' }
}

/**
 * Returns the number of pods that the controller aims at. Zero is an outage, as it is for a component, if the manifest or its
 * autoscaler asks for more and `windlass stop` has not set it.
 */
function desiredPods(
  resource: Resource,
  resources: readonly Resource[],
  observed: ObservedResource | undefined,
): number {
  const { replicas } = scalingOf(resource.body)
  if (observed === undefined) return replicas ?? 1
  const current = observed.desiredReplicas ?? observed.replicas.length
  if (current > 0 || replicas === 0 || observed.stopped || observed.digest !== resource.digest) return current
  return autoscalerMinimumOf(resource.id, resources) ?? replicas ?? 0
}
