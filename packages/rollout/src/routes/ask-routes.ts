import type { CallReply } from '@windlass/interfaces/caller'
import { hasCondition } from '@windlass/target/condition'
import type { IngressRoute, RouteReply, RouteRequest } from '@windlass/target/ingress-route'
import type { Observation } from '@windlass/target/observation'
import { isInGroup } from '@windlass/target/resource-id'
import { serves } from '../plan/replica-state.ts'
import { outsideStops } from '../plan/resource/outside-stops.ts'
import { withScripts } from './page-scripts.ts'
import type { RouteContext } from './route-context.ts'
import { defaultCallMs, ifAnswered } from './route-context.ts'
import { isFailure, type RouteHistory, secureIdOf, withHistory, works } from './route-history.ts'
import { type AskedRoute, sendRequest } from './send-request.ts'
import type { TestRequest } from './test-request.ts'

/** The context in which a test request's result is evaluated. */
export interface RouteFacts {
  readonly observation: Observation
  readonly history: RouteHistory
}

const mostAttempts = 3
const retryMs = 200
/** A slow failure is not repeated, because a command has little time. */
const retryWithinMs = 2_000

/** Sends a test request, and retries on errors so that a single one does not decide the result. */
export function askWithRetries(context: RouteContext, test: TestRequest, facts: RouteFacts): Promise<AskedRoute> {
  return retryOnErrors(context, () => askOnce(context, test, facts))
}

export async function retryOnErrors(
  { clock, signal }: RouteContext,
  send: () => Promise<AskedRoute>,
): Promise<AskedRoute> {
  const startedMs = clock.nowMs()
  for (let attempt = 1; ; attempt++) {
    const asked = await send()
    const isError = isFailure(asked) || (asked.state === 'answers' && !works(asked))
    if (!isError || attempt === mostAttempts || clock.nowMs() - startedMs > retryWithinMs) return asked
    await clock.sleep({ ms: retryMs, signal })
  }
}

/** Sends a test request, unless its ingress or its backend is known to be down. */
export async function askOnce(
  context: RouteContext,
  test: TestRequest,
  { observation, history }: RouteFacts,
): Promise<AskedRoute> {
  const { request, ...subject } = test
  const { resources } = observation
  const ingress = resources.find(({ id }) => id === test.route?.resource)
  const isIngressDown = ingress !== undefined && (ingress.readiness.state !== 'ready' || ingress.stopped)
  const isServing = (name: string) => resources.some((one) => one.component === name && one.replicas.some(serves))
  // Manifests may have only a Service, for the pods of another component.
  const hasPods = (name: string) =>
    resources.some((one) => one.component === name && (one.replicas.length > 0 || isInGroup(one.id, 'apps')))
  const backends = test.route?.isAdopted || test.check?.services ? test.backends.filter(hasPods) : test.backends
  if (isIngressDown || !backends.every(isServing)) {
    const hasReplicas = (name: string) => resources.some((one) => one.component === name && one.replicas.length > 0)
    const mayRecover = !ingress?.stopped && backends.every(hasReplicas)
    const deadService = [test.component, ...backends].find((name) => isDead(name, observation))
    return { ...subject, state: 'unserved', mayRecover, deadService, facts: `nothing serves ${test.name}` }
  }
  const sent = await rejectMisrouted(context, await sendRequest(context, test, observation))
  if ('whySkipped' in request) return withHistory(sent, history)
  const sendScript = (script: TestRequest) =>
    servesSeveralVersions(backends, observation) ? undefined : sendRequest(context, script, observation)
  const asked = withHistory(await withScripts({ ...test, request }, sent, sendScript), history)
  return withLostTls(context, asked, { request, history })
}

/** Whether two requests to these components may reach different versions. */
function servesSeveralVersions(components: readonly string[], { resources }: Observation): boolean {
  return resources
    .filter(({ component }) => components.includes(component))
    .some(({ replicas }) => new Set(replicas.filter(serves).map(({ digest }) => digest)).size > 1)
}

/** Whether no replica of a component serves, although a user has neither stopped it nor scaled it to zero. */
export function isDead(component: string, { resources }: Observation): boolean {
  const own = resources.filter((one) => one.component === component)
  const replicas = own
    .flatMap((one) => one.replicas)
    .filter((replica) => !hasCondition(replica, 'completed', 'terminating'))
  const shouldRun = replicas.length > 0 || outsideStops(own).length > 0 || own.some((one) => one.desiredReplicas)
  return shouldRun && !replicas.some(serves)
}

/**
 * Repeats a plain request over HTTPS if clients may use that, and marks its result if that has stopped working. A route without
 * TLS settings may be served with the certificate of another route, or with the controller's default one.
 */
async function withLostTls(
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

/** The timeout for reading a body, because a streaming response never ends. */
const bodyMs = 1_500

/**
 * Rejects a response that did not come from the route's backend. A controller may drop a faulty route, and a broader one then
 * answers in its place. The route must be up to date, because a release may change its Service or port.
 */
async function rejectMisrouted(context: RouteContext, asked: AskedRoute): Promise<AskedRoute> {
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
