import type { Common } from '@ethereumjs/common'
import { RLP } from '@ethereumjs/rlp'
import { isBlob4844Tx, TransactionType, type TypedTransaction } from '@ethereumjs/tx'
import {
  bytesToBigInt,
  concatBytes,
  equalsBytes,
  MAX_INTEGER,
  SECP256K1_ORDER,
  SECP256K1_ORDER_DIV_2,
} from '@ethereumjs/util'
import { describeError } from '@windlass/errors/describe-error'
import { sha256 } from 'ethereum-cryptography/sha256.js'
import { checkRlp } from '../check-rlp.ts'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { decodeTransaction as decode } from '../ledger/encoding/transaction-encoding.ts'
import { serverError } from './server/rpc-method.ts'

type Item = Uint8Array | readonly Item[]

/** Lowest first byte of a legacy transaction; lower ones are transaction types. */
const firstLegacyByte = 0x80
/** Levels of lists in a transaction: with its blobs, fields, access list, entries, storage keys. */
const maxDepth = 5
const hashesField = 10
/** Version byte in the hash of a commitment (EIP-4844). */
const commitmentVersion = 1

/** Decodes a signed transaction. Errors that a client can act on have the wording of go-ethereum. */
export function decodeTransaction(bytes: Uint8Array, common: Common): TypedTransaction {
  const [first = 0] = bytes
  if (bytes.length <= 1 && first < firstLegacyByte) throw serverError('typed transaction too short')
  if (first === 0 || (first > TransactionType.EOACodeEIP7702 && first < firstLegacyByte))
    throw serverError('transaction type not supported')
  try {
    checkRlp(first < firstLegacyByte ? bytes.subarray(1) : bytes, maxDepth)
  } catch (error) {
    throw serverError(describeError(error).message)
  }
  const stripped = withoutBlobs(bytes)
  try {
    return decode(stripped, common)
  } catch (error) {
    throw serverError(undecodableReason(bytes, common) ?? `rlp: ${describeError(error).message}`)
  }
}

/** Decodes a transaction from a client, where a blob transaction must include its blobs. */
export function decodeSentTransaction(bytes: Uint8Array, common: Common): TypedTransaction {
  const transaction = decodeTransaction(bytes, common)
  if (isBlob4844Tx(transaction) && !hasBlobs(bytes)) throw serverError('missing sidecar in blob transaction')
  return transaction
}

/** Whether these bytes are a blob transaction with its blobs, as clients send it. */
export function hasBlobs(bytes: Uint8Array): boolean {
  return bytes[0] === TransactionType.BlobEIP4844 && isList(listIn(bytes)[0])
}

/**
 * Returns a blob transaction without its blobs, as blocks contain it, and any other bytes unchanged.
 *
 * Only the hashes of the blobs are part of a chain, so the blobs are dropped. Their hashes must match the commitments.
 * The proofs are not checked, because this takes seconds.
 */
export function withoutBlobs(bytes: Uint8Array): Uint8Array {
  if (!hasBlobs(bytes)) return bytes
  const content = listIn(bytes)
  const transaction = content[0] as readonly Item[]
  // Counted from the end, because the original format lacks the version before the blobs (EIP-7594).
  const commitments = itemsOf(content.at(-2))
  const hashes = itemsOf(transaction[hashesField])
  if (commitments.length !== hashes.length)
    throw serverError(
      `invalid number of ${commitments.length} blob commitments compared to ${hashes.length} blob hashes`,
    )
  for (const [index, commitment] of commitments.entries()) {
    const hash = sha256(commitment)
    hash[0] = commitmentVersion
    const expected = hashes[index] ?? new Uint8Array()
    if (!equalsBytes(hash, expected))
      throw serverError(
        `blob ${index}: computed hash ${bytesToHex(hash)} mismatches transaction one ${bytesToHex(expected)}`,
      )
  }
  return concatBytes(Uint8Array.of(TransactionType.BlobEIP4844), RLP.encode(transaction as never))
}

/** Returns the list in a transaction, after its type if it has one; empty if there is none. */
function listIn(bytes: Uint8Array): readonly Item[] {
  const [first = 0] = bytes
  try {
    const content: Item = RLP.decode(first < firstLegacyByte ? bytes.subarray(1) : bytes)
    return isList(content) ? content : []
  } catch {
    return []
  }
}

function itemsOf(content: Item | undefined): readonly Uint8Array[] {
  return isList(content) ? content.filter((item) => item instanceof Uint8Array) : []
}

