import type { ClientResponse } from '@windlass/target/ingress-route'
import { hasSpareReplica } from '@windlass/target/process-set'
import { migratorsOf } from '../../plan/data/may-migrate.ts'
import { verdictOf } from '../../records/verdicts.ts'
import { type ClientErrors, clientErrorsText } from '../../routes/measurement.ts'
import { hasIngress } from '../../routes/test-request.ts'
import { hasRisen } from '../../traffic/compare-versions.ts'
import type { ChangeTimeline } from '../change-timeline.ts'
import { countsOf, failsMostClients, responsesSince } from '../requests/client-responses.ts'
import {
  descriptionOf,
  isDeploy,
  isObserved,
  mayWait,
  observeMsOf,
  reachOf,
  type VerifiedRun,
} from '../verified-run.ts'
import type { CheckResult, FinalCheck } from './final-check.ts'

/** The share before a change is that of this time. */
const comparedMs = 15 * 60_000

/**
 * Compares the share of server errors that real clients got from each affected backend, before the change and on its new version.
 * A rise fails a release only if it hits most of them. Missing counts and little traffic change no outcome.
 */
export const clientsGetNoMoreErrors: FinalCheck = {
  subject: 'the responses to real clients',
  appliesTo: (run) =>
    run.target.routes?.clientResponses !== undefined &&
    (run.stage === 'release' || run.stage === 'action') &&
    hasIngress(run.plan.rendered) &&
    reachOf(run).changesService,
  async start(run, { timeline }) {
    const before = await usualCounts(run)
    let compared: readonly Counted[] = []
    return {
      async finish() {
        const reach = reachOf(run)
        const logged = (await responsesSince(run, 0)).map(({ backend }) => backend)
        const backends = [...new Set([...before.keys(), ...logged])].filter((name) => reach.affects(routeTo(name)))
        const counted = await Promise.all(
          backends.map((backend) => count(run, timeline, { backend, before: before.get(backend) ?? countsOf([]) })),
        )
        compared = counted.filter(({ errors }) => errors.after.requests > 0)
        return compared.length > 0
          ? compared.flatMap(({ errors }) => resultsOf(errors, run))
          : [{ state: 'not-applicable' }]
      },
      measurement() {
        if (compared.length === 0) return undefined
        const notes = compared.flatMap(({ note }) => note ?? [])
        return { total: 0, failed: 0, outages: [], notes, clients: compared.map(({ errors }) => errors) }
      },
    }
  },
}

interface Counted {
  readonly errors: ClientErrors
  readonly note?: string | undefined
}

const routeTo = (backend: string) => ({ component: backend, backends: [backend] })

/** Counts the responses of a backend since its first new replica got clients, or else since it and all that it calls were replaced. */
async function count(
  run: VerifiedRun,
  timeline: ChangeTimeline,
  { backend, before }: Omit<ClientErrors, 'after'>,
): Promise<Counted> {
  const { clock, signal } = run
  const dependencies = reachOf(run).dependenciesOf(routeTo(backend))
  const readyAtMs = (names: readonly string[]) => timeline.readyAtMs(names) ?? clock.nowMs()
  const mayObserve = before.requests > 0 && isDeploy(run) && isObserved(run) && mayWait(run) && !run.observe?.cutShort
  const since = async (fromMs: number, { awaitsPeriod }: { readonly awaitsPeriod: boolean }) => {
    const leftMs = fromMs + observeMsOf(run) - clock.nowMs()
    if (awaitsPeriod && mayObserve && leftMs > 0) await clock.sleep({ ms: leftMs, signal })
    const responses = (await responsesSince(run, fromMs)).filter((one) => one.backend === backend)
    return { backend, before, after: countsOf(withoutLateStart(run, backend, responses)) }
  }
  const replacedAtMs = readyAtMs(dependencies)
  const admittedAtMs = timeline.admittedAtMs(backend)
  // A migration starts no replica, so no other observation covers it.
  if (admittedAtMs === undefined)
    return { errors: await since(replacedAtMs, { awaitsPeriod: runsMigration(run, dependencies) }) }

  const callees = dependencies.filter((name) => name !== backend)
  const mixed = await since(Math.max(admittedAtMs, readyAtMs(callees)), { awaitsPeriod: true })
  if (before.requests === 0 || !hasRisen(mixed.after, before) || isSideBySide(run, backend)) return { errors: mixed }
  // Old replicas may have given these errors, or have diluted them, so the new version is counted alone.
  const latest = await since(replacedAtMs, { awaitsPeriod: false })
  const errors = failsMostClients(latest.after) ? latest : await since(replacedAtMs, { awaitsPeriod: true })
  if (hasRisen(errors.after, before)) return { errors }
  return {
    errors,
    note: `clients of ${backend} got ${mixed.after.failed} responses with 5xx while both versions served`,
  }
}

