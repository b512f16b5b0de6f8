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

/** What a plan wants to run, and why. */
export type PlannedRelease = Pick<Plan, 'rendered'> & { readonly intent?: Plan['intent'] | undefined }

/** Whether a canary compares the versions of a workload. A rollback has none. */
export function hasCanary({ rendered, intent }: PlannedRelease, { id }: Resource): boolean {
  return intent?.kind !== 'rollback' && rendered.workloads.some(({ resource, trial }) => resource === id && trial)
}

/** Returns the `spec` of a Deployment as the files have it, and as it will be with the fields of others. */
function specsOf({ id, body }: Resource, { differences }: Observation) {
  const own = objectBody(body).spec ?? {}
  return { own, spec: objectBody(differences?.find((one) => one.id === id)?.to).spec ?? own }
}

/** Says why the strategy of a Deployment keeps no old pod while the first new one starts, if it keeps none. */
export function whyNoOldPodStays(deployment: Resource, observation: Observation): string | undefined {
  const { own, spec } = specsOf(deployment, observation)
  if (spec.paused) return 'it is paused'
  if (spec.strategy?.type === 'Recreate') return 'its strategy is Recreate'
  const replicas = own.replicas ?? observation.resources.find(({ id }) => id === deployment.id)?.desiredReplicas ?? 1
  const { maxSurge = '25%', maxUnavailable = '25%' } = spec.strategy?.rollingUpdate ?? {}
  const countOf = (limit: number | string) =>
    typeof limit === 'number' ? limit : (Number.parseInt(limit, 10) * replicas) / 100
  // Without any surge, Kubernetes lets at least one pod go.
  const unavailable = Math.max(Math.floor(countOf(maxUnavailable)), countOf(maxSurge) > 0 ? 0 : 1)
  return unavailable >= replicas ? 'its strategy lets all pods go at once' : undefined
}

/** Says why a Deployment cannot keep an old pod until its first new one has passed, if it cannot. */
export function whyNotHeld(deployment: Resource, observation: Observation): string | undefined {
  const { own, spec } = specsOf(deployment, observation)
  const ofStrategy = whyNoOldPodStays(deployment, observation)
  if (ofStrategy !== undefined) return ofStrategy
  // The end of a hold restores the values of the files, and would wipe these.
  if (spec.minReadySeconds && !own.minReadySeconds) return 'others have set its `minReadySeconds`'
  const deadlineSeconds = spec.progressDeadlineSeconds ?? defaultProgressDeadlineSeconds
  if (deadlineSeconds !== (own.progressDeadlineSeconds ?? defaultProgressDeadlineSeconds))
    return 'others have set its `progressDeadlineSeconds`'
  return undefined
}
