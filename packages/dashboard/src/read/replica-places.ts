import { membersOf } from '@windlass/rollout/members'
import type { Observation } from '@windlass/target/observation'
import type { Workload } from '@windlass/target/resource'
import type { Absence } from '../dashboard-state.ts'

/** A replica that a release has or should have. */
export interface ReplicaPlace {
  readonly component: string
  readonly name: string
  readonly ordinal: number
  /** Why it cannot be asked. */
  readonly absence?: Absence | undefined
}

/** Lists the replicas of a workload by their ordinals, including those that are stopped or missing. */
export function replicaPlaces(workload: Workload, { resources }: Observation): readonly ReplicaPlace[] {
  const observed = resources.find(({ id }) => id === workload.resource)
  return membersOf(workload, observed).map(({ name, ordinal, state }) => ({
    component: workload.component,
    name,
    ordinal,
    absence: state === 'stopped' || state === 'missing' ? state : undefined,
  }))
}

/** Says why a replica has given no answer. */
export function silenceOf({ name, absence }: ReplicaPlace): string {
  return absence ? `${name} is ${absence}.` : `${name} does not answer.`
}
