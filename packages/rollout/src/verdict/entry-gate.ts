import { describeError } from '@windlass/errors/describe-error'
import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import { processSetSchema } from '@windlass/target/process-set'
import type { Rendered } from '@windlass/target/resource'
import { updateBaseline } from '../gates/baseline-record.ts'
import { type AskedRoute, askRoutes } from '../gates/entry-routes.ts'
import { unverifiedHiddenEntries } from '../plan/hidden-resources.ts'
import type { Plan } from '../plan/plan.ts'
import type { Failure } from '../run/rollout-event.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'

interface EntryRun extends Pick<RunPlanOptions, 'target' | 'clock' | 'signal' | 'stage'> {
  readonly plan: RunPlanOptions['plan'] & Partial<Pick<Plan, 'ends'>>
  readonly before: Observation
}

interface EntryOutcome {
  readonly failure?: Failure
  readonly unverified: readonly Unverified[]
}

/** An entry has this long to follow a change. The controller of a cluster may have to reprogram a load balancer. */
const patienceMs = { local: 15_000, cluster: 60_000 }
const retryMs = 1_000

/**
 * Notes which routes answer before a plan runs, and returns the gate that asks them again afterwards. A route fails a
 * verification, and a release that has broken it. Whatever else a client would find wrong is not verified.
 */
export async function entryGate(run: EntryRun): Promise<() => Promise<EntryOutcome>> {
  const { stage, plan, before } = run
  const hasGates = stage === 'action' ? plan.operations.some(({ kind }) => kind === 'gate') : stage !== 'removal'
  if (!hasEntry(plan.rendered) || !hasGates || plan.ends === 'applied') return async () => ({ unverified: [] })
  const mayFail = stage === 'release' && plan.intent?.kind !== 'rollback'
  const earlier = mayFail ? await askRoutes(run, before).catch(() => undefined) : undefined
  return () =>
    judgeEntry(run, earlier).catch((error: unknown) => ({
      unverified: [
        {
          what: `the entry could not be asked: ${describeError(error).message}`,
          command: 'windlass verify',
          kind: 'unobserved',
        },
      ],
    }))
}

