import { withDeadline } from '@windlass/facts/clock'
import { callReplica } from '@windlass/facts/replica-call'
import type { CallReply } from '@windlass/interfaces/caller'
import type { EntryRoute, RouteAnswer, RouteReply, RouteRequest } from '@windlass/target/entry-route'
import type { Observation } from '@windlass/target/observation'
import { serves } from '../plan/replica-state.ts'
import type { TargetContext } from '../store/target-context.ts'
import { type Judgement, judgeResponse } from './judge-response.ts'
import type { TestRequest, TestSubject } from './test-request.ts'

export interface RouteContext extends TargetContext {
  /** The time limit for a request to a replica. One through the entry may take twice as long, because Caddy retries for 5 s. */
  readonly callMs?: number
}

/** A test request with its result. */
export interface AskedRoute extends TestSubject, Judgement {}

type DirectRequest = TestSubject & { readonly request: RouteRequest }
type RoutedRequest = DirectRequest & { readonly route: EntryRoute }

export const defaultCallMs = 4_000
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
  const judged = route
    ? await judgeRoute(context, { ...subject, route, request }, observation)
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
  const { component, name, check, request } = test
  const { callMs = defaultCallMs } = context
  const replicas = resources.flatMap((one) => (one.component === component ? one.replicas.filter(serves) : []))
  const queried = replicas.slice(0, mostQueriedReplicas).map(async ({ ordinal, addresses }): Promise<Judgement> => {
    const port = check?.port ?? Object.keys(addresses)[0]
    // To publish the port of a compose service would restart it.
    if (port === undefined || (typeof check?.request.port === 'number' && !(port in addresses)))
      return skipped(test, 'no route leads there, and its port is not published')
    const limitMs = check?.isBuiltIn ? callMs : 2 * callMs
    const answer = await callReplica({ ...context, component, ordinal, port, request, callMs: limitMs })
    if (answer.state === 'answered') return judgeResponse(test, answer.reply)
    // The probes of a detector report that it is silent.
    return answer.isUnseen || check?.isBuiltIn
      ? { state: 'unseen', facts: `${name} cannot be reached from here: ${answer.reason}` }
      : { state: 'check-fails', facts: `${name} fails its check: ${answer.reason}` }
  })
  const all = await Promise.all(queried)
  return (
    all.find(({ state }) => state === 'check-fails') ?? all[0] ?? { state: 'unserved', facts: `nothing serves ${name}` }
  )
}

async function judgeRoute(context: RouteContext, test: RoutedRequest, { resources }: Observation): Promise<Judgement> {
  const { target, signal, callMs = defaultCallMs } = context
  const { route, request, name, check } = test
  const { address, absentClass, whyUnseen, host } = route
  if (whyUnseen !== undefined) return skipped(test, whyUnseen)
  const reply = address && (await target.callRoute?.(route, request, { timeoutMs: 2 * callMs, signal }))
  // The address may be that of an earlier controller. But some controllers serve a class that has no object.
  const isDropped = !reply || (reply.kind === 'answer' && reply.status === 404 && route.resemblesOwnError(reply))
  if (absentClass && isDropped)
    return { state: 'untaken', facts: `no controller has taken ${host}: the cluster has no class ${absentClass}` }
  if (!reply) return { state: 'untaken', facts: `no controller has reported an address for ${host}` }
  switch (reply.kind) {
    case 'no-certificate':
    case 'expired-certificate': {
      const sinceMs = resources.find(({ id }) => id === route.resource)?.readiness.sinceMs ?? 0
      return judgeCertificate(context, route, { ...reply, sinceMs })
    }
    case 'untrusted': {
      const [direct] = (await queryReplicas(context, test)) ?? []
      return direct ? judgeDetour(test, direct, reply.detail) : skipped(test, reply.detail)
    }
    case 'unreachable':
      return route.isLocal
        ? { state: 'fails', facts: `${name} cannot be reached: ${reply.detail}` }
        : { state: 'unseen', facts: `${host} cannot be reached from here: ${reply.detail}` }
    case 'silent': {
      // The application may keep such a request open.
      const facts = `${name} gives ${reply.detail}`
      const direct = await queryReplicas(context, test)
      // The way to a cluster may be slow, so this fails no release.
      if (!route.isLocal && direct?.length)
        return { state: 'hangs', isHeldByEntry: true, facts: `${facts}, although its replicas answer directly` }
      if (!route.isLocal) return { state: 'silent', facts }
      if (direct !== undefined) return { state: 'fails', facts }
      return { state: check ? 'check-fails' : 'silent', facts }
    }
    case 'answer':
      return judgeAnswer(context, test, reply)
  }
}

async function judgeAnswer(context: RouteContext, test: RoutedRequest, answer: RouteAnswer): Promise<Judgement> {
  const { callMs = defaultCallMs } = context
  const { route, name } = test
  const { status } = answer
  const mayBeOfEntry = route.resemblesOwnError(answer)
  const mayLackBackend = mayBeOfEntry || status === 503
  const backend = mayLackBackend && route.backendState ? await ifAnswered(context, route.backendState) : undefined
  if (backend?.kind === 'scaled-to-zero') return { state: 'unserved', facts: `nothing serves ${name}` }
  if (backend?.kind === 'missing')
    return { state: 'fails', status, facts: `the entry answers ${name} with ${status}, because ${backend.reason}` }
  if (!mayBeOfEntry) return judgeResponse(test, answer)
  // The application gets as much time for this error as it had through the entry.
  const reached = await queryReplicas({ ...context, callMs: 2 * callMs }, test)
  // Many applications send these responses too.
  const isAmbiguous = status === 401 || (answer.body === '' && [500, 503].includes(status))
  if (reached === undefined && !route.isLocal && isAmbiguous)
    return {
      state: 'unseen',
      facts: `${name} gives ${status}, and no replica could be asked whether it serves the route`,
    }
  const direct = reached ?? []
  // The entry asks for a password before it contacts a replica, so only a replica can show that the route works.
  if (status === 401 && direct[0]) return judgeDetour(test, direct[0], 'the entry asks for a password')
  // Every server that is written in Go has the 404 of Traefik, so that one counts only if a replica contradicts it.
  if (direct.some((one) => one.status === status) || (direct.length === 0 && status === 404))
    return judgeResponse(test, answer)
  return { state: 'fails', status, facts: `the entry answers ${name} with its own error ${status}` }
}

function judgeDetour(test: TestSubject, response: CallReply, reason: string): Judgement {
  return { ...judgeResponse(test, response), detour: `${reason}, so a replica was queried directly` }
}

function queryReplicas(context: RouteContext, { route, request }: RoutedRequest) {
  return ifAnswered(context, (signal) => route.askReplicas(request, signal))
}

async function judgeCertificate(
  context: RouteContext,
  route: EntryRoute,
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

/** Returns `undefined` if a further question fails or takes too long. */
export async function ifAnswered<Answer>(
  { clock, signal, callMs = defaultCallMs }: RouteContext,
  task: (signal: AbortSignal) => Promise<Answer>,
): Promise<Answer | undefined> {
  const result = await withDeadline({ clock, ms: callMs, signal, task }).catch(() => signal.throwIfAborted())
  return result?.state === 'done' ? result.value : undefined
}
