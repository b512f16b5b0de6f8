import type { Observation } from '@windlass/target/observation'
import type { Plan } from '../../plan/plan.ts'
import { serves } from '../../plan/replica-state.ts'
import { componentChanges } from '../../run/component-changes.ts'

/** Names the services on one machine whose ports will not answer for a while. */
export function outageWarnings(plan: Plan, description: unknown, { resources }: Observation): readonly string[] {
  return componentChanges(plan).flatMap(({ component, hasOutage }) => {
    const replicas = resources.filter((one) => one.component === component).flatMap((one) => one.replicas)
    const isServing = replicas.some((replica) => serves(replica) && Object.keys(replica.addresses).length > 0)
    if (!hasOutage || !isServing || Object(description).components?.[component]?.kind !== 'service') return []
    return replicas.length === 1
      ? `${component} has one replica, so it will be down while it is replaced.`
      : `${component} will be down, because its replicas are replaced together.`
  })
}
