import type { Unverified } from '@windlass/facts/gate-state'
import type { Fault, FaultKind } from '../../decision/fault.ts'
import { afterSuccess, faultStatuses, isFailure, isWithdrawn, provesWork, works } from '../../routes/route-history.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import { serviceOf } from '../../routes/test-request.ts'
import type { ChangeReach } from '../change-reach.ts'
import type { CheckResult } from '../final-checks/final-check.ts'
import { hasUnprobedCallee, isWrongResponse, mayBeStarting } from './wrong-responses.ts'

/** All results for one route or check during a change. */
export interface RouteCourse {
  /** The result before the change, or `undefined` for a new route. */
  readonly before: AskedRoute | undefined
  /** Whether `before` comes from an older release, because the previous release had already broken the route. */
  readonly wasBroken: boolean
  readonly isAffected: boolean
  readonly last: AskedRoute
  /** The conclusive results since the plan has completed. */
  readonly afterwards: readonly AskedRoute[]
  readonly downSeconds: number
  /** Whether the route has failed too often to settle within its time. */
  readonly isUnsettled: boolean
  readonly failsOften: boolean
}

export const leastLastingFailures = 3
const comparedResults = 7

/** Replaces an error with the most frequent recent error, so that a single outlier does not decide the outcome. */
export function prevailingResult(result: AskedRoute, results: readonly AskedRoute[]): AskedRoute {
  const isError = (asked: AskedRoute) => isFailure(asked) || asked.state === 'unseen'
  if (!isError(result)) return result
  const errors = results.slice(-comparedResults).filter(isError).toReversed()
  const kinds = Map.groupBy(errors, ({ state, status }) => `${state} ${status}`)
  return [...kinds.values()].toSorted((a, b) => b.length - a.length)[0]?.[0] ?? result
}

/** Whether a result is a wrong response of a route that worked, and no slow start of anything else explains it. */
export function blamesNewVersion(asked: AskedRoute, before: AskedRoute | undefined, reach: ChangeReach): boolean {
  const { route, status } = asked
  // Until a cluster's controller has applied an edited route, the page may be that of another backend.
  const mayBeMisrouted = status !== 500 && route?.isLocal === false && reach.mayRestrict(route.resource)
  return isWrongResponse(asked) && isFault(asked, before) && !mayBeStarting(asked, reach) && !mayBeMisrouted
}

/** Returns how long a route that may still be starting can take to work after a plan has completed. */
export function startingMs(asked: AskedRoute, before: AskedRoute | undefined, reach: ChangeReach): number {
  if (awaitsCertificate(asked, before, reach)) return 30_000
  // A backend that migrates and answers 500 is reachable, so it needs no time for its ingress or its own start.
  if (asked.status === 500 && isWrongResponse(asked) && isFault(asked, before) && !hasUnprobedCallee(asked, reach))
    return 30_000
  // The controller of a cluster may have to reprogram a load balancer.
  if (asked.route?.isLocal === false) return 60_000
  if (!isFault(asked, before)) return 15_000
  if (reach.unprobed(asked).length > 0) return 60_000
  return asked.state === 'fails' ? 15_000 : 30_000
}

/** Whether the change lost a certificate that a rollback would restore, because Caddy or the user's Secret still has it. */
export function hasLostCertificate(asked: AskedRoute, before: AskedRoute | undefined, reach: ChangeReach): boolean {
  const { route, component, state } = asked
  const isInSecret = before?.route?.isSecure === true && route?.certificateSecret !== undefined
  const isKept = route?.isLocal === true || isInSecret
  return state.startsWith('certificate-') && hasReachedApplication(before) && isKept && reach.changes(component)
}

/** Whether the change has ordered a new certificate, which usually arrives within seconds. */
export function awaitsCertificate(asked: AskedRoute, before: AskedRoute | undefined, reach: ChangeReach): boolean {
  const isOrdered = asked.state === 'certificate-ordered' && reach.changes(asked.component)
  return isOrdered && !hasLostCertificate(asked, before, reach)
}

/** Returns the fault of a route that a change has broken. */
export function faultOf(course: RouteCourse, reach: ChangeReach): Fault | undefined {
  const { before, last, wasBroken, isAffected } = course
  const isOfIngress = hasBrokenIngress(course, reach)
  const judged = before && works(before) && reach.isDeletion ? { ...course, last: afterSuccess(last) } : course
  if (!isOfIngress && !(isAffected && hasLastingRegression(judged))) return undefined
  return {
    kind: faultKindOf(last, isOfIngress),
    component: isOfIngress ? last.component : (last.backends[0] ?? last.component),
    service: last.state === 'fails' ? undefined : serviceOf(last),
    failedBefore: wasBroken,
    followsDeletion: reach.isDeletion,
  }
}

