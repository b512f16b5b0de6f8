import type { CallReply } from '@windlass/interfaces/caller'
import type { IngressRoute } from '@windlass/target/ingress-route'
import { ifAnswered, type RouteContext } from './route-context.ts'
import type { AskedRoute } from './send-request.ts'

/** The timeout for reading a body, because a streaming response never ends. */
const bodyMs = 1_500

/**
 * Rejects a response that did not come from the route's backend. A controller may drop a faulty route, and a broader one then
 * answers in its place. The route must be up to date, because a release may change its Service or port.
 */
export async function rejectMisrouted(context: RouteContext, asked: AskedRoute): Promise<AskedRoute> {
  const { route, state, status = 0, name } = asked
  // An Ingress that only redirects often names a Service that does not exist.
  const isRedirect = asked.isRedirected || (status >= 300 && status < 400)
  if (route?.backendState === undefined || state !== 'answers' || isRedirect || asked.detour) return asked
  const backend = await ifAnswered(context, route.backendState)
  if (backend === undefined) {
    const facts = `${name} answers ${status}, but its Service could not be read, so another route may answer in its place`
    return { ...asked, state: 'unseen', status: undefined, isUnread: true, facts }
  }
  if (backend.kind === 'scaled-to-zero')
    return { ...asked, state: 'unserved', status: undefined, facts: `nothing serves ${name}` }
  const reason = 'reason' in backend ? backend.reason : await whyOfBroaderRoute(context, route, status)
  if (reason === undefined) return asked
  return { ...asked, state: 'fails', facts: `${name} answers ${status}, but not from its backend, because ${reason}` }
}

/** Returns an explanation if clients get the response of a broader route's backend instead of this route's own. */
async function whyOfBroaderRoute(
  context: RouteContext,
  route: IngressRoute,
  status: number,
): Promise<string | undefined> {
  const { target, signal } = context
  const { broaderRoute, path } = route
  if (broaderRoute === undefined) return undefined
  const ofBroader = await queryReplica(context, broaderRoute, path)
  if (ofBroader?.status !== status || ofBroader.body === '') return undefined
  const isSame = (response: CallReply) => response.status === status && response.body === ofBroader.body
  const reply = await target.routes?.callRoute(
    route,
    { method: 'GET', path, needsBody: true },
    { timeoutMs: bodyMs, signal },
  )
  if (reply?.kind !== 'answer' || !isSame(reply)) return undefined
  // The ingress may strip the prefix.
  const own = await Promise.all([path, '/'].map((one) => queryReplica(context, route, one)))
  if (own.some((response) => response === undefined || isSame(response))) return undefined
  return `the route of ${broaderRoute.path} answers in its place; check its annotations, its pathType and the log of the controller`
}

async function queryReplica(
  context: RouteContext,
  route: Pick<IngressRoute, 'askReplicas'>,
  path: string,
): Promise<CallReply | undefined> {
  return (await ifAnswered(context, (signal) => route.askReplicas({ method: 'GET', path }, signal)))?.[0]
}
