import { keepsData } from '@windlass/interfaces/keeps-data'
import { maySign } from '@windlass/interfaces/signing'
import { isStoreImage } from '@windlass/stack/database-images'
import { componentsIn } from '@windlass/stack/stored-stack'
import { holdersOf } from '@windlass/target/holders-of'
import type { Resource } from '@windlass/target/resource'
import { isInGroup, isKind } from '@windlass/target/resource-id'
import { chainGateOf } from '../chain-gate.ts'
import { migratorsOf } from '../data/may-migrate.ts'
import { podImagesOf } from '../data/repeated-migration.ts'
import type { PlanContext } from '../plan-context.ts'
import { serves } from '../replica-state.ts'
import { isFinishedJob } from '../resource/finished-jobs.ts'
import { whyNoOldPodStays } from '../resource/rollout-hold.ts'
import { startsBeside } from '../resource/service-turns.ts'

/** Says where the stateless services of a running stack depart from the order of a first start. */
export interface ServiceOrder {
  /** The ids of the stateless services that this concerns. */
  readonly services: ReadonlySet<string>
  /** Maps the id of a resource that waits for no phase to the ids of all resources that it does wait for. */
  readonly unphased: ReadonlyMap<string, readonly string[]>
  /** Whether a resource waits for what one of its needs waits for, instead of for that need itself. */
  passesBy(resource: Resource, needed: string): boolean
}

const asFirstStart: ServiceOrder = { services: new Set(), unphased: new Map(), passesBy: () => false }

/**
 * A rollback can return all stateless services at once. With `updateOrder: phases`, a deploy updates those of one phase together.
 * Either way, a service still waits for one that it needs and that does not keep serving meanwhile.
 */
export function serviceOrderOf(context: PlanContext): ServiceOrder {
  const { description, observation, recreate, restoresServiceFirst } = context
  const isRunning = observation.resources.some(({ replicas }) => replicas.some(serves))
  const isByPhase = description?.updateOrder === 'phases'
  if (description === undefined || recreate || !isRunning || !(restoresServiceFirst || isByPhase)) return asFirstStart

  const stateless = statelessServices(context)
  const services = new Set(stateless.map(({ id }) => id))
  const steady = new Set(stateless.filter((one) => keepsServing(context, one)).map(({ id }) => id))
  if (restoresServiceFirst) return { ...asFirstStart, services, unphased: unphasedIn(context, stateless, steady) }
  const isUpdate = ({ id }: Resource) => services.has(id) && (context.observed.get(id)?.replicas.length ?? 0) > 0
  return { ...asFirstStart, services, passesBy: (resource, needed) => isUpdate(resource) && steady.has(needed) }
}

/** Lists the services, and the Deployments of charts and manifests, that neither keep nor migrate data, and do not sign. */
function statelessServices({ rendered, description }: PlanContext): readonly Resource[] {
  const release = { rendered, description }
  const components = componentsIn(description)
  const migrators = migratorsOf(release)
  const holders = holdersOf(release)
  return rendered.resources.filter((resource) => {
    const { id, component } = resource
    const settings = components[component]
    const workload = rendered.workloads.find((one) => one.resource === id)
    const own = holders.filter((holder) => holder.resource === id)
    if (migrators.has(id) || chainGateOf(workload) || own.some(({ signs }) => maySign(signs))) return false
    if (settings?.kind === 'service') return workload !== undefined && !keepsData(settings) && !settings.backup
    const isAdopted = (settings?.kind === 'chart' || settings?.kind === 'manifests') && isKind(id, 'Deployment')
    return isAdopted && own.every(({ data }) => data.length === 0) && !podImagesOf(resource).some(isStoreImage)
  })
}

/** Whether a service answers its callers throughout its change. On one machine, they call only its first replica. */
function keepsServing(context: PlanContext, resource: Resource): boolean {
  const { id, digest } = resource
  const observed = context.observed.get(id)
  const difference = context.differences.get(id)
  if (!observed?.replicas.some(serves) || context.stuckServices.includes(id)) return false
  if (difference === undefined && [observed, ...observed.replicas].every((one) => one.digest === digest)) return true
  if (!isKind(id, 'Deployment')) return startsBeside({ context, resource, workload: undefined, after: [] })
  return difference?.way.kind !== 'recreate' && whyNoOldPodStays(resource, context.observation) === undefined
}

/** Finds what each service of a rollback waits for, and likewise its configuration and the jobs that are put back without running. */
function unphasedIn(
  context: PlanContext,
  services: readonly Resource[],
  steady: ReadonlySet<string>,
): ServiceOrder['unphased'] {
  const { rendered, description } = context
  const components = componentsIn(description)
  const byId = new Map(rendered.resources.map((resource) => [resource.id, resource]))
  const workloads = new Map(rendered.workloads.map((workload) => [workload.resource, workload]))
  const isProgram = (id: string) => workloads.has(id) || isInGroup(id, 'apps', 'batch')
  // The quota, the limits and the priority classes belong to no component of the stack file.
  const ofNamespace = rendered.resources
    .filter(({ id, component, phase }) => phase === 'infrastructure' && !components[component] && !isProgram(id))
    .map(({ id }) => id)
  const storesCalledBy = ({ component }: Resource) =>
    rendered.workloads
      .filter((one) => components[component]?.talksTo?.includes(one.component))
      .map(({ resource }) => resource)
      .filter((id) => !services.some((service) => service.id === id))
  const goesAlong = (needed: Resource, user: Resource) =>
    isProgram(needed.id)
      ? isFinishedJob({ context, resource: needed, workload: workloads.get(needed.id), after: [] })
      : needed.component === user.component

  const unphased = new Map<string, readonly string[]>()
  const add = (resource: Resource): void => {
    if (unphased.has(resource.id)) return
    const needs = resource.needs.filter((id) => !steady.has(id))
    // Only the phases order a service after a database that it names in `talksTo`.
    const stores = storesCalledBy(resource).filter((id) => byId.get(id)?.phase !== resource.phase)
    unphased.set(resource.id, [...ofNamespace, ...needs, ...(isProgram(resource.id) ? stores : [])])
    for (const needed of needs.flatMap((id) => byId.get(id) ?? [])) if (goesAlong(needed, resource)) add(needed)
  }
  for (const service of services) add(service)
  return unphased
}
