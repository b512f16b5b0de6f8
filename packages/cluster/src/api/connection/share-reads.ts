import type { ApiReply, Connection } from '../connection.ts'
import { orAborted } from './exchange.ts'

/** Wraps a connection so that equal reads which overlap in time take one request. A reply may thus be older than its call. */
export function shareReads(connection: Connection): Connection {
  const pending = new Map<string, Promise<ApiReply>>()
  return {
    ...connection,
    get requests() {
      return connection.requests
    },
    request(request) {
      const { signal, ...asked } = request
      if (asked.method !== 'GET') return connection.request(request)
      const key = JSON.stringify(asked)
      const shared = pending.get(key)
      // The first caller may have given up.
      if (shared) return orAborted(shared, signal).catch(() => connection.request(request))
      const sent = connection.request(request).finally(() => pending.delete(key))
      pending.set(key, sent)
      return sent
    },
  }
}
