import { mayFail } from '@windlass/errors/may-fail'
import { withDeadline } from '@windlass/facts/clock'
import { type Baseline, readBaseline, updateBaseline } from '../../gates/baseline-record.ts'
import { failedChecksOf } from '../../records/failed-checks.ts'
import { askOnce, retryOnErrors } from '../../routes/ask-routes.ts'
import { directKeyOf, historyOf, isFailure, type RouteHistory, remember, works } from '../../routes/route-history.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import {
  type DirectRequest,
  listTestRequests,
  serviceRequests,
  type TestRequest,
  withoutPort,
} from '../../routes/test-request.ts'
import { descriptionOf, isDeploy, reachOf, type VerifiedRun } from '../verified-run.ts'
import { changedServices } from './changed-services.ts'
import type { RouteCourse } from './route-rules.ts'

/** What the routes and checks of a stack did before a change. */
export interface RoutesBefore {
  readonly tests: readonly TestRequest[]
  /** The results just before the plan, by the ids of their requests. */
  readonly results: ReadonlyMap<string, AskedRoute>
  /** The history by which later results are judged. */
  readonly history: RouteHistory
  /** The names of the requests that the running release is known to fail. They have worked on an earlier one. */
  readonly broken: readonly string[]
  /** The ids of the requests that worked before an earlier part of the same change, such as a killed deploy. */
  readonly workedEarlier: readonly string[]
}

/** The time limit for the first responses in a change that may be an urgent repair, such as a rollback. */
const hurriedMs = 1_000

/**
 * Lists the default requests of the services that a run changes, and of those that the running release is known to have broken.
 * A service comes before those that call it.
 */
export function serviceRequestsOf(run: VerifiedRun): readonly DirectRequest[] {
  const changed = changedServices(run).map(({ component }) => component)
  const broken = failedChecksOf(run.previous).map(({ name }) => name)
  const reach = reachOf(run)
  return serviceRequests(descriptionOf(run))
    .filter(({ name, component }) => changed.includes(component) || broken.includes(name))
    .toSorted((one, other) => reach.dependenciesOf(one).length - reach.dependenciesOf(other).length)
}

/** Sends every test request once, and records which ones work. Late responses join the results until `ended` aborts. */
export async function askRoutesBefore(run: VerifiedRun, ended: AbortSignal): Promise<RoutesBefore> {
  const { target, clock, signal, stage, before: observation } = run
  const [tests, recorded] = await Promise.all([
    listTestRequests(run, observation, descriptionOf(run), serviceRequestsOf(run)),
    readBaseline(target.records, signal),
  ])
  const broken = failedChecksOf(run.previous).map(({ name }) => withoutPort(name))
  const { routesBeforeChange = [] } = recorded
  const workedEarlier = continuesChange(run) ? routesBeforeChange : []
  // A service without a route is compared only with what it answered just before the change.
  const remembered = tests.filter(({ id, probePort }) => probePort === undefined || workedEarlier.includes(id))
  // Forget the results of routes that do not exist now, as after `down`, unless they are known to be broken.
  const known = historyOf(recorded, [...remembered, ...broken.map((id) => ({ id }))])
  const results = new Map<string, AskedRoute>()
  if (stage === 'verification') return { tests, results, history: known, broken, workedEarlier }

  const context = { ...run, signal: AbortSignal.any([signal, ended]) }
  const responses = new Map<TestRequest, Promise<unknown>>()
  const answered = new Set<TestRequest>()
  for (const test of tests) {
    const send = () => askOnce(context, test, { observation, history: known }).finally(() => answered.add(test))
    responses.set(
      test,
      retryOnErrors(context, send).then((asked) => results.set(test.id, asked)),
    )
  }
  const asking = Promise.all(responses.values())
  // After an interruption, the deadline below ends without having awaited the requests.
  asking.catch(mayFail())
  await (isDeploy(run) ? asking : withDeadline({ clock, ms: hurriedMs, signal, task: () => asking }))
  // An error that is being repeated may be the outage that decides the order of a rollback.
  const repeated = [...answered].filter(({ id }) => !results.has(id)).map((test) => responses.get(test))
  if (repeated.length > 0) await withDeadline({ clock, ms: hurriedMs, signal, task: () => Promise.all(repeated) })
  const asked = [...results.values()]
  // A restore stops the clients of a database first. Their routes worked before that, and must work again afterwards.
  const stopped = routesBeforeChange.filter((id) => stage === 'action' && results.get(id)?.state === 'unserved')
  const working = new Set([...workedEarlier, ...stopped, ...asked.filter(works).map(({ id }) => id)])
  // A rollback and the watcher must know what worked, even if this command is killed.
  if (working.size + routesBeforeChange.length > 0)
    await recordRoutes(run, (latest) => ({ ...remember(latest, asked), routesBeforeChange: [...working].toSorted() }))
  const history = { ...remember(known, asked), ...routesNeedingIngress(run, asked) }
  return { tests, results, history, broken, workedEarlier }
}