/**
 * Whether a service without a route keeps failing, and a route that depends on it has failed the change already. The patience of the
 * service has begun later, because it gets no requests during the plan, and must not prolong the outage.
 */
export function hasFailedCaller(
  { last, afterwards }: Pick<RouteCourse, 'last' | 'afterwards'>,
  courses: readonly RouteCourse[],
  reach: ChangeReach,
): boolean {
  if (last.probePort === undefined || afterwards.length < leastLastingFailures) return false
  return courses.some(
    (one) => one.isUnsettled && reach.dependenciesOf(one.last).includes(last.component) && faultOf(one, reach),
  )
}

function faultKindOf({ route, status, state }: AskedRoute, isOfIngress: boolean): FaultKind {
  // The route of a chart is one of its objects, which may include nodes or databases.
  if (isOfIngress) return route?.isAdopted ? 'check' : 'ingress'
  if (status === 503) return 'unavailable'
  return state === 'hangs' ? 'silent' : 'check'
}

/** Returns the results of a route that a change has not broken. */
export function resultsOfCourse(course: RouteCourse, reach: ChangeReach): readonly CheckResult[] {
  const { name } = course.last
  const doubts = [...unverifiedOutage(course, reach), ...(unverifiedUnserved(course) ?? unverifiedUndecided(course))]
  const result = resultOfRoute(course.last)
  const isHarm = result.state === 'inconclusive' && hasStoppedWorking(course)
  return [
    isHarm ? { ...result, unverified: { ...result.unverified, isHarm } } : result,
    // Report a past outage without the route's name, so that the route still counts as passed.
    ...doubts.map(
      (unverified): CheckResult =>
        unverified.kind === 'outage'
          ? { state: 'inconclusive', unverified }
          : { state: 'inconclusive', name, unverified },
    ),
  ]
}

/** Whether a route worked until this change, and fails its clients now. A redirect may lead to a page that works. */
function hasStoppedWorking(course: RouteCourse): boolean {
  const { last, isUnsettled } = course
  const { status = 0, state, defect } = last
  const isRedirect = state === 'regressed' && status >= 300 && status < 400 && !defect
  const fails = isWithdrawn(last) || (isUnsettled && isFailure(afterSuccess(last)))
  return workedUntilChange(course) && fails && !isRedirect
}

function workedUntilChange({ before, last, isAffected }: RouteCourse): boolean {
  // A request without its TLS has a new id, and only the files of a change can take the route of a check away.
  if (last.hasLostRoute && (before === undefined || last.route === undefined)) return isAffected
  return isAffected && before !== undefined && works(before) && !before.hasLostRoute
}

/** Returns the result of a single test request. */
export function resultOfRoute(asked: AskedRoute): CheckResult {
  const { name } = asked
  const [unverified] = unverifiedRoutes([asked])
  if (unverified) return { state: 'inconclusive', name, unverified }
  if (!works(asked)) return { state: 'not-applicable', name }
  const backends = asked.backends.map((component) => ({ component, service: serviceOf(asked) }))
  return { state: 'passed', name, proves: provesWork(asked) ? backends : undefined }
}

/** Whether a release has made the ingress itself fail a route. */
function hasBrokenIngress({ before, last, afterwards }: RouteCourse, reach: ChangeReach): boolean {
  if (!reach.touches(last)) return false
  // A backend without a probe may still be starting, or migrating its data.
  if (reach.unprobed(last).some((name) => last.backends.includes(name))) return false
  if (last.state === 'certificate-missing') return hasLostCertificate(last, before, reach)
  if (last.state !== 'fails' || afterwards.slice(-leastLastingFailures).some(works)) return false
  // A new load balancer can take many minutes.
  return before === undefined ? last.route?.isLocal === true : hasReachedApplication(before)
}

/** Whether a route worked before the change, and has not worked once in its time since. */
function hasLastingRegression({ before, last, afterwards, isUnsettled }: RouteCourse): boolean {
  const keepsFailing = afterwards.length >= leastLastingFailures && isFault(last, before)
  // An old replica may have answered the first requests.
  const hasWorked = afterwards.slice(Math.floor(afterwards.length / 4)).some(works)
  return isUnsettled && keepsFailing && !hasWorked
}

function hasReachedApplication(asked: AskedRoute | undefined): boolean {
  return asked?.status !== undefined && asked.state !== 'fails'
}

/** Whether a result is a regression that fails the change if it persists. */
function isFault(asked: AskedRoute, before: AskedRoute | undefined): boolean {
  const { status = 0, state, check } = asked
  if (before === undefined || !isFailure(asked)) return false
  // The old version need not pass a check that was written for the new one.
  if (faultStatuses.includes(status)) return hasReachedApplication(before) && (before.status ?? 0) < 500
  if (state === 'fails' || asked.missingScript) return works(before)
  if (state === 'hangs' && asked.isHeldByIngress) return false
  return state !== 'regressed' && check?.isBuiltIn === false && works(before)
}

