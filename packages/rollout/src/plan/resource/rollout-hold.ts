import { objectName, serviceSelects } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { defaultProgressDeadlineSeconds, objectBody } from '@windlass/target/resource-body'
import type { Plan } from '../plan.ts'
import { serves } from '../replica-state.ts'

/** Whether applying a Deployment makes its controller replace pods that serve. */
export function replacesServingPods({ id }: Resource, { resources, differences }: Observation): boolean {
  const observed = resources.find((one) => one.id === id)
  const restarts = differences?.find((one) => one.id === id)?.replicas !== 'stay'
  return observed?.replicas.some((one) => serves(one) && (restarts || one.digest !== observed.digest)) ?? false
}

/** Says why a Deployment cannot keep an old pod until its first new one has passed, if it cannot. */
export function whyNotHeld({ id, body }: Resource, { resources, differences }: Observation): string | undefined {
  const own = objectBody(body).spec ?? {}
  const spec = objectBody(differences?.find((one) => one.id === id)?.to).spec ?? own
  if (spec.paused) return 'it is paused'
  if (spec.strategy?.type === 'Recreate') return 'its strategy is Recreate'
  const replicas = own.replicas ?? resources.find((one) => one.id === id)?.desiredReplicas ?? 1
  const { maxSurge = '25%', maxUnavailable = '25%' } = spec.strategy?.rollingUpdate ?? {}
  const countOf = (limit: number | string) =>
    typeof limit === 'number' ? limit : (Number.parseInt(limit, 10) * replicas) / 100
  // Without any surge, Kubernetes lets at least one pod go.
  const unavailable = Math.max(Math.floor(countOf(maxUnavailable)), countOf(maxSurge) > 0 ? 0 : 1)
  if (unavailable >= replicas) return 'its strategy lets all pods go at once'
  // The end of a hold restores the values of the files, and would wipe these.
  if (spec.minReadySeconds && !own.minReadySeconds) return 'others have set its `minReadySeconds`'
  const deadlineSeconds = spec.progressDeadlineSeconds ?? defaultProgressDeadlineSeconds
  if (deadlineSeconds !== (own.progressDeadlineSeconds ?? defaultProgressDeadlineSeconds))
    return 'others have set its `progressDeadlineSeconds`'
  return undefined
}

/** Names the Deployments of charts and manifests that have clients, and whose old pods go before a new one has passed. */
export function unheldWarnings({ intent, rendered, operations }: Plan, observation: Observation): readonly string[] {
  if (intent.kind === 'rollback') return []
  return rendered.resources.flatMap((resource) => {
    const { id, body } = resource
    const isAdopted = id.startsWith('apps/v1/Deployment/') && !rendered.workloads.some((one) => one.resource === id)
    if (!isAdopted || !operations.some((one) => one.kind === 'apply' && one.resource === id)) return []
    const hasClients = rendered.resources.some(
      (one) => one.id.startsWith('v1/Service/') && serviceSelects(one.body, body),
    )
    const reason = hasClients && replacesServingPods(resource, observation) && whyNotHeld(resource, observation)
    return reason
      ? `No old pod of ${objectName(id)} stays until a new one has passed its checks, because ${reason}.`
      : []
  })
}
