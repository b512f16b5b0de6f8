import type { Observation, ObservedResource } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { commandNameOf } from '@windlass/target/workload-names'
import { scheduleOf } from '../plan/scheduled-jobs.ts'
import { workloadsOf } from '../plan/workloads.ts'
import { type Finding, findingFor } from './finding.ts'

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

/** Keeps reporting a failed run after its job has changed. The cause stays the same, so that the watcher continues its incident. */
export function earlierRunFindings(rendered: Rendered, observed: ObservedResource): readonly Finding[] {
  const {
    id,
    component,
    replicas: [replica],
  } = observed
  const { condition } = (replica ?? observed).readiness
  if (condition.kind !== 'ready' || condition.earlierFailure === undefined || !scheduleOf(rendered, id)) return []
  const name = commandNameOf(observed, rendered.resources)
  return [
    findingFor(replica ? 'crash' : 'run-failed', {
      component,
      replica: replica?.name,
      facts: `no run of ${name} has succeeded since one failed: ${condition.earlierFailure}`,
      likely: `If you have corrected the cause, wait for its next run, or run it now with \`windlass restart ${name}\`. That also ends a run that cannot start.`,
      suspects: [],
    }),
  ]
}
