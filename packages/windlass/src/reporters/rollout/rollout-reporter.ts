import type { RolloutEvent } from '@windlass/rollout/rollout-event'

/** Shows a rollout while it runs. The caller prints the result of the command. */
export interface RolloutReporter extends Disposable {
  readonly emit: (event: RolloutEvent) => void
  /** Shows a line that is not about the rollout, such as an address. */
  readonly say: (line: string) => void
}
