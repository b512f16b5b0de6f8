import { isDeepStrictEqual } from 'node:util'
import { callReplica, hasTimedOut, type ReplicaReply } from '@windlass/facts/replica-call'
import type { CallReply } from '@windlass/interfaces/caller'
import type { Stack } from '@windlass/stack/stack'
import { coversPath, type IngressRoute, servedName, withoutPrefix } from '@windlass/target/ingress-route'
import { serviceSelects } from '@windlass/target/object-traits'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { objectId } from '@windlass/target/resource-id'
import type { DescribedRelease } from '../store/described-release.ts'
import { queryOnce } from './behind-ingress.ts'
import { hasSameBackend, mostRedirects, redirected } from './follow-redirects.ts'
import { type Judgement, judgeResponse } from './judge-response.ts'
import { withScripts } from './page-scripts.ts'
import { defaultCallMs, type RouteContext } from './route-context.ts'
import { faultStatuses, works } from './route-history.ts'
import { type DirectRequest, isSameRoute, listTestRequests, serviceRequests, type TestSubject } from './test-request.ts'

interface ServiceAddress {
  readonly service: string
  readonly port: string | number
}

type Releases = Readonly<Record<'old' | 'next', DescribedRelease>>

/** A test request in the form in which a single replica gets it. */
export interface ReplicaRequest extends DirectRequest {
  readonly backend: string
  /** The name of the component's port, or the Service port that leads to the pods of a chart or of manifests. */
  readonly port: string | ServiceAddress
  /** The prefix that the ingress strips. */
  readonly prefix: string
  /** Caddy names no public host to the nodes of other programs, which would refuse it. */
  readonly keepsHost: boolean
}

/**
 * Lists the requests that both versions must pass: the user's checks and the default requests whose address a release leaves
 * unchanged, also those of services without a route.
 */
export async function unchangedRequests(
  context: RouteContext,
  observation: Observation,
  releases: Releases,
): Promise<readonly ReplicaRequest[]> {
  const [old, next] = [releases.old, releases.next].map((one) => one.description)
  if (old === undefined || next === undefined) return []
  const listAll = ({ description }: DescribedRelease) =>
    listTestRequests(context, observation, description, serviceRequests(description))
  const [earlier, tests] = await Promise.all([listAll(releases.old), listAll(releases.next)])
  return tests.flatMap(({ request, ...test }) => {
    const {
      name,
      route,
      check,
      backends: [backend],
    } = test
    const described = route && describedRoute(next, route)
    const ownPort = route ? described?.port : (test.probePort ?? check?.port)
    const port = typeof ownPort === 'string' ? ownPort : unchangedServicePort(test, releases)
    const isUnchanged =
      earlier.some((one) => one.name === name) && isDeepStrictEqual(described, route && describedRoute(old, route))
    if (!isUnchanged || 'whySkipped' in request || check?.isBuiltIn || !backend || !port) return []
    const component = next.components[backend]
    const keepsHost = !route?.isLocal || component?.kind !== 'chain' || component.client === 'windlass'
    return { ...test, request, backend, port, prefix: described?.stripPrefix ? described.path : '/', keepsHost }
  })
}

/** Returns the Service port of a request to adopted pods, unless the release changes that port, its selector or its route. */
function unchangedServicePort({ route, check }: TestSubject, { old, next }: Releases): ServiceAddress | undefined {
  const [checked] = check?.services ?? []
  const [service, port] = route ? [route.service, route.servicePort] : [checked?.name, checked?.ports[0]?.port]
  if (service === undefined || port === undefined) return undefined
  const routingOf = ({ rendered }: DescribedRelease) => {
    const bodyOf = (id: string | undefined) => objectBody(rendered.resources.find((one) => one.id === id)?.body)
    const { selector, ports } = bodyOf(objectId('Service', service)).spec ?? {}
    const { spec, metadata } = bodyOf(route?.resource)
    // The annotations of a route may rewrite its requests.
    return [selector, ports?.find((one) => one.name === port || one.port === port), spec, metadata?.annotations]
  }
  return isDeepStrictEqual(routingOf(old), routingOf(next)) ? { service, port } : undefined
}

