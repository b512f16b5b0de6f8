import { describeError } from '@windlass/errors/describe-error'
import { withDeadline } from '@windlass/facts/clock'
import { isAccessError } from '@windlass/facts/replica-call'
import type { CallReply } from '@windlass/interfaces/caller'
import type { IngressRoute, RouteRequest } from '@windlass/target/ingress-route'
import { hasSameBackend, mostRedirects, redirected } from './follow-redirects.ts'
import { type Judgement, judgeResponse } from './judge-response.ts'
import { defaultCallMs, ifAnswered, type RouteContext } from './route-context.ts'
import type { DirectRequest, RoutedRequest } from './test-request.ts'

/* Only a response of the application is evidence. If a request ends at the ingress, a replica gets it instead. */

type Backend = Pick<IngressRoute, 'askReplicas' | 'backendState'>

type ReplicaResponse =
  /** After redirects, `sent` is the last request. */
  | { readonly kind: 'response'; readonly response: CallReply; readonly sent?: RoutedRequest }
  /** A `silent` replica has got the request. `absent` means that the route has no replica to send it to. */
  | { readonly kind: 'silent' | 'absent'; readonly detail: string }
  /** `isRefused` means that the pod was reached, but refused or dropped the connection. */
  | { readonly kind: 'unreachable'; readonly detail: string; readonly isRefused?: boolean }

/** Sends a request to a replica as the ingress would, and follows the redirects that stay with its backend. */
export async function queryBehindIngress(context: RouteContext, test: RoutedRequest): Promise<ReplicaResponse> {
  let sent = test
  for (let redirects = 0; ; redirects++) {
    const { route, request } = sent
    const headers = { 'x-forwarded-proto': route.isSecure ? 'https' : 'http', ...request.headers }
    const result = await queryOnce(context, route, { ...request, headers })
    if (result.kind !== 'response') return result
    const next = redirects < mostRedirects && redirected(sent, result.response)
    if (!next || !hasSameBackend(next.route, test.route)) return { ...result, sent }
    sent = next
  }
}

/** Sends one request to a replica of a backend, within a time limit. */
export async function queryOnce(
  { clock, signal, callMs = defaultCallMs }: RouteContext,
  backend: Backend,
  request: RouteRequest,
): Promise<ReplicaResponse> {
  const headers = { 'user-agent': 'windlass', ...request.headers }
  let isSent = false
  const task = (limited: AbortSignal) =>
    backend.askReplicas({ ...request, headers }, limited, () => {
      isSent = true
    })
  try {
    const result = await withDeadline({ clock, ms: 2 * callMs, signal, task })
    if (result.state !== 'done')
      return { kind: isSent ? 'silent' : 'unreachable', detail: `no response within ${(2 * callMs) / 1_000} s` }
    const [response] = result.value
    return response ? { kind: 'response', response } : { kind: 'absent', detail: 'its Service leads to no ready pod' }
  } catch (error) {
    signal.throwIfAborted()
    return { kind: 'unreachable', detail: describeError(error).message, isRefused: !isAccessError(error) }
  }
}

interface Detour {
  /** Says why the ingress gives no evidence. */
  readonly reason: string
  readonly atIngress?: Judgement | undefined
  /** The response of a replica, if one was queried already. */
  readonly direct?: ReplicaResponse
}

/** Judges a route by the response of a replica. */
export async function judgeBehindIngress(
  context: RouteContext,
  test: RoutedRequest,
  { reason, atIngress, direct }: Detour,
): Promise<Judgement> {
  const judged = await judgeReplica(
    context,
    { ...test, backend: test.route },
    direct ?? (await queryBehindIngress(context, test)),
  )
  if (judged.state === 'unserved') return judged
  if (judged.state === 'unseen') return { ...judged, facts: `${reason}, and ${judged.facts}`, atIngress }
  return { ...judged, detour: `${reason}, so a replica was queried directly`, atIngress }
}

/** Judges a check of a chart or of manifests to whose Service no route leads. */
export async function judgeService(context: RouteContext, test: DirectRequest): Promise<Judgement> {
  const [service] = test.check?.services ?? []
  const backend = service?.ports[0] && context.target.services?.serviceBackend(service.name, service.ports[0].port)
  if (backend === undefined) return { state: 'unseen', facts: `${test.name} has no Service that this target can call` }
  const judged = await judgeReplica(context, { ...test, backend }, await queryOnce(context, backend, test.request))
  // No ingress is to blame here.
  return judged.state === 'fails' || judged.state === 'silent' ? { ...judged, state: 'check-fails' } : judged
}

async function judgeReplica(
  context: RouteContext,
  test: DirectRequest & { readonly backend: Backend },
  result: ReplicaResponse,
): Promise<Judgement> {
  const { name, backend } = test
  if (result.kind === 'response') return judgeResponse(result.sent ?? test, result.response)
  if (result.kind === 'silent') return { state: 'silent', isTimeout: true, facts: `${name} gives ${result.detail}` }
  const unseen = { state: 'unseen', facts: `no replica could be queried for ${name}: ${result.detail}` } as const
  if (result.kind === 'unreachable') return unseen
  const lost = { state: 'fails', facts: `${name} has no backend, because ${result.detail}` } as const
  if (backend.backendState === undefined) return lost
  // An adopted Service may lead to something other than pods, or to a workload that is meant to have none.
  const state = await ifAnswered(context, backend.backendState)
  if (state?.kind === 'scaled-to-zero') return { state: 'unserved', facts: `nothing serves ${name}` }
  return state && 'reason' in state ? lost : unseen
}
