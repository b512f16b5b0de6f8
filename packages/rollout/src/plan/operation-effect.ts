import type { AnyOperation } from './action-operation.ts'
import type { Effect } from './plan.ts'

/** Whether an operation changes its component. A gate only judges it, and a backup only copies its data. */
export function changesComponent({ kind }: AnyOperation): boolean {
  return kind !== 'gate' && kind !== 'back-up'
}

/** Whether the planner has stated this effect for an operation. */
export function hasEffect(operation: AnyOperation, effect: Effect): boolean {
  return operation.kind === 'apply' && operation.effect === effect
}
