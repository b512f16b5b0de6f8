import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Component } from '@windlass/stack/component'
import type { IService } from 'kubernetes-models/v1'
import { metadataOf, type ObjectContext, ownPrefix } from '../../object/context.ts'
import type { KubernetesObject, Manifest } from '../../object/object.ts'
import { type ComponentPort, portsOf } from '../../object/ports.ts'
import { headlessServiceOf, serviceOf } from '../../object/service-names.ts'

type ServiceContext = ObjectContext & { readonly component: Component }
type ServiceSpec = Partial<NonNullable<IService['spec']>>

/** How a Service keeps clients on the same replica. */
export interface Stickiness {
  readonly sticky: boolean
  readonly annotations: Readonly<Record<string, string>>
}

/**
 * Label of a Service with the name of its component. Other tools overwrite the usual labels: Argo CD, for example,
 * `app.kubernetes.io/instance`.
 */
export const componentLabel = `${ownPrefix}/component`

/** How long a client stays with its first replica. */
const affinitySeconds = 10_800

/** One address for all ready replicas, at which callers reach the ports of these names. */
export function clusterService(
  context: ServiceContext,
  ports: readonly string[],
  { sticky, annotations }: Stickiness = { sticky: false, annotations: {} },
): KubernetesObject {
  const sessionAffinityConfig = { clientIP: { timeoutSeconds: affinitySeconds } }
  const affinity: ServiceSpec = sticky ? { sessionAffinity: 'ClientIP', sessionAffinityConfig } : {}
  return front(context, ports, { type: 'ClusterIP', ...affinity }, annotations)
}

/**
 * One address outside the cluster. With `callers: known`, the pods see the addresses of callers, but when the last pod
 * on a node stops, load balancers cut the connections they route through that node. With `uninterrupted`, connections
 * last until the pod ends them.
 */
export function loadBalancer(
  context: ServiceContext,
  port: string,
  callers: 'known' | 'uninterrupted',
): KubernetesObject {
  const { stack, name } = context
  const externalTrafficPolicy = callers === 'known' ? 'Local' : 'Cluster'
  // An address needs no record.
  const isPublished = port === 'p2p' && stack.domain !== undefined && !/^[\d.]+$/.test(stack.domain)
  const annotations = isPublished ? dnsAnnotations({ hostname: `${name}.${stack.domain}` }) : {}
  // The only node of a cluster becomes ready once the nodes of other clusters have reached it.
  const publishNotReadyAddresses = (port === 'p2p' && stack.cluster !== undefined) || undefined
  const spec = omitEmpty<ServiceSpec>({ type: 'LoadBalancer', externalTrafficPolicy, publishNotReadyAddresses })
  return front(context, [port], spec, annotations)
}

/** A DNS name for each replica, ready or not: replicas that start together must find each other to become ready. */
export function headlessService(context: ServiceContext): KubernetesObject {
  const { stack, name, component } = context
  const spec = { type: 'ClusterIP', clusterIP: 'None', publishNotReadyAddresses: true } as const
  return service(context, { name: headlessServiceOf(stack, name), ports: portsOf(component), spec })
}

/** A Service with the name and the port numbers that callers use. */
function front(
  context: ServiceContext,
  names: readonly string[],
  spec: ServiceSpec,
  annotations: Stickiness['annotations'],
): KubernetesObject {
  const { stack, name, component, objectName } = context
  const [first] = names
  const ports = portsOf(component)
    .filter((port) => names.includes(port.name))
    .map((port) => ({ ...port, port: serviceOf(stack, name, port.name).port }))
  const serviceName = first === undefined ? objectName : serviceOf(stack, name, first).name
  return service(context, { name: serviceName, ports, spec, annotations })
}

function service(
  { name: component, namespace, labels, selector }: ObjectContext,
  options: {
    readonly name: string
    readonly ports: readonly ComponentPort[]
    readonly spec: ServiceSpec
    readonly annotations?: Stickiness['annotations']
  },
): Manifest<IService> {
  const { name, ports, spec, annotations = {} } = options
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(
      { objectName: name, namespace, labels: { ...labels, [componentLabel]: component } },
      annotations,
    ),
    spec: {
      ...spec,
      selector: { ...selector },
      ports: ports.map((port) => ({
        name: port.name,
        port: port.port,
        targetPort: port.name,
        protocol: 'TCP',
        appProtocol: port.protocol,
      })),
    },
  }
}

/** Annotations for external-dns, which reads them under one prefix before version 0.22, and under another since. */
export function dnsAnnotations(record: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const prefixes = ['external-dns.alpha.kubernetes.io', 'external-dns.kubernetes.io']
  const fields = Object.entries(record)
  return Object.fromEntries(prefixes.flatMap((prefix) => fields.map(([name, value]) => [`${prefix}/${name}`, value])))
}
