import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { namespaceComponent, rulesOf } from '@windlass/stack/namespace-rules'
import type { Stack } from '@windlass/stack/stack'
import type { ILimitRange, INamespace, IResourceQuota } from 'kubernetes-models/v1'
import { labelsOf } from '../object/context.ts'
import { type Demand, defaultContainerResources, demandOf, largestContainer } from '../object/demand.ts'
import type { KubernetesObject, Manifest } from '../object/object.ts'
import { isGuest, isNamespace } from './components/manifests.ts'
import { meshNamespaceMetadata, meshProxyResources } from './pods/mesh.ts'

/** The namespace with its Pod Security level, and the metadata that user manifests give it. A release never deletes it. */
export function namespaceObject(stack: Stack, namespace: string): Manifest<INamespace> {
  const mesh = meshNamespaceMetadata(stack.mesh)
  const { podSecurity } = rulesOf(stack)
  const modes = podSecurity === 'unchanged' ? [] : ['enforce', 'audit', 'warn']
  const userManifests = Object.values(stack.components).filter(isGuest)
  const written = userManifests
    .flatMap((userManifest) =>
      'objects' in userManifest ? ((userManifest.objects ?? []) as readonly KubernetesObject[]) : [],
    )
    .find((object) => isNamespace(object, namespace))
  const spec = omitEmpty<Pick<INamespace, 'spec'>>({ spec: (written as INamespace | undefined)?.spec })
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: omitEmpty({
      name: namespace,
      labels: {
        ...(userManifests.length > 0
          ? written?.metadata.labels
          : labelsOf(stack, namespaceComponent, namespaceComponent)),
        ...Object.fromEntries(modes.map((mode) => [`pod-security.kubernetes.io/${mode}`, podSecurity])),
        ...mesh.labels,
      },
      annotations: { ...written?.metadata.annotations, ...mesh.annotations },
    }),
    ...spec,
  }
}

/**
 * Quota and limits of the namespace, derived from `objects`: the peak demand of all replicas while one of each workload
 * is replaced, plus the headroom of the environment. A growing release raises them first. Storage has no limit: claims of
 * removed components are kept, and would use up the room of new ones.
 */
export function namespaceBounds(
  stack: Stack,
  namespace: string,
  objects: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const rules = rulesOf(stack)
  if (!rules.quota && !rules.limits) return []
  const metadata = { name: stack.name, namespace, labels: labelsOf(stack, namespaceComponent, namespaceComponent) }
  const proxy = meshProxyResources(stack.mesh)
  const demand = demandOf(objects, proxy)
  const quota: Manifest<IResourceQuota> = {
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata,
    spec: { hard: hardLimits(demand, 1 + stack.quota.headroomPercent / 100) },
  }
  const largest = largestContainer(objects, proxy)
  const limits: Manifest<ILimitRange> = {
    apiVersion: 'v1',
    kind: 'LimitRange',
    metadata,
    spec: {
      limits: [
        {
          type: 'Container',
          defaultRequest: defaultContainerResources.requests,
          default: defaultContainerResources.limits,
          max: {
            cpu: cpuQuantity(Math.max(largest.milliCpus, 500)),
            memory: byteQuantity(Math.max(largest.bytes, 2 ** 28)),
          },
        },
      ],
    },
  }
  return [...(rules.quota ? [quota] : []), ...(rules.limits ? [limits] : [])]
}

function hardLimits(demand: Demand, factor: number): Record<string, string> {
  return {
    'requests.cpu': cpuQuantity(demand.requests.milliCpus * factor),
    'requests.memory': byteQuantity(demand.requests.bytes * factor),
    'limits.cpu': cpuQuantity(demand.limits.milliCpus * factor),
    'limits.memory': byteQuantity(demand.limits.bytes * factor),
    pods: String(Math.ceil(demand.pods * factor)),
  }
}

/** Formats thousandths of a CPU as a Kubernetes quantity, rounded up; whole CPUs as a plain number. */
function cpuQuantity(milli: number): string {
  const rounded = Math.ceil(milli)
  return rounded % 1000 === 0 ? String(rounded / 1000) : `${rounded}m`
}

/** Formats bytes in MiB, rounded up, or in GiB if that is a whole number. */
function byteQuantity(amount: number): string {
  const mebibytes = Math.ceil(amount / 2 ** 20)
  return mebibytes % 1024 === 0 ? `${mebibytes / 1024}Gi` : `${mebibytes}Mi`
}
