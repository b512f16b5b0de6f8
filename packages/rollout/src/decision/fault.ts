/** A gate or a test request reports what has gone wrong, and never what to do about it. */
export type FaultKind =
  /** A replica crashes or does not become ready, a job fails, or the target refuses a step. */
  | 'gate'
  /** The application fails a test request. */
  | 'check'
  /** No client reaches the application at all. */
  | 'unreachable'
  /** A test request gets 503 at the end of a change. */
  | 'unavailable'
  /** A test request gets no response at the end of a change. */
  | 'silent'
  /** The stack's own ingress fails a route. */
  | 'ingress'
  /** Most real clients of a backend get errors. */
  | 'client-errors'
  /** A service no longer follows its chain. */
  | 'stall'
  | 'missing-image'
  | 'double-vote'
  /** A database has started on other data. */
  | 'other-data'
  /** It has done so in another major version. */
  | 'other-major-version'

export interface Fault {
  readonly kind: FaultKind
  readonly component?: string | undefined
  /** The Service of a chart that the failed request has reached. */
  readonly service?: string | undefined
  /** The id of the resource at fault, if it is known. */
  readonly resource?: string | undefined
  /** Whether the previous release fails in the same place. */
  readonly failedBefore?: boolean | undefined
  /** Whether all replicas of the service were crashing before the release, and nothing needs it. */
  readonly wasCrashingAlone?: boolean | undefined
  /** It is set if the test of a rollback has found the fault, and says whether there was an outage or an unfinished release then. */
  readonly rollbackTest?: 'while-serving' | 'in-incident' | undefined
  /** Whether it has shown only after the release had deleted what it drops. */
  readonly followsDeletion?: boolean | undefined
}
