import type { Block } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import type { TypedTransaction } from '@ethereumjs/tx'
import type { Address } from '@ethereumjs/util'
import type { TxReceipt, VM } from '@ethereumjs/vm'
import type { ConsensusRules } from '@windlass/interfaces/consensus-rules'
import type { AssemblyOptions, BrokenRule, ConsensusEngine } from '../consensus/engine.ts'
import type { ForkSchedule } from '../consensus/fork-schedule.ts'
import type { EvmImplementation } from '../schemas/node-config.ts'
import type { BlockLogs } from './block-logs.ts'
import type { StoredState } from './state/stored-state.ts'

/** Origin of a block. */
export type BlockSource = 'mined' | 'gossip' | 'sync'

export type ImportResult =
  | { readonly state: 'imported'; readonly headChanged: boolean }
  | { readonly state: 'known' }
  /** The parent is unknown: sync from the peer that sent the block. */
  | { readonly state: 'orphan'; readonly parentHash: Uint8Array }
  | { readonly state: 'refused'; readonly refusal: Refusal }

/** The rule that a refused block broke. */
export interface Refusal extends BrokenRule {
  readonly height: bigint
  readonly hash: Uint8Array
  readonly atMs: number
}

export interface HeadChange {
  readonly head: Block
  /** Blocks that became canonical, lowest first. */
  readonly added: readonly Block[]
  /** Blocks that are no longer canonical, lowest first; empty unless there was a reorg. */
  readonly dropped: readonly Block[]
}

interface LocatedTransaction {
  readonly transaction: TypedTransaction
  readonly block: Block
  readonly index: number
  /** Receipts of all transactions of the block, in order. */
  readonly receipts: readonly TxReceipt[]
}

/** Blocks that were removed when the ledger was opened. */
export interface Rewind {
  readonly from: bigint
  readonly to: bigint
  readonly reason: 'rules-changed' | 'state-missing' | 'blocks-missing'
  readonly detail: string
}

/** A range of canonical blocks that is about to be removed. */
export interface RemovedBlocks extends Pick<Ledger, 'blockByNumber'> {
  readonly from: bigint
  readonly to: bigint
}

/** A block without its seal, such as the nonce that a miner searches. */
export interface BlockTemplate {
  readonly block: Block
  /** Transactions that were left out because they cannot be executed, with the reason. */
  readonly skipped: readonly { readonly transaction: TypedTransaction; readonly reason: string }[]
}

/** Blocks, receipts and state of one node. All changes go through it; blocks are imported one at a time, in order. */
export interface Ledger {
  readonly rules: ConsensusRules
  /** Blocks that were removed at startup; `undefined` if there were none. */
  readonly rewind: Rewind | undefined
  /** Sentences about forks that the genesis file skips, and about its keys that have no effect. */
  readonly genesisWarnings: readonly string[]
  /** Returns the error of every import once the files of the database have been deleted under it. */
  loss(): Promise<Error | undefined>
  /** EVM rules by height and time, for decoding blocks. */
  readonly forks: ForkSchedule
  /** EVM rules of the next block, for decoding transactions. */
  readonly common: Common
  readonly genesis: Block
  readonly engine: ConsensusEngine
  /** Head of the heaviest valid chain. */
  readonly head: Block
  readonly lastRefusal: Refusal | undefined
  /** Latest refused blocks, newest first. */
  readonly refusedBlocks: readonly Block[]
  totalDifficulty(hash: Uint8Array): Promise<bigint | undefined>
  blockByHash(hash: Uint8Array): Promise<Block | undefined>
  /** Returns the canonical block at a height. */
  blockByNumber(number: bigint): Promise<Block | undefined>
  /** Returns canonical blocks from a height on, in their stored encoding. */
  serializedBlocks(options: { readonly from: bigint; readonly count: number }): Promise<readonly Uint8Array[]>
  receipts(blockHash: Uint8Array): Promise<readonly TxReceipt[] | undefined>
  /**
   * Returns heights whose canonical blocks may have logs with one value, an address or a topic, of every group. They
   * come in batches, in ascending order. Without groups, all heights with logs are returned.
   */
  logHeights(options: {
    readonly groups: readonly (readonly Uint8Array[])[]
    readonly from: bigint
    readonly to: bigint
  }): AsyncIterable<readonly bigint[]>
  /** Returns the logs of the canonical blocks at these heights. */
  logsAt(heights: readonly bigint[]): Promise<readonly BlockLogs[]>
  /** Returns the sender of a transaction, recovered once per hash. Throws if the signature is invalid. */
  senderOf(transaction: TypedTransaction): Address
  /** Returns a transaction of the canonical chain. */
  transaction(hash: Uint8Array): Promise<LocatedTransaction | undefined>
  importBlock(options: { readonly block: Block; readonly source: BlockSource }): Promise<ImportResult>
  /**
   * Executes `transactions` on a stored block and returns them as its child, complete except for the seal.
   *
   * The result is cached until the next call, so that importing the sealed block does not execute it again.
   */
  assemble(options: AssemblyOptions): Promise<BlockTemplate>
  /** Lowest block above genesis whose state is kept; 0 if all are. */
  readonly stateStart: bigint
  /** Streams the chain up to the head and its state, in the format that `readSnapshot` reads. Imports can continue. */
  snapshot(): AsyncGenerator<Uint8Array>
  /** Returns the accounts after `block`. Throws `CHAIN_STATE_PRUNED` if its state is no longer kept. */
  stateAt(block: Block): StoredState
  /** Creates a VM on the state after `block`, by default under its rules. Its changes are discarded. */
  vmAt(block: Block, common?: Common): Promise<VM>
  /** Calls `listener` after each head change is on disk. Returns a function that unsubscribes it. */
  onHead(listener: (change: HeadChange) => void): () => void
}

/** An observer sees every imported block. */
export interface ImportObserver {
  readonly onImport: (source: BlockSource, result: ImportResult) => void
  /** The callback runs when an import was neither successful nor refused, because the database failed. */
  readonly onFailure: (error: unknown) => void
}

/** Options of `openLedger`. */
export interface OpenLedgerOptions {
  /** Directory of the ledger, used by it alone; created if missing. */
  readonly dataDir: string
  /** The rules default to those that the directory was created with. */
  readonly rules?: ConsensusRules | undefined
  /** Text of the chain's `genesis.json`; defaults to the one that the directory was created with, if any. */
  readonly genesisText?: string | undefined
  /** Votes of this Clique signer by address: true to add a signer, false to remove one. */
  readonly votes?: Readonly<Record<string, boolean>> | undefined
  /** The gas limit that the Clique blocks of this node approach. */
  readonly targetGasLimit?: number | undefined
  /** Number of latest blocks whose state is kept, at least 128; by default all states are kept. */
  readonly stateWindowBlocks?: number | undefined
  /** The engine that executes contracts; by default the node's own interpreter. */
  readonly evm?: EvmImplementation | undefined
  /** The consent to remove the blocks that contradict the genesis file. Without it, a ledger with such blocks is not opened. */
  readonly mayRewind?: boolean | undefined
  /** Saves the blocks that contradict the genesis file or the rules, before they are removed. */
  readonly keepRemoved?: ((blocks: RemovedBlocks) => Promise<void>) | undefined
  /** Path of the genesis file, for error messages. */
  readonly genesisFile?: string | undefined
  /** Returns milliseconds since the epoch. */
  readonly clock: () => number
  readonly observer?: ImportObserver | undefined
}
