import { withDeadline } from '@windlass/facts/clock'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { Resource } from '@windlass/target/resource'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { ReplicaRequest } from '../../routes/replica-requests.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import { flagOf } from '../../store/consent.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { descriptionOf, type VerifiedRun } from '../verified-run.ts'
import type { CourseContext } from './course-context.ts'
import { postponementOf } from './postponement.ts'
import { runningVersionWorks } from './version-pair.ts'

/* The earlier version may fail on data that its successor has migrated, so a rollback tests it as a deploy tests a new one. */

/** A running version that needs longer to answer is not worth the delay of a test. */
const hurriedMs = 2_000

const hint = `The running version goes on serving. If the earlier one cannot use the present data, deploy a correction, or add --restore if a backup preceded the migration. To roll back regardless, add ${flagOf('migrated-data')}.`

/** Whether a run is a rollback that a user has typed, on the present data, and without the consent to its errors. */
export function isTestedRollback({ stage, plan, endsChange, acceptsMigratedData }: VerifiedRun): boolean {
  return stage === 'release' && plan.intent?.kind === 'rollback' && !endsChange && !acceptsMigratedData
}

/** Whether a rollback has anything to lose by replacing a workload: it is a service whose running version passes one of its requests. */
export async function isWorthTesting(
  run: VerifiedRun,
  workload: Resource,
  tests: readonly ReplicaRequest[],
): Promise<boolean> {
  const { kind = '' } = componentsIn(descriptionOf(run))[workload.component] ?? {}
  const isNode = chainGateOf(run.plan.rendered.workloads.find(({ resource }) => resource === workload.id))
  if (!['service', 'chart', 'manifests'].includes(kind) || isNode || tests.length === 0) return false
  const task = (signal: AbortSignal) => runningVersionWorks({ ...run, signal }, workload, tests)
  const found = await withDeadline({ clock: run.clock, ms: hurriedMs, signal: run.signal, task })
  return found.state === 'done' && found.value
}

interface Attempt<Other> extends Pick<OperationTurn, 'postpone'> {
  /** Whether there was an incident before the earlier version got clients. A test pod gets none. */
  readonly wasIncident?: boolean
  test(): Promise<FailedResult | Other>
}

/**
 * Runs the test of a rollback. A version that fails may need the earlier version of what it calls, so it is tested again after those.
 * During an incident, its failure is reported only when all other services are back.
 */
export async function testEarlierVersion<Other extends { readonly state: string }>(
  course: CourseContext,
  workload: Resource,
  attempt: Attempt<Other>,
): Promise<FailedResult | Other> {
  const { run, pending } = course
  const { test, postpone } = attempt
  const hasFailed = (result: FailedResult | Other): result is FailedResult => result.state === 'failed'
  const mayNeedCallees = pending.calleesToReplace(workload).length > 0
  let result = await test()
  if (!hasFailed(result)) return result

  const wasIncident = attempt.wasIncident ?? isIncident(course)
  const postponement = postponementOf(run, workload)
  if (mayNeedCallees) {
    await pending.whileWaiting(workload, () => postpone(postponement))
    result = await test()
    if (!hasFailed(result)) return result
  }
  if (wasIncident)
    await pending.whileWaiting(workload, () => postpone({ ...postponement, rank: Number.POSITIVE_INFINITY }))
  return asFailedRollback(result, wasIncident)
}

/** Whether the state before a rollback is none to return to: there is an outage, or a release is unfinished. */
export function isIncident({ run, hasOutage }: CourseContext): boolean {
  return hasOutage() || (run.unfinished ?? []).length > 0
}

/** Marks a failure as that of a rollback's test, and says how the user can go on. */
export function asFailedRollback(result: FailedResult, wasIncident: boolean): FailedResult {
  const rollbackTest = wasIncident ? 'in-incident' : 'while-serving'
  return { ...result, failure: { ...result.failure, hint }, fault: { ...result.fault, rollbackTest } }
}
