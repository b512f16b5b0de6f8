import type { Common } from '@ethereumjs/common'
import { RLP } from '@ethereumjs/rlp'
import {
  createTxFromRLP,
  FeeMarket1559Tx,
  isFeeMarket1559Tx,
  TransactionType,
  type TypedTransaction,
} from '@ethereumjs/tx'
import { Address, equalsBytes, SECP256K1_ORDER_DIV_2 } from '@ethereumjs/util'
import { LRUCache } from 'lru-cache'
import { checkRlp } from '../../check-rlp.ts'
import { hexKey } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import { recoverPublicKey } from '../../crypto/signature-recovery.ts'
import { encodeList, readList } from '../../trie/rlp.ts'

/** Fields of a type 2 transaction before its signature. */
const fieldsBeforeSignature = 9

/** Levels of lists in a transaction: fields, access list, entries, storage keys. */
const maxDepth = 4

/** Cache of decoded transactions. A node receives each one several times: from clients, from peers and in a block. */
const decoded = new LRUCache<string, TypedTransaction>({
  max: 16_384,
  maxSize: 32 * 2 ** 20,
  sizeCalculation: (transaction) => transaction.serialize().length,
})

/** Original encodings of transactions, because encoding one again takes as long as decoding it. */
const encodings = new WeakMap<object, Uint8Array>()

/**
 * Decodes a signed transaction that keeps its hash and encoding. Returns the same object for the same bytes. Throws if
 * they are not a transaction.
 */
export function decodeTransaction(bytes: Uint8Array, common: Common): TypedTransaction {
  const hash = keccak256(bytes)
  const key = hexKey(hash)
  const known = decoded.get(key)
  if (known?.common === common) return known
  const encoding = new Uint8Array(bytes)
  const ordinary = readOrdinaryTransaction(encoding, common)
  if (ordinary === undefined) checkRlp(isTyped(encoding) ? encoding.subarray(1) : encoding, maxDepth)
  const transaction = ordinary ?? createTxFromRLP(encoding, { common, freeze: false })
  if (!transaction.isSigned()) throw new Error('the transaction is not signed')
  if (ordinary !== undefined || isExact(transaction, encoding)) {
    if (ordinary === undefined) attachEncoding(transaction, encoding)
    transaction.cache.hash = hash
    decoded.set(key, transaction)
  }
  Object.freeze(transaction)
  return transaction
}

/**
 * Returns a transaction under the rules of another fork, which must be those of the block that includes it. Throws if
 * they do not allow it: later forks limit its gas and the size of its code.
 */
export function underRules(transaction: TypedTransaction, common: Common): TypedTransaction {
  return transaction.common === common ? transaction : decodeTransaction(transaction.serialize(), common)
}

/** Decodes a transaction from a block: a typed one is given as bytes, a legacy one as a list of fields. */
export function decodeBlockTransaction(item: Uint8Array | readonly Uint8Array[], common: Common): TypedTransaction {
  return decodeTransaction(item instanceof Uint8Array ? item : RLP.encode([...item]), common)
}

/** Whether the encoding begins with a type instead of a list. */
function isTyped([first = 0]: Uint8Array): boolean {
  return first < 0xc0
}

/** Whether the transaction encodes to these bytes. The library accepts a chain ID with leading zeros and drops them. */
function isExact(transaction: TypedTransaction, bytes: Uint8Array): boolean {
  if (!isFeeMarket1559Tx(transaction)) return equalsBytes(transaction.serialize(), bytes)
  const [chainId] = readList(bytes.subarray(1))
  return chainId?.content[0] !== 0
}

function attachEncoding(transaction: TypedTransaction, encoding: Uint8Array): void {
  encodings.set(transaction, encoding)
  transaction.serialize = attachedEncoding
  if (isFeeMarket1559Tx(transaction)) transaction.getMessageToVerifySignature = signedHash
}

function attachedEncoding(this: object): Uint8Array {
  return encodings.get(this) ?? new Uint8Array()
}

/** Returns the hash that the sender of a type 2 transaction signs: of the type and all fields before the signature. */
function signedHash(this: object): Uint8Array {
  const encoding = attachedEncoding.call(this)
  const fields = readList(encoding.subarray(1)).slice(0, fieldsBeforeSignature)
  return keccak256(Buffer.concat([encoding.subarray(0, 1), encodeList(fields.map(({ encoding }) => encoding))]))
}

/** First bytes in RLP: of an empty string, an empty list, and a list whose length takes one more byte. */
const emptyString = 0x80
const emptyList = 0xc0
const longList = 0xf8
/** Maximum length that fits into the first byte. */
const shortLength = 55

/** Transaction type, first byte of the list, and its length. */
const headerBytes = 3
const accessListField = 8
/**
 * Maximum bytes of each field. Larger ones are rare and partly invalid, so the library checks them. The sum is below
 * 256, and the gas limit below the highest that a transaction may have (EIP-7825).
 */
