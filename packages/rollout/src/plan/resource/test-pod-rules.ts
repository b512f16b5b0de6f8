import { maySign } from '@windlass/interfaces/signing'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { holdersOf } from '@windlass/target/holders-of'
import { objectClaims } from '@windlass/target/object-claims'
import { serviceSelects } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import { usesHostPort } from '@windlass/target/pod-traits'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { isKind, objectName } from '@windlass/target/resource-id'
import type { DescribedRelease } from '../../store/described-release.ts'
import { migratorsOf } from '../data/may-migrate.ts'
import type { Plan } from '../plan.ts'
import { hasCanary, type PlannedRelease, replacesServingPods, whyNoOldPodStays, whyNotHeld } from './rollout-hold.ts'

/** Whether a release gives a new template to a Deployment that serves, and its user has chosen neither a canary nor `testPod: false`. */
export function wantsTestPod(
  release: DescribedRelease & PlannedRelease,
  resource: Resource,
  observation: Observation,
): boolean {
  const { id, component, digest } = resource
  const difference = observation.differences?.find((one) => one.id === id)
  const isApplied = observation.resources.some((one) => one.id === id && one.digest === digest)
  const changesTemplate = difference ? difference.replicas !== 'stay' : !isApplied
  return (
    isKind(id, 'Deployment') &&
    changesTemplate &&
    replacesServingPods(resource, observation) &&
    !hasCanary(release, resource) &&
    componentsIn(release.description)[component]?.testPod !== false
  )
}

/** Says why a test pod could do what the extra pod of a Deployment's own rollout would not do, if it could. Pure. */
export function whyNoTestPod(
  release: DescribedRelease,
  resource: Resource,
  observation: Observation,
): string | undefined {
  const { id } = resource
  const next = observation.differences?.find((one) => one.id === id)?.to ?? resource.body
  const { metadata } = objectBody(resource.body)
  const body = { ...objectBody(next), kind: 'Deployment', metadata }
  const ofStrategy = whyNoOldPodStays(resource, observation)
  if (ofStrategy !== undefined) return ofStrategy
  if (Number.parseInt(String(body.spec?.strategy?.rollingUpdate?.maxSurge), 10) === 0) return 'its `maxSurge` is 0'
  if (holdersOf(release).some((one) => one.resource === id && maySign(one.signs))) return 'it signs'
  if (migratorsOf(release).get(id)?.kind === 'declared') return 'it migrates data'
  if (objectClaims({ ...resource, body }, true).some(({ data }) => data.length > 0)) return 'it writes to a volume'
  if (usesHostPort(body)) return 'it uses a port of its machine'
  const eager = release.rendered.resources.find(
    (one) => objectBody(one.body).spec?.publishNotReadyAddresses && serviceSelects(one.body, body),
  )
  return eager && `the ${objectName(eager.id)} publishes unready pods`
}

/** Says that the first new pod of a Deployment gets clients untested, and whether the old pods at least stay until it has passed. */
export function noTestPodNote(resource: Resource, observation: Observation, reason: string): string {
  const name = objectName(resource.id)
  const unheld = whyNotHeld(resource, observation)
  if (unheld === undefined)
    return `${name} gets no test pod, because ${reason}. Its first new pod has clients while it is tested.`
  const lacking = unheld === reason ? '' : `${name} gets no test pod, because ${reason}. `
  return `${lacking}No old pod of ${name} stays until a new one has passed its test requests, because ${unheld}.`
}

/** Names the workloads of charts and manifests that have clients, and whose new version gets them before it is tested. */
export function untestedPodWarnings(
  plan: Plan,
  description: Stack | undefined,
  observation: Observation,
): readonly string[] {
  const { intent, rendered, operations } = plan
  if (intent.kind === 'rollback') return []
  const release = { rendered, description }
  const exposed = rendered.resources.filter(
    (resource) =>
      operations.some((one) => one.kind === 'apply' && one.resource === resource.id) &&
      !rendered.workloads.some((one) => one.resource === resource.id) &&
      rendered.resources.some((one) => isKind(one.id, 'Service') && serviceSelects(one.body, resource.body)) &&
      replacesServingPods(resource, observation),
  )
  const ofDeployments = exposed
    .filter(({ id }) => isKind(id, 'Deployment'))
    .flatMap((resource) => {
      const reason = wantsTestPod(release, resource, observation)
        ? whyNoTestPod(release, resource, observation)
        : whyNotHeld(resource, observation)
      return reason === undefined ? [] : noTestPodNote(resource, observation, reason)
    })
  const sets = exposed.filter(({ id }) => isKind(id, 'StatefulSet')).map(({ id }) => objectName(id))
  if (sets.length === 0) return ofDeployments
  return [...ofDeployments, `The new pods of ${sets.join(', ')} are tested only after all old ones are replaced.`]
}
