/** Time limits of operations by kind; longer if the description says that replicas need more time. */
export interface Deadlines {
  readonly applyMs: number
  readonly replaceMs: number
  readonly removeMs: number
  /**
   * The time limit of a gate starts again with each replica that becomes ready. Gates of a chain also get a number of
   * block times.
   */
  readonly gateMs: number
  /** Shortens every wait of a check for a failure to pass. Without it, each check has its own patience. */
  readonly maxPatienceMs?: number | undefined
}
