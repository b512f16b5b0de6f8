import type { SafetyAnswer } from '@windlass/interfaces/safety-answer'
import {
  coversPath,
  type IngressRoute,
  type IssuerError,
  type RouteAnswer,
  servedName,
  withoutPrefix,
} from '@windlass/target/ingress-route'
import { isMadeByWindlass } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import { objectBody } from '@windlass/target/resource-body'
import type { IIngress } from 'kubernetes-models/networking.k8s.io/v1'
import { listObjects, readIfAllowed } from '../api/live/collection.ts'
import type { Live, LiveObject } from '../api/live/live-object.ts'
import type { CachedScope } from '../api/live/watch-cache.ts'
import { stackSelector } from '../api/ownership.ts'
import {
  type DeclaredRoute,
  type Gateway,
  type HttpRoute,
  routesOfHttpRoute,
  routesOfIngress,
} from './declared-routes.ts'
import { askBackend, backendState, type CallingScope } from './route-backends.ts'

const ingressApi = 'networking.k8s.io/v1'
const gatewayApi = 'gateway.networking.k8s.io/v1'

interface FoundRoute
  extends DeclaredRoute,
    Pick<IngressRoute, 'resource' | 'absentClass' | 'isAdopted' | 'whyUnseen'> {}

/** Lists the routes of the stack's Ingresses and HTTPRoutes. */
export async function ingressRoutes(
  scope: CallingScope,
  { resources }: Observation,
  signal: AbortSignal,
): Promise<readonly IngressRoute[]> {
  const ofKind = (kind: string) => resources.filter(({ id }) => id.includes(`/${kind}/`))
  const componentsOf = (id: string) => resources.filter((one) => one.id === id).map(({ component }) => component)
  const [ofIngresses, ofGateways] = await Promise.all([
    ofKind('Ingress').length > 0 ? routesOfIngresses(scope, signal) : [],
    ofKind('HTTPRoute').length > 0 ? gatewayRoutes(scope, signal) : [],
  ])
  const found = [...ofIngresses, ...ofGateways]
  const hasIssuer = ({ resource, tlsSecret }: FoundRoute) =>
    found.some((one) => one.namesIssuer && one.tlsSecret === tlsSecret) ||
    ofKind('Certificate').some(({ component }) => componentsOf(resource).includes(component))
  const routes = withoutPlainTwins(found).map((one): IngressRoute => {
    const { backend, tlsSecret, stripsPrefix, namesIssuer: _, ...route } = one
    return {
      ...route,
      backends: componentsOf(`v1/Service/${backend.name}`),
      service: backend.name,
      servicePort: backend.port,
      certificateSecret: hasIssuer(one) ? undefined : tlsSecret,
      mayShareTls: !route.isSecure && found.some(({ host, isSecure }) => isSecure && host === route.host),
      isLocal: false,
      resemblesOwnError,
      askReplicas(request, limited, onSent) {
        const path = stripsPrefix ? withoutPrefix(route.path, request.path) : request.path
        const headers = { host: servedName(route.host), ...request.headers }
        return askBackend(scope, { backend, onSent, request: { ...request, path, headers } }, limited)
      },
      backendState: route.isAdopted ? (limited) => backendState(scope, backend, limited) : undefined,
      issuerError: (limited) => issuerError(scope, route.host, limited),
    }
  })
  return routes.map((route) => ({ ...route, broaderRoute: broaderRouteOf(route, routes) }))
}

function broaderRouteOf(route: IngressRoute, routes: readonly IngressRoute[]): IngressRoute | undefined {
  const [closest] = routes
    .filter(({ host, path }) => host === route.host && coversPath(path, route.path) && !coversPath(route.path, path))
    .toSorted((one, other) => other.path.length - one.path.length)
  return route.isAdopted && closest?.isAdopted && closest.service !== route.service ? closest : undefined
}

/** The plain twin of a secure route usually only redirects. */
function withoutPlainTwins(routes: readonly FoundRoute[]): readonly FoundRoute[] {
  return routes.filter(
    ({ isSecure, host, path }) =>
      isSecure || !routes.some((one) => one.isSecure && one.host === host && one.path === path),
  )
}

