/** Advice on a cause. */
interface CauseAdvice {
  /** Likely reason, in one sentence. */
  readonly likely: string
  /**
   * The steps to take, in order, each with its command, if there is one. `{component}`, `{replica}` and `{subject}`
   * stand for those of the finding; a `kubectl` command is left out if the release does not run in a cluster.
   */
  readonly steps: readonly StepTemplate[]
  /** Page of `docs/runbooks`. Alerts for the same cause link to it too. */
  readonly runbook: string | null
}

export type StepTemplate = readonly [what: string, command?: string]

export function advice(runbook: string | null, likely: string, ...steps: readonly StepTemplate[]): CauseAdvice {
  return { likely, steps, runbook }
}
