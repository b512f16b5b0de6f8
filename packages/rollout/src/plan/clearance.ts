import type { PastSigner } from '../store/signer-record.ts'
import type { RunnablePlan } from './action-operation.ts'
import { withoutOperations } from './operation-graph.ts'

/** The checker's permission to run the changes of a plan. Only `checkPlan` gives it, and `runPlan` changes nothing without it. */
export interface Clearance {
  /** The conditions for each permitted operation, by operation id. */
  readonly operations: ReadonlyMap<string, ClearedOperation>
  /** Whether the user has accepted the loss of a quorum. Otherwise the runner asks again just before each stop. */
  readonly mayLoseQuorum: boolean
  /** The resources whose restart may pause a Clique chain that lacks a signer. */
  readonly pausing?: readonly string[] | undefined
  /** The forks under which the nodes of a chain may remove stored blocks, as the `config` of its genesis, by resource id. */
  readonly rewinds?: ReadonlyMap<string, string> | undefined
  /** These signers were known when the plan was checked. */
  readonly signers: readonly PastSigner[]
}

export interface ClearedOperation {
  /**
   * Ids of the removals that must succeed before the operation starts. A removal that timed out or failed does not
   * count.
   */
  readonly requires: readonly string[]
  /** The time that replicas may take to drain when the operation stops them. */
  readonly drainMs: number
  /** The signers that the operation stops or starts, in this order. They are recorded before the operation runs. */
  readonly signers: readonly PastSigner[]
}

/** Only such a plan can run. */
export interface CheckedPlan extends RunnablePlan {
  readonly clearance: Clearance
}

/** Keeps the gates of a plan, which need no check because they change nothing. */
export function onlyGates<Plan extends RunnablePlan>(plan: Plan): Plan & CheckedPlan {
  const operations = withoutOperations(plan.operations, ({ kind }) => kind !== 'gate')
  return { ...plan, operations, clearance: { operations: new Map(), signers: [], mayLoseQuorum: false } }
}
