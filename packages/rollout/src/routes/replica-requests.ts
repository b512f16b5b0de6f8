import { isDeepStrictEqual } from 'node:util'
import { callReplica } from '@windlass/facts/replica-call'
import type { CallReply } from '@windlass/interfaces/caller'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import { type EntryRoute, servedName, withoutPrefix } from '@windlass/target/entry-route'
import type { Observation } from '@windlass/target/observation'
import { hasSameBackend, mostRedirects, redirected } from './follow-redirects.ts'
import { type Judgement, judgeResponse } from './judge-response.ts'
import { defaultCallMs, type RouteContext } from './route-context.ts'
import { type DirectRequest, isSameRoute, listTestRequests } from './test-request.ts'

/** A test request in the form in which a single replica gets it. */
export interface ReplicaRequest extends DirectRequest {
  readonly backend: string
  readonly port: string
  /** The prefix that the ingress strips. */
  readonly prefix: string
  /** Caddy names no public host to the nodes of other programs, which would refuse it. */
  readonly keepsHost: boolean
}

/** Lists the requests that both versions must pass: the user's checks and the default requests that a release leaves unchanged. */
export async function unchangedRequests(
  context: RouteContext,
  observation: Observation,
  descriptions: Readonly<Record<'old' | 'next', unknown>>,
): Promise<readonly ReplicaRequest[]> {
  const [old, next] = [descriptions.old, descriptions.next].map((one) => stackSchema.safeParse(one).data)
  if (old === undefined || next === undefined) return []
  const [earlier, tests] = await Promise.all([
    listTestRequests(context, observation, old),
    listTestRequests(context, observation, next),
  ])
  return tests.flatMap(({ request, ...test }) => {
    const {
      id,
      route,
      check,
      backends: [backend],
    } = test
    const described = route && describedRoute(next, route)
    const port = route ? described?.port : check?.port
    const isUnchanged =
      earlier.some((one) => one.id === id) && isDeepStrictEqual(described, route && describedRoute(old, route))
    if (!isUnchanged || 'whySkipped' in request || check?.isBuiltIn || !backend || typeof port !== 'string') return []
    const component = next.components[backend]
    const keepsHost = !route?.isLocal || component?.kind !== 'chain' || component.client === 'windlass'
    return { ...test, request, backend, port, prefix: described?.stripPrefix ? described.path : '/', keepsHost }
  })
}

function describedRoute({ components }: Stack, route: EntryRoute) {
  return Object.values(components)
    .flatMap((one) =>
      one.kind === 'ingress' ? one.routes.map((own) => ({ ...own, host: one.host, tls: one.tls })) : [],
    )
    .find((described) => isSameRoute(described, route))
}

/** Sends a request to one replica with the headers of the ingress, and follows the redirects that stay with its backend. */
export async function askReplica(context: RouteContext, test: ReplicaRequest, ordinal: number): Promise<Judgement> {
  const { backend: component, port, prefix, keepsHost, name } = test
  let sent: DirectRequest = test
  for (let redirects = 0; ; redirects++) {
    const headers = { 'user-agent': 'windlass', ...ingressHeaders(sent.route, keepsHost), ...sent.request.headers }
    const request = { ...sent.request, path: withoutPrefix(prefix, sent.request.path), headers }
    const answer = await callReplica({ ...context, component, ordinal, port, request, callMs: 2 * defaultCallMs })
    if (answer.state === 'silent')
      return { state: answer.isUnseen ? 'unseen' : 'hangs', facts: `${name} gets no response: ${answer.reason}` }
    const next: DirectRequest | undefined = redirects < mostRedirects ? nextRequest(sent, answer.reply) : undefined
    if (next === undefined) return judgeResponse(test, answer.reply)
    sent = next
  }
}

function nextRequest({ route, ...sent }: DirectRequest, response: CallReply): DirectRequest | undefined {
  const next = route && redirected({ ...sent, route }, response)
  return route && next && hasSameBackend(next.route, route) ? next : undefined
}

function ingressHeaders(route: EntryRoute | undefined, keepsHost: boolean): Readonly<Record<string, string>> {
  if (route === undefined) return {}
  const host = servedName(route.host)
  return {
    host: keepsHost ? host : 'localhost',
    'x-forwarded-for': '127.0.0.1',
    'x-forwarded-host': host,
    'x-forwarded-proto': route.isSecure ? 'https' : 'http',
  }
}
