import type { CallReply, CallRequest } from '@windlass/interfaces/caller'
import { jsonIn } from '@windlass/interfaces/json-text'
import { portStride } from '@windlass/interfaces/quantities'
import { upstreamPort } from '@windlass/target/caddy-upstreams'
import {
  type IngressRoute,
  type IssuerError,
  type RouteAnswer,
  servedName,
  withoutPrefix,
} from '@windlass/target/ingress-route'
import { type Home, homeAt } from '../files/home.ts'
import { readLogs } from '../logs/read-logs.ts'
import { loopbackRequest } from '../processes/loopback-request.ts'
import { dialledPort } from '../state/caddy/port-marks.ts'
import { serversOf } from '../state/caddy/written-config.ts'
import { type DesiredSet, readDesiredSets } from '../state/desired-set.ts'
import { swapOrdinal } from '../state/side-by-side.ts'

/* The routes are read from the configuration that Caddy runs with, which every release of Windlass has written in this form. */

const searchedLogLines = 500

/** Lists the routes of the Caddy that serves the ingresses of a home. */
export function caddyRoutes(root: string): readonly IngressRoute[] {
  const home = homeAt(root)
  const sets = readDesiredSets(home)
  return sets.flatMap((set) =>
    Object.entries(serversOf(set)).flatMap(([server, { listen, routes }]) =>
      routes.flatMap(({ match: [match] = [], handle }): IngressRoute[] => {
        const { upstreams, headers } = handle.at(-1) ?? {}
        const [host, path] = [match?.host[0], match?.path[0]?.replace(/\*$/, '')]
        if (upstreams === undefined || host === undefined || path === undefined) return []
        const ports = () => upstreams.map(({ dial }) => dialledPort(home, upstreamPort(dial)))
        const prefix = handle.find((one) => one.strip_path_prefix)?.strip_path_prefix ?? '/'
        const sentHost = headers?.request.set.Host[0] ?? servedName(host)
        return [
          {
            resource: set.id,
            host,
            path,
            isSecure: server === 'secure',
            backends: sets
              .filter((other) =>
                listensOn(
                  other,
                  upstreams.map(({ dial }) => upstreamPort(dial)),
                ),
              )
              .map(({ component }) => component),
            address: addressOf(listen[0]),
            isLocal: true,
            resemblesOwnError,
            askReplicas: (request, signal) =>
              askPorts(
                ports(),
                {
                  ...request,
                  path: withoutPrefix(prefix, request.path),
                  headers: { host: sentHost, ...request.headers },
                },
                signal,
              ),
            issuerError: (signal) => issuerError(home, { component: set.component, host }, signal),
          },
        ]
      }),
    ),
  )
}

/** Caddy's own errors are empty. Since version 2.10, it also marks each answer of an application with `Via`. */
function resemblesOwnError({ status, body, via }: RouteAnswer): boolean {
  return [502, 503, 504].includes(status) && body === '' && via === undefined
}

/** A route names the ports of the first slot, also while its replica runs in the spare one. */
function listensOn(set: DesiredSet, ports: readonly number[]): boolean {
  const offset = swapOrdinal(set, 0) * portStride
  const replicas = offset > 0 ? set.applied : set.replicas
  return replicas.some(({ launch }) => Object.values(launch.ports).some((port) => ports.includes(port - offset)))
}

function addressOf(listen: string): IngressRoute['address'] {
  const colon = listen.lastIndexOf(':')
  const host = listen.slice(0, colon).replaceAll(/[[\]]/g, '')
  return { host: ['', '0.0.0.0', '::'].includes(host) ? '127.0.0.1' : host, port: Number(listen.slice(colon + 1)) }
}

async function askPorts(
  ports: readonly number[],
  request: CallRequest,
  signal: AbortSignal,
): Promise<readonly CallReply[]> {
  const replies = await Promise.allSettled(ports.map((port) => loopbackRequest({ ...request, port, signal })))
  signal.throwIfAborted()
  return replies.flatMap((reply) => (reply.status === 'fulfilled' ? reply.value : []))
}

async function issuerError(
  home: Home,
  { component, host }: { readonly component: string; readonly host: string },
  signal: AbortSignal,
): Promise<IssuerError | undefined> {
  const lines = await Array.fromAsync(readLogs(home, { component, tailLines: searchedLogLines, follow: false, signal }))
  const last = lines
    .map(({ text }): Readonly<Record<string, unknown>> => Object(jsonIn(text)))
    .filter(({ identifier }) => identifier === host)
    // An error before the last success says nothing about the present order.
    .findLast(({ level, error, msg }) => (level === 'error' && error) || msg === 'certificate obtained successfully')
  return typeof last?.['error'] === 'string' ? { text: last['error'], isPending: false } : undefined
}
