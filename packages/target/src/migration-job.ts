/** Marks a job as a migration, which a cluster protects from interruptions. */
export interface MigrationJob {
  /** Whether its deadline is a default of Windlass, which must not kill it. */
  readonly hasDefaultDeadline: boolean
}

/** An attempt of a migration job that did not run to its own end. */
export interface CutOffAttempt {
  readonly replica: string
  /** Follows the name of the replica: `was evicted`. */
  readonly cause: string
  /** These lines have no secrets. */
  readonly lastLines: readonly string[]
  /** Whether its program exited with 0 when it was asked to stop, so that the cluster counts the job as completed. */
  readonly countsAsSuccess: boolean
}

export interface FollowMigrationOptions {
  readonly id: string
  /** Is called as soon as an attempt begins to be cut off. */
  readonly onCutOff: (attempt: Pick<CutOffAttempt, 'replica' | 'cause'>) => void
  readonly signal: AbortSignal
}

export interface FollowedMigration extends Disposable {
  /** Returns the attempts that were cut off. If the job has ended, this also lifts its protection from evictions. */
  finish(): Promise<readonly CutOffAttempt[]>
}
