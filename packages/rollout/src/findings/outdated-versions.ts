import { hasCondition } from '@windlass/target/condition'
import type { Observation, ObservedResource } from '@windlass/target/observation'
import { readBaseline } from '../gates/baseline-record.ts'
import { serves } from '../plan/replica-state.ts'
import { expectedRelease, readHistory, releaseOfTestPod } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import type { NextStep, Verdict } from '../records/verdict-schema.ts'
import { askReplica, isError, isServedBy, type ReplicaRequest, unchangedRequests } from '../routes/replica-requests.ts'
import type { RouteContext } from '../routes/route-context.ts'
import { directKeyOf, works } from '../routes/route-history.ts'
import { type Command, commandOf } from '../store/command.ts'
import { type Finding, findingFor } from './finding.ts'

/* If a deploy is killed, its test pod keeps migrating data, but its Deployment is never applied. */

/** A running version that fails beside the test pod of an unfinished release. */
export interface OutdatedVersion {
  readonly component: string
  readonly testPod: string
  /** The failure in words. */
  readonly facts: string
  /** This command applies the version of the test pod, and needs neither the files nor the flags of the killed one. */
  readonly cure: Command
}

/** Compares the test pods that commands have left with the running versions. Without such a pod, it sends no request. */
export async function findOutdatedVersions(
  context: RouteContext,
  observation: Observation,
): Promise<readonly OutdatedVersion[]> {
  const tested = observation.resources.filter(
    ({ testPod }) => testPod && (serves(testPod) || hasCondition(testPod, 'down')),
  )
  if (tested.length === 0) return []
  const { releases } = await readHistory({ records: context.target.records, signal: context.signal })
  const found = await Promise.all(tested.map((one) => compareWithTestPod(context, one, { observation, releases })))
  return found.filter((one) => one !== undefined)
}

/** Fails the verdict of a rollback that has left an outdated version running. */
export function withOutdatedVersion(verdict: Verdict, { component, facts, cure }: OutdatedVersion): Verdict {
  return {
    ...verdict,
    outcome: 'failed',
    cause: { kind: 'gate-failed', component, what: `${facts}.` },
    whyKept: 'the failure is older than this rollback',
    next: [cureStep(cure)],
  }
}

export function cureStep(command: Command): NextStep {
  return { kind: 'command', purpose: 'apply the new version, if it has migrated the data', command }
}

export function outdatedFinding({ component, facts, cure }: OutdatedVersion): Finding {
  const remedy = [
    { what: 'If the new version has migrated the data, apply it.', command: cure },
    { what: 'Otherwise read its log.', command: commandOf('logs', component) },
  ]
  return findingFor('version-outdated', { component, facts, remedy, suspects: [] })
}

async function compareWithTestPod(
  context: RouteContext,
  deployment: ObservedResource,
  { observation, releases }: { readonly observation: Observation; readonly releases: readonly Release[] },
): Promise<OutdatedVersion | undefined> {
  const { id, component, digest, replicas, testPod } = deployment
  const [old, next] = [expectedRelease(releases), releaseOfTestPod(releases, deployment)]
  const wanted = next?.rendered.resources.find((one) => one.id === id)
  if (!testPod || !old || !next || !wanted || wanted.digest === digest || replicas.length === 0) return undefined

  const { workingRoutes = {} } = await readBaseline(context.target.records, context.signal)
  const running = replicas.find(serves)
  const failsNow = async (test: ReplicaRequest) => !running || isError(test, await askReplica(context, test, running))
  const isOutdatedBy = async (test: ReplicaRequest) => {
    const hasWorked = test.id in workingRoutes || directKeyOf(test) in workingRoutes
    // One error may be chance.
    if (!hasWorked || !(await failsNow(test)) || !(await failsNow(test))) return false
    // A pod that has reached its deadline cannot be asked any more.
    return !serves(testPod) || works({ ...test, ...(await askReplica(context, test, testPod)) })
  }
  const all = await unchangedRequests(context, observation, { old, next })
  const tests = all.filter((test) => isServedBy(test, wanted, next.rendered))
  const results = await Promise.all(tests.map(isOutdatedBy))
  const failed = tests.find((_, index) => results[index])
  if (failed === undefined) return undefined

  const ofNext = serves(testPod)
    ? `passes it in the test pod ${testPod.name}`
    : `has run in the test pod ${testPod.name}, and may have migrated data`
  return {
    component,
    testPod: testPod.name,
    facts: `the running version of ${component} fails ${failed.name}, while that of the unfinished release ${next.number} ${ofNext}`,
    cure: commandOf('rollback', next.number, '--component', component),
  }
}
