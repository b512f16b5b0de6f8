import { withDeadline } from '@windlass/facts/clock'
import { type Baseline, readBaseline, updateBaseline } from '../gates/baseline-record.ts'
import { failedChecksOf } from '../records/failed-checks.ts'
import { askWithRetries } from '../routes/ask-routes.ts'
import { directKeyOf, historyOf, type RouteHistory, remember, works } from '../routes/route-history.ts'
import type { AskedRoute } from '../routes/send-request.ts'
import { listTestRequests, type TestRequest, withoutPort } from '../routes/test-request.ts'
import type { RouteCourse } from './route-rules.ts'
import { descriptionOf, isDeploy, reachOf, type VerifiedRun } from './verified-run.ts'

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

/** A change that may be a repair waits no longer than this for the first responses. */
const hurriedMs = 1_000

/** Sends every test request once, and records which ones work. Late responses join the results until `ended` aborts. */
export async function askRoutesBefore(run: VerifiedRun, ended: AbortSignal): Promise<RoutesBefore> {
  const { target, clock, signal, stage, before: observation } = run
  const [tests, recorded] = await Promise.all([
    listTestRequests(run, observation, descriptionOf(run)),
    readBaseline(target.records, signal),
  ])
  const broken = failedChecksOf(run.previous).map(({ name }) => withoutPort(name))
  // A route that the release creates, as after `down`, has no history, unless it is known to be broken.
  const known = historyOf(recorded, [...tests, ...broken.map((id) => ({ id }))])
  const { routesBeforeChange = [] } = recorded
  const workedEarlier = continuesChange(run) ? routesBeforeChange : []
  const results = new Map<string, AskedRoute>()
  if (stage === 'verification') return { tests, results, history: known, broken, workedEarlier }

  const context = { ...run, signal: AbortSignal.any([signal, ended]) }
  const asking = Promise.all(
    tests.map(async (test) =>
      results.set(test.id, await askWithRetries(context, test, { observation, history: known })),
    ),
  )
  await (isDeploy(run) ? asking : withDeadline({ clock, ms: hurriedMs, signal, task: () => asking }))
  const asked = [...results.values()]
  // A restore stops the clients of its data before it exchanges that.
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

/** Lists the requests that the ingress has served. It must stay within reach, and may deny only those that the user restricts. */
function routesNeedingIngress(run: VerifiedRun, results: readonly AskedRoute[]): RouteHistory {
  const reach = reachOf(run)
  const served = results.filter((asked) => asked.route && (asked.isBlocked || (works(asked) && !asked.atIngress)))
  return {
    ingressOnlyRoutes: served.map(({ id }) => id),
    restrictedRoutes: served.filter(({ route }) => reach.mayRestrict(route?.resource)).map(({ id }) => id),
  }
}

/** Returns the result with which a later one is compared. After a failed release, that is the one of the last working release. */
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

/** Updates what later commands know of the routes. The verdict of this change does not depend on that. */
export async function recordRoutes(
  { target, signal }: VerifiedRun,
  changesOf: (known: Baseline) => Partial<Baseline>,
): Promise<void> {
  await updateBaseline(target.records, signal, changesOf).catch(() => signal.throwIfAborted())
}
