import { lastVoteVolume } from '@windlass/data/vote'
import { type Rendered, type Resource, secretSourcesAnnotation } from './resource.ts'
import { objectBody, processBody } from './resource-body.ts'
import { hasKindName, isKind, isPodController, nameInId } from './resource-id.ts'

/* The planner needs a few facts about Kubernetes objects. They are read here, so that it need not know their fields. */

interface Controller {
  readonly spec?: {
    readonly replicas?: number
    readonly paused?: boolean
    readonly updateStrategy?: {
      readonly type?: string
      readonly rollingUpdate?: { readonly partition?: number; readonly maxUnavailable?: number | string }
    }
    readonly volumeClaimTemplates?: readonly { readonly metadata?: { readonly name?: string } }[]
    readonly persistentVolumeClaimRetentionPolicy?: { readonly whenScaled?: string }
  }
}

interface Job {
  readonly metadata?: { readonly annotations?: Record<string, string> }
  readonly spec?: { template: { spec: { containers: { env?: { name: string; value?: string }[] }[] } } }
}

/** Returns the replicas that a workload asks for, and whether Kubernetes deletes the volumes of those that it loses. */
export function scalingOf(body: unknown): { readonly replicas: number | undefined; readonly deletesVolumes: boolean } {
  const { replicas, volumeClaimTemplates, persistentVolumeClaimRetentionPolicy } = (body as Controller).spec ?? {}
  const hasVolumes = Boolean(volumeClaimTemplates?.length)
  return { replicas, deletesVolumes: hasVolumes && persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete' }
}

/** Returns the fewest replicas that a HorizontalPodAutoscaler, or a ScaledObject of KEDA, allows the workload with this id. */
export function autoscalerMinimumOf(id: string, resources: readonly Resource[]): number | undefined {
  for (const { id: autoscaler, body } of resources) {
    const { scaleTargetRef, minReplicas = 1, minReplicaCount = 0 } = objectBody(body).spec ?? {}
    if (scaleTargetRef && id.endsWith(`/${scaleTargetRef.kind ?? 'Deployment'}/${scaleTargetRef.name}`))
      return hasKindName(autoscaler, 'HorizontalPodAutoscaler') ? minReplicas : minReplicaCount
  }
  return undefined
}

/** Returns how many pods of a StatefulSet may be unready while its controller updates others, if the cluster has such a limit. */
export function unavailableLimitOf(body: unknown): number | undefined {
  const { replicas = 1, updateStrategy } = (body as Controller).spec ?? {}
  const limit = updateStrategy?.rollingUpdate?.maxUnavailable
  return typeof limit === 'string' ? Math.max(1, Math.floor((Number.parseInt(limit, 10) * replicas) / 100)) : limit
}

/** Says why a controller keeps a new template from some pods, and from which. The words follow its name in a sentence. */
export function whyPodsAreHeld(body: unknown): string | undefined {
  const { paused, updateStrategy } = (body as Controller).spec ?? {}
  if (paused) return 'is paused: its pods'
  if (updateStrategy?.type === 'OnDelete') return 'has the update strategy OnDelete: its pods'
  const partition = updateStrategy?.rollingUpdate?.partition ?? 0
  return partition > 0 ? `has the partition ${partition}: its pods with a lower number` : undefined
}

/** In the command of a container with `lastVote`, the path of the vote follows this word. */
export const voteGuardName = 'guard-last-vote'

/** Whether the replicas of a resource have `lastVote`, on either target. */
export function guardsVote({ id, body }: Resource): boolean {
  if (processBody(body).lastVote !== undefined) return true
  const claims = isKind(id, 'StatefulSet') ? (body as Controller).spec?.volumeClaimTemplates : []
  return claims?.some(({ metadata }) => metadata?.name === lastVoteVolume) ?? false
}

export function isJobObject({ id }: Resource): boolean {
  return isKind(id, 'Job')
}

/** Returns the events of a hook that Windlass has made from a chart and named after its content. Other resources have none. */
export function hookEventsOf(resource: Resource): string | undefined {
  if (!isJobObject(resource) || !/-[0-9a-f]{8}$/.test(resource.id)) return undefined
  return (resource.body as Job).metadata?.annotations?.['helm.sh/hook']
}

/** Returns the name of an object in the user's files. Windlass appends a digest to that of a hook. */
export function givenNameOf(resource: Resource): string {
  const name = nameInId(resource.id)
  return hookEventsOf(resource) ? name.replace(/-[0-9a-f]+$/, '') : name
}

export function jobVariableOf({ body }: Resource, variable: string): string | undefined {
  const variables = (body as Job).spec?.template.spec.containers.flatMap(({ env = [] }) => env)
  return variables?.find(({ name }) => name === variable)?.value
}

/** Whether a resource divides requests among single pods of the new version. Traefik drops it while none of them is ready. */
export function needsEndpoints({ body }: Resource): boolean {
  const services = objectBody(body).spec?.weighted?.services ?? []
  return services.some(({ nativeLB }) => nativeLB === false)
}

type Labels = Readonly<Record<string, string>>

/** Returns the selector of a Service of manifests or a chart, and `undefined` for any other object. */
export function selectorOfAdoptedService({ id, component, body }: Resource, rendered: Rendered): object | undefined {
  if (!isKind(id, 'Service')) return undefined
  // The objects of a chart that Windlass has installed get its labels, unless the chart sets them.
  const isOfChart =
    !rendered.workloads.some((one) => one.component === component) &&
    rendered.resources.some((one) => one.component === component && isPodController(one.id))
  return isOfChart || !isMadeByWindlass(body) ? objectBody(body).spec?.selector : undefined
}

/** Whether a Service selects the pods of a workload. */
export function serviceSelects(service: unknown, workload: unknown): boolean {
  const selector = Object.entries(objectBody(service).spec?.selector ?? {})
  const labels = podLabelsOf(workload)
  return selector.length > 0 && selector.every(([name, value]) => labels[name] === value)
}

/** The labels that a workload gives its pods; empty for any other object. */
export function podLabelsOf(body: unknown): Labels {
  const { spec } = objectBody(body)
  return (spec?.jobTemplate?.spec ?? spec)?.template?.metadata?.labels ?? {}
}

/** The setting that limits a stop, by its name in the file that describes the resource. */
export function stopLimitOf({ resources, workloads }: Rendered, id: string): string {
  const resource = resources.find((one) => one.id === id)
  const isDescribed = !resource?.isGuest && workloads.some((workload) => workload.resource === id)
  if (isPodController(id) && !isDescribed) return 'terminationGracePeriodSeconds'
  return isOfCompose(resource?.body) ? 'stop_grace_period' : 'pod.drainSeconds'
}

/** Whether a resource runs the containers of a compose service. */
export function isOfCompose(body: unknown): boolean {
  return processBody(body).replicas?.[0]?.compose !== undefined
}

export function composeProjectOf(body: unknown): string | undefined {
  return processBody(body).replicas?.[0]?.compose?.project
}

/** Whether Windlass has rendered an object itself, instead of taking it from manifests or a chart. */
export function isMadeByWindlass(body: unknown): boolean {
  return objectBody(body).metadata?.labels?.['app.kubernetes.io/managed-by'] === 'windlass'
}

/** Whether an object comes from a chart or manifests. Those that Windlass has installed get its labels, unless they set their own. */
export function isOfUserFiles({ body, isGuest }: Pick<Resource, 'body' | 'isGuest'>): boolean {
  const kind = objectBody(body).metadata?.labels?.['app.kubernetes.io/component']
  return isGuest === true || !isMadeByWindlass(body) || kind === 'chart' || kind === 'manifests'
}

export function isSecretObject(body: unknown): boolean {
  return objectBody(body).kind === 'Secret'
}

/** Returns the keys of a Secret that get their values at a deploy, or `undefined` if it does not name them. */
export function secretNamesOf(body: unknown): readonly string[] | undefined {
  const sources = secretSourcesOf(body)
  return sources && Object.keys(sources)
}

/** Returns the files from which a deploy reads the values of a Secret. */
export function secretFilesOf(body: unknown): readonly string[] {
  return Object.values(secretSourcesOf(body) ?? {}).flatMap((source) => /^file (.+)$/s.exec(source)?.[1] ?? [])
}

function secretSourcesOf(body: unknown): Readonly<Record<string, string>> | undefined {
  const sources = objectBody(body).metadata?.annotations?.[secretSourcesAnnotation]
  return typeof sources === 'string' ? JSON.parse(sources) : undefined
}

/** Fields of a Kubernetes Secret that hold its values, whatever these are called. */
const secretFields: ReadonlySet<string> = new Set(['data', 'stringData'])

/** Whether a field of an object holds the values of a Secret. */
export function holdsSecrets(object: unknown, field: string): boolean {
  return isSecretObject(object) && secretFields.has(field)
}
