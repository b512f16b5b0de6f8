import type { Resource } from '@windlass/target/resource'
import { noTestPodNote, wantsTestPod, whyNoTestPod } from '../../plan/resource/test-pod-rules.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import { descriptionOf, isDeploy, mayWait } from '../verified-run.ts'
import type { ComparisonResult } from './compare-replicas.ts'
import type { CourseContext } from './course-context.ts'
import { endLeftTestPod } from './left-test-pod.ts'
import { isReadinessGate } from './pending-changes.ts'
import { postponementOf } from './postponement.ts'
import { testEarlierVersion } from './rollback-test.ts'
import { runTestPod, type TestPodContext, type TestPodResult } from './test-pod.ts'
import { runningVersionWorks } from './version-pair.ts'

/** A test pod that is evicted gets this many successors. */
const mostSuccessors = 2

/**
 * Tests the next version of a Deployment in a pod without clients, before the Deployment is applied. The result is `undecided` where
 * no such pod can run, and the rollout is then held at its first pod instead.
 */
export async function testFirst(
  course: CourseContext,
  deployment: Resource,
  turn: OperationTurn,
): Promise<ComparisonResult> {
  const { interruption, pending, outages, requestsFor, hasOldVersionFailed } = course
  const run = { ...course.run, signal: turn.signal }
  const { target, plan, before, clock, emit } = run
  const { testPods } = target
  if (testPods) await endLeftTestPod(run, deployment, { testPods, reportWait: turn.reportWait })
  const release = { rendered: plan.rendered, description: descriptionOf(run), intent: plan.intent }
  const gate = plan.operations.find((one) => one.resource === deployment.id && isReadinessGate(one))
  const tests = testPods && wantsTestPod(release, deployment, before) ? await requestsFor(deployment) : []
  if (!testPods || !gate || tests.length === 0 || !mayWait(run)) return { state: 'undecided' }

  const context = {
    run,
    interruption,
    testPods,
    pending,
    outages,
    deployment,
    gate,
    tests,
    reportWait: turn.reportWait,
  }
  const say = (reason: string) =>
    emit({ type: 'route-progress', component: deployment.component, reason, atMs: clock.nowMs() })
  const untested = (reason: string) => {
    say(noTestPodNote(deployment, before, reason))
    return { state: 'undecided' } as const
  }
  const obstacle =
    whyNoTestPod(release, deployment, before) ??
    (hasOldVersionFailed() ? 'the old version fails on the migrated data' : undefined) ??
    pending.whyTestedLast(deployment) ??
    ((await runningVersionWorks(run, deployment, tests))
      ? undefined
      : 'no test request shows that its old version works')
  if (obstacle !== undefined) return untested(obstacle)

  if (!isDeploy(run)) {
    const result = await testEarlierVersion(course, deployment, { ...turn, test: repeatableTest(context) })
    return 'reason' in result ? untested(result.reason) : result
  }

  const callees = pending.calleesToReplace(deployment)
  let result = await testWithRetries(context)
  if (result.state === 'failed' && result.fault.kind === 'check' && callees.length > 0) {
    say(`${deployment.component} may need the new version of ${callees.join(', ')}, so it is tested again at the end`)
    await testPods.remove({ name: result.pod, signal: turn.signal })
    await pending.whileWaiting(deployment, () => turn.postpone(postponementOf(run, deployment)))
    // A canary follows all phases.
    const [later] = pending.calleesToReplace(deployment)
    if (later !== undefined) return untested(`it calls ${later}, which is replaced after it`)
    result = await testWithRetries(context)
  }
  return 'reason' in result ? untested(result.reason) : result
}

/** Returns a test that first deletes the pod of its own last failure. */
function repeatableTest(context: TestPodContext): () => Promise<TestPodResult> {
  let last: TestPodResult | undefined
  return async () => {
    if (last?.state === 'failed') await context.testPods.remove({ name: last.pod, signal: context.run.signal })
    last = await testWithRetries(context)
    return last
  }
}

/** Runs a test pod, and another one if it is lost, or if other workloads of the plan have taken its room. */
async function testWithRetries(context: TestPodContext): Promise<TestPodResult> {
  const { pending, deployment, run } = context
  let result = await runTestPod(context)
  if (result.state === 'no-room' && (await pending.awaitOtherUpdates(deployment, run.signal)))
    result = await runTestPod(context)
  for (let successors = 0; result.state === 'lost' && successors < mostSuccessors; successors++)
    result = await runTestPod(context)
  return result
}
