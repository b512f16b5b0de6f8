import { lastVoteVolume } from '@windlass/data/vote'
import type { Resource } from '../resource.ts'
import { type BodyClaims, type Claim, pathClaims } from './claim.ts'

/* The fields of Kubernetes objects that claims come from. Charts render `null` for many empty ones. */
type Fields<T> = { readonly [Key in keyof T]?: T[Key] | null }
type SecretSource = Fields<{ name: string; secretName: string; key: string; items: readonly { key: string }[] }>
type VolumeMount = Fields<{ name: string; readOnly: boolean; mountPath: string; subPath: string; subPathExpr: string }>
type Container = Fields<{
  name: string
  env: readonly Fields<{ valueFrom: Fields<{ secretKeyRef: SecretSource }> }>[]
  envFrom: readonly Fields<{ secretRef: SecretSource }>[]
  volumeMounts: readonly VolumeMount[]
}>
type Volume = Fields<{
  name: string
  secret: SecretSource
  projected: Fields<{ sources: readonly Fields<{ secret: SecretSource }>[] }>
  csi: Fields<{ volumeAttributes: Fields<{ secretProviderClass: string }> }>
  persistentVolumeClaim: { claimName: string; readOnly?: boolean }
  hostPath: { path: string }
  nfs: { server: string; path: string }
}>
type PodSpec = Fields<{
  containers: readonly Container[]
  initContainers: readonly Container[]
  volumes: readonly Volume[]
  terminationGracePeriodSeconds: number
}>
type Metadata = Fields<{ name: string; annotations: Readonly<Record<string, string>> }>
type ControllerSpec = Fields<{
  replicas: number
  ordinals: Fields<{ start: number }>
  strategy: Fields<{ type: string }>
  template: Fields<{ spec: PodSpec }>
  jobTemplate: Fields<{ spec: Fields<{ template: Fields<{ spec: PodSpec }> }> }>
  volumeClaimTemplates: readonly Fields<{ metadata: Metadata }>[]
}>
type PodOwner = Fields<{ kind: string; metadata: Metadata; spec: ControllerSpec & PodSpec }>

/** Kinds whose pods run until they are stopped. */
export const lastingKinds = ['StatefulSet', 'Deployment', 'DaemonSet', 'ReplicaSet', 'Pod']

/** The claims of the pods of a Kubernetes object; none if it has no lasting pods. Pull secrets are no claims. */
export function objectClaims(
  { id, body, component }: Pick<Resource, 'id' | 'body' | 'component'>,
  isAdopted: boolean,
): readonly BodyClaims[] {
  const { kind, metadata, spec } = body as PodOwner
  const name = metadata?.name
  if (!kind || !lastingKinds.includes(kind) || !name || !spec) return []
  const pod: PodSpec = spec.template?.spec ?? spec
  const { inputs, written } = podClaims(pod)
  return [
    {
      id,
      name: isAdopted ? `${kind} ${name}` : component,
      part: name,
      inputs,
      data: [...templateClaims(name, spec), ...written],
      mountPoints: (pod.containers ?? [])
        .flatMap(({ volumeMounts }) => volumeMounts ?? [])
        .flatMap((mount) => mountPointOf(mount, pod, spec)),
      addresses: [],
      replicas: spec.replicas ?? 1,
      drainMs: (pod.terminationGracePeriodSeconds ?? 30) * 1_000,
      isJob: false,
      overlapsOn: overlapsOf(kind, spec),
      outlivesRelease: metadata.annotations?.['helm.sh/resource-policy'] === 'keep',
    },
  ]
}

/** Lists what the pods of a workload or a job read from Secrets, as `SECRET/KEY`, or as `SECRET` if they get all keys. */
export function secretEntriesOf({ body }: Pick<Resource, 'body'>): readonly string[] {
  const { spec } = (body ?? {}) as PodOwner
  const pod = (spec?.jobTemplate?.spec ?? spec)?.template?.spec
  // The failover guard is no part of the workload: it reads the credentials of the copies.
  const { inputs } = podClaims({
    ...pod,
    initContainers: pod?.initContainers?.filter(({ name }) => name !== 'guard') ?? [],
  })
  return [...new Set(inputs.flatMap(({ kind, name }) => (kind === 'secret' ? name : [])))]
}

