import type { EntryRoute, RouteReply, RouteRequest } from '@windlass/target/entry-route'
import { type RouteHistory, secureIdOf } from './route-history.ts'
import { type AskedRoute, defaultCallMs, type RouteContext } from './send-request.ts'

/**
 * Repeats a plain request over HTTPS if that used to work, and marks its result if it no longer does. Clients keep their URL
 * when a route drops its TLS settings. They may still be served, for example with the controller's default certificate.
 */
export async function withLostTls(
  context: RouteContext,
  asked: AskedRoute,
  { request, history }: { readonly request: RouteRequest; readonly history: RouteHistory },
): Promise<AskedRoute> {
  const { route, state, status, name } = asked
  const earlierStatus = history.workingRoutes?.[secureIdOf(asked)]
  if (route?.isSecure !== false || earlierStatus === undefined || !['answers', 'unseen'].includes(state)) return asked

  const reply = await callSecurely(context, route, request)
  const isServed =
    reply?.kind === 'answer' ? [earlierStatus, status, 429].includes(reply.status) : reply?.kind === 'untrusted'
  const isOutOfReach = state === 'unseen' && (reply === undefined || ['unreachable', 'silent'].includes(reply.kind))
  if (isServed || isOutOfReach) return asked
  const facts = `${name.replace(/^http:/, 'https:')} no longer works, because its route has no TLS any more`
  return { ...asked, hasLostRoute: true, facts }
}

async function callSecurely(
  { target, signal, callMs = defaultCallMs }: RouteContext,
  route: EntryRoute,
  request: RouteRequest,
): Promise<RouteReply | undefined> {
  // The entry on this machine serves HTTPS only where a route has TLS.
  if (route.isLocal || route.address === undefined) return undefined
  const secure = { ...route, isSecure: true, address: { ...route.address, port: 443 } }
  return target.callRoute?.(secure, request, { timeoutMs: callMs, signal })
}
