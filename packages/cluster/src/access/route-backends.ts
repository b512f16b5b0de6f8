import type { CallReply, CallRequest } from '@windlass/interfaces/caller'
import type { BackendState } from '@windlass/target/entry-route'
import { podLabelsOf } from '@windlass/target/object-traits'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IEndpointSlice } from 'kubernetes-models/discovery.k8s.io/v1'
import type { IService } from 'kubernetes-models/v1'
import { selects } from '../api/label-selector.ts'
import { listObjects, readObject } from '../api/live/collection.ts'
import type { Live } from '../api/live/live-object.ts'
import { type NamespaceScope, stackSelector } from '../api/ownership.ts'
import { PodCaller } from '../pods/call/pod-caller.ts'

/** The Service that a route leads to. */
export interface Backend {
  readonly kind?: string
  readonly name: string
  readonly namespace?: string
  /** The number or the name of a port of the Service. */
  readonly port?: number | string | undefined
}

/** Asks one ready pod behind a Service. Throws if that cannot be reached. */
export async function askBackend(
  stackScope: NamespaceScope,
  { backend, request }: { readonly backend: Backend; readonly request: CallRequest },
  signal: AbortSignal,
): Promise<readonly CallReply[]> {
  const scope = scopeOf(backend, stackScope)
  const { connection, namespace } = scope
  const [service, slices] = await Promise.all([
    readService(scope, backend, signal),
    listObjects<Live<IEndpointSlice>>({
      connection,
      path: `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`,
      labelSelector: `kubernetes.io/service-name=${backend.name}`,
      signal,
    }),
  ])
  const servicePort = portOf(service, backend)
  if (servicePort === undefined) return []
  for (const { endpoints, ports } of slices) {
    const { targetRef: pod, addresses } = endpoints?.find(({ conditions }) => conditions?.ready !== false) ?? {}
    const port = ports?.find(({ name }) => (name ?? '') === (servicePort.name ?? ''))?.port
    if (!pod?.name || !pod.uid || !port) continue
    using caller = new PodCaller(scope)
    return [await caller.callPod({ name: pod.name, uid: pod.uid, ip: addresses?.[0], port, request, signal })]
  }
  return []
}

/** Finds out whether the Service of a route exists, and is meant to have pods. */
export async function backendState(
  stackScope: NamespaceScope,
  backend: Backend,
  signal: AbortSignal,
): Promise<BackendState> {
  const scope = scopeOf(backend, stackScope)
  const { connection, namespace } = scope
  const service = await readService(scope, backend, signal)
  if (service === undefined) return { kind: 'missing', reason: `there is no Service ${backend.name}` }
  const { selector, type } = service.spec ?? {}
  if (type !== 'ExternalName' && portOf(service, backend) === undefined)
    return { kind: 'missing', reason: `the Service ${backend.name} has no port ${backend.port}` }
  const lists = ['deployments', 'statefulsets'].map((plural) =>
    listObjects<Live<IDeployment>>({
      connection,
      path: `/apis/apps/v1/namespaces/${namespace}/${plural}`,
      labelSelector: stackSelector(scope),
      ifAllowed: true,
      signal,
    }),
  )
  const workloads = (await Promise.all(lists)).flat()
  const selected = selector ? workloads.filter((one) => selects({ matchLabels: selector }, podLabelsOf(one))) : []
  return {
    kind: selected.length > 0 && selected.every(({ spec }) => spec?.replicas === 0) ? 'scaled-to-zero' : 'present',
  }
}

/** An HTTPRoute may lead to a Service in another namespace. */
function scopeOf(backend: Backend, stackScope: NamespaceScope): NamespaceScope {
  return { ...stackScope, namespace: backend.namespace ?? stackScope.namespace }
}

function readService({ connection, namespace }: NamespaceScope, { name }: Backend, signal: AbortSignal) {
  return readObject<Live<IService>>({ connection, path: `/api/v1/namespaces/${namespace}/services/${name}`, signal })
}

function portOf(service: Live<IService> | undefined, backend: Backend) {
  return service?.spec?.ports?.find(({ name, port }) => [name, port].includes(backend.port))
}
