import { upstreamPort } from '@windlass/target/caddy-upstreams'
import { processBody } from '@windlass/target/resource-body'

/** A route in the configuration that Windlass renders for Caddy. */
export interface CaddyRoute {
  readonly match?: readonly { readonly host: readonly string[]; readonly path: readonly string[] }[]
  /** The last handler is the proxy. With several replicas, the first one sets the variables that the proxy dials. */
  readonly handle: { readonly upstreams?: readonly { readonly dial: string }[] }[]
}

interface CaddyConfig {
  readonly apps?: {
    readonly http?: { readonly servers?: Partial<Record<'plain' | 'secure', { readonly routes: CaddyRoute[] }>> }
  }
}

const configOf = (body: unknown): CaddyConfig => processBody(body).config ?? {}

/** Returns the routes of each server in the body of a Caddy. */
export function routeListsOf(body: unknown): readonly CaddyRoute[][] {
  const { plain, secure } = configOf(body).apps?.http?.servers ?? {}
  return [plain?.routes ?? [], secure?.routes ?? []]
}

export function proxyRoutes(body: unknown): readonly CaddyRoute[] {
  return routeListsOf(body).flatMap((routes) => routes.filter((route) => upstreamPortsOf(route).length > 0))
}

export function upstreamPortsOf({ handle }: CaddyRoute): readonly number[] {
  return (handle.at(-1)?.upstreams ?? []).map(({ dial }) => upstreamPort(dial))
}

/** Reduces the servers of a Caddy to what a reader of a plan needs: the ports behind each host and path. */
export function withPlainRoutes(body: unknown): unknown {
  const config = configOf(body)
  if (processBody(body).program !== 'caddy' || proxyRoutes(body).length === 0) return body
  const routes = proxyRoutes(body).map((route) => {
    const [match] = route.match ?? []
    return [`${match?.host}${match?.path.at(-1)}`, `port ${upstreamPortsOf(route).join(', ')}`]
  })
  const http = { ...config.apps?.http, servers: Object.fromEntries(routes) }
  return { ...processBody(body), config: { ...config, apps: { ...config.apps, http } } }
}
