import { givenNameOf } from '@windlass/target/object-traits'
import { lateMigrationsOf } from '../plan/data/may-migrate.ts'
import { isPostHook } from '../plan/data/post-hooks.ts'
import { breakingMigrationAfter } from '../records/breaking-migration.ts'
import type { FailedCheck } from '../records/failed-checks.ts'
import { withoutPort } from '../routes/test-request.ts'
import type { Failure } from '../run/rollout-event.ts'
import type { CheckResult, FailedResult } from './final-checks/final-check.ts'
import { whyUnsafeToUndo } from './undo-risks.ts'
import { descriptionOf, isDeploy, type VerifiedRun } from './verified-run.ts'

/* A check decides that a change has failed. Whether the change may be undone is decided here, and never alters that verdict. */

/** Returns a result whose remedy is decided: `undo`, or the reason for keeping the change. */
export function withRemedy<Result extends CheckResult>(result: Result, run: VerifiedRun): Result {
  if (result.state !== 'failed' || result.remedy !== 'undo-if-safe') return result
  const failing = { component: result.failure.component, service: result.service, isUnreachable: result.isUnreachable }
  const whyKept = isDeploy(run) ? whyUnsafeToUndo(run, failing) : 'only a deploy is rolled back for a failed check'
  return { ...result, remedy: whyKept === undefined ? 'undo' : { whyKept } }
}

/**
 * Decides the remedy for a failed gate, such as a crash. The release is undone, unless that may break other workloads which need
 * their new version for the migrated data.
 */
export async function remedyOfFailedGate(
  run: VerifiedRun,
  { resource }: Failure,
  updatedForMigration: readonly string[],
): Promise<FailedResult['remedy']> {
  const { plan, previous, unfinished = [] } = run
  const hook = plan.rendered.resources.find((one) => one.id === resource && isPostHook(one))
  const migration = lateMigrationsOf({ rendered: plan.rendered, description: descriptionOf(run) }).find(({ id }) =>
    hook?.needs.includes(id),
  )
  if (migration && previous && isDeploy(run))
    return { whyKept: `${givenNameOf(migration)} has migrated data, and no old pod was left to be tested on it` }
  const breaksOthers =
    resource !== undefined && updatedForMigration.length > 0 && !updatedForMigration.includes(resource)
  // A retry cannot test the old version again, because its replicas are gone.
  const isKept =
    breaksOthers || (isDeploy(run) && previous && (await breakingMigrationAfter(run, previous, unfinished)))
  return isKept ? { whyKept: 'the old version fails on the migrated data' } : 'undo'
}

export function failuresAmong(results: readonly CheckResult[]): readonly FailedResult[] {
  return results.filter((result) => result.state === 'failed')
}

/** Returns the failed checks of a release that these results on the same release do not clear. Only a pass does. */
export function unclearedChecks(
  marks: readonly FailedCheck[],
  results: readonly CheckResult[],
): readonly FailedCheck[] {
  return marks.filter(({ name }) => {
    const own = results.filter((result) => isSameCheck(result.name, name))
    return own.length === 0 || own.some(({ state }) => state !== 'passed')
  })
}

/** Lists the failed checks of a new release: its own, and those of its predecessor that it still has and has not passed. */
export function failedChecksAfter(
  earlier: readonly FailedCheck[],
  results: readonly CheckResult[],
): readonly FailedCheck[] {
  const own = failuresAmong(results).map(({ name, failure }) => ({ name, what: failure.detail, isInherited: false }))
  const isIncomplete = results.some((one) => one.state === 'inconclusive' && one.unverified.kind === 'unobserved')
  const remaining = unclearedChecks(earlier, results)
    .filter(({ name }) => isIncomplete || results.some((result) => isSameCheck(result.name, name)))
    .filter(({ name }) => !own.some((check) => isSameCheck(check.name, name)))
  return [...own, ...remaining]
}

function isSameCheck(name: string | undefined, other: string): boolean {
  return name !== undefined && withoutPort(name) === withoutPort(other)
}
