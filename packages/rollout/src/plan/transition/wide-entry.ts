import { canonicalJson, digestOf } from '@windlass/target/canonical-json'
import { reloadsConfig } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'

interface Route {
  readonly match?: unknown
  /** The last handler is the proxy. With several replicas, the first one sets the variables that the proxy dials. */
  readonly handle: { readonly upstreams?: readonly { readonly dial: string }[] }[]
}

/**
 * Returns the running version of Caddy with the desired upstreams added to each route whose service moves to other ports, or
 * `undefined` if none does. Caddy passes over the ports on which nothing listens.
 */
export function wideEntry(
  applied: Resource,
  desired: Resource,
  movedPorts: readonly { readonly from: number; readonly to: number }[],
): Resource | undefined {
  if (!reloadsConfig(applied.body)) return undefined
  const body = structuredClone(applied.body)
  for (const route of proxyRoutes(body)) {
    const next = proxyRoutes(desired.body).find(({ match }) => canonicalJson(match) === canonicalJson(route.match))
    if (!next || !movedPorts.some(({ from, to }) => dials(route, from) && dials(next, to))) continue
    const variables = [route, next].flatMap(({ handle }) => handle.slice(0, -1).slice(0, 1))
    const proxy = {
      ...route.handle.at(-1),
      upstreams: [route, next].flatMap(upstreamsOf),
      // The ports that listen keep changing, so Caddy must not remember a failure, and has to try another one soon.
      health_checks: {},
      load_balancing: { selection_policy: { policy: 'random' }, try_duration: '5s', try_interval: '10ms' },
    }
    route.handle.splice(0, route.handle.length, ...variables, proxy)
  }
  const digest = digestOf(body)
  return digest === digestOf(applied.body) ? undefined : { ...applied, body, digest }
}

function proxyRoutes(body: unknown): readonly Route[] {
  const servers: Record<string, { readonly routes: readonly Route[] }> = Object(body).config?.apps?.http?.servers ?? {}
  return Object.values(servers).flatMap(({ routes }) => routes.filter((route) => upstreamsOf(route).length > 0))
}

function upstreamsOf({ handle }: Route) {
  return handle.at(-1)?.upstreams ?? []
}

/** An upstream is an address, or a variable whose name ends with the port. */
function dials(route: Route, port: number): boolean {
  return upstreamsOf(route).some(({ dial }) => dial.endsWith(`:${port}`) || dial.endsWith(`_${port}}`))
}
