import type { IngressRoute, RouteReply, RouteRequest } from '@windlass/target/ingress-route'
import { defaultCallMs, type RouteContext } from './route-context.ts'
import { type RouteHistory, secureIdOf } from './route-history.ts'
import type { AskedRoute } from './send-request.ts'

/**
 * Repeats a plain request over HTTPS if clients may use that, and marks its result if that has stopped working. A route without
 * TLS settings may be served with the certificate of another route, or with the controller's default one.
 */
export async function withLostTls(
  context: RouteContext,
  asked: AskedRoute,
  { request, history }: { readonly request: RouteRequest; readonly history: RouteHistory },
): Promise<AskedRoute> {
  const { route, state, name } = asked
  if (route?.isSecure !== false || !['answers', 'unseen'].includes(state)) return asked
  const earlierStatus = history.workingRoutes?.[secureIdOf(asked)]
  if (earlierStatus === undefined && !route.mayShareTls) return asked

  const reply = await callSecurely(context, route, request)
  if (reply?.kind === 'answer' && reply.status < 500 && !route.resemblesOwnError(reply))
    return { ...asked, secureStatus: reply.status }
  if (earlierStatus === undefined || !isLost(reply, asked, earlierStatus)) return asked
  const facts = `${name.replace(/^http:/, 'https:')} no longer works, and its route has no TLS settings`
  return { ...asked, hasLostRoute: true, facts }
}

/** Whether a reply shows that the ingress has stopped serving a route over HTTPS. An error of the application does not. */
function isLost(reply: RouteReply | undefined, plain: AskedRoute, earlierStatus: number): boolean {
  switch (reply?.kind) {
    case 'no-certificate':
    case 'expired-certificate':
      return true
    case 'answer':
      return reply.status === 404 && earlierStatus !== 404
    case 'silent':
    case 'untrusted':
      return false
    default:
      // If the host has a secure route, that one reports a closed port.
      return (plain.atIngress ?? plain).state === 'answers' && !plain.route?.mayShareTls
  }
}

async function callSecurely(
  { target, signal, callMs = defaultCallMs }: RouteContext,
  route: IngressRoute,
  request: RouteRequest,
): Promise<RouteReply | undefined> {
  // The ingress on this machine serves HTTPS only where a route has TLS.
  if (route.isLocal || route.address === undefined) return undefined
  const secure = { ...route, isSecure: true, address: { ...route.address, port: 443 } }
  return target.routes?.callRoute(secure, request, { timeoutMs: callMs, signal })
}
