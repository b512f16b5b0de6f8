import type { CaddyRoute } from './caddy-route.ts'

/* Caddy logs the time, the route and the status of each response, and nothing else about a request. */

/** The name of the log in Caddy's data directory, which is its working directory. */
export const responseLogFile = 'responses.log'

const loggerName = 'http.log.access'
const omittedFields = ['request', 'resp_headers', 'duration', 'size', 'bytes_read']
export const logging = {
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

/** Puts the address of a route into the field `user_id`, the only one that every version of Caddy lets a route set. */
export function withLogLabel(route: CaddyRoute): CaddyRoute {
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

export function withoutLogLabel(route: CaddyRoute): CaddyRoute {
  return { ...route, handle: route.handle.filter(({ handler }) => handler !== 'map') }
}
