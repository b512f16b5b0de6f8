import type { CallReply } from '@windlass/interfaces/caller'
import type { IngressRoute, RouteReply } from '@windlass/target/ingress-route'
import { defaultCallMs, type RouteContext } from './route-context.ts'
import { type RoutedRequest, requestedUrl } from './test-request.ts'

export const mostRedirects = 5

export function isRedirect({ status }: Pick<CallReply, 'status'>): boolean {
  return [301, 302, 303, 307, 308].includes(status)
}

/** Sends a request through the ingress, and follows its redirects. Returns the last request with its reply. */
export async function followThroughIngress(
  { target, signal, callMs = defaultCallMs }: RouteContext,
  test: RoutedRequest,
): Promise<{ readonly last: RoutedRequest; readonly reply: RouteReply }> {
  const call = async ({ route, request }: RoutedRequest): Promise<RouteReply> =>
    (await target.routes?.callRoute(route, request, { timeoutMs: 2 * callMs, signal })) ?? {
      kind: 'unreachable',
      detail: 'this target sends no requests',
    }
  let last = test
  let reply = await call(test)
  for (let redirects = 0; redirects < mostRedirects && reply.kind === 'answer'; redirects++) {
    const next = redirected(last, reply)
    if (next === undefined) break
    const nextReply = await call(next)
    // HTTPS may end at a proxy in front of the ingress. Another route reports its own faults.
    if (nextReply.kind !== 'answer' && nextReply.kind !== 'silent') break
    const isUnrouted =
      nextReply.kind === 'answer' && nextReply.status === 404 && next.route.resemblesOwnError(nextReply)
    if (isUnrouted && next.route.isSecure && !last.route.isSecure) break
    last = next
    reply = nextReply
  }
  return { last, reply }
}

/**
 * Returns the request that a redirect asks for, if it may be followed. The default request follows redirects within the hosts of the
 * stack. A check follows only the one to its own address with HTTPS, unless it expects that status.
 */
export function redirected(test: RoutedRequest, response: CallReply): RoutedRequest | undefined {
  const { route, request, check } = test
  if (!isRedirect(response) || response.location === undefined) return undefined
  const from = requestedUrl(test)
  const to = from && URL.parse(response.location, from.href)
  if (!to) return undefined
  const isUpgrade = !route.isSecure && to.href === from.href.replace(/^http:/, 'https:')
  if (check && (!isUpgrade || check.request.expect?.status === response.status)) return undefined
  const next = test.routeTo?.(to)
  return next && { ...test, route: next, request: { ...request, path: `${to.pathname}${to.search}` } }
}

export function hasSameBackend(one: IngressRoute, other: IngressRoute): boolean {
  return one.service === other.service && one.backends.join() === other.backends.join()
}
