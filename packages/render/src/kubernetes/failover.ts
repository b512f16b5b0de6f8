import { isStandby, moves } from '@windlass/stack/failover'
import type { Stack } from '@windlass/stack/stack'
import type { IContainer, IPodSpec, IPodTemplate } from 'kubernetes-models/v1'
import { type ComponentObjects, namespaceOf, objectNameOf } from '../object/context.ts'
import { podTemplateOf } from '../object/demand.ts'
import type { KubernetesObject } from '../object/object.ts'
import { dnsAnnotations } from './objects/services.ts'

/** What a standby has of a component that moves: everything that its pods and its restore need, and nothing that runs. */
const standbyKinds: ReadonlySet<string> = new Set([
  'ConfigMap',
  'CustomResourceDefinition',
  'ExternalSecret',
  'NetworkPolicy',
  'PersistentVolume',
  'PodTemplate',
  'Role',
  'RoleBinding',
  'Secret',
  'ServiceAccount',
  'StorageClass',
])

/** Whether an object of this kind exists only in the active cluster. */
export function isActiveOnly(stack: Stack, component: string, kind: string): boolean {
  return moves(stack, component) && !standbyKinds.has(kind)
}

/** A rendered component as it is in the cluster of `stack`: in a standby without what runs only in the active one. */
export function asStandby<C extends ComponentObjects & { readonly name: string }>(stack: Stack, component: C): C {
  const { name, objects } = component
  if (!isStandby(stack) || !moves(stack, name)) return component
  const kept = objects.filter(({ kind }) => !isActiveOnly(stack, name, kind))
  return { ...component, objects: kept, workload: undefined, switched: undefined }
}

/** `stack` without the components that do not run in its cluster: alerts must not miss them. */
export function monitoredStack(stack: Stack, described: Stack): Stack {
  const running = Object.entries(stack.components).filter(([name]) => !isStandby(described) || !moves(described, name))
  return { ...stack, components: Object.fromEntries(running) }
}

/** Adds to the objects of a component that moves what lets clients follow it, and what keeps it in one cluster. */
export function withFailover(
  stack: Stack,
  name: string,
  objects: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const component = stack.components[name]
  if (!moves(stack, name)) return objects
  if (component?.kind === 'ingress') return objects.map((object) => withDnsRecord(object, component.host))
  const changed = structuredClone(objects)
  const objectName = objectNameOf(stack, name)
  const named = (suffix: string) => changed.filter(({ metadata }) => metadata.name === `${objectName}${suffix}`)
  const copies = (named('-backup-copy').find(({ kind }) => kind === 'PodTemplate') as IPodTemplate | undefined)
    ?.template?.spec
  const restic = copies?.containers[0]
  if (copies === undefined || restic === undefined || !stack.failover?.guard) return objects
  for (const object of [...named(''), ...named('-backup')]) {
    const pod = podTemplateOf(object)?.spec
    if (pod !== undefined) addGuard(stack, pod, { ...copies, containers: [restic] })
  }
  return changed
}

/** external-dns creates the record. Its lifetime is short, because clients keep the old address for that long. */
function withDnsRecord(object: KubernetesObject, host: string): KubernetesObject {
  if (object.kind !== 'Ingress' && object.kind !== 'HTTPRoute') return object
  const record = dnsAnnotations({ hostname: host, ttl: '60' })
  return { ...object, metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...record } } }
}

/** Restic needs 100 MiB to derive its key. */
const guardResources = { requests: { cpu: '10m', memory: '64Mi' }, limits: { cpu: '1', memory: '256Mi' } }

/** Lets a pod start only in the active cluster: one that returns after a failover must not write or back up. */
function addGuard(stack: Stack, pod: IPodSpec, copies: IPodSpec & { readonly containers: [IContainer] }): void {
  const [restic] = copies.containers
  const renamed = <T extends { readonly name: string }>(parts: readonly T[] = []) =>
    parts.flatMap((part) => (part.name === 'data' ? [] : { ...part, name: `guard-${part.name}` }))
  const guard: IContainer = {
    ...restic,
    name: 'guard',
    args: ['guard', stack.cluster ?? '', namespaceOf(stack)],
    env: [...(restic.env ?? []), { name: 'NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } }],
    resources: guardResources,
    volumeMounts: renamed(restic.volumeMounts),
  }
  pod.initContainers = [guard, ...(pod.initContainers ?? [])]
  pod.volumes = [...(pod.volumes ?? []), ...renamed(copies.volumes)]
}
