import { canonicalJson, digestOf } from '@windlass/target/canonical-json'
import { reloadsConfig } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { proxyRoutes, upstreamPortsOf, upstreamsOf } from './caddy-config.ts'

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
    if (
      !next ||
      !movedPorts.some(({ from, to }) => upstreamPortsOf(route).includes(from) && upstreamPortsOf(next).includes(to))
    )
      continue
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
