import type { PastSigner } from './signer-record.ts'

/** The checker's permission to run the changes of a plan. Only `checkPlan` gives it, and `runPlan` changes nothing without it. */
export interface Clearance {
  /** By the id of an operation. */
  readonly operations: ReadonlyMap<string, ClearedOperation>
  /** What was known about signers when the plan was checked. */
  readonly signers: readonly PastSigner[]
}

export interface ClearedOperation {
  /** Ids of the removals that must have succeeded before it starts. Neither an expired nor a failed one counts. */
  readonly requires: readonly string[]
  /** The time that the replicas which it stops may take. */
  readonly drainMs: number
  /** The signers that it stops or starts, in this order. They are recorded first. */
  readonly signers: readonly PastSigner[]
}
