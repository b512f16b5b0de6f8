import type { ApiReply, Connection } from '../connection.ts'

/** The dashboard runs for days, and must notice new permissions. */
const rememberedMs = 15 * 60_000
const mayGrantAccess = /^\/apis\/(rbac\.authorization|apiextensions)\.k8s\.io\/|^\/api\/v1\/namespaces(\/[^/]+)?$/

/** Wraps a connection so that it does not repeat an optional read that was forbidden. */
export function rememberRefusals(connection: Connection): Connection {
  const refusals = new Map<string, { readonly reply: ApiReply; readonly atMs: number }>()
  /** An API server that has just started forbids reads for a moment, so these are always tried again. */
  const allowed = new Set<string>()
  return {
    ...connection,
    get requests() {
      return connection.requests
    },
    async request(request) {
      const { method, path, query, answers } = request
      if (method !== 'GET' && query?.['dryRun'] === undefined && mayGrantAccess.test(path))
        return connection.request(request).finally(() => refusals.clear())
      if (method !== 'GET' || !answers?.includes(403)) return connection.request(request)
      const key = `${path} ${query?.['fieldSelector']}`
      const known = refusals.get(key)
      if (known && connection.now() - known.atMs < rememberedMs) return known.reply
      const reply = await connection.request(request)
      if (reply.status !== 403) allowed.add(key)
      else if (!allowed.has(key)) refusals.set(key, { reply, atMs: connection.now() })
      return reply
    },
  }
}
