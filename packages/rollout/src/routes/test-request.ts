import { mayFail } from '@windlass/errors/may-fail'
import { callOf } from '@windlass/facts/described-request'
import type { CallRequest } from '@windlass/interfaces/caller'
import { withPort } from '@windlass/stack/checked-services'
import { type CheckSetting, checkedWorkloads, checkSettingOf } from '@windlass/stack/checked-workloads'
import type { RequestCheck } from '@windlass/stack/request-check'
import type { CheckedWorkload, ResolvedCheck } from '@windlass/stack/resolved-checks'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { digestOf } from '@windlass/target/canonical-json'
import type { IngressRoute, RouteRequest } from '@windlass/target/ingress-route'
import { coversPath, routeOfUrl, servedName } from '@windlass/target/ingress-route'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { processBody } from '@windlass/target/resource-body'
import { isRouteObject } from '@windlass/target/resource-id'
import type { TargetContext } from '../store/target-context.ts'

/** Describes a test request, without any of its secrets. */
export interface TestSubject {
  /** Identifies the request across releases: its URL, with a digest if it is a check. */
  readonly id: string
  /** Identifies a user's check, whether it is sent through a route or directly to a replica. */
  readonly checkId?: string | undefined
  /** Its name in messages: a URL, or `/items of api` if it goes directly to replicas. */
  readonly name: string
  /** The ingress component, or the checked component if there is no route. */
  readonly component: string
  readonly backends: readonly string[]
  readonly route?: IngressRoute | undefined
  readonly check?: ResolvedCheck | undefined
  readonly checkSetting?: CheckSetting | undefined
  /** Whether it is the default request of a route that also has checks. Its errors then count only if it used to work. */
  readonly isBesideCheck?: boolean
  /** The port of the probe, if it is the default request of a service without a route. Only a new fault status fails that. */
  readonly probePort?: string
  /** Whether it is the default request of a route to a node. */
  readonly isJsonRpc?: boolean
  /** Whether it is the default request of a route to the WebSocket port of a node. */
  readonly isHandshake?: boolean
  /** Finds the route of the stack to which a redirect leads. */
  readonly routeTo?: ((url: URL) => IngressRoute | undefined) | undefined
  /** Whether a URL belongs to another route than that of the request, be it tested or not. */
  readonly isOfOtherRoute?: (url: URL) => boolean
}

/** A request that Windlass sends as a client: a check, or the default request of a route or a service. */
export interface TestRequest extends TestSubject {
  readonly request: RouteRequest | { readonly whySkipped: string }
}

export type DirectRequest = TestSubject & { readonly request: RouteRequest }
export type RoutedRequest = DirectRequest & { readonly route: IngressRoute }

/** The key of a handshake only keeps caches from answering, and the connection ends with the response. */
const handshakeHeaders = {
  connection: 'Upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': Buffer.from('windlass-request').toString('base64'),
}

/** Returns the checks in the description of a release. A watcher's summary has them instead of the components. */
export function checksIn(description: Stack | undefined): readonly CheckedWorkload[] {
  return description?.checkedWorkloads ?? checkedWorkloads(componentsIn(description))
}

/** Whether a release has an ingress or a check. If it has neither, callers can skip observing the target. */
export function hasTestRequests(rendered: Rendered, description: Stack | undefined): boolean {
  return hasIngress(rendered) || checksIn(description).length > 0
}

export function hasIngress({ resources }: Rendered): boolean {
  return resources.some(({ id, body }) => isRouteObject(id) || processBody(body).program === 'caddy')
}

/** Lists the default requests that the services with a `healthPath` get as long as no route leads to them. */
export function serviceRequests(description: Stack | undefined): readonly DirectRequest[] {
  return Object.entries(componentsIn(description)).flatMap(([component, settings]): DirectRequest | [] => {
    if (settings.kind !== 'service' || settings.healthPath === undefined || settings.checks === false) return []
    const probePort = settings.probes?.ready?.port ?? Object.keys(settings.ports ?? {})[0]
    if (probePort === undefined) return []
    const name = `/ of ${component}`
    const request = { method: 'GET', path: '/', headers: { 'user-agent': 'windlass' } } as const
    return { id: name, name, component, backends: [component], probePort, request }
  })
}

