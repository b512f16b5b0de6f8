import { crashOf } from '@windlass/target/condition'
import type { Observation, ObservedResource } from '@windlass/target/observation'
import { unfinishedReleases } from './history.ts'
import type { Release } from './release.ts'
import { migratingJobs } from './restored-jobs.ts'

/** Lists the migration jobs of an unfinished release that a power cut has interrupted on one machine. */
export function interruptedMigrations(
  releases: readonly Release[],
  observation: Observation,
): readonly { readonly component: string; readonly release: number }[] {
  const [unfinished] = unfinishedReleases(releases)
  if (unfinished === undefined) return []
  return migratingJobs(unfinished).flatMap(({ resource: { id, digest, component } }) => {
    const job = observation.resources.find((one) => one.id === id && one.digest === digest)
    const isOpen = job !== undefined && job.readiness.state !== 'ready' && hasLostPower(job, observation)
    return isOpen ? { component, release: unfinished.number } : []
  })
}

/** Whether the machine is still down after a power cut, or has since left this job stopped because of it. */
export function hasLostPower({ replicas }: ObservedResource, { isAllStopped }: Observation): boolean {
  return isAllStopped === true || replicas.some((replica) => crashOf(replica)?.isInterrupted)
}

/** Finds the migration job in which the newest release has failed, if it has. */
export function failedMigration(
  releases: readonly Release[],
): { readonly component: string; readonly release: number } | undefined {
  const newest = releases.at(-1)
  const job = newest && migratingJobs(newest).find(({ resource }) => resource.id === newest.failure?.resource)
  return job && { component: job.resource.component, release: newest.number }
}