/** Whether the replicas of a workload serve a request. A chart may have several workloads. */
export function isServedBy({ backend, port }: ReplicaRequest, workload: Resource, { resources }: Rendered): boolean {
  if (backend !== workload.component) return false
  if (typeof port === 'string') return true
  return serviceSelects(resources.find(({ id }) => id === objectId('Service', port.service))?.body, workload.body)
}

function describedRoute({ components }: Stack, route: IngressRoute) {
  return Object.values(components)
    .flatMap((one) =>
      one.kind === 'ingress' ? one.routes.map((own) => ({ ...own, host: one.host, tls: one.tls })) : [],
    )
    .find((described) => isSameRoute(described, route))
}

/** Sends a request to one replica, and then those for the scripts of its page that the ingress would send there. */
export async function askReplica(
  context: RouteContext,
  test: ReplicaRequest,
  replica: ObservedReplica,
): Promise<Judgement> {
  return withScripts(test, await followAtReplica(context, test, replica), (script) => {
    const [path = '/'] = script.request.path.split('?')
    return coversPath(test.route?.path ?? '/', path) ? followAtReplica(context, script, replica) : undefined
  })
}

/** Whether a response is wrong. A time-out, a 503 or a rate limit shows only that a program is busy. */
export function isError(test: ReplicaRequest, result: Judgement): boolean {
  const { status = 0 } = result
  return !works({ ...test, ...result }) && (faultStatuses.includes(status) || (status >= 200 && status < 300))
}

/** Sends a request to one replica with the headers of the ingress, and follows the redirects that stay with its backend. */
async function followAtReplica(
  context: RouteContext,
  test: ReplicaRequest,
  replica: ObservedReplica,
): Promise<Judgement> {
  const { prefix, keepsHost, name } = test
  let sent: DirectRequest = test
  for (let redirects = 0; ; redirects++) {
    const headers = { 'user-agent': 'windlass', ...ingressHeaders(sent.route, keepsHost), ...sent.request.headers }
    const request = { ...sent.request, path: withoutPrefix(prefix, sent.request.path), headers }
    const answer = await sendTo(context, { ...test, request }, replica)
    if (answer.state === 'silent') {
      const facts = `${name} gets no response: ${answer.reason}`
      return { state: answer.isUnseen ? 'unseen' : 'hangs', isTimeout: hasTimedOut(answer), facts }
    }
    const next: DirectRequest | undefined = redirects < mostRedirects ? nextRequest(sent, answer.reply) : undefined
    if (next === undefined) return judgeResponse(sent, answer.reply)
    sent = next
  }
}

async function sendTo(
  context: RouteContext,
  { backend: component, port, request }: ReplicaRequest,
  { ordinal, name }: ObservedReplica,
): Promise<ReplicaReply> {
  if (typeof port === 'string')
    return callReplica({ ...context, component, ordinal, name, port, request, callMs: 2 * defaultCallMs })
  const backend = context.target.services?.serviceBackend(port.service, port.port, name)
  if (backend === undefined) return { state: 'silent', reason: 'this target has no Services', isUnseen: true }
  const result = await queryOnce(context, backend, request)
  if (result.kind === 'response') return { state: 'answered', reply: result.response }
  const silent = { state: 'silent', reason: result.detail } as const
  // A pod joins the endpoints of its Service a moment after it starts, so an absent one is queried again.
  return result.kind === 'unreachable' && !result.isRefused ? { ...silent, isUnseen: true } : silent
}

function nextRequest({ route, ...sent }: DirectRequest, response: CallReply): DirectRequest | undefined {
  const next = route && redirected({ ...sent, route }, response)
  return route && next && hasSameBackend(next.route, route) ? next : undefined
}

function ingressHeaders(route: IngressRoute | undefined, keepsHost: boolean): Readonly<Record<string, string>> {
  if (route === undefined) return {}
  const host = servedName(route.host)
  return {
    host: keepsHost ? host : 'localhost',
    'x-forwarded-for': '127.0.0.1',
    'x-forwarded-host': host,
    'x-forwarded-proto': route.isSecure ? 'https' : 'http',
  }
}