/**
 * Lists the test requests for the routes that run now, and for the checks of a description. Those requests `ofServices` that no
 * route or check replaces come first, because a fault of an inner service explains the failures of its callers.
 */
export async function listTestRequests(
  context: TargetContext,
  observation: Observation,
  description: Stack | undefined,
  ofServices: readonly DirectRequest[] = [],
): Promise<readonly TestRequest[]> {
  const workloads = checksIn(description)
  const routes = (await context.target.routes?.ingressRoutes(observation, context.signal)) ?? []
  const ownerOf = ({ resource }: IngressRoute) => observation.resources.find(({ id }) => id === resource)?.component
  const isOff = (route: IngressRoute) =>
    workloads.some(
      ({ name, checks, uncheckedServices }) =>
        (checks === false && [ownerOf(route), ...route.backends].includes(name)) ||
        uncheckedServices?.some((service) => service === route.service),
    )
  const routeTo = (url: URL) => {
    const route = routeOfUrl(routes, url)
    return route && !isOff(route) ? route : undefined
  }
  const routed = routes.flatMap((route) => {
    const { backends, service } = route
    const component = ownerOf(route)
    if (component === undefined || isOff(route)) return []
    const checkSetting = checkSettingOf(componentsIn(description), backends[0] ?? component, service)
    const isOfOtherRoute = (url: URL) => !isSameRoute(routeOfUrl(routes, url) ?? route, route)
    return { component, backends, route, routeTo, isOfOtherRoute, checkSetting }
  })

  const checked: TestRequest[] = []
  for (const { name: workload, checks } of workloads)
    for (const check of checks || []) {
      const request = await requestOf(context, check.request)
      const { get, post = '/', rpc } = check.request
      const path = rpc === undefined ? (get ?? post) : `/ (${rpc})`
      const ways = routed
        .filter(({ route }) => leadsTo(check, route, routes))
        .map((one) => ({ ...one, name: urlOf(one.route, path) }))
      const direct = {
        name: `${rpc ?? path} of ${check.services?.[0]?.name ?? workload}`,
        component: workload,
        backends: [workload],
      }
      // The path of a secret's file differs between checkouts.
      const digest = digestOf({ ...check.request, headers: plainHeaders(check.request) }).slice(0, 8)
      const checkId = check.isBuiltIn ? undefined : `${direct.name} #${digest}`
      for (const way of ways.length > 0 ? ways : [direct])
        checked.push({ ...way, id: `${withoutPort(way.name)} #${digest}`, checkId, check, request })
    }
  const defaults = routed.flatMap((one) => {
    const checks = checked.filter(({ route, request }) => route === one.route && !('whySkipped' in request))
    const test = { ...one, ...defaultRequestOf(one.route, workloads), isBesideCheck: checks.length > 0 }
    const isReplaced = checks.some(({ name, check }) => name === test.name || check?.isBuiltIn || check?.request.rpc)
    return isReplaced ? [] : test
  })
  const unrouted = ofServices.filter(
    ({ name, component }) =>
      !routed.some(({ backends }) => backends.includes(component)) && !checked.some((one) => one.name === name),
  )
  return [...unrouted, ...checked, ...defaults]
}

