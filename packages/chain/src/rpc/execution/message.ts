import type { Common } from '@ethereumjs/common'
import type { EVMError, Log } from '@ethereumjs/evm'
import { createTx, getCalldataFloorGas, TransactionType, type TxData, type TypedTransaction } from '@ethereumjs/tx'
import {
  type Account,
  Address,
  bigIntMin,
  bigIntToUnpaddedBytes,
  createZeroAddress,
  type EOACode7702AuthorizationListBytesItem,
  hexToBytes,
  toChecksumAddress,
} from '@ethereumjs/util'
import type { Environment } from '../../evm/context.ts'
import type { LastStep } from '../../evm/failures.ts'
import type { TransactionGas } from '../../ledger/gas/block-gas.ts'
import { feeOffer } from '../../pool/fees.ts'
import type { CallRequest } from './call-request.ts'

/** The unsigned content of a transaction, with its sender. */
export interface Message {
  readonly from: Address
  /** Undefined if the message creates a contract. */
  readonly to: Address | undefined
  readonly nonce: bigint
  readonly gasLimit: bigint
  /** Price per gas that the sender pays. */
  readonly gasPrice: bigint
  readonly maxFeePerGas: bigint
  readonly maxPriorityFeePerGas: bigint
  readonly value: bigint
  readonly data: Uint8Array
  /** Undefined if the message contains no list, which is possible on every fork. */
  readonly accessList: readonly (readonly [Uint8Array, readonly Uint8Array[]])[] | undefined
  readonly maxFeePerBlobGas: bigint
  /** Defined only for blob transactions. */
  readonly blobVersionedHashes: readonly Uint8Array[] | undefined
  /** Defined only for EIP-7702 transactions. */
  readonly authorizationList: readonly EOACode7702AuthorizationListBytesItem[] | undefined
}

/** Result of executing a message. */
export interface Outcome extends TransactionGas {
  readonly returnValue: Uint8Array
  readonly exception: EVMError | undefined
  /** State of the EVM at its last step; undefined if no code ran. */
  readonly lastStep: LastStep | undefined
  readonly logs: readonly Log[]
  /** Gas used before refunds, which the gas limit must cover. */
  readonly maxGasUsed: bigint
  readonly blobGasUsed: bigint
}

/** Creates the message of a call. Missing fees are 0. */
export function messageOf(
  call: CallRequest,
  options: { readonly gasLimit: bigint; readonly nonce: bigint; readonly baseFeePerGas: bigint | undefined },
): Message {
  const { gasLimit, nonce, baseFeePerGas } = options
  const maxFeePerGas = call.gasPrice ?? call.maxFeePerGas ?? 0n
  const maxPriorityFeePerGas = call.gasPrice ?? call.maxPriorityFeePerGas ?? 0n
  const isFree = maxFeePerGas === 0n && maxPriorityFeePerGas === 0n
  return {
    from: senderOf(call),
    to: call.to == null ? undefined : new Address(call.to),
    nonce,
    gasLimit,
    maxFeePerGas,
    maxPriorityFeePerGas,
    gasPrice: isFree ? 0n : bigIntMin(maxFeePerGas, maxPriorityFeePerGas + (baseFeePerGas ?? 0n)),
    value: call.value ?? 0n,
    data: call.data,
    accessList: call.accessList,
    maxFeePerBlobGas: call.maxFeePerBlobGas ?? 0n,
    blobVersionedHashes: call.blobVersionedHashes ?? undefined,
    authorizationList: call.authorizationList?.map(({ chainId, address, nonce, yParity, r, s }) => [
      ...([bigIntToUnpaddedBytes(chainId), address, bigIntToUnpaddedBytes(nonce)] as const),
      ...([bigIntToUnpaddedBytes(yParity), bigIntToUnpaddedBytes(r), bigIntToUnpaddedBytes(s)] as const),
    ]),
  }
}

export function senderOf({ from }: CallRequest): Address {
  return from == null ? createZeroAddress() : new Address(from)
}

/**
 * Gives an unsigned transaction a sender. From Amsterdam on, a transfer to oneself costs less gas, so that the library asks
 * for the sender.
 */