/** Lists the routes and checks that do not work for a client. */
export function unverifiedRoutes(routes: readonly AskedRoute[]): readonly Unverified[] {
  return routes.flatMap((asked): Unverified | [] => {
    const { state, facts, backends, component } = asked
    if (isWithdrawn(asked)) {
      const subject = backends[0] ?? component
      const what = `${facts}. If that is a mistake, correct it. Accept it only if it is intended`
      return { what, command: `windlass verify --checked ${subject}`, kind: 'route', subject }
    }
    if (['answers', 'silent', 'unseen', 'skipped', 'unserved'].includes(state)) return []
    return {
      what: facts,
      command: 'windlass verify',
      kind: 'route',
      awaitsCertificate: state === 'certificate-ordered' || undefined,
    }
  })
}

/** Whether there is no result since the plan has completed, although there may yet be one. */
export function isUndecided({
  before,
  last,
  afterwards,
}: Pick<RouteCourse, 'before' | 'last' | 'afterwards'>): boolean {
  if (afterwards.length > 0) return false
  if (last.isRateLimited) return last.checkId !== undefined
  if (last.isUnread) return true
  const isOutOfReach = last.state === 'unseen' || last.mayRecover === true
  return isOutOfReach && (last.route ?? last.checkId) !== undefined && before !== undefined && works(before)
}

/** Names the dead service that keeps a user's check, or the default request of the stack's own route, from being sent. */
export function deadServiceOf({ deadService, checkId, route, isBesideCheck }: AskedRoute): string | undefined {
  const isRequired = checkId !== undefined || (route !== undefined && !route.isAdopted && !isBesideCheck)
  return isRequired ? deadService : undefined
}

/** Returns an open check for a request that the change affects, and that nothing serves. */
function unverifiedUnserved(course: RouteCourse): readonly Unverified[] | undefined {
  const { last, isAffected } = course
  const subject = isAffected ? deadServiceOf(last) : undefined
  if (subject === undefined) return undefined
  const what = `${subject} is down, so nothing serves ${last.name}`
  const isHarm = workedUntilChange(course) || undefined
  return [{ what, command: 'windlass diagnose', kind: 'unserved', subject, topic: `unserved ${subject}`, isHarm }]
}

/** Returns an open check for a required request that was inconclusive. A check `skipped` for a missing secret is only a note. */
function unverifiedUndecided(course: RouteCourse): readonly Unverified[] {
  const { name, facts, state, checkId, isRateLimited, isUnread } = course.last
  const unobserved = (what: string) => [{ what, command: 'windlass verify', kind: 'unobserved' } as const]
  if (course.afterwards.length > 0) return []
  if (checkId !== undefined && (state === 'unseen' || state === 'silent'))
    return unobserved(
      isRateLimited
        ? `the check of ${name} got only 429, so it has neither passed nor failed`
        : `the check of ${name} could not run: ${facts}`,
    )
  return isUndecided(course) ? unobserved(isUnread ? facts : `${facts}, although it answered before this change`) : []
}

/** Returns an open check for a route that works now, but had errors or an outage that the plan did not announce. */
function unverifiedOutage(course: RouteCourse, reach: ChangeReach): readonly Unverified[] {
  const { before, last, afterwards, downSeconds, isUnsettled, failsOften } = course
  const hasWorked = before !== undefined && works(before)
  if (isFailure(last) || !(hasWorked || failsOften)) return []
  const subject = last.backends[0] ?? last.component
  const logs = `windlass logs ${subject}`
  const failed = afterwards.filter(isFailure).length
  if (failsOften || (isUnsettled && failed >= leastLastingFailures)) {
    const what = `${last.name} failed ${failed} of ${afterwards.length} test requests after the change. Correct what \`${logs}\` shows`
    return [{ what, command: 'windlass deploy', kind: 'frequent-errors', subject }]
  }
  if (downSeconds === 0 || reach.excusesOutage(last)) return []
  const what = `${last.name} was down for ${downSeconds} s, which the plan did not announce`
  return [{ what, command: logs, kind: 'outage' }]
}

/** Extends a failure's description with the route's earlier state, which shows whether the release may be the cause. */
export function factsWithPast(last: AskedRoute, before: AskedRoute | undefined): string {
  if (before === undefined || !isFailure(last)) return last.facts
  if (isFailure(before)) return `${last.facts}, and it did not work before this release either`
  if (last.defect) return `${last.facts}. Correct it`
  return last.state === 'hangs' ? `${last.facts}, but it answered before this release` : last.facts
}
