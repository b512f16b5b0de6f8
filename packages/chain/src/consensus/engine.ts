import type { Block, BlockHeader, HeaderData } from '@ethereumjs/block'
import type { TypedTransaction } from '@ethereumjs/tx'
import type { Address } from '@ethereumjs/util'
import type { ConsensusRules } from '@windlass/interfaces/consensus-rules'
import type { Logger } from '@windlass/service/logger'
import type { ForkPoint } from './fork-schedule.ts'

/** Fields of a header. The library treats one that is `undefined` as missing, but its type does not allow that. */
export type HeaderFields = { readonly [Field in keyof HeaderData]?: HeaderData[Field] | undefined }

/** A rule that a block breaks. */
export interface BrokenRule {
  /** A label of `blockchain_validation_errors_total`: `proof-of-work`, `difficulty`, `state-root`, `gas-limit`, … */
  readonly reason: string
  /** The expected and the actual value. */
  readonly detail: string
  /** Whether the seal itself is invalid, which proves the sender dishonest or broken under any rules. */
  readonly isForged?: boolean
  /** For a block that is only too early: the time from which this node allows it. */
  readonly validAtMs?: number
}

/** Returns a broken rule that is described by the expected and the actual value. */
export function differs(reason: string, field: string, expected: string, found: string): BrokenRule {
  return { reason, detail: `${field}: expected ${expected}, found ${found}` }
}

/** Reads a stored block by its hash. */
export type BlockReader = (hash: Uint8Array) => Promise<Block | undefined>

/** Stores results of an engine about blocks, so that it need not read the blocks again after a restart. */
export interface EngineNotes {
  read(blockHash: Uint8Array): Promise<string | undefined>
  write(blockHash: Uint8Array, note: string): Promise<void>
}

/** The properties of a chain's head that fork choice compares. */
export interface ChainWeight {
  readonly totalDifficulty: bigint
  readonly height: bigint
  readonly hash: Uint8Array
}

export function weightOf({ header }: Block, totalDifficulty: bigint): ChainWeight {
  return { totalDifficulty, height: header.number, hash: header.hash() }
}

/** New coins that a block creates for an account. */
export interface Reward {
  readonly address: Address
  readonly wei: bigint
}

/**
 * The consensus of a chain: header rules, seals, fork choice and the header of the next block.
 *
 * Each engine has its own folder. Code outside `consensus/` uses only this interface.
 */
export interface ConsensusEngine {
  readonly name: 'proof-of-work' | 'clique' | 'import-only'
  /** Validates a header without its ancestors. It runs before any read from the database, so it must be cheap. */
  checkSeal(header: BlockHeader): BrokenRule | undefined
  /** Validates a header against its stored ancestors and the clock. */
  checkHeader(options: {
    readonly header: BlockHeader
    readonly parent: BlockHeader
    readonly block: BlockReader
    readonly nowMs: number
  }): Promise<BrokenRule | undefined>
  /** Returns the hash of a header without its seal. */
  sealHash(header: BlockHeader): Uint8Array
  /** Returns the account that receives the fees of a block. */
  author(header: BlockHeader): Address
  /** Returns the new coins of a block, which are credited after its transactions. */
  rewards(block: Block): readonly Reward[]
  /** Fork choice: whether the node should switch from `current` to `candidate`. */
  prefers(candidate: ChainWeight, current: ChainWeight): boolean
  /** Returns the gas limit of the next block. */
  nextGasLimit(parent: BlockHeader): bigint
  /** Returns the header of a child of `parent`, without the fields that execution and sealing add. */
  prepare(options: {
    readonly parent: Block
    readonly block: BlockReader
    readonly coinbase: Uint8Array
    readonly timestampSeconds: bigint
  }): Promise<HeaderFields & ForkPoint>
  /**
   * Returns the function that starts block production; `undefined` if this node cannot produce blocks, for a reason that
   * it logs.
   */
  producer(options: ProducerOptions): Promise<StartProducer | undefined>
}

/** Input for assembling a block. */
export interface AssemblyOptions {
  readonly parent: Block
  readonly coinbase: Uint8Array
  readonly timestampSeconds: bigint
  readonly transactions: readonly TypedTransaction[]
  /** Called before each transaction; if it returns true, this one and all later ones are left out. */
  readonly shouldStop?: () => boolean
}

/** The part of a ledger that block production uses. */
interface ProducingLedger {
  readonly rules: ConsensusRules
  readonly engine: ConsensusEngine
  readonly head: Block
  readonly blockByHash: BlockReader
  assemble(options: AssemblyOptions): Promise<{ readonly block: Block }>
  importBlock(options: {
    readonly block: Block
    readonly source: 'mined'
  }): Promise<
    { readonly state: 'imported' | 'known' | 'orphan' } | { readonly state: 'refused'; readonly refusal: BrokenRule }
  >
}

/** The part of a transaction pool that block production uses. */
interface PendingTransactions {
  select(options: { readonly gasLimit: bigint; readonly baseFeePerGas: bigint }): readonly TypedTransaction[]
  onAdded(listener: () => void): () => void
}

/** The parts of a node that block production uses. */
export interface ProductionOptions {
  readonly ledger: ProducingLedger
  readonly pool: PendingTransactions
  /** Called after a block of this node was imported. */
  readonly onBlock: (block: Block) => void
  /** Milliseconds since the epoch. */
  readonly clock: () => number
  readonly signal: AbortSignal
}

/** The settings with which a node produces blocks; each engine uses its own. */
export interface ProducerOptions extends Omit<ProductionOptions, 'signal'> {
  /** Receives the rewards of proof of work. */
  readonly coinbase: Uint8Array
  readonly maxHashesPerSecond: number
  readonly signerKeyFile?: string | undefined
  readonly signerPasswordFile?: string | undefined
  readonly logger: Logger
}

/** Produces blocks on the current head until its signal aborts. */
export interface BlockProducer {
  /** Proof-of-work hashes so far. */
  readonly hashes: number
  /** Resolves when the producer has stopped, after its signal aborted. */
  readonly stopped: Promise<void>
}

export interface StartProducer {
  (signal: AbortSignal): BlockProducer
  /** The address that signs the blocks, if they are signed. */
  readonly signer?: string
}