export function sendFrom<Transaction extends TypedTransaction>(sender: Address, transaction: Transaction): Transaction {
  return Object.assign(transaction, { isSigned: () => true, getSenderAddress: () => sender })
}

/** Returns the gas that a transaction costs before it runs, and its minimum total gas (EIP-7623). */
export function fixedGas(message: Message, common: Common): { readonly intrinsic: bigint; readonly floor: bigint } {
  const { to, value, data, accessList = [], authorizationList } = message
  const isTyped = accessList.length > 0 && common.isActivatedEIP(2930)
  // Blobs have separate gas, so a blob transaction costs as much as one of type 2.
  const type = authorizationList ? TransactionType.EOACodeEIP7702 : isTyped ? 1 : 0
  const fields = { type, to, value, data, gasLimit: 0n, accessList, authorizationList } as TxData[TransactionType]
  const transaction = sendFrom(message.from, createTx(fields, { common, freeze: false }))
  return { intrinsic: transaction.getIntrinsicGas(), floor: getCalldataFloorGas(transaction, message.from) }
}

/** Creates the message of a signed transaction in a block with this base fee. */
export function messageOfTransaction(transaction: TypedTransaction, from: Address, baseFeePerGas: bigint): Message {
  const { nonce, gasLimit, value, data, to } = transaction
  const isBlob = 'blobVersionedHashes' in transaction
  return {
    from,
    to,
    nonce,
    gasLimit,
    value,
    data,
    ...feeOffer(transaction),
    gasPrice: baseFeePerGas + transaction.getEffectivePriorityFee(baseFeePerGas),
    accessList: 'accessList' in transaction ? transaction.accessList : undefined,
    maxFeePerBlobGas: isBlob ? transaction.maxFeePerBlobGas : 0n,
    blobVersionedHashes: isBlob ? transaction.blobVersionedHashes.map((hash) => hexToBytes(hash)) : undefined,
    authorizationList: 'authorizationList' in transaction ? transaction.authorizationList : undefined,
  }
}

/** Error codes of the execution API for invalid transactions. */
export const invalidMessageCodes = {
  nonceTooLow: -38010,
  nonceTooHigh: -38011,
  feeTooLow: -38012,
  tipAboveFee: -32602,
  intrinsicGasTooLow: -38013,
  insufficientFunds: -38014,
  blockGasLimitReached: -38015,
  initcodeTooLarge: -38025,
  other: -32603,
} as const

/** A message that cannot be a transaction of the block. Its text is that of go-ethereum. */
export class InvalidMessageError extends Error {
  readonly code: number

  constructor(reason: keyof typeof invalidMessageCodes, message: string) {
    super(message)
    this.name = 'InvalidMessageError'
    this.code = invalidMessageCodes[reason]
  }
}

function refuse(reason: keyof typeof invalidMessageCodes, message: string): never {
  throw new InvalidMessageError(reason, message)
}

interface CheckOptions {
  readonly common: Common
  readonly environment: Environment
  /** Validates nonce and fees like those of a real transaction. Otherwise a message may omit them. */
  readonly validate: boolean
}

/** Throws an {@link InvalidMessageError} if the sender cannot send the message. */
export function checkMessage(message: Message, sender: Account, options: CheckOptions): void {
  const { common, validate } = options
  const unsupported = unsupportedType(message, common)
  if (unsupported !== undefined)
    refuse('other', `transaction type not supported: ${unsupported} tx (sender ${checksum(message)})`)
  if (validate) checkNonce(message, sender)
  else if (message.to === undefined) checkLastNonce(message, sender)
  if (common.isActivatedEIP(1559)) checkFees(message, options)
  const { authorizationList, to, data } = message
  if (authorizationList?.length === 0)
    refuse('other', `EIP-7702 transaction with empty auth list (sender ${checksum(message)})`)
  if (message.blobVersionedHashes !== undefined) checkBlobs(message, options)
  const cost =
    message.value + message.gasLimit * message.maxFeePerGas + blobGasOf(message, common) * message.maxFeePerBlobGas
  if (sender.balance < cost)
    refuse(
      'insufficientFunds',
      `insufficient funds for gas * price + value: address ${checksum(message)} have ${sender.balance} want ${cost}`,
    )
  const maxInitcode = common.isActivatedEIP(3860) ? Number(common.param('maxInitCodeSize')) : Number.POSITIVE_INFINITY
  if (to === undefined && data.length > maxInitcode)
    refuse('initcodeTooLarge', `max initcode size exceeded: code size ${data.length} limit ${maxInitcode}`)
}

