import type { FailedCheck } from '../records/failed-checks.ts'
import { withoutPort } from '../routes/test-request.ts'
import type { CheckResult, FailedResult } from './final-checks/final-check.ts'

export function failuresAmong<Result extends CheckResult>(results: readonly Result[]) {
  return results.filter((result): result is Result & FailedResult => result.state === 'failed')
}

/** Lists the failures that mark a release as broken. Those of real clients do not, because outsiders can provoke them. */
function failedChecksAmong(results: readonly CheckResult[]): readonly FailedCheck[] {
  return failuresAmong(results)
    .filter(({ fault }) => fault.kind !== 'client-errors')
    .map(({ name, failure, fault }) => ({ name, what: failure.detail, isInherited: false, component: fault.component }))
}

/** Names the checks that have passed, and have no other result. */
export function passedNames(results: readonly CheckResult[] = []): readonly string[] {
  return results
    .flatMap(({ name }) => name ?? [])
    .filter((name) => results.every((one) => !isSameCheck(one.name, name) || one.state === 'passed'))
}

/** Returns the failed checks of a release that these results on the same release do not clear. Only a pass does. */
export function unclearedChecks(
  marks: readonly FailedCheck[],
  results: readonly CheckResult[],
): readonly FailedCheck[] {
  const passed = passedNames(results)
  return marks.filter(({ name }) => !passed.some((one) => isSameCheck(one, name)))
}

/** Lists the failed checks of a new release: its own, and those of its predecessor that it still has and has not passed. */
export function failedChecksAfter(
  earlier: readonly FailedCheck[],
  results: readonly CheckResult[],
): readonly FailedCheck[] {
  const own = failedChecksAmong(results)
  const isIncomplete = results.some((one) => one.state === 'inconclusive' && one.unverified.kind === 'unobserved')
  const remaining = unclearedChecks(earlier, results)
    .filter(({ name }) => isIncomplete || results.some((result) => isSameCheck(result.name, name)))
    .filter(({ name }) => !own.some((check) => isSameCheck(check.name, name)))
  return [...own, ...remaining]
}

function isSameCheck(name: string | undefined, other: string): boolean {
  return name !== undefined && withoutPort(name) === withoutPort(other)
}
