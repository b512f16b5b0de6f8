import type { CallReply, CallRequest } from '@windlass/interfaces/caller'
import type { SafetyAnswer } from '@windlass/interfaces/safety-answer'
import { type EntryRoute, type IssuerError, type RouteAnswer, servedName } from '@windlass/target/entry-route'
import type { Observation } from '@windlass/target/observation'
import type { IEndpointSlice } from 'kubernetes-models/discovery.k8s.io/v1'
import type { IIngress } from 'kubernetes-models/networking.k8s.io/v1'
import type { IService } from 'kubernetes-models/v1'
import { listObjects, readIfAllowed, readObject } from '../api/live/collection.ts'
import type { Live, LiveObject } from '../api/live/live-object.ts'
import { type NamespaceScope, stackSelector } from '../api/ownership.ts'
import { PodCaller } from '../pods/call/pod-caller.ts'

const ingressApi = 'networking.k8s.io/v1'
const gatewayApi = 'gateway.networking.k8s.io/v1'

interface Backend {
  readonly kind?: string
  readonly name: string
  readonly port?: number | undefined
}

interface Gateway extends LiveObject {
  readonly spec: { readonly gatewayClassName: string }
  readonly status?: { readonly addresses?: readonly { readonly value: string }[] }
}

interface HttpRoute extends LiveObject {
  readonly spec: {
    readonly parentRefs: readonly { readonly name: string; readonly sectionName?: string }[]
    readonly hostnames?: readonly string[]
    readonly rules: readonly {
      readonly matches?: readonly {
        readonly path?: { readonly value: string }
        readonly headers?: unknown
        readonly method?: string
      }[]
      readonly backendRefs?: readonly Backend[]
    }[]
  }
}

/** Both forms of an entry say this about a route. */
interface FoundRoute extends Pick<EntryRoute, 'resource' | 'host' | 'path' | 'isSecure' | 'absentClass'> {
  readonly entryHost: string | undefined
  readonly backend: Backend
}

/** Lists the routes of the Ingresses and HTTPRoutes that Windlass has rendered. */
export async function entryRoutes(
  scope: NamespaceScope,
  { resources }: Observation,
  signal: AbortSignal,
): Promise<readonly EntryRoute[]> {
  const has = (kind: string) => resources.some(({ id }) => id.startsWith(`${kind}/`))
  const found = await Promise.all([
    has(`${ingressApi}/Ingress`) ? ingressRoutes(scope, signal) : [],
    has(`${gatewayApi}/Gateway`) ? gatewayRoutes(scope, signal) : [],
  ])
  return found.flat().map(({ entryHost, backend, ...route }) => ({
    ...route,
    backends: resources.filter(({ id }) => id === `v1/Service/${backend.name}`).map(({ component }) => component),
    address: entryHost === undefined ? undefined : { host: entryHost, port: route.isSecure ? 443 : 80 },
    isLocal: false,
    resemblesOwnError,
    askReplicas: (request, limited) =>
      askBackend(
        scope,
        { backend, request: { ...request, headers: { host: servedName(route.host), ...request.headers } } },
        limited,
      ),
    issuerError: (limited) => issuerError(scope, route.host, limited),
  }))
}

/** Asks whether the cluster lacks the class of an Ingress or a Gateway. */
export async function lacksClassOf(
  scope: NamespaceScope,
  object: unknown,
  signal: AbortSignal,
): Promise<SafetyAnswer<{ readonly name: string }>> {
  const { ingressClassName, gatewayClassName }: Record<string, string | undefined> = Object(Object(object).spec)
  const name = ingressClassName ?? gatewayClassName
  if (name === undefined) return { state: 'no' }
  if (scope.isWatcher) return { state: 'unknown', reason: 'a watcher has no rights outside its namespace' }
  const path = `/apis/${ingressClassName ? `${ingressApi}/ingressclasses` : `${gatewayApi}/gatewayclasses`}/${name}`
  const found = await readIfAllowed({ connection: scope.connection, path, signal })
  if (found === 'forbidden') return { state: 'unknown', reason: `this account may not read the class ${name}` }
  return found === 'missing' ? { state: 'yes', name } : { state: 'no' }
}

/** Returns the name of a class that is known to be missing, which explains why a route does not answer. */
async function absentClassOf(scope: NamespaceScope, object: unknown, signal: AbortSignal): Promise<string | undefined> {
  const answer = await lacksClassOf(scope, object, signal)
  return answer.state === 'yes' ? answer.name : undefined
}

function listOwn<Kind extends LiveObject>(
  scope: NamespaceScope,
  [api, plural]: readonly [string, string],
  signal: AbortSignal,
) {
  const labelSelector = `${stackSelector(scope)},app.kubernetes.io/managed-by=windlass`
  const path = `/apis/${api}/namespaces/${scope.namespace}/${plural}`
  return listObjects<Kind>({ connection: scope.connection, path, labelSelector, signal })
}

async function ingressRoutes(scope: NamespaceScope, signal: AbortSignal): Promise<readonly FoundRoute[]> {
  const ingresses = await listOwn<Live<IIngress>>(scope, [ingressApi, 'ingresses'], signal)
  const found = ingresses.map(async (ingress) => {
    const { metadata, spec, status } = ingress
    const [address] = status?.loadBalancer?.ingress ?? []
    const entry = {
      resource: `${ingressApi}/Ingress/${metadata.name}`,
      isSecure: Boolean(spec?.tls?.length),
      entryHost: address?.ip ?? address?.hostname,
      absentClass: await absentClassOf(scope, ingress, signal),
    }
    return (spec?.rules ?? []).flatMap(({ host, http }) =>
      (http?.paths ?? []).flatMap(({ path = '/', backend: { service } }) =>
        host && service ? { ...entry, host, path, backend: { name: service.name, port: service.port?.number } } : [],
      ),
    )
  })
  const routes = (await Promise.all(found)).flat()
  // The plain twin of a secure route only redirects.
  return routes.filter(
    ({ isSecure, host, path }) =>
      isSecure || !routes.some((one) => one.isSecure && one.host === host && one.path === path),
  )
}

