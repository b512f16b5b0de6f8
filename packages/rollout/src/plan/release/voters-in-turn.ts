import { countsPower } from '@windlass/facts/chain-spec'
import { chainGateOf } from '../chain-gate.ts'
import type { Operation } from '../plan.ts'
import type { PlanContext } from '../plan-context.ts'

/**
 * Lets workloads that may vote change one after the other. They may belong to one chain, and each would count on the votes of
 * the other. A repair changes them together, because a chain without blocks may need them all.
 */
export function withVotersInTurn(
  { rendered, observed, consents }: PlanContext,
  operations: readonly Operation[],
): readonly Operation[] {
  const voters = rendered.workloads.flatMap((workload) => {
    const spec = chainGateOf(workload)
    return spec && countsPower(spec) && observed.has(workload.resource) ? workload.resource : []
  })
  const isRepair = consents.has('stalled-network') || voters.some((id) => observed.get(id)?.readiness.state !== 'ready')
  if (isRepair || consents.has('quorum-loss')) return operations
  const isChange = ({ kind, resource }: Operation) =>
    voters.includes(resource) && (kind === 'apply' || kind === 'replace-replica')
  const changed = new Set(operations.filter(isChange).map(({ resource }) => resource))
  return operations.map((operation, index) => {
    if (!isChange(operation)) return operation
    const earlier = operations
      .slice(0, index)
      .filter(({ resource }) => resource !== operation.resource && changed.has(resource))
    return { ...operation, after: [...new Set([...operation.after, ...earlier.map(({ id }) => id)])] }
  })
}
