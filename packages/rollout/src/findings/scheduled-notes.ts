import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { workloadsOf } from '../plan/workloads.ts'

/** Names the scheduled components whose present version has not run yet. That changes no outcome. */
export function scheduledNotes(
  rendered: Rendered | undefined,
  observation: Observation | undefined,
): readonly string[] {
  return workloadsOf(rendered, observation).flatMap(({ name, isAdopted, observed }) => {
    if (isAdopted || observed === undefined) return []
    const isWaiting = [observed, ...observed.replicas].some(
      ({ readiness: { condition } }) => condition.kind === 'ready' && condition.awaitsFirstRun,
    )
    return isWaiting ? `${name} has not run since it was changed. Its next scheduled run is its first test.` : []
  })
}
