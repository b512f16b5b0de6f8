import type { Stack } from '@windlass/stack/stack'
import type { Resources } from '@windlass/stack/workload'
import { defaultContainerResources } from '../../object/demand.ts'

/**
 * Resources of the proxy that a mesh adds to each pod: for Istio its own defaults, for Linkerd those of the namespace.
 */
export function meshProxyResources(mesh: Stack['mesh']): Resources | undefined {
  switch (mesh) {
    case 'istio':
      return { requests: { cpu: '100m', memory: '128Mi' }, limits: { cpu: '2', memory: '1Gi' } }
    case 'linkerd':
      return defaultContainerResources
    case 'none':
      return undefined
  }
}

interface Metadata {
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

const none: Metadata = { labels: {}, annotations: {} }

/** Labels and annotations by which a service mesh injects its proxy into pods. */
export function meshPodMetadata(mesh: Stack['mesh']): Metadata {
  switch (mesh) {
    case 'istio':
      return {
        labels: { 'sidecar.istio.io/inject': 'true' },
        // A process that starts before its proxy has no network.
        annotations: { 'proxy.istio.io/config': '{"holdApplicationUntilProxyStarts": true}' },
      }
    case 'linkerd':
      return { labels: {}, annotations: { 'linkerd.io/inject': 'enabled' } }
    case 'none':
      return none
  }
}

/**
 * Makes the proxy a native sidecar, which Kubernetes stops with the last container. With any other proxy, a Job never
 * finishes.
 *
 * https://linkerd.io/2/features/native-sidecars, whose annotation was first an alpha one
 */
export function meshJobAnnotations(mesh: Stack['mesh']): Metadata['annotations'] {
  switch (mesh) {
    case 'istio':
      return { 'sidecar.istio.io/nativeSidecar': 'true' }
    case 'linkerd':
      return {
        'config.alpha.linkerd.io/proxy-enable-native-sidecar': 'true',
        'config.beta.linkerd.io/proxy-enable-native-sidecar': 'true',
      }
    case 'none':
      return none.annotations
  }
}

/** Labels and annotations by which a service mesh injects its proxy into the pods of a namespace. */
export function meshNamespaceMetadata(mesh: Stack['mesh']): Metadata {
  return mesh === 'istio' ? { labels: { 'istio-injection': 'enabled' }, annotations: {} } : meshPodMetadata(mesh)
}
