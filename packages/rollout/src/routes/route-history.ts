import type { Baseline } from '../gates/baseline-record.ts'
import { afterLoadedScripts } from './page-scripts.ts'
import type { AskedRoute } from './send-request.ts'

/** The stored results of earlier test requests. */
export interface RouteHistory
  extends Pick<Baseline, 'answeredRoutes' | 'workingRoutes' | 'checkUrls' | 'ingressOnlyRoutes'> {
  /** The ingress may begin to deny or divert these requests, because the running change edits its rules. */
  readonly restrictedRoutes?: readonly string[]
}

/** The statuses that indicate a broken application. Excludes 503, which may be a maintenance page. */
export const faultStatuses = [500, 502, 504]
const serverErrors = [...faultStatuses, 503]

/** Whether a status is a redirect or a client error. It may be intended, but does not show that the application works. */
function isRefusal(status: number): boolean {
  return status >= 300 && status < 500
}

/** Whether a result is acceptable regardless of history: a passed check, or any response other than a server error. */
export function works({ state, status = 0, check, defect }: AskedRoute): boolean {
  return state === 'answers' && !defect && (check !== undefined || !serverErrors.includes(status))
}

/** Whether a result proves that the application works. A 3xx or 4xx does so only for a check that expects it. */
export function provesWork(asked: AskedRoute): boolean {
  const { status = 0, checkId } = asked
  return works(asked) && (status < 300 || checkId !== undefined)
}

/** Returns the key of a result in the history. The ingress may rewrite a request, so the responses of replicas are kept apart. */
export function historyKeyOf({ id, atIngress }: Pick<AskedRoute, 'id' | 'atIngress'>): string {
  return atIngress ? directKeyOf({ id }) : id
}

export function directKeyOf({ id }: Pick<AskedRoute, 'id'>): string {
  return `${id} at a replica`
}

/** Returns the key under which the history says that the scripts of a page have loaded. */
function scriptsKeyOf(pageKey: string): string {
  return `the scripts of ${pageKey}`
}

/** Whether a client would see a failure. A result that neither fails nor {@link works} is inconclusive. */
export function isFailure({ state }: AskedRoute): boolean {
  return ['fails', 'check-fails', 'regressed', 'hangs'].includes(state)
}

/** Treats a missing certificate as a failure. Use this for a route that worked just before. */
export function afterSuccess(asked: AskedRoute): AskedRoute {
  return asked.state === 'certificate-missing' ? { ...asked, state: 'fails' } : asked
}

/** Whether clients have lost an address in a way that may be intended, so that the user can accept it. */
export function isWithdrawn({ state, status = 0, hasLostRoute, isBlocked, defect }: AskedRoute): boolean {
  if (isBlocked && state === 'check-fails') return true
  return hasLostRoute === true || (state === 'regressed' && isRefusal(status) && !defect)
}

/** Evaluates a result against earlier ones. A route that has never worked better is accepted as it is. */
export function withHistory(asked: AskedRoute, history: RouteHistory): AskedRoute {
  const judged = onDecisiveWay(asked, history)
  const { isBesideCheck, state } = judged
  // If a route has checks, its default request counts only when it succeeds or regresses.
  const counts = !isBesideCheck || provesWork(judged) || state === 'regressed'
  return counts ? judged : { ...judged, state: 'unserved', status: undefined, detour: undefined }
}

/** Judges a result by the response of a replica if it has one, unless only the ingress can show that the route works. */
function onDecisiveWay(asked: AskedRoute, history: RouteHistory): AskedRoute {
  const judged = comparedWith(asked, history)
  const { id, route, atIngress } = asked
  if (atIngress === undefined || isFailure(judged)) return judged
  // A working replica is not enough if the change cut off its route, or no controller has accepted the stack's own
  // ingress.
  const needsIngress = history.ingressOnlyRoutes?.includes(id) || (atIngress.state === 'untaken' && !route?.isAdopted)
  const isRestricted = atIngress.status !== undefined && history.restrictedRoutes?.includes(id)
  if (!needsIngress || isRestricted) return judged
  const ofClient = { ...asked, status: undefined, detour: undefined, atIngress: undefined, ...atIngress }
  return {
    ...comparedWith(ofClient, history),
    isBlocked: true,
    replicaStatus: works(judged) ? judged.status : undefined,
  }
}

