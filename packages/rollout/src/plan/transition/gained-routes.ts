import { canonicalJson, digestOf } from '@windlass/target/canonical-json'
import { reloadsConfig } from '@windlass/target/process-set'
import type { Rendered, Resource } from '@windlass/target/resource'
import { objectBody, processBody } from '@windlass/target/resource-body'
import { objectId } from '@windlass/target/resource-id'
import { type CaddyRoute, routeListsOf, upstreamPortsOf } from './caddy-config.ts'

/** The routes of one kind of ingress. */
interface RouteForm<Route> {
  /** Returns the lists of routes in a body, which the caller may change. */
  listsOf(body: unknown): readonly Route[][]
  /** Returns what a route matches. A longer text takes precedence. */
  matchOf(route: Route): string
  /** Returns the ports or the Services that it leads to. */
  targetsOf(route: Route): readonly unknown[]
  offers(resource: Resource, target: unknown): boolean
}

const caddyForm: RouteForm<CaddyRoute> = {
  listsOf: routeListsOf,
  matchOf: ({ match: [match] = [] }) => (match ? `${match.host}${match.path.at(-1)}` : ''),
  targetsOf: upstreamPortsOf,
  offers: ({ body }, port) => Object.values(processBody(body).replicas?.[0]?.ports ?? {}).includes(Number(port)),
}

/** A path of an Ingress, a rule of an HTTPRoute, or a route of an IngressRoute. */
interface ClusterRoute {
  readonly path?: string
  readonly matches?: object
  readonly match?: string
  readonly backend?: { readonly service: { readonly name: string } }
  readonly backendRefs?: readonly { readonly name: string }[]
  readonly services?: readonly { readonly name: string }[]
}

const clusterForm: RouteForm<ClusterRoute> = {
  listsOf(body) {
    const { rules, routes } = objectBody(body).spec ?? {}
    return [rules?.[0]?.http?.paths ?? rules ?? routes ?? []]
  },
  matchOf: ({ path, matches, match }) => canonicalJson(path ?? matches ?? match ?? ''),
  targetsOf: ({ backend, backendRefs, services }) =>
    (backend ? [backend.service] : (backendRefs ?? services ?? [])).map(({ name }) => name),
  offers: ({ id }, name) => id === objectId('Service', String(name)),
}

/**
 * Returns the running version of an ingress together with the desired routes that are new or lead elsewhere, and the components behind
 * those. Returns `undefined` if there are none.
 */
export function withGainedRoutes(
  running: Resource,
  desired: Resource,
  { resources }: Rendered,
): { readonly version: Resource; readonly backends: readonly string[] } | undefined {
  const form = formOf(running)
  const body = structuredClone(running.body)
  const backends = form.listsOf(body).flatMap((list, index) => {
    const next = form.listsOf(desired.body)[index] ?? []
    const gained = next.flatMap((route) => {
      const [match, targets] = [form.matchOf(route), form.targetsOf(route)]
      const isServed = list.some((one) => form.matchOf(one) === match && form.targetsOf(one).includes(targets[0]))
      const backend = isServed ? undefined : resources.find((one) => form.offers(one, targets[0]))
      return backend ? { match, component: backend.component } : []
    })
    const isGained = (route: object) => gained.some(({ match }) => match === form.matchOf(route))
    const both = [...list.filter((route) => !isGained(route)), ...next.filter(isGained)]
    list.splice(0, list.length, ...both.toSorted((a, b) => form.matchOf(b).length - form.matchOf(a).length))
    return gained.map(({ component }) => component)
  })
  return backends.length === 0 ? undefined : { version: { ...running, body, digest: digestOf(body) }, backends }
}

/** Whether two versions of an ingress differ in nothing but their routes. */
export function haveSameSettings(running: Resource, desired: Resource): boolean {
  const settingsOf = (resource: Resource) => {
    const body = structuredClone(resource.body)
    for (const list of formOf(running).listsOf(body)) list.length = 0
    return canonicalJson(body)
  }
  return settingsOf(running) === settingsOf(desired)
}

function formOf({ body }: Resource): RouteForm<object> {
  return reloadsConfig(body) ? caddyForm : clusterForm
}