function continuesChange({ stage, endsChange, unfinished = [] }: VerifiedRun): boolean {
  return stage === 'rollback' || endsChange === true || unfinished.some(({ status }) => status !== 'applied')
}

/** Lists the requests that must still pass through the ingress after the change, and those that the change may restrict on purpose. */
function routesNeedingIngress(run: VerifiedRun, results: readonly AskedRoute[]): RouteHistory {
  const reach = reachOf(run)
  const served = results.filter((asked) => asked.route && (asked.isBlocked || (works(asked) && !asked.atIngress)))
  return {
    ingressOnlyRoutes: served.map(({ id }) => id),
    restrictedRoutes: served.filter(({ route }) => reach.mayRestrict(route?.resource)).map(({ id }) => id),
  }
}

/** Returns the baseline for a result. After a failed release, the baseline comes from the last release that worked. */
export function comparisonFor(
  last: AskedRoute,
  { results, history, broken, workedEarlier }: RoutesBefore,
): Pick<RouteCourse, 'before' | 'wasBroken'> {
  const { id, name, component, backends, route, check } = last
  const before = results.get(id)
  const wasBroken = broken.includes(withoutPort(name))
  if ((before && works(before)) || !(wasBroken || workedEarlier.includes(id))) return { before, wasBroken: false }
  const status = history.workingRoutes?.[id] ?? history.workingRoutes?.[directKeyOf(last)] ?? 200
  const facts = `${name} answered ${status}`
  return { before: { id, name, component, backends, route, check, state: 'answers', status, facts }, wasBroken }
}

interface RoutesAfter {
  readonly results: readonly AskedRoute[]
  /** The names of the failures that were not undone. CI workflows must not roll back for them. */
  readonly kept: readonly string[]
}

/** Records the results at the end of a change as the baseline for `health` and the watcher. */
export async function recordRoutesAfter(
  run: VerifiedRun,
  known: RoutesBefore,
  { results, kept }: RoutesAfter,
): Promise<void> {
  if (run.stage === 'verification') return
  if (run.stage !== 'release') return recordRoutes(run, (latest) => remember(latest, results))
  const reach = reachOf(run)
  const idsOf = (isListed: (last: AskedRoute, before: AskedRoute | undefined) => boolean) =>
    results.filter((last) => isListed(last, known.results.get(last.id))).map(({ id }) => id)
  const ingressOnlyRoutes = idsOf((last) => last.isBlocked === true && isFailure(last))
  await recordRoutes(run, () => ({
    ...remember({ ...historyOf(known.history, results), ingressOnlyRoutes }, results),
    excusedRoutes: idsOf(
      (last, before) => last.state === 'fails' && (before?.state === 'fails' || kept.includes(last.name)),
    ),
    silencedRoutes: idsOf(
      (last, before) => isDeploy(run) && last.state === 'hangs' && before?.state === 'answers' && reach.touches(last),
    ),
  }))
}

/** Stores the routes' results for later commands. Errors are ignored, because this change's verdict does not need the record. */
async function recordRoutes(
  { target, signal }: VerifiedRun,
  changesOf: (known: Baseline) => Partial<Baseline>,
): Promise<void> {
  await updateBaseline(target.records, signal, changesOf).catch(mayFail({ signal }))
}