function comparedWith(asked: AskedRoute, history: RouteHistory): AskedRoute {
  const { answeredRoutes = [], workingRoutes = {}, checkUrls = {} } = history
  const { id, checkId = '', name, state, status = 0, check, component } = asked
  const url = checkUrls[checkId]
  if (url !== undefined && state === 'answers' && !asked.route && check?.routes.length === 0)
    return { ...asked, hasLostRoute: true, facts: `${url} passed its check, but is no longer routed to ${component}` }
  const key = historyKeyOf(asked)
  // A server error is a regression whether the earlier success came through the ingress or directly from a replica.
  const earlier =
    workingRoutes[key] ?? (status >= 500 ? (workingRoutes[id] ?? workingRoutes[directKeyOf(asked)]) : undefined)
  const isUnproven =
    asked.route?.isAdopted &&
    !check &&
    (asked.atIngress ? [key] : idsOf(asked)).every((one) => workingRoutes[one] === undefined)
  if (isUnproven && !['answers', 'unserved', 'unseen', 'skipped'].includes(state))
    return { ...asked, state: 'unseen', status: undefined, facts: `${asked.facts}; the route was never seen to work` }
  if (state === 'certificate-ordered' && asked.route?.isAdopted && earlier !== undefined)
    return { ...asked, state: 'certificate-missing', facts: `${asked.route.host} has lost its certificate` }
  if (state === 'silent' && answeredRoutes.includes(key)) return { ...asked, state: 'hangs' }
  if (state === 'answers' && asked.missingScript && scriptsKeyOf(key) in workingRoutes) return afterLoadedScripts(asked)
  if (state !== 'answers' || check !== undefined || earlier === undefined) return asked
  if (asked.defect) return { ...asked, state: 'regressed' }
  if (!isWorse(asked, earlier)) return asked
  return { ...asked, state: 'regressed', facts: `${name} answers ${status} instead of ${earlier}` }
}

/** Whether the status of a default request is a regression. No client may need the path `/` of a service without a route. */
function isWorse({ status = 0, probePort }: AskedRoute, earlier: number): boolean {
  if (probePort !== undefined) return faultStatuses.includes(status)
  return serverErrors.includes(status) || (isRefusal(status) && earlier < 300)
}

/** Returns a route's history ids. For an adopted route, these include its HTTP id, in case it has just gained TLS. */
function idsOf({ id, route }: Pick<AskedRoute, 'id' | 'route'>): readonly string[] {
  return route?.isAdopted ? [id, id.replace(/^https:/, 'http:')] : [id]
}

/** Returns the id that a test request has if its route has TLS. */
export function secureIdOf({ id }: Pick<AskedRoute, 'id'>): string {
  return id.replace(/^http:/, 'https:')
}

/** Adds results to a history. */
export function remember(history: RouteHistory, results: readonly AskedRoute[]): RouteHistory {
  const answered = results.filter(({ state }) => state === 'answers').map(historyKeyOf)
  const working = results
    .filter((one) => works(withHistory(one, history)))
    .map((one) => [historyKeyOf(one), one.status])
  const direct = results.flatMap((one) => (one.replicaStatus ? [[directKeyOf(one), one.replicaStatus]] : []))
  const secure = results.flatMap((one) => (one.secureStatus ? [[secureIdOf(one), one.secureStatus]] : []))
  const scripts = results.flatMap((one) => (one.hasLoadedScripts ? [[scriptsKeyOf(historyKeyOf(one)), 200]] : []))
  const routed = results.filter((one) => one.checkId && one.route && works(one)).map((one) => [one.checkId, one.name])
  return {
    ingressOnlyRoutes: history.ingressOnlyRoutes,
    checkUrls: { ...history.checkUrls, ...Object.fromEntries(routed) },
    answeredRoutes: [...new Set([...(history.answeredRoutes ?? []), ...answered])],
    workingRoutes: { ...history.workingRoutes, ...Object.fromEntries([...secure, ...direct, ...working, ...scripts]) },
  }
}

/** Returns the part of a history that concerns these test requests. */
export function historyOf(
  { answeredRoutes = [], workingRoutes = {}, checkUrls = {}, ingressOnlyRoutes }: RouteHistory,
  tests: readonly Pick<AskedRoute, 'id' | 'checkId' | 'route'>[],
): RouteHistory {
  const keys = [...tests.flatMap(idsOf), ...tests.map(secureIdOf), ...tests.map(directKeyOf)]
  const ids = new Set([...keys, ...keys.map(scriptsKeyOf)])
  return {
    ingressOnlyRoutes: ingressOnlyRoutes?.filter((id) => ids.has(id)),
    checkUrls: Object.fromEntries(Object.entries(checkUrls).filter(([id]) => tests.some((one) => one.checkId === id))),
    answeredRoutes: answeredRoutes.filter((id) => ids.has(id)),
    workingRoutes: Object.fromEntries(Object.entries(workingRoutes).filter(([id]) => ids.has(id))),
  }
}

/** Makes these results the baseline for later comparisons. */
export function accept(
  { workingRoutes = {}, checkUrls = {}, ingressOnlyRoutes }: RouteHistory,
  results: readonly AskedRoute[],
): RouteHistory {
  const kept = Object.entries(workingRoutes).filter(([id]) => !results.some((one) => secureIdOf(one) === id))
  return {
    ingressOnlyRoutes: ingressOnlyRoutes?.filter((id) => !results.some((one) => one.id === id)),
    workingRoutes: Object.fromEntries([...kept, ...results.map((one) => [historyKeyOf(one), one.status ?? 0])]),
    checkUrls: Object.fromEntries(
      Object.entries(checkUrls).filter(([id]) => !results.some((one) => one.checkId === id)),
    ),
  }
}
