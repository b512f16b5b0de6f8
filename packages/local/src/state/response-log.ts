import { isDeepStrictEqual } from 'node:util'
import { jsonIn } from '@windlass/interfaces/json-text'
import { configFileVariable } from '@windlass/interfaces/process-environment'
import { z } from 'zod'
import { readFileIfPresent, writeFileAtomic } from '../files/atomic-file.ts'
import type { DesiredSet } from './desired-set.ts'

/*
 * Caddy logs the time, the route and the status of each response, and nothing else about a request. These settings are added when
 * its configuration is written, so they are in no digest and restart nothing.
 */

/** The name of the log in Caddy's data directory, which is its working directory. */
export const responseLogFile = 'responses.log'

const loggerName = 'http.log.access'
const omittedFields = ['request', 'resp_headers', 'duration', 'size', 'bytes_read']
const logging = {
  logs: {
    default: { exclude: [loggerName] },
    responses: {
      include: [loggerName],
      writer: { output: 'file', filename: responseLogFile, roll_size_mb: 20, roll_keep: 1, roll_gzip: false },
      encoder: {
        format: 'filter',
        wrap: { format: 'json', level_key: '', name_key: '', message_key: '' },
        fields: Object.fromEntries(omittedFields.map((name) => [name, { filter: 'delete' }])),
      },
    },
  },
}

const routeSchema = z.looseObject({
  match: z.array(z.looseObject({ host: z.array(z.string()), path: z.array(z.string()) })).optional(),
  handle: z.array(z.looseObject({ handler: z.string() })),
})
const serversSchema = z.record(z.string(), z.looseObject({ routes: z.array(routeSchema) }))
const configSchema = z.looseObject({ apps: z.looseObject({ http: z.looseObject({ servers: serversSchema }) }) })

/** Adds the log to the configuration of a Caddy that serves ingresses. */
export function withResponseLog(config: unknown): unknown {
  const { data } = configSchema.safeParse(config)
  if (data === undefined || 'logging' in data) return config
  const { apps } = data
  const servers = Object.entries(apps.http.servers).map(([name, server]) => [
    name,
    { ...server, logs: {}, routes: server.routes.map(labelled) },
  ])
  return { ...data, logging, apps: { ...apps, http: { ...apps.http, servers: Object.fromEntries(servers) } } }
}

/** Returns a written configuration as its release has it. */
export function withoutResponseLog(config: unknown): unknown {
  const { data } = configSchema.safeParse(config)
  if (data === undefined || !isDeepStrictEqual(data['logging'], logging)) return config
  const { logging: _, apps, ...rest } = data
  const servers = Object.entries(apps.http.servers).map(([name, { logs: __, routes, ...server }]) => [
    name,
    {
      ...server,
      routes: routes.map((route) => ({ ...route, handle: route.handle.filter(({ handler }) => handler !== 'map') })),
    },
  ])
  return { ...rest, apps: { ...apps, http: { ...apps.http, servers: Object.fromEntries(servers) } } }
}

/** Adds the log to the file of a Caddy that 0.4.0 or earlier has configured, before that restarts. */
export function addResponseLog(set: DesiredSet | undefined): void {
  const launch = set?.replicas[0]?.launch
  const path = launch?.entry === 'caddy' ? launch.environment[configFileVariable] : undefined
  const config = path && jsonIn(readFileIfPresent(path) ?? '')
  if (path && config) writeFileAtomic(path, JSON.stringify(withResponseLog(config), null, 2), { durable: true })
}

/** Puts the address of a route into the field `user_id`, the only one that every version of Caddy lets a route set. */
function labelled(route: z.infer<typeof routeSchema>): object {
  const [match] = route.match ?? []
  if (match === undefined || route.handle.at(-1)?.handler !== 'reverse_proxy') return route
  const label = {
    handler: 'map',
    source: '{http.request.header.User-Agent}',
    destinations: ['{http.auth.user.id}'],
    mappings: [{ input: 'windlass', outputs: ['test request'] }],
    defaults: [`${match.host[0]}${match.path[0]?.replace(/\*$/, '')}`],
  }
  return { ...route, handle: [label, ...route.handle] }
}
