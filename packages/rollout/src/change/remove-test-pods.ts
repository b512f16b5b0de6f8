import { findOutdatedVersions } from '../findings/outdated-versions.ts'
import type { TargetContext } from '../store/target-context.ts'
import { mayBeMigrating } from '../verdict/early-checks/left-test-pod.ts'

/**
 * Deletes the test pods of a stack. One that a killed command has left stays while it may be migrating data, or shows which
 * version would end an outage. The next change of its Deployment deletes it.
 */
export async function removeTestPods({ target, clock, signal }: TargetContext): Promise<void> {
  const findSpared = async () => {
    const observation = await target.observe({ isQuick: true, signal })
    const outdated = await findOutdatedVersions({ target, clock, signal }, observation)
    const starting = observation.resources.flatMap(({ testPod }) => (testPod && mayBeMigrating(testPod) ? testPod : []))
    return [...starting.map(({ name }) => name), ...outdated.map(({ testPod }) => testPod)]
  }
  await target.testPods?.removeAll({ findSpared, signal })
}
