import { readyMark } from '@windlass/interfaces/unready-mark'
import { markDirectory, substitutedUpstreams, upstreamPort } from '@windlass/target/caddy-upstreams'
import { canonicalJson, digestOf } from '@windlass/target/canonical-json'
import { processSetSchema, reloadsConfig } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { appliedVersion, changesSinceApplied, type PlanContext } from '../plan-context.ts'
import { isScaling } from '../resource/service-turns.ts'
import { proxyRoutes, upstreamPortsOf } from './caddy-config.ts'

/** A port of one version of a replica, and the file that exists while that version is ready. */
interface Listener {
  readonly ordinal: number
  readonly port: number
  readonly mark: string
}

/** Where a service listens in its running and in its desired version. */
interface Service extends Readonly<Record<'before' | 'after', readonly Listener[]>> {
  readonly resource: Resource
}

/** The ports to which a route leads in the running and in the desired version of Caddy. */
type RoutedPorts = Readonly<Record<'before' | 'after', readonly number[]>>

/**
 * Returns the running version of Caddy with the desired upstreams added to each route whose service moves to other ports, or gains
 * replicas while its only one is replaced. Returns `undefined` if there is no such route.
 *
 * It dials only the ports of ready replicas, because Caddy 2.6 loses the body of a request that it retries.
 */
export function wideIngress(context: PlanContext, applied: Resource, desired: Resource): Resource | undefined {
  if (!reloadsConfig(applied.body)) return undefined
  const services = context.rendered.resources.map((resource) => ({
    resource,
    before: listenersOf(appliedVersion(context, resource.id)),
    after: listenersOf(resource),
  }))
  const body = structuredClone(applied.body)
  for (const route of proxyRoutes(body)) {
    const next = proxyRoutes(desired.body).find(({ match }) => canonicalJson(match) === canonicalJson(route.match))
    const ports = { before: upstreamPortsOf(route), after: next ? upstreamPortsOf(next) : [] }
    const service = services.find((one) => movesToOtherPorts(one, ports) || growsWhileReplaced(context, one, ports))
    if (service !== undefined) widen(route, service, ports)
  }
  const digest = digestOf(body)
  return digest === digestOf(applied.body) ? undefined : { ...applied, body, digest }
}

function movesToOtherPorts({ before, after }: Service, ports: RoutedPorts): boolean {
  return hasOwnPort(before, after, ports.before) && hasOwnPort(after, before, ports.after)
}

/** Whether a service gains replicas in the release that replaces its only one. */
function growsWhileReplaced(context: PlanContext, { resource, before }: Service, ports: RoutedPorts): boolean {
  const gainsReplicas = ports.before.length === 1 && ports.after.length > 1
  const isRouted = before.some(({ port }) => ports.before.includes(port) && ports.after.includes(port))
  return gainsReplicas && isRouted && !changesSinceApplied(context, resource).every(isScaling)
}

/** Changes a route in place, so that it sends requests to whichever replica of either version is ready. */
function widen(route: ReturnType<typeof proxyRoutes>[number], service: Service, ports: RoutedPorts): void {
  const listeners = [...service.before, ...service.after]
  const addresses = [...new Set([...ports.before, ...ports.after])].map((port) => `127.0.0.1:${port}`)
  const { handlers, dials } = substitutedUpstreams(addresses, (address) => {
    const marks = listeners.filter(({ port }) => port === upstreamPort(address)).map(({ mark }) => mark)
    return { file: { root: markDirectory, try_files: marks } }
  })
  const proxy = {
    ...route.handle.at(-1),
    upstreams: dials.map((dial) => ({ dial })),
    // While no replica is ready, Caddy must not remember a failure, and has to try another port soon.
    health_checks: {},
    load_balancing: { selection_policy: { policy: 'random' }, try_duration: '5s', try_interval: '10ms' },
  }
  route.handle.splice(0, route.handle.length, ...handlers, proxy)
}

function listenersOf(resource: Resource | undefined): readonly Listener[] {
  if (resource === undefined) return []
  const replicas = processSetSchema.safeParse(resource.body).data?.replicas ?? []
  return replicas.flatMap(({ name, ports }, ordinal) =>
    Object.values(ports).map((port) => ({ ordinal, port, mark: readyMark(name, resource.digest) })),
  )
}

/** Whether the first replica has one of the routed ports in this version, but not in the other one. */
function hasOwnPort(version: readonly Listener[], other: readonly Listener[], routed: readonly number[]): boolean {
  const has = (listeners: readonly Listener[], port: number) =>
    listeners.some((one) => one.ordinal === 0 && one.port === port)
  return routed.some((port) => has(version, port) && !has(other, port))
}
