import { type AskedRoute, ifAnswered, type RouteContext } from './send-request.ts'

/**
 * Rejects a response that the route's backend cannot have sent. A controller may drop a route without endpoints, and a broader
 * route then answers in its place. The route must be up to date, because a release may change its Service or port.
 */
export async function rejectMisrouted(context: RouteContext, asked: AskedRoute): Promise<AskedRoute> {
  const { route, state, status = 0, name } = asked
  // An Ingress that only redirects often names a Service that does not exist.
  const isRedirect = status >= 300 && status < 400
  if (route?.backendState === undefined || state !== 'answers' || isRedirect) return asked
  const backend = await ifAnswered(context, route.backendState)
  switch (backend?.kind) {
    case 'scaled-to-zero':
      return { ...asked, state: 'unserved', status: undefined, facts: `nothing serves ${name}` }
    case 'missing':
    case 'empty':
      return {
        ...asked,
        state: 'fails',
        facts: `${name} answers ${status}, but not from its backend, because ${backend.reason}`,
      }
    default:
      return asked
  }
}