function defaultRequestOf(
  route: IngressRoute,
  workloads: readonly CheckedWorkload[],
): Pick<TestRequest, 'id' | 'name' | 'request' | 'isJsonRpc' | 'isHandshake'> {
  const { path } = route
  const url = urlOf(route, path)
  if (workloads.some(({ socketRoutes }) => socketRoutes?.some((one) => isSameRoute(one, route)))) {
    const request = { method: 'GET', path, headers: handshakeHeaders } as const
    return { id: `${withoutPort(url)} WebSocket`, name: url, request, isHandshake: true }
  }
  const ofNode = workloads.flatMap(({ nodeRoutes = [] }) => nodeRoutes).find((one) => isSameRoute(one, route))
  if (ofNode === undefined) return { id: withoutPort(url), name: url, request: { method: 'GET', path } }
  const request = { ...callOf({ rpc: ofNode.method }), path, isRepeatable: false, needsBody: true }
  return { id: `${withoutPort(url)} ${ofNode.method}`, name: url, request, isJsonRpc: true }
}

/** Whether the ingress would send a check's request through this route, and the route leads to the checked workload. */
function leadsTo(
  { request, routes, services }: ResolvedCheck,
  route: IngressRoute,
  all: readonly IngressRoute[],
): boolean {
  if (services === undefined) return routes.some((one) => isSameRoute(one, route))
  const [path = '/'] = (request.get ?? request.post ?? '/').split('?')
  const covering = all.filter((one) => one.host === route.host && coversPath(one.path, path))
  const isClosest = covering.includes(route) && covering.every((one) => one.path.length <= route.path.length)
  return isClosest && withPort(services, route.servicePort).some(({ name }) => name === route.service)
}

/** Returns a URL for messages. Only `localhost` gets the ingress's port, because a public name may be forwarded from another one. */
export function urlOf({ isSecure, host, address }: IngressRoute, path: string): string {
  const showsPort = /(^|\.)localhost$/.test(host) && address !== undefined && address.port !== (isSecure ? 443 : 80)
  return `${isSecure ? 'https' : 'http'}://${host}${showsPort ? `:${address.port}` : ''}${path}`
}

/** Returns the URL of a request as a browser would see it. */
export function requestedUrl({ route, request }: DirectRequest): URL | null {
  return URL.parse(`${route?.isSecure ? 'https' : 'http'}://${servedName(route?.host ?? 'localhost')}${request.path}`)
}

/** Removes the port from the name of a request. The result identifies the request across releases, also if the ingress moves. */
export function withoutPort(name: string): string {
  return name.replace(/^(https?:\/\/[^/:]+):\d+/, '$1')
}

export function isSameRoute(one: ResolvedCheck['routes'][number], other: IngressRoute): boolean {
  return one.host === other.host && one.path.replace(/\/$/, '') === other.path.replace(/\/$/, '')
}

function plainHeaders({ headers = {} }: RequestCheck): readonly string[] {
  return Object.entries(headers)
    .map(([name, value]) => (typeof value === 'string' ? `${name}: ${value}` : name))
    .toSorted()
}

async function requestOf({ target }: TargetContext, check: RequestCheck): Promise<TestRequest['request']> {
  const { port: _, body, expect, ...described } = check
  const call: CallRequest =
    body === undefined ? callOf(described) : { ...callOf(described), body, headers: { 'content-type': 'text/plain' } }
  const headers = { ...call.headers }
  let holdsSecret = false
  for (const [name, value] of Object.entries(check.headers ?? {})) {
    if (typeof value === 'string') {
      headers[name.toLowerCase()] = value
      continue
    }
    const secret = await target.readSecret?.(value).catch(mayFail())
    const text = `${value.prefix ?? ''}${secret}`
    if (secret === undefined || /[^ -~]/.test(text)) {
      const source =
        value.from === 'env'
          ? `the variable ${value.variable}`
          : value.from === 'file'
            ? `the file ${value.path}`
            : name
      return { whySkipped: `${source} is missing, or is not one line of text` }
    }
    headers[name.toLowerCase()] = text
    holdsSecret = true
  }
  const needsBody = (expect?.text ?? expect?.field ?? check.rpc) !== undefined
  return { ...call, headers, isRepeatable: false, holdsSecret, needsBody }
}

/** Returns the Service that a request goes to in a cluster. */
export function serviceOf({ route, check }: TestSubject): string | undefined {
  return route?.service ?? check?.services?.[0]?.name
}