/** Asks whether the cluster lacks the class of an Ingress or a Gateway. */
export async function lacksClassOf(
  scope: CachedScope,
  object: unknown,
  signal: AbortSignal,
): Promise<SafetyAnswer<{ readonly name: string }>> {
  const { ingressClassName, gatewayClassName } = objectBody(object).spec ?? {}
  const name = ingressClassName ?? gatewayClassName
  if (name === undefined) return { state: 'no' }
  if (scope.isWatcher) return { state: 'unknown', reason: 'a watcher has no rights outside its namespace' }
  const path = `/apis/${ingressClassName ? `${ingressApi}/ingressclasses` : `${gatewayApi}/gatewayclasses`}/${name}`
  const found = await readIfAllowed({ connection: scope.connection, path, signal })
  if (found === 'forbidden') return { state: 'unknown', reason: `this account may not read the class ${name}` }
  return found === 'missing' ? { state: 'yes', name } : { state: 'no' }
}

/** Returns the name of a class that is known to be missing, which explains why a route does not answer. */
async function absentClassOf(scope: CachedScope, object: unknown, signal: AbortSignal): Promise<string | undefined> {
  const answer = await lacksClassOf(scope, object, signal)
  return answer.state === 'yes' ? answer.name : undefined
}

interface GatewayName {
  readonly name: string
  readonly namespace?: string
}

/** Asks whether the cluster lacks a Gateway. */
export async function lacksGateway(
  scope: CachedScope,
  gateway: GatewayName,
  signal: AbortSignal,
): Promise<SafetyAnswer> {
  const found = await readGateway(scope, gateway, signal)
  if (found === 'forbidden')
    return { state: 'unknown', reason: `this account may not read the Gateway ${gateway.name}` }
  return { state: found === 'missing' ? 'yes' : 'no' }
}

function readGateway(scope: CachedScope, { name, namespace = scope.namespace }: GatewayName, signal: AbortSignal) {
  const path = `/apis/${gatewayApi}/namespaces/${namespace}/gateways/${name}`
  return readIfAllowed<Gateway>({ connection: scope.connection, path, signal })
}

async function listOfStack<Kind extends LiveObject>(
  scope: CachedScope,
  [api, plural]: readonly [string, string],
  signal: AbortSignal,
) {
  const path = `/apis/${api}/namespaces/${scope.namespace}/${plural}`
  const collection = { path, labelSelector: stackSelector(scope), detail: 'whole' } as const
  const watched = scope.cache?.peek<Kind>({ ...collection, ifAllowed: true })
  return watched ?? listObjects<Kind>({ ...collection, connection: scope.connection, signal })
}

async function routesOfIngresses(scope: CachedScope, signal: AbortSignal): Promise<readonly FoundRoute[]> {
  const ingresses = await listOfStack<Live<IIngress>>(scope, [ingressApi, 'ingresses'], signal)
  const found = ingresses.map(async (ingress) => {
    const endpoint = {
      resource: `${ingressApi}/Ingress/${ingress.metadata.name}`,
      isAdopted: !isMadeByWindlass(ingress),
      absentClass: await absentClassOf(scope, ingress, signal),
    }
    return routesOfIngress(ingress).map((route) => ({ ...endpoint, ...route }))
  })
  return (await Promise.all(found)).flat()
}

async function gatewayRoutes(scope: CachedScope, signal: AbortSignal): Promise<readonly FoundRoute[]> {
  const httpRoutes = await listOfStack<HttpRoute>(scope, [gatewayApi, 'httproutes'], signal)
  const found = httpRoutes.map(async (httpRoute) => {
    const [parent] = httpRoute.spec.parentRefs ?? []
    // The parent of a route within a mesh is a Service.
    if (parent?.kind !== 'Gateway') return []
    const gateway = await readGateway(scope, parent, signal)
    const entry = {
      resource: `${gatewayApi}/HTTPRoute/${httpRoute.metadata.name}`,
      isAdopted: !isMadeByWindlass(httpRoute),
      absentClass: await absentClassOf(scope, gateway, signal),
      whyUnseen: gateway === 'forbidden' ? `this account may not read the Gateway ${parent.name}` : undefined,
    }
    const routes = routesOfHttpRoute(httpRoute, typeof gateway === 'string' ? undefined : gateway)
    return routes.map((route) => ({ ...entry, ...route }))
  })
  return (await Promise.all(found)).flat()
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

/** This is a Certificate or a Challenge of cert-manager. */
interface Order extends LiveObject {
  readonly spec: { readonly dnsName?: string; readonly dnsNames?: readonly string[] }
  readonly status?: {
    readonly reason?: string
    readonly conditions?: readonly { readonly type: string; readonly status: string; readonly message?: string }[]
  }
}

async function issuerError(scope: CachedScope, host: string, signal: AbortSignal): Promise<IssuerError | undefined> {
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
