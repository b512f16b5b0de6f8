import { createReadStream, statSync } from 'node:fs'
import { join } from 'node:path'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { ClientResponse } from '@windlass/target/entry-route'
import { z } from 'zod'
import { homeAt } from '../files/home.ts'
import { responseLogFile } from '../state/caddy/response-log.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { caddyRoutes } from './caddy-routes.ts'

/** This is enough for about 30,000 responses. */
const readBytes = 2 * 2 ** 20
const lineSchema = z.object({ ts: z.number(), user_id: z.string(), status: z.int() })

/** Reads the latest responses that Caddy has given to real clients. A Caddy of 0.4.0 or earlier has logged none. */
export async function clientResponses(root: string, signal: AbortSignal): Promise<readonly ClientResponse[]> {
  const caddy = readDesiredSets(homeAt(root))
    .flatMap(({ replicas }) => replicas)
    .find(({ launch }) => launch.entry === 'caddy')
  const path = caddy && join(caddy.launch.dataDirectory, responseLogFile)
  const size = path && statSync(path, { throwIfNoEntry: false })?.size
  if (!size) return []
  const backends = new Map(caddyRoutes(root).map((route) => [`${route.host}${route.path}`, route.backends[0]]))
  const tail = createReadStream(path, { start: Math.max(0, size - readBytes), encoding: 'utf8', signal })
  const lines = (await tail.toArray()).join('')
  return lines.split('\n').flatMap((line) => {
    const { data } = lineSchema.safeParse(jsonIn(line))
    const backend = data && backends.get(data.user_id)
    return data && backend ? { atMs: data.ts * 1_000, backend, status: data.status } : []
  })
}
