import type { AnyOperation } from '../plan/action-operation.ts'
import type { OperationProgress, OperationResult } from './operation-context.ts'
import type { Failure } from './rollout-event.ts'

export type OperationFault = Pick<Failure, 'cause' | 'detail' | 'hint' | 'code' | 'excuse' | 'condition'>
export type OperationOutcome =
  | Exclude<OperationResult, { state: 'failed' }>
  | (OperationFault & { readonly state: 'failed' })

/** Returns what the event of a finished operation says about it. */
export function endOf(outcome: Exclude<OperationOutcome, { state: 'failed' }>) {
  if (outcome.state === 'skipped') return { skipped: outcome.reason }
  if (outcome.left) return { left: outcome.left }
  if (!outcome.report) return {}
  const { state, reason, facts } = outcome.report
  return { verdict: { state, reason }, facts }
}

/** Number of ready replicas of the wanted revision. */
export function readyNow(facts: OperationProgress['facts']): number {
  if (facts?.kind === 'endpoint') return facts.ready
  if (facts?.kind !== 'replicas') return 0
  return facts.replicas.filter(({ current, state }) => current && state === 'ready').length
}

/** Returns what an operation changes or judges, as a failure names it. */
export function blamedIn(operation: AnyOperation): Pick<Failure, 'operation' | 'component' | 'resource' | 'ordinals'> {
  const { id, component, resource } = operation
  const moved = operation.kind === 'gate' && operation.scope.kind === 'replicas' ? [...operation.scope.moved] : []
  return {
    operation: id,
    component,
    resource,
    ordinals: 'ordinal' in operation ? [operation.ordinal] : moved,
  }
}
