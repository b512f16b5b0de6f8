import type { Clock } from '@windlass/facts/clock'
import type { Target } from '@windlass/target/target'

/** Every function that reads or changes a target needs this context. */
export interface TargetContext {
  readonly target: Target
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** The context of a function that does not need the time. */
export type TargetAccess = Omit<TargetContext, 'clock'>