const start = ['nonce', 'gasPrice', 'gas', 'to', 'value', 'data']
const feeMarket = ['chainId', 'nonce', 'tip', 'fee', 'gas', 'to', 'value', 'data', 'accessList']
const signature = ['v', 'r', 's']
const fieldsOf: Readonly<Record<number, readonly string[]>> = {
  [TransactionType.Legacy]: [...start, ...signature],
  [TransactionType.AccessListEIP2930]: ['chainId', ...start, 'accessList', ...signature],
  [TransactionType.FeeMarketEIP1559]: [...feeMarket, ...signature],
  [TransactionType.BlobEIP4844]: [...feeMarket, 'blobFee', 'blobHashes', ...signature],
  [TransactionType.EOACodeEIP7702]: [...feeMarket, 'authorizations', ...signature],
}

/** The EIP and the fork that introduced each transaction type. */
const origins: readonly (readonly [type: number, eip: number, fork: string])[] = [
  [TransactionType.AccessListEIP2930, 2930, 'Berlin'],
  [TransactionType.FeeMarketEIP1559, 1559, 'London'],
  [TransactionType.BlobEIP4844, 4844, 'Cancun'],
  [TransactionType.EOACodeEIP7702, 7702, 'Prague'],
]

/**
 * Returns the reason why a transaction with the right fields cannot be decoded, in the wording of go-ethereum, by which
 * clients tell errors apart; `undefined` if no known reason applies.
 */
function undecodableReason(bytes: Uint8Array, common: Common): string | undefined {
  const [first = 0] = bytes
  const type = first >= firstLegacyByte ? TransactionType.Legacy : first
  const names = fieldsOf[type] ?? []
  const outer = listIn(bytes)
  // Clients send blobs after their transaction, in an outer list.
  const [inner] = type === TransactionType.BlobEIP4844 ? outer : []
  const content = isList(inner) ? inner : outer
  if (content.length !== names.length) return undefined

  const bytesIn = (name: string) => {
    const value = content[names.indexOf(name)]
    return value instanceof Uint8Array ? value : new Uint8Array()
  }
  const number = (name: string) => bytesToBigInt(bytesIn(name))
  const missing = origins.find(([known, eip]) => known === type && !common.isActivatedEIP(eip))
  if (missing) return `transaction type not supported: type ${type} rejected, pool not yet in ${missing[2]}`
  const dataBytes = bytesIn('data').length
  const maxBytes = common.isActivatedEIP(3860) ? Number(common.param('maxInitCodeSize')) : Number.POSITIVE_INFINITY
  if (bytesIn('to').length === 0 && dataBytes > maxBytes)
    return `max initcode size exceeded: code size ${dataBytes} limit ${maxBytes}`
  const maxGas = common.isActivatedEIP(7825) ? common.param('maxTransactionGasLimit') : undefined
  if (maxGas !== undefined && number('gas') > maxGas)
    return `transaction gas limit too high (cap: ${maxGas}, tx: ${number('gas')})`
  const fee = number('gasPrice') || number('fee')
  if (fee > MAX_INTEGER) return 'max fee per gas higher than 2^256-1'
  if (fee < number('tip')) return 'max priority fee per gas higher than max fee per gas'
  const chainId = type === TransactionType.Legacy ? chainIdOf(number('v')) : number('chainId')
  if (chainId !== undefined && chainId !== common.chainId())
    return `invalid sender: invalid chain id for signer: have ${chainId} want ${common.chainId()}`
  if (!isSignature(number('v'), number('r'), number('s'), type))
    return 'invalid sender: invalid transaction v, r, s values'
  if (number('value') > MAX_INTEGER) return 'insufficient funds for gas * price + value'
  const authorizations = content[names.indexOf('authorizations')]
  if (isList(authorizations) && authorizations.length === 0)
    return 'set code tx must have at least one authorization tuple'
  if (type === TransactionType.BlobEIP4844 && !isList(inner)) return 'missing sidecar in blob transaction'
  return undefined
}

function isSignature(v: bigint, r: bigint, s: bigint, type: number): boolean {
  const isParity = type === TransactionType.Legacy ? v === 27n || v === 28n || v >= 35n : v <= 1n
  return isParity && r > 0n && r < SECP256K1_ORDER && s > 0n && s <= SECP256K1_ORDER_DIV_2
}

/** Returns the chain ID in a legacy signature (EIP-155); `undefined` if the signature is valid on every chain. */
function chainIdOf(v: bigint): bigint | undefined {
  return v >= 35n ? (v - 35n) / 2n : undefined
}

function isList(item: Item | undefined): item is readonly Item[] {
  return Array.isArray(item)
}
