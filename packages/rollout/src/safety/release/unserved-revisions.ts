import { CodedError } from '@windlass/errors/coded-error'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { objectName } from '@windlass/target/resource-id'
import { hasFixedOrdinals, serves } from '../../plan/replica-state.ts'
import type { ReleaseRule } from './release-facts.ts'

/**
 * Finds the workloads whose revision in a rollback target has never served, as after a killed command and a lost history. The target
 * has no gates for them, so it would replace all their serving replicas at once. An automatic rollback keeps those replicas.
 */
export function unservedRevisions(target: Rendered, later: Rendered, { resources }: Observation): ReadonlySet<string> {
  const described = new Set(target.workloads.map(({ resource }) => resource))
  const servesOther = (id: string) => {
    const serving = resources.find((one) => one.id === id)?.replicas.filter(serves) ?? []
    const desired = target.resources.find((one) => one.id === id)
    return desired !== undefined && serving.length > 0 && serving.every(({ digest }) => digest !== desired.digest)
  }
  const rolledInTurn = later.workloads.filter(hasFixedOrdinals).map(({ resource }) => resource)
  return new Set(rolledInTurn.filter((id) => !described.has(id) && servesOther(id)))
}

/** Refuses a manual rollback to such a revision. Only a release that was recovered from the running state can have one. */
export const targetHasServed: ReleaseRule = {
  exempts: ['deploy', 'halt'],
  riskOf({ rendered, description, current, observation }) {
    const ids =
      description === undefined && current ? [...unservedRevisions(rendered, current.rendered, observation)] : []
    if (ids.length === 0) return undefined
    return new CodedError(
      'ROLLOUT_NO_DESTINATION',
      `Nothing was changed: that release has a revision of ${ids.map(objectName).join(', ')} that was never seen to serve.`,
      { hint: 'Deploy the stack file of the version that you want, which replaces one replica at a time.' },
    )
  },
}
