import type { Block, BlockHeader } from '@ethereumjs/block'
import type { Log } from '@ethereumjs/evm'
import type { TypedTransaction } from '@ethereumjs/tx'
import {
  type Address,
  bigIntToHex,
  bytesToBigInt,
  createContractAddress,
  type EOACode7702AuthorizationListBytesItem,
  intToHex,
} from '@ethereumjs/util'
import type { TxReceipt } from '@ethereumjs/vm'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { blobGasOf } from '../../ledger/gas/blob-gas.ts'

/** The transaction fields in JSON-RPC, with or without a signature. */
export interface TransactionFields {
  readonly type: number
  readonly nonce: bigint
  readonly gasLimit: bigint
  readonly to?: Address | undefined
  readonly value: bigint
  readonly data: Uint8Array
  readonly gasPrice?: bigint
  readonly maxFeePerGas?: bigint
  readonly maxPriorityFeePerGas?: bigint
  readonly accessList?: readonly (readonly [Uint8Array, readonly Uint8Array[]])[] | undefined
  readonly maxFeePerBlobGas?: bigint | undefined
  readonly blobVersionedHashes?: readonly string[] | undefined
  readonly authorizationList?: readonly EOACode7702AuthorizationListBytesItem[] | undefined
  readonly v?: bigint | undefined
  readonly r?: bigint | undefined
  readonly s?: bigint | undefined
  hash(): Uint8Array
}

/** Position of a transaction in the chain. */
export interface TransactionPlace {
  readonly block: Pick<Block, 'hash' | 'header'>
  readonly index: number
}

interface TransactionJsonOptions {
  readonly sender: Address
  readonly chainId: bigint
  /** Undefined while the transaction is pending. */
  readonly place?: TransactionPlace | undefined
}

/** Converts a transaction to its JSON-RPC format. */
export function transactionJson(transaction: TransactionFields, { sender, chainId, place }: TransactionJsonOptions) {
  const { v = 0n, r = 0n, s = 0n, type } = transaction
  return {
    blockHash: place === undefined ? null : bytesToHex(place.block.hash()),
    blockNumber: place === undefined ? null : bigIntToHex(place.block.header.number),
    blockTimestamp: place === undefined ? null : bigIntToHex(place.block.header.timestamp),
    transactionIndex: place === undefined ? null : intToHex(place.index),
    hash: bytesToHex(transaction.hash()),
    type: intToHex(type),
    from: sender.toString(),
    to: transaction.to?.toString() ?? null,
    nonce: bigIntToHex(transaction.nonce),
    gas: bigIntToHex(transaction.gasLimit),
    value: bigIntToHex(transaction.value),
    input: bytesToHex(transaction.data),
    ...feesJson(transaction, place?.block.header.baseFeePerGas),
    // In a legacy signature, v contains the chain ID if it is at least 35 (EIP-155).
    chainId: optionalHex(type !== 0 ? chainId : v >= 35n ? (v - 35n) / 2n : undefined),
    yParity: type === 0 ? undefined : bigIntToHex(v),
    accessList: type === 0 ? undefined : accessListJson(transaction.accessList ?? []),
    maxFeePerBlobGas: optionalHex(transaction.maxFeePerBlobGas),
    blobVersionedHashes: transaction.blobVersionedHashes,
    authorizationList: transaction.authorizationList?.map(authorizationJson),
    v: bigIntToHex(v),
    r: bigIntToHex(r),
    s: bigIntToHex(s),
  }
}

/** Converts a field that only some forks or types have. JSON omits it if it is `undefined`. */
function optionalHex(value: bigint | Uint8Array | undefined): string | undefined {
  return typeof value === 'bigint' ? bigIntToHex(value) : value && bytesToHex(value)
}

/** Converts an unsigned transaction to its JSON-RPC format, without the fields of included transactions. */
export function unsignedJson(transaction: TransactionFields, options: Omit<TransactionJsonOptions, 'place'>) {
  const { blockHash, blockNumber, blockTimestamp, transactionIndex, from, ...json } = transactionJson(
    transaction,
    options,
  )
  return transaction.maxFeePerGas === undefined
    ? { ...json, maxFeePerGas: null, maxPriorityFeePerGas: null }
    : { ...json, gasPrice: null }
}

