import type { AnyOperation } from './action-operation.ts'
import { withoutOperations } from './operation-graph.ts'
import type { Effect, Operation, StoredOperation } from './plan.ts'

/** Returns an operation in the form that records and `--json` have. */
export function storedOperation<Planned extends AnyOperation>(operation: Planned): Planned {
  if (!('effect' in operation)) return operation
  const { effect: _, ...stored } = operation
  return stored as Planned
}

/** Returns the operations of a plan as the record of a release has them. */
export function releaseOperations(operations: readonly Operation[]): StoredOperation[] {
  return withoutOperations(operations, ({ kind }) => kind === 'back-up').flatMap((operation) =>
    operation.kind === 'back-up' ? [] : storedOperation(operation),
  )
}

/** Whether an operation creates its resource. In a record, which has no field for the effect, only the reason says so. */
export function isCreation(operation: AnyOperation): boolean {
  return 'effect' in operation ? hasEffect(operation, 'create') : operation.reason.includes(' is created')
}

/** Whether the planner has stated this effect for an operation. */
export function hasEffect(operation: AnyOperation, effect: Effect): boolean {
  return operation.kind === 'apply' && operation.effect === effect
}