function podClaims(pod: PodSpec): { readonly inputs: Claim[]; readonly written: Claim[] } {
  const containers = [...(pod.initContainers ?? []), ...(pod.containers ?? [])]
  const mounts = containers.flatMap(({ volumeMounts }) => volumeMounts ?? []).flatMap((mount) => mounted(mount, pod))
  return {
    inputs: [...containers.flatMap(secretsInVariables), ...mounts.flatMap(({ claims }) => claims)],
    written: mounts.flatMap(({ claims, isWritten }) => (isWritten ? claims : [])),
  }
}

/** A ReplicaSet replaces a pod as soon as that begins to stop. */
function overlapsOf(kind: string, { strategy }: ControllerSpec): BodyClaims['overlapsOn'] {
  if (kind === 'Deployment' && strategy?.type !== 'Recreate') return ['update', 'restart']
  return kind === 'Deployment' || kind === 'ReplicaSet' ? ['restart'] : []
}

function templateClaims(set: string, { volumeClaimTemplates, replicas, ordinals }: ControllerSpec): readonly Claim[] {
  const numbers = Array.from({ length: replicas || 1 }, (_, index) => (ordinals?.start ?? 0) + index)
  // The record of the highest vote belongs to Windlass, and is no data of the node.
  const templates = (volumeClaimTemplates ?? []).filter(({ metadata }) => metadata?.name !== lastVoteVolume)
  return templates.flatMap(({ metadata }) =>
    numbers.map((ordinal): Claim => ({ kind: 'volume-claim', name: `${metadata?.name}-${set}-${ordinal}` })),
  )
}

function mounted(mount: VolumeMount, pod: PodSpec): { readonly claims: readonly Claim[]; readonly isWritten: boolean } {
  const volume = pod.volumes?.find(({ name }) => name === mount.name) ?? {}
  const { persistentVolumeClaim: claim, hostPath, nfs, secret, projected, csi } = volume
  const within = (name: string) => (mount.subPath ? `${name}/${mount.subPath}` : name)
  const isWritten = !mount.readOnly && !claim?.readOnly
  if (claim) return { claims: [{ kind: 'volume-claim', name: within(claim.claimName) }], isWritten }
  if (hostPath) return { claims: pathClaims(within(hostPath.path)), isWritten }
  if (nfs) return { claims: pathClaims(within(`${nfs.server}:${nfs.path}`)), isWritten }
  const secrets = [
    secret && { ...secret, key: mount.subPath ?? null },
    ...(projected?.sources ?? []).map((source) => source.secret),
    { name: csi?.volumeAttributes?.secretProviderClass ?? null },
  ]
  return { claims: secrets.flatMap(secretClaims), isWritten: false }
}

function mountPointOf(
  mount: VolumeMount,
  pod: PodSpec,
  { volumeClaimTemplates }: ControllerSpec,
): BodyClaims['mountPoints'] {
  const { claims, isWritten } = mounted({ ...mount, subPath: null }, pod)
  const isTemplate = volumeClaimTemplates?.some(({ metadata }) => metadata?.name === mount.name)
  const volume = isTemplate && !mount.readOnly ? mount.name : isWritten && claims[0]?.name
  const part = mount.subPath || mount.subPathExpr
  return volume
    ? [{ volume, at: `${mount.mountPath?.replace(/\/$/, '')}${part ? ` with the subPath ${part}` : ''}` }]
    : []
}

function secretsInVariables({ env, envFrom }: Container): readonly Claim[] {
  return [
    ...(env ?? []).map(({ valueFrom }) => valueFrom?.secretKeyRef),
    ...(envFrom ?? []).map(({ secretRef }) => secretRef),
  ].flatMap(secretClaims)
}

/** Two validators may keep their keys in one Secret, so a pod claims only the entries that it gets. */
function secretClaims(source: SecretSource | null | undefined): readonly Claim[] {
  const secret = source?.secretName ?? source?.name
  if (!secret) return []
  const keys = source?.items?.map(({ key }) => key) ?? (source?.key ? [source.key] : [])
  const names = keys.length > 0 ? keys.map((key) => `${secret}/${key}`) : [secret]
  return names.map((name) => ({ kind: 'secret', name }))
}
