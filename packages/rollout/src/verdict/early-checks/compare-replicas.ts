import type { ObservedReplica } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { serves } from '../../plan/replica-state.ts'
import type { Judgement } from '../../routes/judge-response.ts'
import { afterLoadedScripts } from '../../routes/page-scripts.ts'
import { askReplica, type ReplicaRequest } from '../../routes/replica-requests.ts'
import { works } from '../../routes/route-history.ts'
import { serviceOf } from '../../routes/test-request.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { isEvicted, isOnItsWay, movesOffLostMachine, successorMs } from '../replicas/evictions.ts'
import { leastRoundMs, roundMs } from '../requests/test-client.ts'
import { isWrongResponse, mayBeStarting } from '../requests/wrong-responses.ts'
import { descriptionOf, mayWait, patienceHint, reachOf, type VerifiedRun } from '../verified-run.ts'
import type { FirstPodErrors } from './first-pod-errors.ts'
import { ReplicaPatience } from './replica-patience.ts'

export interface Comparison {
  readonly tests: readonly ReplicaRequest[]
  /** Whether the new version may need another workload that is still being updated. Its time starts afterwards. */
  readonly awaitsOthers: () => boolean
  readonly errors: FirstPodErrors
}

export interface Regression {
  readonly test: ReplicaRequest
  readonly result: Judgement
  readonly detail: string
}

/** The first new replica of a workload, and an old one that serves. */
interface ReplicaPair extends Readonly<Record<'old' | 'next', ObservedReplica>> {
  readonly desiredReplicas: number | undefined
}

/**
 * Repeats requests until the first new replica of a workload passes all that an old one passes. Returns a failure if it does not in
 * time. Whatever cannot be compared here is left to the final checks.
 */
export async function compareReplicas(
  run: VerifiedRun,
  workload: Resource,
  { tests, awaitsOthers, errors }: Comparison,
): Promise<FailedResult | undefined> {
  const { clock, signal, emit } = run
  const { component } = workload
  const reach = reachOf(run)
  const patience = new ReplicaPatience(run, tests)
  const startedMs = clock.nowMs()
  for (let round = 0; mayWait(run); round++) {
    const pair = await findPair(run, workload)
    if (pair === undefined) return undefined
    if (awaitsSuccessor(workload, pair) && clock.nowMs() - startedMs < successorMs) {
      await clock.sleep({ ms: roundMs, signal })
      patience.restart()
      continue
    }
    const worst = await worstRegression(run, tests, pair)
    if (worst === undefined) return undefined

    const { test, result, detail } = worst
    const reachesClients = getsClients(workload, pair.next)
    if (reachesClients && result.status !== undefined && isConclusive(worst))
      errors.add({ component, pod: pair.next.name, name: test.name, reason: result.facts, atMs: clock.nowMs() })
    if (awaitsOthers()) patience.restart()
    const harmsClients = reachesClients && isWrongResponse(result) && !mayBeStarting(test, reach)
    const { lengthMs, isOver } = harmsClients ? patience.forWrongResponse() : patience.forSlowStart()
    if (isOver) return isConclusive(worst) ? resultOfRegression(run, workload, worst, patienceHint) : undefined
    const reason = `${detail}; waiting up to ${lengthMs / 1_000} s before another one is replaced`
    if (round === 1) emit({ type: 'route-progress', component, reason, atMs: clock.nowMs() })
    await clock.sleep({ ms: Math.max(roundMs, leastRoundMs(tests, descriptionOf(run))), signal })
  }
  return undefined
}

/** Whether the new pod was evicted, or its successor is not ready yet. That one gets the whole time. */
function awaitsSuccessor({ id }: Resource, { next, desiredReplicas }: ReplicaPair): boolean {
  return desiredReplicas !== undefined && (isEvicted(next) || isOnItsWay(next) || movesOffLostMachine(id, next))
}

/** A ready pod gets clients at once. On one machine, a replica gets them only once it has passed. */
function getsClients({ id }: Resource, replica: ObservedReplica): boolean {
  return !id.startsWith('processes/') && serves(replica)
}

export function resultOfRegression(
  { clock }: VerifiedRun,
  { component }: Resource,
  { test, detail }: Regression,
  hint?: string,
): FailedResult {
  return {
    state: 'failed',
    name: test.name,
    failure: { cause: 'gate-failed', component, detail, hint, ordinals: [], atMs: clock.nowMs() },
    fault: { kind: 'check', component, service: serviceOf(test) },
  }
}

export async function findPair(
  { target, signal, previous }: VerifiedRun,
  { id, digest }: Resource,
): Promise<ReplicaPair | undefined> {
  const oldDigest = previous?.rendered.resources.find((one) => one.id === id)?.digest
  const { resources } = await target.observe({ isQuick: true, isPolled: true, signal })
  const { replicas = [], desiredReplicas } = resources.find((one) => one.id === id) ?? {}
  const others = replicas.filter((one) => one.digest !== digest && serves(one))
  const old = others.find((one) => one.digest === oldDigest) ?? others[0]
  const fresh = replicas.filter((one) => one.digest === digest)
  const next = fresh.find(serves) ?? fresh[0]
  return old && next && { old, next, desiredReplicas }
}

/** Sends each request once, and returns the clearest case in which only the new replica fails. */
export async function worstRegression(
  run: VerifiedRun,
  tests: readonly ReplicaRequest[],
  pair: ReplicaPair,
): Promise<Regression | undefined> {
  const regressions = (await Promise.all(tests.map((test) => regressionOf(run, test, pair)))).flat()
  const conclusive = regressions.filter(isConclusive)
  return conclusive.find(({ result }) => result.status !== 503) ?? conclusive[0] ?? regressions[0]
}

/** Whether a regression shows a fault. A request may not have arrived, and a default request may have met a maintenance page. */
export function isConclusive({ test, result }: Regression): boolean {
  return result.state !== 'unseen' && (result.status !== 503 || test.check !== undefined)
}

async function regressionOf(
  run: VerifiedRun,
  test: ReplicaRequest,
  { old, next }: ReplicaPair,
): Promise<readonly Regression[]> {
  const result = afterLoadedScripts(await askReplica(run, test, next))
  if (result.isRateLimited || works({ ...test, ...result })) return []
  const detail = `on the new replica ${next.name}, ${result.facts}, while the old ${old.name} passes`
  const oldPasses = async () => {
    const ofOld = await askReplica(run, test, old)
    return works({ ...test, ...ofOld }) && (result.missingScript === undefined || ofOld.hasLoadedScripts)
  }
  // A stray error of the old replica must not let a broken version through.
  return (await oldPasses()) || (await oldPasses()) ? [{ test, result, detail }] : []
}
