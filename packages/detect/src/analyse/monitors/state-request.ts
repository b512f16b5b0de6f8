import type { FeatureSubject, StateChange } from '../../read/features/feature-subject.ts'
import type { CallFailure } from '../../read/transactions/transaction.ts'
import type { Assets } from '../history/assets.ts'
import type { Query, StateQueries } from './state-queries.ts'
import type { Watch } from './watches.ts'

export const noReadings = () => ({
  balances: new Map<string, number>(),
  unread: new Set<string>(),
  unseenLosses: new Map<string, { readonly coins: number; readonly when: string }>(),
  ownBalances: new Map<string, number>(),
  unseenOwnCoins: [] as { readonly owner: string; readonly amount: number }[],
  changes: new Map<string, StateChange>(),
  recoveries: new Map<string, string>(),
  multiSends: new Set<string>(),
  replayedFailure: undefined as CallFailure | undefined,
})

/** The coins of a contract: as read at `height`, plus the payments that transactions have shown since. */
export interface KnownCoins {
  readonly amount: number
  readonly height: number
  readonly isExact: boolean
}

/** The readings that are known after a block. */
export interface Memory {
  readonly height: number
  readonly coins: Map<Watch, KnownCoins>
  /** The latest result of each view. */
  readonly results: Map<Watch, string>
  /** The number of consecutive blocks in which a view has reverted. */
  readonly reverts: Map<Watch, number>
  /** The latest code, owner and implementation of each address. One is overdue if the node has failed to return it since. */
  readonly controls: Map<
    string,
    { readonly value: string | undefined; readonly height: number; readonly isOverdue: boolean }
  >
  readonly problems: Map<Watch, string>
}

/** One attempt to read a block. */
export interface Block {
  readonly subjects: readonly FeatureSubject[]
  readonly height: number
  readonly isHead: boolean
  readonly assets: Assets
  readonly state: StateQueries
  /** Becomes the memory if the attempt is accepted. */
  readonly next: Memory
  /** Returns the readings of a transaction, to add to; without one, those of the whole block. */
  readonly readingsOf: (subject: FeatureSubject | undefined) => ReturnType<typeof noReadings>
}

/** The calls of one monitor to the node, and how it adds the answers to the readings. */
export interface Request {
  readonly queries: readonly (readonly [Query, number])[]
  /** Whether the answers can raise or prevent an alert. Those are asked for twice. */
  readonly isDecisive: () => boolean
  readonly apply: () => void
}
