import type { Observation, ObservedReplica } from '@windlass/target/observation'
import { type Finding, findingFor } from '../finding.ts'

const repeatedCrashes = 3
/**
 * The range of run times that count as repeated crashing. Readiness already reports shorter runs as a crash loop, and crashes after
 * longer runs count as isolated.
 */
const runMs = { least: 5_000, most: 3_600_000 }

/** Finds the replicas that keep crashing, although they are ready at this moment. */
export function crashFindings(observation: Observation): readonly Finding[] {
  return observation.resources.flatMap(({ component, replicas }) =>
    replicas.flatMap((replica): readonly Finding[] => {
      const facts = whyCrashing(replica, observation.atMs)
      return facts ? [findingFor('crash', { component, replica: replica.name, facts })] : []
    }),
  )
}

/** Describes a replica's repeated crashes. It counts as recovered once it has stayed up twice as long as its previous run. */
function whyCrashing(replica: ObservedReplica, nowMs: number): string | undefined {
  const { name, restarts, readiness, lastEnd, lastRunMs = 0 } = replica
  if (readiness.condition.kind !== 'ready' || restarts < repeatedCrashes || lastEnd === undefined) return undefined
  if (lastRunMs < runMs.least || lastRunMs > runMs.most || nowMs - lastEnd.atMs > 2 * lastRunMs) return undefined
  return `${name} keeps crashing: it was restarted ${restarts} times, and after ${Math.round(lastRunMs / 1000)} s its last run ${lastEnd.detail}`
}

const memoryKillMs = 3_600_000

/** Names the replicas that serve again after a container was killed for memory in the last hour. */
export function memoryKillNotes(observation: Observation | undefined): readonly string[] {
  const { resources = [], atMs = 0 } = observation ?? {}
  return resources
    .flatMap(({ replicas }) => replicas)
    .flatMap(({ name, readiness, lastEnd, wasOutOfMemory }) => {
      if (readiness.state !== 'ready' || !lastEnd || !wasOutOfMemory) return []
      if (atMs - lastEnd.atMs > memoryKillMs) return []
      const minutes = Math.max(1, Math.round((atMs - lastEnd.atMs) / 60_000))
      return `${name} ran out of memory and was killed ${minutes} min ago. Raise its memory limit if that recurs.`
    })
}
