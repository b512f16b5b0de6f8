import { haltUpgradeOf } from '../chain-gate.ts'
import type { Operation } from '../plan.ts'
import type { PlanContext } from '../plan-context.ts'

/** The running workloads that a plan upgrades at a halt height, as the digest of their old revision by resource id. */
export function haltedRevisions({
  rendered,
  previous,
  observed,
  runsOneTimeSteps,
}: PlanContext): ReadonlyMap<string, string> {
  const upgraded = rendered.workloads.filter(
    (workload) => runsOneTimeSteps && haltUpgradeOf(workload, previous) !== undefined,
  )
  const old = previous?.resources.filter(({ id }) => observed.has(id) && upgraded.some((one) => one.resource === id))
  return new Map(old?.map(({ id, digest }) => [id, digest]))
}

/**
 * Reorders a plan so that all `halted` workloads are replaced side by side, and judged only then. Their gates need blocks,
 * and the chain may make none until the last of them runs the new program, such as a validator behind its sentries.
 */
export function withHaltAsOneStep(
  operations: readonly Operation[],
  halted: ReadonlyMap<string, string>,
): readonly Operation[] {
  if (halted.size < 2) return operations
  const ancestors = new Map<string, ReadonlySet<string>>()
  for (const { id, after } of operations)
    ancestors.set(id, new Set(after.flatMap((before) => [before, ...(ancestors.get(before) ?? [])])))
  const precedes = (one: Operation, other: Operation) => ancestors.get(other.id)?.has(one.id) === true
  const isHalted = ({ resource }: Operation) => halted.has(resource)
  const changes = operations.filter((one) => isHalted(one) && one.kind !== 'gate')
  const gates = operations.filter((one) => isHalted(one) && one.kind === 'gate')
  const early = operations.filter((one) =>
    isHalted(one) ? changes.includes(one) : changes.some((change) => precedes(one, change)),
  )
  const waitingFor = (operation: Operation, others: readonly Operation[]): Operation => ({
    ...operation,
    after: others.map(({ id }) => id),
  })
  const isNeeded = (one: Operation, by: Operation) =>
    precedes(one, by) && (!isHalted(one) || one.resource === by.resource)
  return [
    ...early.map((operation) =>
      waitingFor(
        operation,
        early.filter((one) => isNeeded(one, operation)),
      ),
    ),
    ...gates.map((gate) => waitingFor(gate, changes)),
    ...operations
      .filter((operation) => !early.includes(operation) && !gates.includes(operation))
      .map((operation) =>
        waitingFor(
          operation,
          operations.filter((one) => precedes(one, operation)),
        ),
      ),
  ]
}
