import { createReadStream, statSync } from 'node:fs'
import { join } from 'node:path'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { ClientResponse } from '@windlass/target/ingress-route'
import { z } from 'zod'
import { homeAt } from '../files/home.ts'
import { readRange } from '../logs/file-ranges.ts'
import { responseLogFile } from '../state/caddy/response-log.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { caddyRoutes } from './caddy-routes.ts'

/** This is enough for about 30,000 responses. */
const latestBytes = 2 * 2 ** 20
/** A search for a time begins with this much of the end of the log. */
const firstSearchBytes = 2 ** 16
const lineSchema = z.object({ ts: z.number(), user_id: z.string(), status: z.int() })

/**
 * Reads the latest responses that Caddy has given to real clients, or as much of its present log as goes back to `sinceMs`.
 */
export async function clientResponses(
  root: string,
  signal: AbortSignal,
  sinceMs?: number,
): Promise<readonly ClientResponse[]> {
  const caddy = readDesiredSets(homeAt(root))
    .flatMap(({ replicas }) => replicas)
    .find(({ launch }) => launch.entry === 'caddy')
  const path = caddy && join(caddy.launch.dataDirectory, responseLogFile)
  const size = path && statSync(path, { throwIfNoEntry: false })?.size
  if (!size) return []
  const backends = new Map(caddyRoutes(root).map((route) => [`${route.host}${route.path}`, route.backends[0]]))
  const start = sinceMs === undefined ? Math.max(0, size - latestBytes) : offsetBefore(path, size, sinceMs)
  const tail = createReadStream(path, { start, encoding: 'utf8', signal })
  const lines = (await tail.toArray()).join('')
  return lines.split('\n').flatMap((line) => {
    const { data } = lineSchema.safeParse(jsonIn(line))
    const backend = data && backends.get(data.user_id)
    return data && backend ? { atMs: data.ts * 1_000, route: data.user_id, backend, status: data.status } : []
  })
}

/** Finds a place in the log before its first response at or after a time. */
export function offsetBefore(path: string, size: number, atMs: number): number {
  for (let length = firstSearchBytes; length < size; length *= 2) {
    const offset = size - length
    // The first line may be incomplete.
    const [, line = ''] = String(readRange(path, offset, 1_024)).split('\n')
    const { data } = lineSchema.safeParse(jsonIn(line))
    if (data && data.ts * 1_000 < atMs) return offset
  }
  return 0
}
