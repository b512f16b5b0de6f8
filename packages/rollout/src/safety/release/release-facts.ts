import type { ObservedChain } from '@windlass/facts/ask-chains'
import type { Stack } from '@windlass/stack/stack'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { Plan } from '../../plan/plan.ts'
import type { PreparedUpgrade } from '../../records/prepared-upgrade.ts'
import type { Release } from '../../records/release.ts'
import type { ChangeFacts, Rule } from '../apply-rules.ts'

/** Facts that are known before a release changes anything. */
export interface ReleaseFacts extends ChangeFacts {
  readonly plan: Plan
  readonly rendered: Rendered
  readonly description: Stack | undefined
  readonly observation: Observation
  /** The recent history, oldest first. */
  readonly releases: readonly Release[]
  /** The running release, with the rules that its chains have already passed; omitted before the first release. */
  readonly current?: Release | undefined
  /** The time limit of the release. */
  readonly timeoutMs?: number | undefined
  readonly dueUpgrade?: DueUpgrade | undefined
  /** Whether the same change replaces data before the release begins. */
  readonly followsRestore?: boolean | undefined
  /** Queries the nodes of every running chain, once. */
  chains(): Promise<readonly ObservedChain[]>
}

/** A prepared upgrade that the watcher performs now, because its chain has halted. */
export interface DueUpgrade {
  readonly prepared: PreparedUpgrade
  /** The number of the release that it builds on. */
  readonly base: number
}

/** A `halt` is the release of a {@link DueUpgrade}. */
export type Occasion = 'deploy' | 'rollback' | 'halt'

export interface ReleaseRule<Facts = ReleaseFacts> extends Rule<Facts> {
  /** The releases that this rule must not hold back. */
  readonly exempts?: readonly Occasion[]
}

/** A rule about the settings of a stack. */
export type StackRule = ReleaseRule<ReleaseFacts & { readonly stack: Stack }>