/** Throws an {@link InvalidMessageError} if the gas limit does not cover the intrinsic gas and the calldata floor. */
export function checkGas(gasLimit: bigint, fixed: { readonly intrinsic: bigint; readonly floor: bigint }): void {
  if (gasLimit < fixed.intrinsic)
    refuse('intrinsicGasTooLow', `intrinsic gas too low: have ${gasLimit}, want ${fixed.intrinsic}`)
  if (gasLimit < fixed.floor)
    refuse('intrinsicGasTooLow', `insufficient gas for floor data gas cost: have ${gasLimit}, want ${fixed.floor}`)
}

function checkNonce(message: Message, sender: Account): void {
  const found = `address ${checksum(message)}, tx: ${message.nonce} state: ${sender.nonce}`
  if (message.nonce > sender.nonce) refuse('nonceTooHigh', `nonce too high: ${found}`)
  if (message.nonce < sender.nonce) refuse('nonceTooLow', `nonce too low: ${found}`)
  checkLastNonce(message, sender)
}

/** Rejects senders with the maximum nonce, which cannot be incremented. */
function checkLastNonce(message: Message, { nonce }: Account): void {
  if (nonce === 2n ** 64n - 1n) refuse('other', `nonce has max value: address ${checksum(message)}, nonce: ${nonce}`)
}

/** Returns the transaction type that the message requires, if the fork does not support it. */
function unsupportedType(message: Message, common: Common): string | undefined {
  if (message.accessList && !common.isActivatedEIP(2930)) return 'access list'
  if (message.blobVersionedHashes && !common.isActivatedEIP(4844)) return 'blob'
  return message.authorizationList && !common.isActivatedEIP(7702) ? 'setcode' : undefined
}

function checkFees(message: Message, { environment, validate }: CheckOptions): void {
  const { maxFeePerGas, maxPriorityFeePerGas } = message
  if (!validate && maxFeePerGas === 0n && maxPriorityFeePerGas === 0n) return
  if (maxFeePerGas < maxPriorityFeePerGas)
    refuse(
      'tipAboveFee',
      `max priority fee per gas higher than max fee per gas: address ${checksum(message)}, maxPriorityFeePerGas: ${maxPriorityFeePerGas}, maxFeePerGas: ${maxFeePerGas}`,
    )
  const { baseFeePerGas = 0n } = environment
  if (maxFeePerGas < baseFeePerGas)
    refuse(
      'feeTooLow',
      `max fee per gas less than block base fee: address ${checksum(message)}, maxFeePerGas: ${maxFeePerGas}, baseFee: ${baseFeePerGas}`,
    )
}

function checkBlobs(message: Message, { common, environment, validate }: CheckOptions): void {
  const { blobVersionedHashes = [], maxFeePerBlobGas } = message
  if (blobVersionedHashes.length === 0) refuse('other', 'blob transaction missing blob hashes')
  if (common.isActivatedEIP(7594) && blobVersionedHashes.length > Number(common.param('maxBlobsPerTx')))
    refuse('other', 'blob transaction has too many blobs')
  const invalid = blobVersionedHashes.findIndex(([version]) => version !== 1)
  if (invalid >= 0) refuse('other', `blob ${invalid} has invalid hash version`)
  if (!validate && maxFeePerBlobGas === 0n) return
  const blobBaseFee = environment.getBlobGasPrice() ?? 0n
  if (maxFeePerBlobGas < blobBaseFee)
    refuse(
      'other',
      `max fee per blob gas less than block blob gas fee: address ${checksum(message)} blobGasFeeCap: ${maxFeePerBlobGas}, blobBaseFee: ${blobBaseFee}`,
    )
}

export function blobGasOf({ blobVersionedHashes = [] }: Message, common: Common): bigint {
  return blobVersionedHashes.length === 0 ? 0n : BigInt(blobVersionedHashes.length) * common.param('blobGasPerBlob')
}

function checksum({ from }: Message): string {
  return toChecksumAddress(from.toString())
}
