import type { AnyOperation } from './action-operation.ts'
import type { Effect } from './plan.ts'

/** Returns an operation in the form that records and `--json` have. */
export function storedOperation<Planned extends AnyOperation>(operation: Planned): Planned {
  if (!('effect' in operation)) return operation
  const { effect: _, ...stored } = operation
  return stored as Planned
}

/** Whether an operation creates its resource. In a record, which has no field for the effect, only the reason says so. */
export function isCreation(operation: AnyOperation): boolean {
  return 'effect' in operation ? hasEffect(operation, 'create') : operation.reason.includes(' is created')
}

/** Whether the planner has stated this effect for an operation. */
export function hasEffect(operation: AnyOperation, effect: Effect): boolean {
  return operation.kind === 'apply' && operation.effect === effect
}
