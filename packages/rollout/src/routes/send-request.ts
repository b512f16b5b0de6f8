import { callReplica, hasTimedOut } from '@windlass/facts/replica-call'
import type { IngressRoute, RouteAnswer, RouteReply } from '@windlass/target/ingress-route'
import type { Observation } from '@windlass/target/observation'
import { serves } from '../plan/replica-state.ts'
import { judgeBehindIngress, judgeService, queryBehindIngress } from './behind-ingress.ts'
import { followThroughIngress, hasSameBackend, isRedirect } from './follow-redirects.ts'
import { type Judgement, judgeResponse } from './judge-response.ts'
import { defaultCallMs, ifAnswered, type RouteContext } from './route-context.ts'
import type { DirectRequest, RoutedRequest, TestRequest, TestSubject } from './test-request.ts'

/** A test request with its result. */
export interface AskedRoute extends TestSubject, Judgement {}

/** The timeout for the default request of a route that has checks. The user may have added them because that path is slow. */
const besideCheckMs = 1_000
const orderMs = 10 * 60_000
const keptErrorLength = 400
const mostQueriedReplicas = 3

/** Sends a test request once, whether or not anything is ready to serve it. */
export async function sendRequest(
  context: RouteContext,
  { request, ...subject }: TestRequest,
  observation: Observation,
): Promise<AskedRoute> {
  const { route } = subject
  if ('whySkipped' in request) return { ...subject, ...skipped(subject, request.whySkipped) }
  const limited = subject.isBesideCheck ? { ...context, callMs: besideCheckMs } : context
  const judged = route
    ? await judgeRoute(limited, { ...subject, route, request }, observation)
    : await judgeReplicas(context, { ...subject, request }, observation)
  return { ...subject, ...judged }
}

function skipped({ name }: TestSubject, why: string): Judgement {
  return { state: 'skipped', facts: `the test of ${name} was skipped: ${why}` }
}

async function judgeReplicas(
  context: RouteContext,
  test: DirectRequest,
  { resources }: Observation,
): Promise<Judgement> {
  const { component, name, check, probePort, request } = test
  if (check?.services) return judgeService(context, test)
  const { callMs = defaultCallMs } = context
  const replicas = resources.flatMap((one) => (one.component === component ? one.replicas.filter(serves) : []))
  const queried = replicas
    .slice(0, check ? mostQueriedReplicas : 1)
    .map(async ({ ordinal, addresses }): Promise<Judgement> => {
      const port = probePort ?? check?.port ?? Object.keys(addresses)[0]
      // Do not publish a compose service's port just for a check, because that would restart the service.
      if (port === undefined || (typeof check?.request.port === 'number' && !(port in addresses)))
        return {
          state: 'unseen',
          facts: `${name} cannot be reached: no route leads there, and its port is not published`,
        }
      const limitMs = check?.isBuiltIn ? callMs : 2 * callMs
      const answer = await callReplica({ ...context, component, ordinal, port, request, callMs: limitMs })
      if (answer.state === 'answered') return judgeResponse(test, answer.reply)
      // Only a user's check fails here, because the probes already report that a replica is unresponsive.
      return answer.isUnseen || check?.isBuiltIn !== false
        ? { state: 'unseen', facts: `${name} cannot be reached from here: ${answer.reason}` }
        : { state: 'check-fails', isTimeout: hasTimedOut(answer), facts: `${name} fails its check: ${answer.reason}` }
    })
  const all = await Promise.all(queried)
  return (
    all.find(({ state }) => state === 'check-fails') ?? all[0] ?? { state: 'unserved', facts: `nothing serves ${name}` }
  )
}

async function judgeRoute(context: RouteContext, test: RoutedRequest, { resources }: Observation): Promise<Judgement> {
  const { route, name } = test
  const { address, absentClass, whyUnseen, host } = route
  const bypassed = (state: 'unseen' | 'untaken', facts: string) =>
    judgeBehindIngress(context, test, { reason: facts, atIngress: { state, facts } })
  if (whyUnseen !== undefined) return bypassed('unseen', whyUnseen)
  const { last, reply } = address ? await followThroughIngress(context, test) : { last: test, reply: undefined }
  // The address may be left over from an earlier controller. A missing class alone proves nothing, though, because some
  // controllers serve a class that has no object.
  const isDropped = !reply || (reply.kind === 'answer' && reply.status === 404 && route.resemblesOwnError(reply))
  if (absentClass && isDropped)
    return { state: 'untaken', facts: `no controller has taken ${host}: the cluster has no class ${absentClass}` }
  if (!reply) return bypassed('untaken', `no controller has reported an address for ${host}`)
  switch (reply.kind) {
    case 'no-certificate':
    case 'expired-certificate': {
      const sinceMs = resources.find(({ id }) => id === route.resource)?.readiness.sinceMs ?? 0
      return judgeCertificate(context, route, { ...reply, sinceMs })
    }
    case 'untrusted':
      return judgeBehindIngress(context, test, { reason: reply.detail })
    case 'unreachable':
      return route.isLocal
        ? { state: 'fails', facts: `${name} cannot be reached: ${reply.detail}` }
        : bypassed('unseen', `${host} cannot be reached from here: ${reply.detail}`)
    case 'silent':
      return { ...(await judgeSilence(context, last, `${name} gives ${reply.detail}`)), isTimeout: true }
    case 'answer': {
      const isRedirected = last.request.path !== test.request.path || last.route.host !== host
      return { ...(await judgeLastAnswer(context, test, { last, answer: reply })), isRedirected }
    }
  }
}

