import { isDeepStrictEqual } from 'node:util'
import { jsonIn } from '@windlass/interfaces/json-text'
import { configFileVariable } from '@windlass/interfaces/process-environment'
import { z } from 'zod'
import { readFileIfPresent } from '../../files/atomic-file.ts'
import type { DesiredSet } from '../desired-set.ts'
import { type CaddyRoute, caddyRouteSchema } from './caddy-route.ts'
import { logging, withLogLabel, withoutLogLabel } from './response-log.ts'
import { withoutUpstreamGate, withUpstreamGate } from './upstream-gate.ts'

/* The response log and the gates of upstreams are added when Caddy's configuration is written. So they are in no digest, and restart nothing. */

const serverSchema = z.looseObject({ listen: z.tuple([z.string()]), routes: z.array(caddyRouteSchema) })
const configSchema = z.looseObject({
  apps: z.looseObject({ http: z.looseObject({ servers: z.record(z.string(), serverSchema) }) }),
})

type Server = z.infer<typeof serverSchema>

/** Returns the configuration of a Caddy that serves ingresses as it is written. */
export function withAdditions(config: unknown): unknown {
  const { data } = configSchema.safeParse(config)
  if (data === undefined || 'logging' in data) return config
  const extend = (server: Server) => ({
    ...server,
    logs: {},
    routes: server.routes.map(withUpstreamGate).map(withLogLabel),
  })
  return mapServers({ ...data, logging }, extend)
}

/** Returns a written configuration as its release has it. */
export function withoutAdditions(config: unknown): unknown {
  const { data } = configSchema.safeParse(config)
  if (data === undefined || !isDeepStrictEqual(data['logging'], logging)) return config
  const { logging: _, ...rest } = data
  return mapServers(rest, ({ logs: __, ...server }) => ({
    ...server,
    routes: server.routes.map(withoutLogLabel).map(withoutUpstreamGate),
  }))
}

function mapServers(config: z.infer<typeof configSchema>, change: (server: Server) => Server): unknown {
  const { apps } = config
  const servers = Object.entries(apps.http.servers).map(([name, server]) => [name, change(server)])
  return { ...config, apps: { ...apps, http: { ...apps.http, servers: Object.fromEntries(servers) } } }
}

export function readWrittenConfig(
  set: DesiredSet | undefined,
): { readonly path: string; readonly config: unknown } | undefined {
  const launch = set?.replicas[0]?.launch
  const path = launch?.entry === 'caddy' ? launch.environment[configFileVariable] : undefined
  const config = path && jsonIn(readFileIfPresent(path) ?? '')
  return path && config ? { path, config } : undefined
}

/** Reads the servers that a set runs with, by name. Only a Caddy has any. */
export function serversOf(set: DesiredSet): Readonly<Record<string, Server>> {
  return configSchema.safeParse(readWrittenConfig(set)?.config).data?.apps.http.servers ?? {}
}

export function routesOf(set: DesiredSet): readonly CaddyRoute[] {
  return Object.values(serversOf(set)).flatMap(({ routes }) => routes)
}