export function accessListJson(list: NonNullable<TransactionFields['accessList']>) {
  return list.map(([address, storageKeys]) => ({
    address: bytesToHex(address),
    storageKeys: storageKeys.map((key) => bytesToHex(key)),
  }))
}

function authorizationJson(authorization: EOACode7702AuthorizationListBytesItem) {
  const [chainId, address, ...rest] = authorization
  const [nonce, yParity, r, s] = rest.map((bytes) => bigIntToHex(bytesToBigInt(bytes)))
  return { chainId: bigIntToHex(bytesToBigInt(chainId)), address: bytesToHex(address), nonce, yParity, r, s }
}

/**
 * Returns the fee fields. `baseFeePerGas` is that of the block; for a pending transaction, the maximum price is used.
 */
function feesJson({ gasPrice, maxFeePerGas, maxPriorityFeePerGas }: TransactionFields, baseFeePerGas?: bigint) {
  if (maxFeePerGas === undefined || maxPriorityFeePerGas === undefined) return { gasPrice: bigIntToHex(gasPrice ?? 0n) }
  const effective = baseFeePerGas === undefined ? maxFeePerGas : baseFeePerGas + maxPriorityFeePerGas
  return {
    gasPrice: bigIntToHex(effective < maxFeePerGas ? effective : maxFeePerGas),
    maxFeePerGas: bigIntToHex(maxFeePerGas),
    maxPriorityFeePerGas: bigIntToHex(maxPriorityFeePerGas),
  }
}

interface BlockReceipts {
  readonly block: Block
  /** Receipts of all transactions of the block, in order. */
  readonly receipts: readonly TxReceipt[]
  readonly senderOf: (transaction: TypedTransaction) => Address
}

/** Converts the receipt of a transaction to its JSON-RPC format. */
export function receiptJson({ block, receipts, senderOf }: BlockReceipts, index: number) {
  const transaction = block.transactions[index]
  const receipt = receipts[index]
  if (transaction === undefined || receipt === undefined) return null
  const { header } = block
  const { baseFeePerGas = 0n } = header
  const blobGas = blobGasOf([transaction], header.common)
  const gasBefore = receipts[index - 1]?.cumulativeBlockGasUsed ?? 0n
  const sender = senderOf(transaction)
  return {
    transactionHash: bytesToHex(transaction.hash()),
    transactionIndex: intToHex(index),
    blockHash: bytesToHex(block.hash()),
    blockNumber: bigIntToHex(header.number),
    from: sender.toString(),
    to: transaction.to?.toString() ?? null,
    cumulativeGasUsed: bigIntToHex(receipt.cumulativeBlockGasUsed),
    gasUsed: bigIntToHex(receipt.cumulativeBlockGasUsed - gasBefore),
    effectiveGasPrice: bigIntToHex(baseFeePerGas + transaction.getEffectivePriorityFee(baseFeePerGas)),
    contractAddress: transaction.to === undefined ? createContractAddress(sender, transaction.nonce).toString() : null,
    logs: logsJson({ block, receipts }, index),
    logsBloom: bytesToHex(receipt.bitvector),
    type: intToHex(transaction.type),
    blobGasUsed: blobGas > 0n ? bigIntToHex(blobGas) : undefined,
    blobGasPrice: blobGas > 0n ? bigIntToHex(header.getBlobGasPrice()) : undefined,
    ...('status' in receipt ? { status: intToHex(receipt.status) } : { root: bytesToHex(receipt.stateRoot) }),
  }
}

/** Converts the logs of a transaction to their JSON-RPC format. */
export function logsJson({ block, receipts }: Omit<BlockReceipts, 'senderOf'>, index: number) {
  const transaction = block.transactions[index]
  const logs: readonly Log[] = receipts[index]?.logs ?? []
  if (transaction === undefined || logs.length === 0) return []
  const firstLogIndex = receipts.slice(0, index).reduce((count, { logs }) => count + logs.length, 0)
  return logs.map((log, offset) => logJson(log, { block, transaction, index, logIndex: firstLogIndex + offset }))
}