async function gatewayRoutes(scope: NamespaceScope, signal: AbortSignal): Promise<readonly FoundRoute[]> {
  const [gateways, routes] = await Promise.all([
    listOwn<Gateway>(scope, [gatewayApi, 'gateways'], signal),
    listOwn<HttpRoute>(scope, [gatewayApi, 'httproutes'], signal),
  ])
  const found = routes.map(
    async ({
      metadata,
      spec: {
        parentRefs: [parent],
        hostnames: [host] = [],
        rules,
      },
    }) => {
      const gateway = gateways.find((one) => one.metadata.name === parent?.name)
      const entry = {
        resource: `${gatewayApi}/HTTPRoute/${metadata.name}`,
        isSecure: parent?.sectionName === 'https',
        entryHost: gateway?.status?.addresses?.[0]?.value,
        absentClass: await absentClassOf(scope, gateway, signal),
      }
      // A rule with headers serves only the testers of a new version, and one with a method only the probe of its canary.
      return rules.flatMap(({ matches: [match] = [], backendRefs: [backend] = [] }) =>
        host && backend && !match?.headers && !match?.method
          ? { ...entry, host, path: match?.path?.value ?? '/', backend: serviceOf(backend, parent?.name) }
          : [],
      )
    },
  )
  return (await Promise.all(found)).flat()
}

/**
 * The balancer of Traefik in front of a Service is named after its Gateway, that Service and its port. During a canary, it is named
 * after the Service, the share of the new version and the port.
 */
function serviceOf(backend: Backend, gateway = ''): Backend {
  const [, name, port] =
    /^(.+)-next-\d+-(\d+)$/.exec(backend.name) ?? /^-(.+)-(\d+)$/.exec(backend.name.slice(gateway.length)) ?? []
  return backend.kind === 'TraefikService' && name ? { name, port: Number(port) } : backend
}

/** Traefik, ingress-nginx and Envoy word their own errors like this. */
const ownErrors = [
  /^(401 Unauthorized|404 page not found|no available server|Bad Gateway|Service Unavailable|Gateway Timeout)\s*$/,
  /<center>nginx<\/center>/,
  /^(no healthy upstream|upstream connect error)/,
]

/** Whether an ingress controller words its own errors like this response. */
export function resemblesOwnError({ status, body }: RouteAnswer): boolean {
  // Envoy sends no body for an unknown route, or for one without endpoints.
  if (body === '') return [404, 500, 503].includes(status)
  return [401, 404, 502, 503, 504].includes(status) && ownErrors.some((pattern) => pattern.test(body))
}

/** Asks one ready pod behind a Service. Throws if that cannot be reached. */
async function askBackend(
  scope: NamespaceScope,
  { backend, request }: { readonly backend: Backend; readonly request: CallRequest },
  signal: AbortSignal,
): Promise<readonly CallReply[]> {
  const { connection, namespace } = scope
  const [service, slices] = await Promise.all([
    readObject<Live<IService>>({
      connection,
      path: `/api/v1/namespaces/${namespace}/services/${backend.name}`,
      signal,
    }),
    listObjects<Live<IEndpointSlice>>({
      connection,
      path: `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`,
      labelSelector: `kubernetes.io/service-name=${backend.name}`,
      signal,
    }),
  ])
  const portName = service?.spec?.ports?.find(({ port }) => port === backend.port)?.name
  for (const { endpoints, ports } of slices) {
    const { targetRef: pod, addresses } = endpoints?.find(({ conditions }) => conditions?.ready !== false) ?? {}
    const port = ports?.find(({ name }) => name === portName)?.port
    if (!pod?.name || !pod.uid || !port) continue
    using caller = new PodCaller(scope)
    return [await caller.callPod({ name: pod.name, uid: pod.uid, ip: addresses?.[0], port, request, signal })]
  }
  return []
}

/** This is a Certificate or a Challenge of cert-manager. */
interface Order extends LiveObject {
  readonly spec: { readonly dnsName?: string; readonly dnsNames?: readonly string[] }
  readonly status?: {
    readonly reason?: string
    readonly conditions?: readonly { readonly type: string; readonly status: string; readonly message?: string }[]
  }
}

async function issuerError(scope: NamespaceScope, host: string, signal: AbortSignal): Promise<IssuerError | undefined> {
  const statusOf = async (api: string, plural: string) => {
    const path = `/apis/${api}/namespaces/${scope.namespace}/${plural}`
    const list = await readIfAllowed<LiveObject & { items: readonly Order[] }>({
      connection: scope.connection,
      path,
      signal,
    })
    if (typeof list === 'string') return undefined
    return list.items.find(({ spec }) => spec.dnsName === host || spec.dnsNames?.includes(host))?.status
  }
  const issuing = (await statusOf('cert-manager.io/v1', 'certificates'))?.conditions?.find(
    ({ type }) => type === 'Issuing',
  )
  if (issuing?.message === undefined) return undefined
  if (issuing.status === 'False') return { text: issuing.message, isPending: false }
  return { text: (await statusOf('acme.cert-manager.io/v1', 'challenges'))?.reason ?? issuing.message, isPending: true }
}
