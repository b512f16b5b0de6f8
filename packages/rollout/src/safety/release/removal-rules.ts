import { CodedError } from '@windlass/errors/coded-error'
import type { Plan } from '../../plan/plan.ts'
import { lastDeployed, unfinishedReleases } from '../../records/history.ts'
import { type Rule, withFacts } from '../apply-rules.ts'
import { permissionRule } from './cluster-rules.ts'
import type { ReleaseFacts } from './release-facts.ts'

type RemovalFacts = Pick<ReleaseFacts, 'changeContext' | 'plan' | 'observation' | 'releases'>

/** Returns the rules of a removal. One that `leaves` its resources running deletes nothing. */
export function removalRules(facts: Omit<RemovalFacts, 'plan'>, leaves = false): readonly Rule<Plan>[] {
  return withFacts<RemovalFacts>([leaves ? { riskOf: unfinishedRelease } : permissionRule], facts)
}

/**
 * An unfinished release may hold pods at two versions, with an update strategy that kubectl and Helm would never reset.
 */
function unfinishedRelease({ releases }: RemovalFacts): CodedError | undefined {
  const unfinished = unfinishedReleases(releases).find(({ rendered }) => rendered.workloads.length > 0)
  if (unfinished === undefined || lastDeployed(releases) === undefined) return undefined
  return new CodedError(
    'WINDLASS_LEAVE_REFUSED',
    `Release ${unfinished.number} is not finished, so its pods may be held at two versions.`,
    {
      hint: 'Nothing was changed. Run `windlass rollback`, or deploy again; then leave.',
    },
  )
}
