import { streamStatusPath } from '@windlass/interfaces/stream-status'
import type { Component, ComponentOf } from '../component.ts'
import { nameFrom } from '../components/name.ts'
import type { RequestCheck } from '../components/settings/request-check.ts'

type Components = Readonly<Record<string, Component>>
type Route = ComponentOf<'ingress'>['routes'][number]

/** A check with the ways to its workload. */
export interface ResolvedCheck {
  readonly request: RequestCheck
  /** The name of the port for a direct request. A compose service may leave it open. */
  readonly port: string | undefined
  /** The routes through which the request reaches the workload. */
  readonly routes: readonly { readonly host: string; readonly path: string }[]
  readonly isBuiltIn: boolean
}

export interface CheckedWorkload {
  readonly name: string
  /** `false` switches off all test requests to the workload. */
  readonly checks: readonly ResolvedCheck[] | false
}

/** Lists the workloads that have the setting `checks` or a built-in check. It accepts the components of any stored release. */
export function checkedWorkloads(components: Components): readonly CheckedWorkload[] {
  return Object.entries(components).flatMap(([name, component]): readonly CheckedWorkload[] => {
    const resolve = (workload: string, request: RequestCheck, isBuiltIn = false): ResolvedCheck => {
      const leadsThere = (route: Route) =>
        route.component === name && routedWorkload(route) === workload && route.port === (request.port ?? route.port)
      const routes = matchingRoutes(components, request).filter(leadsThere)
      const port = request.port ?? routes[0]?.port ?? mainPortOf(component)
      return {
        request,
        port: typeof port === 'number' ? `port-${port}` : port,
        routes: routes.map(({ host, path }) => ({ host, path })),
        isBuiltIn,
      }
    }
    if (component.kind === 'detector' && component.role !== 'consumer' && component.checks === undefined)
      return [{ name, checks: [resolve(name, detectorCheck(component), true)] }]
    return declaredChecks(name, component).map(([workload, checks]) => ({
      name: workload,
      checks: checks !== false && checks.map((request) => resolve(workload, request)),
    }))
  })
}

/** Lists the sources of the secrets in the headers of a component's checks. */
export function checkSecretsOf(component: Component) {
  return declaredChecks('', component)
    .flatMap(([, checks]) => checks || [])
    .flatMap(({ headers = {} }) => Object.values(headers))
    .filter((value) => typeof value === 'object')
}

/** Returns the name of the workload that a route leads to. */
export function routedWorkload({ component, service }: Route): string {
  return service === undefined ? component : nameFrom(service)
}

function declaredChecks(name: string, component: Component): readonly [string, readonly RequestCheck[] | false][] {
  if (!('checks' in component) || component.checks === undefined) return []
  if (component.kind !== 'compose') return [[name, component.checks]]
  return Object.entries(component.checks).map(([service, checks]) => [nameFrom(service), checks])
}

/** A detector with keys lists nothing without one, but its status counts the anomalies in the same store. */
function detectorCheck({ apiKeys = [] }: ComponentOf<'detector'>): RequestCheck {
  return apiKeys.length === 0
    ? { get: '/api/v1/anomalies?limit=1' }
    : { get: streamStatusPath, expect: { field: 'anomalies' } }
}

function mainPortOf(component: Component): string | undefined {
  if (component.kind === 'chain') return 'rpc'
  if (component.kind === 'detector') return 'api'
  return 'ports' in component ? Object.keys(component.ports)[0] : undefined
}

/** Returns, for each host, the route with the longest path that matches a request. */
function matchingRoutes(components: Components, { get, post }: RequestCheck) {
  const [requested] = (get ?? post ?? '/').split('?')
  const matching = Object.values(components)
    .flatMap((entry) => (entry.kind === 'ingress' ? entry.routes.map((route) => ({ ...route, host: entry.host })) : []))
    .filter(({ path }) => `${requested}/`.startsWith(path.replace(/\/?$/, '/')))
    .toSorted((a, b) => a.path.length - b.path.length)
  return [...new Map(matching.map((route) => [route.host, route])).values()]
}