const maxFieldBytes = [8, 7, 16, 16, 3, 20, 32, 32, 0, 1, 32, 32]
const addressBytes = 20
/** Recipient and data; unlike numbers, they may start with zeros. */
const textFields: ReadonlySet<number> = new Set([5, 7])

/** A transaction that keeps the encoding it was read from. */
class OrdinaryTransaction extends FeeMarket1559Tx {
  declare readonly encoding: Uint8Array
  declare readonly signatureStart: number
  declare readonly rBytes: Uint8Array
  declare readonly sBytes: Uint8Array

  override serialize(): Uint8Array {
    return this.encoding
  }

  override getMessageToVerifySignature(): Uint8Array {
    const fields = this.encoding.subarray(headerBytes, this.signatureStart)
    const header =
      fields.length <= shortLength ? [this.type, emptyList + fields.length] : [this.type, longList, fields.length]
    const message = new Uint8Array(header.length + fields.length)
    message.set(header)
    message.set(fields, header.length)
    return keccak256(message)
  }

  override getSenderPublicKey(): Uint8Array {
    this.cache.senderPubKey ??= recoverPublicKey(
      this.getMessageToVerifySignature(),
      this.v ?? 0n,
      this.rBytes,
      this.sBytes,
    )
    return this.cache.senderPubKey
  }
}

/**
 * Reads a signed transaction of type 2 with at most 32 bytes of data and no access list, in a fraction of the time that
 * the EVM library takes. Returns `undefined` for all others, which the library must read or reject.
 *
 * The transaction refers to `encoding`, which must not change.
 */
export function readOrdinaryTransaction(encoding: Uint8Array, common: Common): FeeMarket1559Tx | undefined {
  const length = encoding[2] ?? 0
  if (encoding[0] !== TransactionType.FeeMarketEIP1559 || encoding[1] !== longList) return undefined
  if (length <= shortLength || length !== encoding.length - headerBytes || !common.isActivatedEIP(1559))
    return undefined
  const fields = readFields(encoding)
  // An unsigned transaction has no last field.
  if (fields === undefined || !fields[10]?.length || !fields[11]?.length) return undefined
  const [chainId, nonce, tip, maxFee, gasLimit, to = none, value, data = none, , v, rBytes, sBytes] = fields
  const [maxFeePerGas, maxPriorityFeePerGas] = [integerOf(maxFee), integerOf(tip)]
  const [yParity, s] = [integerOf(v), integerOf(sBytes)]
  if (to.length !== addressBytes || integerOf(chainId) !== common.chainId()) return undefined
  if (maxFeePerGas < maxPriorityFeePerGas || yParity > 1n || s > SECP256K1_ORDER_DIV_2) return undefined
  // The library's constructor would parse and check every field again.
  const transaction: OrdinaryTransaction = Object.create(OrdinaryTransaction.prototype)
  Object.assign(transaction, {
    type: TransactionType.FeeMarketEIP1559,
    cache: {},
    activeCapabilities: [1559, 2718, 2930],
    common,
    txOptions: { common },
    chainId: common.chainId(),
    nonce: integerOf(nonce),
    maxPriorityFeePerGas,
    maxFeePerGas,
    gasLimit: integerOf(gasLimit),
    to: new Address(to),
    value: integerOf(value),
    data,
    accessList: [],
    v: yParity,
    r: integerOf(rBytes),
    s,
    encoding,
    rBytes,
    sBytes,
    // Only the byte of the empty access list is between the data and the signature.
    signatureStart: data.byteOffset + data.length + 1 - encoding.byteOffset,
  })
  return transaction
}

const none = new Uint8Array()

/** Returns the fields of the list, which share its memory, or `undefined` if one is not as expected. */
function readFields(encoding: Uint8Array): readonly Uint8Array[] | undefined {
  const fields: Uint8Array[] = []
  let position = headerBytes
  for (let index = 0; index < maxFieldBytes.length; index++) {
    const first = encoding[position] ?? longList
    if (index === accessListField) {
      if (first !== emptyList) return undefined
      fields.push(none)
      position++
      continue
    }
    const isSingleByte = first < emptyString
    const start = isSingleByte ? position : position + 1
    const length = isSingleByte ? 1 : first - emptyString
    if (length > (maxFieldBytes[index] ?? 0)) return undefined
    const leading = encoding[start] ?? 0
    if (length > 0 && leading === 0 && !textFields.has(index)) return undefined
    // A single byte below 0x80 must be encoded as itself.
    if (!isSingleByte && length === 1 && leading < emptyString) return undefined
    position = start + length
    fields.push(encoding.subarray(start, position))
  }
  return position === encoding.length ? fields : undefined
}

/** Maximum bytes of an integer that a number represents exactly. */
const maxExactBytes = 6

function integerOf(bytes: Uint8Array = none): bigint {
  if (bytes.length > maxExactBytes) return BigInt(`0x${hexKey(bytes)}`)
  let value = 0
  for (let index = 0; index < bytes.length; index++) value = value * 0x100 + (bytes[index] ?? 0)
  return BigInt(value)
}