/** A release without an entry is spared a further observation. */
function hasEntry({ resources }: Rendered): boolean {
  return resources.some(({ id, body }) => /\/(Ingress|HTTPRoute)\//.test(id) || Object(body).program === 'caddy')
}

/** Lists the routes through which a client gets no answer. */
export function unverifiedRoutes(routes: readonly AskedRoute[]): readonly Unverified[] {
  return routes
    .filter(({ state }) => !['answers', 'silent', 'unseen', 'unserved'].includes(state))
    .map(({ facts }) => ({ what: facts, command: 'windlass verify', kind: 'route' }))
}

async function judgeEntry(run: EntryRun, earlier: readonly AskedRoute[] | undefined): Promise<EntryOutcome> {
  const { stage, plan, clock } = run
  const changed = new Set(plan.operations.filter(({ kind }) => kind !== 'gate').map(({ component }) => component))
  const isConcerned = ({ component, route }: AskedRoute) =>
    stage === 'verification' || [component, ...route.backends].some((one) => changed.has(one))
  const stateBefore = ({ url }: AskedRoute) => earlier?.find((one) => one.url === url)?.state
  const isToBlame = (asked: AskedRoute) => {
    if (stage === 'verification') return true
    if (earlier === undefined || !isConcerned(asked)) return false
    // Such a program may still be starting, or migrating its data.
    if (asked.route.backends.some((one) => changed.has(one) && !showsReadiness(plan.rendered, one))) return false
    // A new load balancer can take many minutes.
    return stateBefore(asked) === 'answers' || (stateBefore(asked) === undefined && asked.route.isLocal)
  }

  const fellSilent = (asked: AskedRoute) =>
    ['silent', 'hangs'].includes(asked.state) && stateBefore(asked) === 'answers' && isConcerned(asked)
  // Caddy keeps the earlier certificate, so a rollback brings it back.
  const lostCertificate = (asked: AskedRoute) =>
    asked.state.startsWith('certificate-') &&
    stateBefore(asked) === 'answers' &&
    asked.route.isLocal &&
    changed.has(asked.component)

  const routes = await settledRoutes(
    run,
    (asked) => (asked.state === 'fails' && isConcerned(asked)) || fellSilent(asked) || lostCertificate(asked),
  )
  const broken = routes.find(
    (asked) =>
      isToBlame(asked) &&
      (asked.state === 'fails' || (asked.state === 'certificate-missing' && lostCertificate(asked))),
  )
  if (broken) {
    const { component, facts: detail } = broken
    return { failure: { cause: 'gate-failed', component, detail, ordinals: [], atMs: clock.nowMs() }, unverified: [] }
  }
  const isExcused = (asked: AskedRoute) => asked.state === 'fails' && stateBefore(asked) === 'fails'
  const withExcuse = (asked: AskedRoute) =>
    isExcused(asked)
      ? { ...asked, facts: `${asked.facts}, but ${asked.url} did not answer before this release either` }
      : asked
  const judged = routes.filter((asked) => !fellSilent(asked) && (stage !== 'action' || isConcerned(asked)))
  const silences = routes.filter(fellSilent).map(
    ({ facts }): Unverified => ({
      what: `${facts}, but it answered before this release`,
      command: 'windlass health',
      kind: 'route',
    }),
  )
  const hidden = unverifiedHiddenEntries(run.before, plan.rendered.resources)
  const unverified = [...unverifiedRoutes(judged.map(withExcuse)), ...silences, ...hidden]
  if (stage === 'release')
    await updateBaseline(run.target.records, run.signal, ({ answeredRoutes = [] }) => ({
      answeredRoutes: urlsOf(routes.filter((asked) => hasAnswered(asked, earlier ?? routes, answeredRoutes))),
      excusedRoutes: urlsOf(routes.filter(isExcused)),
      silencedRoutes: urlsOf(routes.filter(fellSilent)),
    })).catch(() => run.signal.throwIfAborted())
  return { unverified }
}

/** A route that the release has created, as after `down`, has no past. */
function hasAnswered({ url, state }: AskedRoute, earlier: readonly AskedRoute[], recorded: readonly string[]): boolean {
  return (
    state === 'answers' || earlier.some((one) => one.url === url && (one.state === 'answers' || recorded.includes(url)))
  )
}

function urlsOf(routes: readonly AskedRoute[]): string[] {
  return routes.map(({ url }) => url)
}

/** Asks the routes until none is awaited any more, or their time is over. */
async function settledRoutes(run: EntryRun, isAwaited: (asked: AskedRoute) => boolean): Promise<readonly AskedRoute[]> {
  const { target, clock, signal, plan } = run
  const startedMs = clock.nowMs()
  // What a release drops is removed only after this gate.
  const isWanted = ({ route }: AskedRoute) => plan.rendered.resources.some(({ id }) => id === route.resource)
  const hasTime = ({ route }: AskedRoute) => clock.nowMs() - startedMs < patienceMs[route.isLocal ? 'local' : 'cluster']
  for (;;) {
    const routes = (await askRoutes(run, await target.observe({ isQuick: true, signal }))).filter(isWanted)
    if (!routes.some((asked) => isAwaited(asked) && hasTime(asked))) return routes
    await clock.sleep({ ms: retryMs, signal })
  }
}

/** Whether the readiness of a component says more than that its process exists. */
function showsReadiness({ workloads, resources }: Rendered, name: string): boolean {
  const workload = workloads.find(({ component }) => component === name)
  if (workload?.gates.some(({ kind }) => kind !== 'replicas-ready')) return true
  const set = processSetSchema.safeParse(resources.find(({ id }) => id === workload?.resource)?.body).data
  return Boolean(set?.probes.command ?? set?.replicas[0]?.compose?.health)
}
