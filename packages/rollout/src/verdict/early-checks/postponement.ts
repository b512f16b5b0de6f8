import { phases, type Resource } from '@windlass/target/resource'
import type { AnyOperation } from '../../plan/action-operation.ts'
import type { Postponement } from '../../run/operation-queue.ts'
import { reachOf, type VerifiedRun } from '../verified-run.ts'

/** Lets the later phases go ahead of a workload, except for whatever needs it. A callee is resumed before its callers. */
export function postponementOf(run: VerifiedRun, { id, component }: Resource): Postponement {
  const dependents = new Set([id])
  for (const needed of dependents)
    for (const one of run.plan.rendered.resources) if (one.needs.includes(needed)) dependents.add(one.id)
  const isOfComponent = ({ phase }: AnyOperation) => phases.some((one) => one === phase)
  return {
    mustWait: (operation) => dependents.has(operation.resource) || !isOfComponent(operation),
    rank: reachOf(run).dependenciesOf({ component, backends: [component] }).length,
  }
}
