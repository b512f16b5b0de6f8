/** A log entry of a receipt. */
export interface TransactionLog {
  /** 0x and lower-case hex digits, like topics and data. */
  readonly address: string
  readonly topics: readonly string[]
  readonly data: string
}

/** Coins that a contract paid during a transaction. */
export interface InternalTransfer {
  readonly from: string
  readonly to: string
  /** Wei. */
  readonly value: bigint
}

/** Why a call failed, according to a node. */
export interface CallFailure {
  readonly error: string
  /** The revert data in hex. */
  readonly output?: string | undefined
}

/** A transaction's own call, or one that a contract made during it. */
export interface Call {
  /** The `msg.sender`. */
  readonly from: string
  readonly to: string | null
  readonly input: string
  readonly isFailed: boolean
  readonly failure?: CallFailure | undefined
  /** The index among the frames of the trace; 0 is the transaction itself. */
  readonly position: number
}

/**
 * A transaction with exact amounts.
 *
 * The optional fields are present in transactions that were read from a block, but may be missing in prediction
 * requests. `undefined` then means unknown, not zero.
 */
export interface Transaction {
  /** Hashes and addresses are 0x and lower-case hex digits. */
  readonly hash: string
  readonly from: string
  /** Whether an export shows only its transfers or logs, so that `from` is merely the first payer. */
  readonly isSenderAssumed?: boolean | undefined
  /** `null` if the transaction creates a contract. */
  readonly to: string | null
  readonly valueWei: bigint
  /** Gas limit. It is 0 if an export lacks it, as is the price. */
  readonly gas: bigint
  /** Effective price per gas, as JSON-RPC returns it for a mined transaction. */
  readonly gasPriceWei: bigint
  /** `null` while the transaction is pending. */
  readonly blockNumber: bigint | null
  /** Whether an export has no block numbers, so that `blockNumber` merely counts its distinct times. */
  readonly isBlockAssumed?: boolean | undefined
  readonly timestampSeconds: bigint
  /** EIP-2718 type; 0 for a legacy transaction. */
  readonly type?: number | undefined
  readonly chainId?: number | undefined
  readonly nonce?: bigint | undefined
  /** Calldata or init code, 0x and hex digits. */
  readonly input?: string | undefined
  /** Maximum price per gas that the sender accepts; types 2 and up. */
  readonly maxFeePerGasWei?: bigint | undefined
  readonly maxPriorityFeePerGasWei?: bigint | undefined
  /** Number of addresses and storage keys in the access list. */
  readonly accessListEntries?: number | undefined
  readonly blobs?: number | undefined
  /** Number of EIP-7702 authorizations. */
  readonly authorizations?: number | undefined
  /** Logs of the receipt, in order. They show the transfers inside contracts. */
  readonly logs?: readonly TransactionLog[] | undefined
  /** Whether `logs` were rebuilt from a table of token transfers, and lack all other events. */
  readonly hasOnlyTransferLogs?: boolean | undefined
  /** The transfers from a call trace, without the value of the transaction itself and without reverted calls. */
  readonly internalTransfers?: readonly InternalTransfer[] | undefined
  /** The balances that the losers of a suspect transaction had before it according to a node, by owner and token. */
  readonly balances?: ReadonlyMap<string, number> | undefined
  /** The calls that contracts made, if there is a trace. */
  readonly innerCalls?: readonly Call[] | undefined
  /** Why it was reverted, if there is a trace. */
  readonly failure?: CallFailure | undefined
  /** Whether the receipt shows that it was reverted. */
  readonly isFailed?: boolean | undefined
}

/** A block with all its transactions, in order. */
export interface Block {
  readonly number: bigint
  /** `null` if an export does not contain it. */
  readonly hash: string | null
  readonly timestampSeconds: bigint
  /** The base fee is absent before London, and in exports of transactions. */
  readonly baseFeePerGasWei?: bigint | undefined
  readonly transactions: readonly Transaction[]
}

/** A block from a node, which also contains the parent hash. */
export interface ChainBlock extends Block {
  readonly hash: string
  readonly parentHash: string
  readonly chainId?: number | undefined
  readonly gasUsed?: bigint | undefined
  readonly logsBloom?: bigint | undefined
}
