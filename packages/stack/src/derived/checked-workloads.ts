import { streamStatusPath } from '@windlass/interfaces/stream-status'
import type { Component, ComponentOf } from '../component.ts'
import { nameFrom } from '../components/name.ts'
import type { RequestCheck } from '../components/settings/request-check.ts'
import type { CheckedWorkload, ResolvedCheck } from '../resolved-checks.ts'
import { type Adopted, servicesNamed, withPort } from './checked-services.ts'
import { nodeRoutesOf, socketRoutesOf } from './node-routes.ts'

type Components = Readonly<Record<string, Component>>
type Route = ComponentOf<'ingress'>['routes'][number]

/** Lists the workloads that have the setting `checks` or a built-in request. It accepts the components of any stored release. */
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
    if ((component.kind === 'chart' || component.kind === 'manifests') && component.checks)
      return [adoptedChecks(name, component)]
    const nodeRoutes = unlessEmpty(nodeRoutesOf(components, name))
    const socketRoutes = unlessEmpty(socketRoutesOf(components, name))
    const declared = declaredChecks(name, component)
    if (declared.length === 0 && (nodeRoutes || socketRoutes)) return [{ name, checks: [], nodeRoutes, socketRoutes }]
    return declared.map(([workload, checks]) => ({
      name: workload,
      nodeRoutes,
      socketRoutes,
      checks: checks !== false && checks.map((request) => resolve(workload, request)),
    }))
  })
}

function unlessEmpty<Item>(items: readonly Item[]): readonly Item[] | undefined {
  return items.length > 0 ? items : undefined
}

function adoptedChecks(name: string, component: Adopted): CheckedWorkload {
  const declared = Object.entries(component.checks || {}).map(([key, checks]) => ({
    services: servicesNamed(component, key),
    checks,
  }))
  return {
    name,
    uncheckedServices: declared.flatMap(({ services, checks }) => (checks ? [] : services.map((one) => one.name))),
    checks: declared.flatMap(({ services, checks }) =>
      (checks || []).map((request) => ({
        request,
        port: undefined,
        routes: [],
        services: withPort(services, request.port),
        isBuiltIn: false,
      })),
    ),
  }
}

/** Says where the stack file takes a check: in which component, and under which key if that has several services. */
export interface CheckSetting {
  readonly owner: string
  readonly key?: string | undefined
}

/** Finds the place for a check of a routed workload. `service` is its Service in a cluster. */
export function checkSettingOf(components: Components, workload: string, service: string | undefined): CheckSetting {
  const { kind } = components[workload] ?? {}
  if (kind === 'chart' || kind === 'manifests') return { owner: workload, key: service }
  const route = Object.values(components)
    .flatMap((one) => (one.kind === 'ingress' ? one.routes : []))
    .find((one) => routedWorkload(one) === workload)
  return { owner: route?.component ?? workload, key: route?.service }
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
  if (component.checks === false || Array.isArray(component.checks)) return [[name, component.checks]]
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
    .flatMap((one) => (one.kind === 'ingress' ? one.routes.map((route) => ({ ...route, host: one.host })) : []))
    .filter(({ path }) => `${requested}/`.startsWith(path.replace(/\/?$/, '/')))
    .toSorted((a, b) => a.path.length - b.path.length)
  return [...new Map(matching.map((route) => [route.host, route])).values()]
}