/** Judges a request that has timed out at the ingress. The application may keep such a request open. */
async function judgeSilence(context: RouteContext, test: RoutedRequest, facts: string): Promise<Judgement> {
  const { route, check } = test
  const direct = await queryReplicas(context, test)
  // The network path to a cluster may be slow, so this does not fail the release.
  if (!route.isLocal && direct?.length)
    return { state: 'hangs', isHeldByIngress: true, facts: `${facts}, although its replicas answer directly` }
  if (!route.isLocal) return { state: 'silent', facts }
  if (direct !== undefined) return { state: 'fails', facts }
  return { state: check ? 'check-fails' : 'silent', facts }
}

/**
 * Evaluates the final response after redirects. If the ingress may have denied or diverted the request, queries a
 * replica too.
 */
async function judgeLastAnswer(
  context: RouteContext,
  test: RoutedRequest,
  { last, answer }: { readonly last: RoutedRequest; readonly answer: RouteAnswer },
): Promise<Judgement> {
  const { status, defect } = answer
  const asksForPassword = status === 401 && last.route.resemblesOwnError(answer)
  const isDenied = status === 401 || status === 403
  const isDiverted = isRedirect(answer) || (status < 500 && !hasSameBackend(last.route, test.route))
  // Windlass's own Caddy neither denies nor diverts a request.
  const mayEndAtIngress = asksForPassword || (!test.route.isLocal && !defect && (isDenied || isDiverted))
  if (!mayEndAtIngress) return judgeAnswer(context, last, answer)
  const atIngress = judgeResponse(test, answer)
  if (test.check?.request.expect?.status === status && !asksForPassword) return atIngress

  const direct = await queryBehindIngress(context, test)
  if (asksForPassword) return judgeBehindIngress(context, test, { reason: 'the ingress asks for a password', direct })
  const isOfApplication =
    direct.kind === 'response' && (isDiverted ? isRedirect(direct.response) : direct.response.status === status)
  // An Ingress that only redirects often names a Service that does not exist.
  if (isOfApplication || (isDiverted && direct.kind === 'absent' && test.route.isAdopted)) return atIngress
  const reason = isDiverted
    ? `the ingress redirects ${test.name} elsewhere`
    : `the ingress denies ${test.name} with ${status}`
  return judgeBehindIngress(context, test, { reason, atIngress, direct })
}

async function judgeAnswer(context: RouteContext, test: RoutedRequest, answer: RouteAnswer): Promise<Judgement> {
  const { callMs = defaultCallMs } = context
  const { route, name } = test
  const { status } = answer
  const mayBeOfIngress = route.resemblesOwnError(answer)
  const mayLackBackend = mayBeOfIngress || status === 503
  const backend = mayLackBackend && route.backendState ? await ifAnswered(context, route.backendState) : undefined
  if (backend?.kind === 'scaled-to-zero') return { state: 'unserved', facts: `nothing serves ${name}` }
  if (backend?.kind === 'missing')
    return { state: 'fails', status, facts: `the ingress answers ${name} with ${status}, because ${backend.reason}` }
  if (!mayBeOfIngress) return judgeResponse(test, answer)
  // Give the replica the same timeout as the request through the ingress.
  const reached = await queryReplicas({ ...context, callMs: 2 * callMs }, test)
  // Many applications send these responses too.
  const isAmbiguous = answer.body === '' && [500, 503].includes(status)
  if (reached === undefined && !route.isLocal && isAmbiguous)
    return {
      state: 'unseen',
      facts: `${name} gives ${status}, and no replica could be asked whether it serves the route`,
    }
  const direct = reached ?? []
  // Traefik's 404 is Go's default 404, so blame the ingress only if a replica responds differently.
  if (direct.some((one) => one.status === status) || (direct.length === 0 && status === 404))
    return judgeResponse(test, answer)
  return { state: 'fails', status, facts: `the ingress answers ${name} with its own error ${status}` }
}

function queryReplicas(context: RouteContext, { route, request }: RoutedRequest) {
  return ifAnswered(context, (signal) => route.askReplicas(request, signal))
}

async function judgeCertificate(
  context: RouteContext,
  route: IngressRoute,
  { kind, detail, sinceMs }: { readonly kind: RouteReply['kind']; readonly detail: string; readonly sinceMs: number },
): Promise<Judgement> {
  const error = await ifAnswered(context, route.issuerError)
  if (kind === 'no-certificate' && error === undefined && route.certificateSecret !== undefined) {
    const facts = `${route.host} has no valid certificate; check that the Secret ${route.certificateSecret} exists and holds one`
    return { state: 'certificate-missing', facts }
  }
  const isOrdered = kind === 'no-certificate' && error?.isPending !== false && context.clock.nowMs() - sinceMs < orderMs
  if (isOrdered) return { state: 'certificate-ordered', facts: `the certificate of ${route.host} has not arrived yet` }
  const reason = error ? `its issuer says: ${error.text.replaceAll(/\s+/g, ' ').slice(0, keptErrorLength)}` : detail
  return { state: 'certificate-missing', facts: `${route.host} has no valid certificate; ${reason}` }
}
