import { mixedMark, unreadyMark } from '@windlass/interfaces/unready-mark'
import { withdrawalFile } from '@windlass/interfaces/watcher-config'
import type { ComponentOf } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import { localPort } from '@windlass/stack/replicas'
import type { Stack } from '@windlass/stack/stack'
import {
  caddyData,
  markDirectory,
  substitutedUpstreams,
  upstreamPort,
  upstreamVariable,
} from '@windlass/target/caddy-upstreams'
import { portsOf } from '../object/ports.ts'
import { watcherOf } from '../object/with-watcher.ts'
import { routedReplicas } from './compose.ts'
import { loopback } from './process-set.ts'

/** The replicas behind a route. */
interface Upstreams {
  readonly names: readonly string[]
  readonly addresses: readonly string[]
  /** The directory in which a file keeps requests from a replica, and the name of that file for each address. */
  readonly root: string
  readonly marks: readonly string[]
  /** Whether they are nodes of another program. The clients of Ethereum answer only under the names of their own machine. */
  readonly isClient: boolean
}

/** The supervisor marks the replicas that are not ready. The watcher marks the nodes of a chain, because it also sees forks. */
export function upstreamsOf(
  route: ComponentOf<'ingress'>['routes'][number],
  components: Stack['components'],
): Upstreams {
  const { component: name } = route
  const { replicas, isClient } = replicasOf(route, components)
  const addresses = replicas.map(({ port }) => `${loopback}:${port}`)
  const names = replicas.map((one) => one.name)
  const [watcher = '', service] = Object.entries(components).find(([, one]) => watcherOf(one)) ?? []
  if (!service || watcherOf(service)?.described[name]?.kind !== 'chain')
    return { names, addresses, isClient, root: markDirectory, marks: names.map(unreadyMark) }
  const root = `${caddyData}/../${originalNameOf({ components }, watcher)}-0`
  return { names, addresses, isClient, root, marks: replicas.map((_, ordinal) => withdrawalFile(name, ordinal)) }
}

function replicasOf(
  route: ComponentOf<'ingress'>['routes'][number],
  components: Stack['components'],
): ReturnType<typeof routedReplicas> {
  const component = components[route.component]
  if (component === undefined) return { replicas: [], isClient: false }
  if (component.kind === 'compose') return routedReplicas(component, route)
  const port = portsOf(component).find(({ name }) => name === route.port)?.port ?? 0
  const replicas = Array.from({ length: 'replicas' in component ? component.replicas : 1 }, (_, ordinal) => ({
    name: `${originalNameOf({ components }, route.component)}-${ordinal}`,
    port: localPort(port, ordinal),
  }))
  return { replicas, isClient: component.kind === 'chain' && component.client !== 'windlass' }
}

/** Returns upstreams that pass over the marked replicas. */
export function judgedUpstreams({ addresses, root, marks }: Upstreams): ReturnType<typeof substitutedUpstreams> {
  return substitutedUpstreams(addresses, (_, ordinal) => ({ not: [{ file: { root, try_files: [marks[ordinal]] } }] }))
}

/**
 * Returns a handler that keeps each client on one replica while the replicas run different versions, because a page needs the scripts
 * of its own version. A cookie names the replica, and the client's address chooses it if there is none. It follows the handlers of
 * {@link judgedUpstreams}, and passes every request on at other times.
 */
export function oneVersionHandler({ names: [first = ''], addresses, root, marks }: Upstreams, proxy: object): object {
  const cookie = `windlass-${first}`
  const chosen = addresses.map((address, ordinal) => ({
    match: [
      {
        header: { Cookie: [`*${cookie}=${upstreamPort(address)}*`] },
        not: [{ file: { root, try_files: [marks[ordinal]] } }],
      },
    ],
    handle: [{ handler: 'vars', ...Object.fromEntries(addresses.map((one) => [upstreamVariable(one), address])) }],
  }))
  const setCookie = `${cookie}={http.reverse_proxy.upstream.port}; Path=/; Max-Age=300; HttpOnly; SameSite=Lax`
  const pinning = {
    ...proxy,
    health_checks: undefined,
    load_balancing: { selection_policy: { policy: 'ip_hash' }, try_duration: '5s' },
    headers: { response: { add: { 'Set-Cookie': [setCookie] } } },
  }
  const handle = [{ handler: 'subroute', routes: [...chosen, { handle: [pinning] }] }]
  return { handler: 'subroute', routes: [{ match: [{ file: { root, try_files: [mixedMark(first)] } }], handle }] }
}
