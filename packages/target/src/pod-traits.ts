import type { Resource } from './resource.ts'
import { objectBody, type Probe } from './resource-body.ts'

/** Whether the pods of a workload take variables or files from the resource `id`, a ConfigMap or Secret, or from these `keys` of it. */
export function readsSettings({ body }: Resource, id: string, keys?: readonly string[]): boolean {
  return refersTo(body, id, keys)
}

/** Like {@link readsSettings}, but only for variables and mounts with a `subPath`, which Kubernetes never updates in a running pod. */
export function readsSettingsOnlyAtStart({ body }: Resource, id: string, keys?: readonly string[]): boolean {
  const { containers = [], volumes } = objectBody(body).spec?.template?.spec ?? {}
  const fixedMounts = containers.flatMap(({ volumeMounts }) => volumeMounts ?? []).filter(({ subPath }) => subPath)
  const fixedVolumes = volumes?.filter(({ name }) => fixedMounts.some((mount) => mount.name === name))
  return refersTo([containers, fixedVolumes], id, keys)
}

function refersTo(part: unknown, id: string, keys: readonly string[] | undefined): boolean {
  return referencesTo(part, id)
    .map(namedKeys)
    .some((read) => keys === undefined || read.length === 0 || read.some((key) => keys.includes(key)))
}

/** Returns the keys of the ConfigMap or Secret `id` without which the pods of a workload cannot start. */
export function requiredKeys({ body }: Resource, id: string): readonly string[] {
  return referencesTo(body, id)
    .filter(({ optional }) => !optional)
    .flatMap(namedKeys)
}

function referencesTo(body: unknown, id: string): readonly Reference[] {
  const [, kind, name] = /^v1\/(ConfigMap|Secret)\/(.+)$/.exec(id) ?? []
  return kind === undefined ? [] : referencesIn(body, kind).filter((one) => (one.name ?? one.secretName) === name)
}

function namedKeys({ key, items }: Reference): readonly string[] {
  return key === undefined ? (items ?? []).map((item) => item.key) : [key]
}

/** A reference without `key` and `items` reads all keys. */
interface Reference {
  readonly name?: string
  readonly secretName?: string
  readonly key?: string
  readonly optional?: boolean
  readonly items?: readonly { readonly key: string }[] | null
}

function referencesIn(part: unknown, kind: string): readonly Reference[] {
  if (typeof part !== 'object' || part === null) return []
  const reference = kind === 'Secret' ? /^secret(Ref|KeyRef)?$/ : /^configMap(Ref|KeyRef)?$/
  return Object.entries(part).flatMap(([field, value]) =>
    reference.test(field) ? (value ?? []) : referencesIn(value, kind),
  )
}

/** Returns the keys and values of the ConfigMaps that the resource `workload` names. */
export function configMapEntriesOf(workload: string, resources: readonly Resource[]): [string, unknown][] {
  const workloadText = JSON.stringify(resources.find(({ id }) => id === workload)?.body ?? null)
  return resources.flatMap(({ body }) => {
    const { kind, metadata, data, binaryData } = objectBody(body)
    return kind === 'ConfigMap' && workloadText.includes(`"${metadata?.name}"`)
      ? Object.entries({ ...data, ...binaryData })
      : []
  })
}

/** Counts the containers of a workload's pod, including init containers. */
export function containerCountOf({ body }: Resource): number {
  const { containers, initContainers } = objectBody(body).spec?.template?.spec ?? {}
  return (containers?.length ?? 0) + (initContainers?.length ?? 0)
}

/** Whether the pods of a workload listen on ports of their machines. */
export function usesHostPort(body: unknown): boolean {
  const { hostNetwork, containers, initContainers } = objectBody(body).spec?.template?.spec ?? {}
  const ports = [...(containers ?? []), ...(initContainers ?? [])].flatMap((container) => container.ports ?? [])
  return hostNetwork === true || ports.some(({ hostPort }) => hostPort)
}

/** Returns for each container of a workload how long its probes may fail before Kubernetes kills it. */
export function probeLimitsOf({ body }: Resource) {
  const containers = objectBody(body).spec?.template?.spec?.containers ?? []
  return containers.map(({ name, startupProbe, livenessProbe }) => ({
    name,
    startupSeconds: startupProbe ? secondsOf(startupProbe) : undefined,
    livenessSeconds: livenessProbe ? secondsOf(livenessProbe) : undefined,
  }))
}

/** How long a probe may fail from the start, with the defaults of Kubernetes. */
function secondsOf({ initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 }: Probe): number {
  return initialDelaySeconds + periodSeconds * failureThreshold
}

const volumesWithoutData = ['configMap', 'secret', 'projected', 'downwardAPI', 'emptyDir']

/** Whether the resource is a Deployment whose pods mount nothing that outlives them. */
export function keepsNoData({ id, body }: Resource): boolean {
  const volumes = objectBody(body).spec?.template?.spec?.volumes ?? []
  return id.startsWith('apps/v1/Deployment/') && volumes.every((one) => volumesWithoutData.some((kind) => kind in one))
}

/** Annotation of a cache's pods: whether Redis accepts a changed password besides the one with which it started. */
export const followsPasswordAnnotation = 'windlass.dev/follows-password'

/** Reads {@link followsPasswordAnnotation}. Other workloads lack it, as do outdated caches. */
export function followsPassword(resource: Resource): boolean | undefined {
  return podFlag(resource, followsPasswordAnnotation)
}

/** Annotation of a replicated cache's pods: whether they compare their data to elect a master at a cold start. */
export const electsMasterAnnotation = 'windlass.dev/elects-master'

function podFlag({ body }: Resource, annotation: string): boolean | undefined {
  const value = objectBody(body).spec?.template?.metadata?.annotations?.[annotation]
  return value === undefined ? undefined : value === 'true'
}
