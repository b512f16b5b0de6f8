import { hasCondition } from '@windlass/target/condition'
import type { ObservedReplica } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import type { TestPods } from '@windlass/target/test-pods'
import type { OperationTurn } from '../../run/run-plan.ts'
import { roundMs } from '../requests/test-client.ts'
import { isDeploy, mayWait, type VerifiedRun } from '../verified-run.ts'
import { observeWorkload } from './version-pair.ts'

/** Whether the program of a test pod has yet to finish its start, in which it may migrate data. */
export function mayBeMigrating(pod: ObservedReplica | undefined): boolean {
  return hasCondition(pod, 'starting', 'probe-fails') && pod?.restarts === 0
}

/**
 * Deletes the test pod that a killed command has left, before its Deployment changes. A deploy lets it finish its
 * start or reach its deadline, and then waits for its end.
 */
export async function endLeftTestPod(
  run: VerifiedRun,
  { id }: Resource,
  { testPods, reportWait }: { readonly testPods: TestPods } & Pick<OperationTurn, 'reportWait'>,
): Promise<void> {
  const { before, clock, signal } = run
  const left = before.resources.find((one) => one.id === id)?.testPod
  if (left === undefined) return
  const isAwaited = (pod: ObservedReplica | undefined) => mayBeMigrating(pod) && isDeploy(run) && mayWait(run)
  if (isAwaited(left)) reportWait(`${left.name}, the test pod of an earlier command, may be migrating data`)
  while (isAwaited((await observeWorkload(run, id))?.testPod)) await clock.sleep({ ms: roundMs, signal })
  await testPods.remove({ name: left.name, isUrgent: !isDeploy(run), signal })
}
