import type { Clock } from '@windlass/facts/clock'
import type { Target } from '@windlass/target/target'

/** Every function that reads or changes a target needs this context. */
export interface TargetContext {
  readonly target: Target
  readonly clock: Clock
  readonly signal: AbortSignal
}
