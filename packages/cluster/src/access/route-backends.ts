import type { CallReply, CallRequest } from '@windlass/interfaces/caller'
import type { BackendState } from '@windlass/target/ingress-route'
import { selects } from '@windlass/target/label-selector'
import { podLabelsOf } from '@windlass/target/object-traits'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IEndpointSlice } from 'kubernetes-models/discovery.k8s.io/v1'
import type { IService } from 'kubernetes-models/v1'
import { listObjects, readObject } from '../api/live/collection.ts'
import type { Live } from '../api/live/live-object.ts'
import type { CachedScope } from '../api/live/watch-cache.ts'
import { stackSelector } from '../api/ownership.ts'
import { PodCaller } from '../pods/call/pod-caller.ts'

/** The Service that a route leads to. */
export interface Backend {
  readonly kind?: string
  readonly name: string
  readonly namespace?: string
  /** The number or the name of a port of the Service. */
  readonly port?: number | string | undefined
}

/** A namespace, with the caller that keeps connections to its pods open. */
export interface CallingScope extends CachedScope {
  readonly caller?: PodCaller
}

interface BackendCall {
  readonly backend: Backend
  readonly podName?: string | undefined
  readonly request: CallRequest
  readonly onSent?: (() => void) | undefined
}

/** Sends a request to the named pod behind a Service, or else to any ready one. Throws if the pod cannot be reached. */
export async function askBackend(
  stackScope: CallingScope,
  { backend, podName, request, onSent }: BackendCall,
  signal: AbortSignal,
): Promise<readonly CallReply[]> {
  const scope = scopeOf(backend, stackScope)
  const [service, slices] = await Promise.all([readService(scope, backend, signal), listSlices(scope, backend, signal)])
  const servicePort = portOf(service, backend)
  if (servicePort === undefined) return []
  for (const { endpoints, ports } of slices) {
    const endpoint = endpoints?.find(({ conditions, targetRef }) =>
      podName === undefined ? conditions?.ready !== false : targetRef?.name === podName,
    )
    const { targetRef: pod, addresses } = endpoint ?? {}
    const port = ports?.find(({ name }) => (name ?? '') === (servicePort.name ?? ''))?.port
    if (!pod?.name || !pod.uid || !port) continue
    using own = new PodCaller(scope)
    const caller = (scope.namespace === stackScope.namespace && stackScope.caller) || own
    return [await caller.callPod({ name: pod.name, uid: pod.uid, ip: addresses?.[0], port, request, onSent, signal })]
  }
  return []
}

/** Finds out whether the Service of a route exists, and whether it has ready pods or is meant to have none. */
export async function backendState(
  stackScope: CachedScope,
  backend: Backend,
  signal: AbortSignal,
): Promise<BackendState> {
  // With this port, the name stands for an action of the AWS Load Balancer Controller.
  if (backend.port === 'use-annotation' || (backend.kind ?? 'Service') !== 'Service') return { kind: 'present' }
  const scope = scopeOf(backend, stackScope)
  const { connection, namespace } = scope
  const service = await readService(scope, backend, signal)
  if (service === undefined) return { kind: 'missing', reason: `there is no Service ${backend.name}` }
  const { selector, type } = service.spec ?? {}
  if (type === 'ExternalName') return { kind: 'present' }
  if (portOf(service, backend) === undefined)
    return { kind: 'missing', reason: `the Service ${backend.name} has no port ${backend.port}` }
  if (selector === undefined) return { kind: 'present' }
  // A slice has no ports if its pods lack the `targetPort` that the Service names.
  const slices = (await listSlices(scope, backend, signal)).filter(({ ports }) => ports?.length)
  const endpoints = slices.flatMap((slice) => slice.endpoints ?? [])
  if (endpoints.some(({ conditions }) => conditions?.ready !== false)) return { kind: 'present' }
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
  const selected = workloads.filter((one) => selects({ matchLabels: selector }, podLabelsOf(one)))
  return selected.length > 0 && selected.every(({ spec }) => spec?.replicas === 0)
    ? { kind: 'scaled-to-zero' }
    : { kind: 'empty', reason: `the Service ${backend.name} has no ready endpoint` }
}

/** Returns the address or host name that a LoadBalancer Service has been given. */
export async function loadBalancerHost(
  scope: CachedScope,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const [ingress] = (await readService(scope, { name }, signal))?.status?.loadBalancer?.ingress ?? []
  return ingress?.ip ?? ingress?.hostname
}

/** An HTTPRoute may lead to a Service in another namespace. */
function scopeOf(backend: Backend, stackScope: CachedScope): CachedScope {
  return { ...stackScope, namespace: backend.namespace ?? stackScope.namespace }
}

async function readService(scope: CachedScope, { name }: Backend, signal: AbortSignal) {
  const { connection, namespace, cache } = scope
  const path = `/api/v1/namespaces/${namespace}/services`
  const watched = cache?.peek<Live<IService>>({
    path,
    labelSelector: stackSelector(scope),
    detail: 'whole',
    ifAllowed: true,
  })
  const known = watched?.find(({ metadata }) => metadata.name === name)
  return known ?? readObject<Live<IService>>({ connection, path: `${path}/${name}`, signal })
}

async function listSlices({ connection, namespace, cache }: CachedScope, { name }: Backend, signal: AbortSignal) {
  const path = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`
  const watched = cache?.peek<Live<IEndpointSlice>>({ path, detail: 'whole' })
  if (watched) return watched.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name)
  return listObjects<Live<IEndpointSlice>>({
    connection,
    path,
    labelSelector: `kubernetes.io/service-name=${name}`,
    signal,
  })
}

function portOf(service: Live<IService> | undefined, backend: Backend) {
  return service?.spec?.ports?.find(({ name, port }) => [name, port].includes(backend.port))
}
