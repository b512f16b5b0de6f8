import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import { crashFindings } from '../../findings/subjects/crash-findings.ts'

/** Lists the replicas that are ready, but keep crashing. */
export function crashingReplicas(observation: Observation): readonly Unverified[] {
  return crashFindings(observation).map(({ component, replica, facts }) => ({
    what: facts,
    command: 'windlass health',
    kind: 'crashing',
    subject: component,
    replica,
  }))
}

/** Lists the unchanged replicas that have crashed during a plan. The plan need not be the cause, so it does not fail for them. */
export function crashedMeanwhile(before: Observation, after: Observation): readonly Unverified[] {
  const earlier = new Map(before.resources.flatMap(({ replicas }) => replicas.map((one) => [one.name, one])))
  return after.resources
    .flatMap(({ replicas }) => replicas)
    .filter(({ name, digest, restarts, lastEnd }) => {
      const was = earlier.get(name)
      const hasRestarted = was?.readiness.condition.kind === 'ready' && was.digest === digest && restarts > was.restarts
      return hasRestarted && lastEnd && lastEnd.atMs > before.atMs
    })
    .map(({ name }) => ({
      what: `${name} is unchanged, but has crashed meanwhile`,
      command: 'windlass health',
      kind: 'crashed',
      replica: name,
    }))
}