function isSideBySide({ plan }: VerifiedRun, backend: string): boolean {
  return plan.rendered.resources.some(({ component, body }) => component === backend && hasSpareReplica(body))
}

function runsMigration(run: VerifiedRun, components: readonly string[]): boolean {
  const migrators = migratorsOf({ rendered: run.plan.rendered, description: descriptionOf(run) })
  return reachOf(run).operations.some(
    ({ resource, component }) => components.includes(component) && migrators.get(resource)?.kind === 'job',
  )
}

/** Returns the counts of each backend before the change. After a rise that is still open, they are those from before that rise. */
async function usualCounts(run: VerifiedRun): Promise<ReadonlyMap<string, ClientErrors['before']>> {
  const { clock, previous = run.release } = run
  // An earlier release may have had errors that the running one has not.
  const responses = await responsesSince(run, Math.max(clock.nowMs() - comparedMs, previous?.finishedAtMs ?? 0))
  const verdict = previous && verdictOf(previous)
  const risen = (verdict?.testRequests?.clients ?? []).filter(({ backend }) =>
    verdict?.unverified.some(({ kind, subject }) => kind === 'client-errors' && subject === backend),
  )
  return new Map([
    ...[...Map.groupBy(responses, ({ backend }) => backend)].map(
      ([backend, own]) => [backend, { ...countsOf(own), release: previous?.number }] as const,
    ),
    ...risen.map(({ backend, before }) => [backend, before] as const),
  ])
}

/** Drops the first errors after an announced outage of a program without a probe, which counts as ready while it still starts. */
function withoutLateStart(
  run: VerifiedRun,
  backend: string,
  responses: readonly ClientResponse[],
): readonly ClientResponse[] {
  const reach = reachOf(run)
  const route = routeTo(backend)
  const mayStartLate = reach.unprobed(route).some((name) => reach.interrupted(route).includes(name))
  const firstServed = responses.findIndex(({ status }) => status < 500)
  return mayStartLate && firstServed > 0 ? responses.slice(firstServed) : responses
}

function resultsOf(errors: ClientErrors, { stage, release, clock }: VerifiedRun): readonly CheckResult[] {
  const { backend: subject, before, after } = errors
  if (before.requests === 0) return [{ state: 'not-applicable' }]
  if (!hasRisen(after, before)) return [{ state: 'passed' }]
  const detail = clientErrorsText(errors)
  const check = { what: detail, command: 'windlass deploy', kind: 'client-errors', subject } as const
  if (stage !== 'release' || release === undefined || !failsMostClients(after)) {
    const what = `${detail}. Correct what \`windlass logs ${subject}\` shows`
    return [{ state: 'inconclusive', unverified: { ...check, what } }]
  }
  const usual = { requests: before.requests, failed: before.failed }
  return [
    {
      state: 'failed',
      name: `the clients of ${subject}`,
      failure: { cause: 'gate-failed', component: subject, detail, ordinals: [], atMs: clock.nowMs() },
      fault: { kind: 'client-errors', component: subject },
    },
    // The failure lasts for as long as this check is open.
    { state: 'inconclusive', unverified: { ...check, failure: { release: release.number, usual } } },
  ]
}
