import type { Resource } from '@windlass/target/resource'
import { failedRequestCondition } from '../../findings/diagnose-failure.ts'
import type { Judgement } from '../../routes/judge-response.ts'
import { afterLoadedScripts } from '../../routes/page-scripts.ts'
import type { ReplicaRequest } from '../../routes/replica-requests.ts'
import { faultStatuses, works } from '../../routes/route-history.ts'
import { serviceOf } from '../../routes/test-request.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { successorMs } from '../replicas/evictions.ts'
import { leastRoundMs, roundMs } from '../requests/test-client.ts'
import { isWrongResponse, mayBeStarting } from '../requests/wrong-responses.ts'
import { descriptionOf, mayWait, patienceHint, reachOf, type VerifiedRun } from '../verified-run.ts'
import type { FirstPodErrors } from './first-pod-errors.ts'
import { findOutdatedRequest } from './outdated-version.ts'
import { ReplicaPatience } from './replica-patience.ts'
import type { VersionPair } from './version-pair.ts'

export interface Comparison {
  readonly tests: readonly ReplicaRequest[]
  /** Finds the two versions as they are now, or `undefined` once one of them is gone. */
  readonly findPair: (run: VerifiedRun) => Promise<VersionPair | undefined>
  /** Whether the new version may need another workload that is still being updated. Its time starts afterwards. */
  readonly awaitsOthers: () => boolean
  /** Collects the errors that clients get too. */
  readonly errors?: FirstPodErrors
  /** Whether clients reach only the old version until the new one is applied. */
  readonly isTestPod?: boolean
}

export interface Regression {
  readonly test: ReplicaRequest
  readonly result: Judgement
  readonly detail: string
  /** The ordinal of the new replica. */
  readonly ordinal: number
}

/** A comparison is `undecided` if a version is gone or out of reach, or if there is no time to wait. */
export type ComparisonResult =
  | FailedResult
  /** `outdated` is a request that the old version has begun to fail. */
  | { readonly state: 'passed' | 'undecided'; readonly outdated?: ReplicaRequest | undefined }

/**
 * Repeats requests until the new version of a workload passes all that the old one passes, or its time is over. Whatever cannot be
 * compared here is left to the final checks. So is a version whose predecessor no longer works, because its clients need it at once.
 */
export async function compareReplicas(
  run: VerifiedRun,
  workload: Resource,
  { tests, findPair, awaitsOthers, errors, isTestPod }: Comparison,
): Promise<ComparisonResult> {
  const { clock, signal, emit } = run
  const { component } = workload
  const reach = reachOf(run)
  const patience = new ReplicaPatience(run, tests)
  const startedMs = clock.nowMs()
  for (let round = 0; mayWait(run); round++) {
    const pair = await findPair(run)
    if (pair === undefined) break
    if (pair.awaitsSuccessor && clock.nowMs() - startedMs < successorMs) {
      await clock.sleep({ ms: roundMs, signal })
      patience.restart()
      continue
    }
    const { worst, passed } = await compareOnce(tests, pair)
    // A release that may fail needs to know whether it could be rolled back, and a test pod whether its successor is urgent.
    const outdated =
      isTestPod || passed.length < tests.length ? await findOutdatedRequest(run, passed, pair) : undefined
    if (outdated) run.facts?.outdated.set(component, outdated.name)
    if (worst === undefined || outdated) return { state: 'passed', outdated }

    const { test, result, detail } = worst
    if (result.status !== undefined && pair.hasClients && isConclusive(worst))
      errors?.add({ component, pod: pair.next.name, name: test.name, reason: result.facts, atMs: clock.nowMs() })
    if (awaitsOthers()) patience.restart()
    const isWrong = pair.hasStarted && isWrongResponse(result) && !mayBeStarting(test, reach)
    const { lengthMs, isOver } = isWrong ? patience.forWrongResponse() : patience.forSlowStart()
    if (isOver && isConclusive(worst)) return resultOfRegression(run, workload, worst, patienceHint)
    if (isOver) return { state: result.state === 'unseen' ? 'undecided' : 'passed' }
    const reason = `${detail}; waiting up to ${lengthMs / 1_000} s before ${pair.nextStep}`
    if (round === 1) emit({ type: 'route-progress', component, reason, atMs: clock.nowMs() })
    await clock.sleep({ ms: Math.max(roundMs, leastRoundMs(tests, descriptionOf(run))), signal })
  }
  return { state: 'undecided' }
}

export function resultOfRegression(
  { clock }: VerifiedRun,
  { id: resource, component }: Resource,
  { test, detail, ordinal }: Regression,
  hint?: string,
): FailedResult {
  const blamed = { component, resource, ordinals: [ordinal], condition: failedRequestCondition }
  return {
    state: 'failed',
    name: test.name,
    failure: { ...blamed, cause: 'gate-failed', detail, hint, atMs: clock.nowMs() },
    fault: { kind: 'check', component, service: serviceOf(test) },
  }
}

/** Sends each request once. Returns those that the new version passes, and the clearest case in which only it fails. */
export async function compareOnce(
  tests: readonly ReplicaRequest[],
  pair: VersionPair,
): Promise<{ readonly passed: readonly ReplicaRequest[]; readonly worst: Regression | undefined }> {
  const results = await Promise.all(
    tests.map(async (test) => ({ test, result: afterLoadedScripts(await pair.next.ask(test)) })),
  )
  const passed = results.filter(({ test, result }) => works({ ...test, ...result })).map(({ test }) => test)
  const failed = results.filter(({ test, result }) => !passed.includes(test) && !result.isRateLimited)
  const regressions = (await Promise.all(failed.map(({ test, result }) => regressionOf(test, result, pair)))).flat()
  const conclusive = regressions.filter(isConclusive)
  return { passed, worst: conclusive.find(({ result }) => result.status !== 503) ?? conclusive[0] ?? regressions[0] }
}

/** Whether a regression shows a fault. A request may not have arrived, and a default request may have met a maintenance page. */
export function isConclusive({ test, result }: Regression): boolean {
  return result.state !== 'unseen' && (result.status !== 503 || test.check !== undefined)
}

async function regressionOf(
  test: ReplicaRequest,
  result: Judgement,
  { old, next }: VersionPair,
): Promise<readonly Regression[]> {
  // No client may need the path `/` of a service without a route.
  if (test.probePort !== undefined && result.state !== 'unseen' && !faultStatuses.includes(result.status ?? 0))
    return []
  const detail = `on ${next.title}, ${result.facts}, while ${old.title}`
  const oldPasses = async () => {
    const ofOld = await old.ask(test)
    return works({ ...test, ...ofOld }) && (result.missingScript === undefined || ofOld.hasLoadedScripts)
  }
  // A stray error of the old replica must not let a broken version through.
  return (await oldPasses()) || (await oldPasses()) ? [{ test, result, detail, ordinal: next.ordinal }] : []
}
