import type { ClientResponse } from '@windlass/target/entry-route'
import { hasSpareReplica } from '@windlass/target/process-set'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { migratorsOf } from '../../plan/data/may-migrate.ts'
import { predecessorOrdinal } from '../../plan/resource/service-turns.ts'
import { readVerdicts } from '../../records/verdicts.ts'
import { type ClientErrors, clientErrorsText } from '../../routes/measurement.ts'
import { hasIngress } from '../../routes/test-request.ts'
import { hasRisen } from '../../traffic/compare-versions.ts'
import { countsOf, failsMostClients, responsesSince } from '../client-responses.ts'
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
 * Compares the share of server errors that real clients got from each affected backend, before the change and since its last step.
 * A rise fails a release only if it hits most of them. Missing counts and little traffic change no outcome.
 */
export const clientsGetNoMoreErrors: FinalCheck = {
  subject: 'the responses to real clients',
  appliesTo: (run) =>
    run.target.clientResponses !== undefined &&
    (run.stage === 'release' || run.stage === 'action') &&
    hasIngress(run.plan.rendered) &&
    reachOf(run).changesService,
  async start(run) {
    const { plan } = run
    const before = await usualCounts(run)
    const lastStepAtMs = new Map<string, number>()
    let compared: readonly ClientErrors[] = []
    return {
      follow(event) {
        if (event.type !== 'operation-finished' && event.type !== 'operation-progress') return
        const operation = plan.operations.find(({ id }) => id === event.operation)
        // A side-by-side version already has the routes while its predecessor waits for the observation period.
        if (operation && (event.type === 'operation-finished' || retiresPredecessor(operation, run)))
          lastStepAtMs.set(operation.id, lastStepAtMs.get(operation.id) ?? event.atMs)
      },
      async finish() {
        const sinceMs = Math.max(...lastStepAtMs.values())
        const leftMs = sinceMs + observeMsOf(run) - run.clock.nowMs()
        if (leftMs > 0 && needsOwnObservation(run, [...before.keys()]))
          await run.clock.sleep({ ms: leftMs, signal: run.signal })
        compared = compare(run, before, await responsesSince(run, sinceMs))
        return compared.length > 0
          ? compared.flatMap((errors) => resultsOf(errors, run))
          : [{ state: 'not-applicable' }]
      },
      measurement: () =>
        compared.length > 0 ? { total: 0, failed: 0, outages: [], notes: [], clients: compared } : undefined,
    }
  },
}

function retiresPredecessor(operation: AnyOperation, { plan }: VerifiedRun): boolean {
  if (operation.kind !== 'replace-replica' || operation.ordinal !== predecessorOrdinal) return false
  return plan.rendered.resources.some(({ id, body }) => id === operation.resource && hasSpareReplica(body))
}

/**
 * Whether a deploy affects backends with clients in a way that the observation of new replicas may not cover. A migration starts no
 * replica, and a side-by-side version may get its routes only after that period.
 */
function needsOwnObservation(run: VerifiedRun, usedBackends: readonly string[]): boolean {
  if (!isDeploy(run) || !isObserved(run) || !mayWait(run) || run.observe?.cutShort) return false
  const reach = reachOf(run)
  const migrators = migratorsOf({ rendered: run.plan.rendered, description: descriptionOf(run) })
  return (
    usedBackends.some((backend) => reach.affects({ component: backend, backends: [backend] })) &&
    reach.operations.some((one) => migrators.get(one.resource)?.kind === 'job' || retiresPredecessor(one, run))
  )
}

/** Returns the counts of each backend before the change. After a rise that is still open, they are those from before that rise. */
async function usualCounts(run: VerifiedRun): Promise<ReadonlyMap<string, ClientErrors['before']>> {
  const { target, clock, signal, previous = run.release } = run
  // An earlier release may have had errors that the running one has not.
  const responses = await responsesSince(run, Math.max(clock.nowMs() - comparedMs, previous?.finishedAtMs ?? 0))
  const verdict = previous && (await readVerdicts({ records: target.records, signal }))(previous)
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

function compare(
  run: VerifiedRun,
  before: ReadonlyMap<string, ClientErrors['before']>,
  after: readonly ClientResponse[],
): readonly ClientErrors[] {
  const reach = reachOf(run)
  return [...Map.groupBy(after, ({ backend }) => backend)].flatMap(([backend, responses]) => {
    const route = { component: backend, backends: [backend] }
    if (!reach.affects(route)) return []
    // A program without a probe counts as ready while its announced outage still lasts.
    const mayStartLate = reach.unprobed(route).some((name) => reach.interrupted(route).includes(name))
    const firstServed = mayStartLate
      ? Math.max(
          0,
          responses.findIndex(({ status }) => status < 500),
        )
      : 0
    return {
      backend,
      before: before.get(backend) ?? countsOf([]),
      after: countsOf(responses.slice(firstServed)),
    }
  })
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
