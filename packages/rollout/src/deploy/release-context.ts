import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { ObservedChain } from '../findings/chain-findings.ts'
import type { Evidence } from '../findings/collect-evidence.ts'
import type { ObserveSettings } from '../outcome/run-verified.ts'
import type { Clock } from '../plan/clock.ts'
import type { Plan } from '../plan/plan.ts'
import type { KeptChain, Release } from '../releases/release.ts'
import type { Deadlines } from '../run/deadlines.ts'
import type { Migration } from '../run/migrations.ts'
import type { Emit } from '../run/rollout-event.ts'
import type { Checked } from '../safety/check-plan.ts'

/** Options of every procedure that changes a release. */
export interface ProcedureOptions {
  readonly target: Target
  readonly clock: Clock
  /** On abort the procedure stops in order: nothing new starts, and changes in progress finish. */
  readonly signal: AbortSignal
  readonly emit: Emit
  /** Holder of the lock: command, user, host, process id. */
  readonly holder: string
  readonly environment: string
  readonly deadlines?: Partial<Deadlines>
  readonly observe?: ObserveSettings | undefined
}

/** {@link ProcedureOptions} while the lock is held. */
export interface LockedContext extends ProcedureOptions {
  /** Aborts when another command has taken over the lock: nothing may be changed any more, not even the history. */
  readonly lost: AbortSignal
}

/** One release from its first change to its end. */
export interface ReleaseRun extends LockedContext {
  /** Absolute path of the stack file that is deployed. */
  readonly file: string | undefined
  readonly release: Release
  readonly plan: Plan & Checked
  /** The recent history before this release, oldest first. */
  readonly releases: readonly Release[]
  /**
   * The release to roll back to on failure; if undefined, nothing was there before, and everything that was created is
   * removed.
   */
  readonly fallback: Fallback | undefined
  /** Observed before the plan runs. A rollback never removes anything that exists then. */
  readonly before: Observation
  /** Earlier releases that may have left resources behind. */
  readonly unfinished: readonly Release[]
  readonly rollbackOnFailure: boolean
  readonly keepRules: KeepRules | undefined
}

/** Says how a deploy ended. */
export type DeployResult =
  | { readonly state: 'planned'; readonly plan: Plan }
  /** Everything already runs as wanted, and the history says so. */
  | { readonly state: 'unchanged'; readonly plan: Plan; readonly release: Release }
  | { readonly state: 'deployed'; readonly plan: Plan; readonly release: Release }
  /** Everything was applied, but not verified. */
  | { readonly state: 'applied'; readonly plan: Plan; readonly release: Release }
  | {
      /** Equals the `status` of the release; its `paragraph` says why. */
      readonly state: 'failed' | 'rolled-back' | 'rollback-failed' | 'interrupted'
      readonly plan: Plan
      readonly release: Release
      /** There is no evidence if the user interrupted the deploy before anything had failed. */
      readonly evidence?: Evidence
    }

/** Facts that are known before a release changes anything. */
export interface PreconditionFacts {
  readonly plan: Plan
  readonly rendered: Rendered
  readonly observation: Observation
  /** The recent history, oldest first. */
  readonly releases: readonly Release[]
  /** The running release, with the rules that its chains have already passed; omitted before the first release. */
  readonly current?: Release | undefined
  /** The replicas that an earlier command has left migrating their data. */
  readonly migrations?: readonly Migration[] | undefined
  /** Queries the nodes of every running chain, once. */
  chains(): Promise<readonly ObservedChain[]>
}

/** Throws a `CodedError` if the release must not start. Changes nothing. */
export type Precondition = (facts: PreconditionFacts) => void | Promise<void>

/**
 * Compares the chain rules of two descriptions, whose format only the caller knows. `reach` names the chains to
 * compare, each with the height that it may have once all of its nodes are updated. Returns the chains whose rules
 * differ by then, and `earlier` with these chains as in `later`.
 */
export type KeepRules = (options: {
  readonly earlier: unknown
  readonly later: unknown
  readonly reach: ReadonlyMap<string, number>
}) => { readonly kept: readonly Omit<KeptChain, 'release'>[]; readonly description: unknown }

/** The rollback target of a failed release. */
export interface Fallback {
  readonly release: Release
  /** Whether the target differs from the recorded release of its number. If so, it is recorded once it runs. */
  readonly isMixed: boolean
  /** Whether the failed release only started this stopped release again, so that there is nothing to roll back to. */
  readonly isContinued?: boolean
}
