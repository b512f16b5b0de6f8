import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { serves } from '../../plan/replica-state.ts'
import type { ReleaseRun } from './release-context.ts'
import type { RestorableRelease } from './restorable-release.ts'

/**
 * Keeps the serving workloads of a failed release whose only change is a program that was replaced in place. A rollback would
 * start the same program again, and every restart costs a validator duties.
 */
export function withKeptPrograms(
  { target, release: failed }: Pick<ReleaseRun, 'target' | 'release'>,
  restorable: RestorableRelease,
  observation: Observation,
): RestorableRelease {
  const { rendered } = restorable.release
  const servesEverywhere = ({ id, digest }: Resource) => {
    const replicas = observation.resources.find((one) => one.id === id)?.replicas ?? []
    return replicas.length > 0 && replicas.every((replica) => replica.digest === digest && serves(replica))
  }
  const kept = failed.rendered.resources
    .filter(servesEverywhere)
    .filter((next) =>
      rendered.resources.some((one) => one.id === next.id && target.programs?.differOnlyInPrograms(one, next)),
    )
  if (kept.length === 0) return restorable
  const resources = rendered.resources.map((resource) => {
    const { body, digest } = kept.find(({ id }) => id === resource.id) ?? resource
    return { ...resource, body, digest }
  })
  return {
    ...restorable,
    release: { ...restorable.release, rendered: { ...rendered, resources } },
    keptPrograms: [...new Set(kept.map(({ component }) => component))],
  }
}

/** Says that a rollback has left a component on its new program. */
export function keptProgramCheck(component: string): Unverified {
  const what = `${component} keeps running the program that was replaced in place. To go back, install the former one`
  return { what, command: 'windlass deploy', kind: 'kept-program', subject: component }
}