/** Position of a log in the chain. */
interface LogPlace {
  readonly block: { hash(): Uint8Array; readonly header: Pick<BlockHeader, 'number' | 'timestamp'> }
  readonly transaction: { hash(): Uint8Array }
  /** Index of the transaction in its block. */
  readonly index: number
  /** Index of the log in its block. */
  readonly logIndex: number
}

export type LogJson = ReturnType<typeof logJson>

export function logJson([address, topics, data]: Log, { block, transaction, index, logIndex }: LogPlace) {
  return {
    address: bytesToHex(address),
    topics: topics.map((topic) => bytesToHex(topic)),
    data: bytesToHex(data),
    blockHash: bytesToHex(block.hash()),
    blockNumber: bigIntToHex(block.header.number),
    blockTimestamp: bigIntToHex(block.header.timestamp),
    transactionHash: bytesToHex(transaction.hash()),
    transactionIndex: intToHex(index),
    logIndex: intToHex(logIndex),
    removed: false,
  }
}

/** Converts a header to its JSON-RPC format. Fields of inactive forks are omitted. */
export function headerJson(header: BlockHeader) {
  return {
    number: bigIntToHex(header.number),
    hash: bytesToHex(header.hash()),
    parentHash: bytesToHex(header.parentHash),
    nonce: bytesToHex(header.nonce),
    mixHash: bytesToHex(header.mixHash),
    sha3Uncles: bytesToHex(header.uncleHash),
    logsBloom: bytesToHex(header.logsBloom),
    transactionsRoot: bytesToHex(header.transactionsTrie),
    stateRoot: bytesToHex(header.stateRoot),
    receiptsRoot: bytesToHex(header.receiptTrie),
    miner: header.coinbase.toString(),
    difficulty: bigIntToHex(header.difficulty),
    extraData: bytesToHex(header.extraData),
    gasLimit: bigIntToHex(header.gasLimit),
    gasUsed: bigIntToHex(header.gasUsed),
    timestamp: bigIntToHex(header.timestamp),
    baseFeePerGas: optionalHex(header.baseFeePerGas),
    withdrawalsRoot: optionalHex(header.withdrawalsRoot),
    blobGasUsed: optionalHex(header.blobGasUsed),
    excessBlobGas: optionalHex(header.excessBlobGas),
    parentBeaconBlockRoot: optionalHex(header.parentBeaconBlockRoot),
    requestsHash: optionalHex(header.requestsHash),
    blockAccessListHash: optionalHex(header.blockAccessListHash),
    slotNumber: optionalHex(header.slotNumber),
  }
}

interface BlockJsonOptions {
  readonly totalDifficulty?: bigint | undefined
  /** Returns the sender of a transaction. If present, the block contains full transactions instead of hashes. */
  readonly senderOf?: ((transaction: TypedTransaction) => Address) | undefined
}

/** Converts a block to its JSON-RPC format. */
export function blockJson(block: Block, { totalDifficulty, senderOf }: BlockJsonOptions) {
  const { header, transactions, uncleHeaders, withdrawals } = block
  const chainId = header.common.chainId()
  return {
    ...headerJson(header),
    totalDifficulty: optionalHex(totalDifficulty),
    size: intToHex(sizeBytes(block)),
    transactions: transactions.map((transaction, index) =>
      senderOf === undefined
        ? bytesToHex(transaction.hash())
        : transactionJson(transaction, { sender: senderOf(transaction), chainId, place: { block, index } }),
    ),
    uncles: uncleHeaders.map((uncle) => bytesToHex(uncle.hash())),
    withdrawals: withdrawals?.map((withdrawal) => withdrawal.toJSON()),
  }
}

/** Converts an uncle to its JSON-RPC format: a block without transactions. */
export function uncleJson(header: BlockHeader) {
  return { ...headerJson(header), size: intToHex(header.serialize().length), uncles: [] }
}

/** Cached block sizes, because clients poll the head and serializing a full block takes milliseconds. */
const sizesBytes = new WeakMap<Block, number>()

function sizeBytes(block: Block): number {
  const length = sizesBytes.get(block) ?? block.serialize().length
  sizesBytes.set(block, length)
  return length
}
