import { createTx, type TypedTransaction } from '@ethereumjs/tx'
import {
  bigIntToHex,
  bytesToBigInt,
  concatBytes,
  hashPersonalMessage,
  hexToBytes,
  setLengthLeft,
} from '@ethereumjs/util'
import secp256k1 from 'secp256k1'
import { z } from 'zod'
import { bytesToHex, wordHex } from '../../crypto/bytes-to-hex.ts'
import { developmentAccount } from '../../development-account.ts'
import { WorkQueue } from '../../ledger/work-queue.ts'
import { type CallRequest, callRequestSchema } from '../execution/call-request.ts'
import { fillTransaction } from '../execution/fill-transaction.ts'
import { accountsAfter, type MethodContext, requireBlock } from '../find-block.ts'
import { type BlockId, latestBlockSchema } from '../json/block-id.ts'
import { transactionJson } from '../json/chain-json.ts'
import {
  addressBytesSchema,
  addressTextSchema,
  dataSchema,
  hashBytesSchema,
  lowerPrefix,
  wrongType,
} from '../json/json-schema.ts'
import {
  invalidParams,
  plainRpcMethod,
  RpcError,
  type RpcMethod,
  rpcMethod,
  serverError,
} from '../server/rpc-method.ts'
import { sendTransaction } from './transaction-methods.ts'

const maxStorageValues = 1_024
const maxProofKeys = 1_024

/** A storage slot, which clients send as a number or as 32 bytes, with or without the prefix. */
const slotSchema = z
  .string({ error: wrongType('string') })
  .meta({ title: 'storage slot', pattern: '^(0x)?[0-9a-fA-F]{0,64}$' })

const slotsByAddressSchema = z.record(
  addressTextSchema,
  z.array(hashBytesSchema, { error: wrongType('[]common.Hash') }).nullable(),
  { error: wrongType('map[common.Address][]common.Hash') },
)

/** Creates the methods that read accounts. */
export function accountMethods(context: MethodContext): RpcMethod[] {
  const { ledger, pool } = context
  const at = { address: addressBytesSchema, block: latestBlockSchema }
  const stateAt = async (block: BlockId) => accountsAfter(ledger, await requireBlock(context, block))
  return [
    rpcMethod('eth_getBalance', 'The balance of an account in wei.', at, async ({ address, block }) =>
      bigIntToHex((await stateAt(block)).account(address).balance),
    ),
    rpcMethod(
      'eth_getTransactionCount',
      'The next nonce of an account; with `pending`, after its transactions in the pool.',
      at,
      async ({ address, block }) => {
        if ('tag' in block && block.tag === 'pending') return bigIntToHex(await pool.nextNonce(address))
        return bigIntToHex((await stateAt(block)).account(address).nonce)
      },
    ),
    rpcMethod('eth_getCode', 'The code of a contract.', at, async ({ address, block }) =>
      bytesToHex((await stateAt(block)).code(address)),
    ),
    rpcMethod(
      'eth_getStorageAt',
      'The value of a storage slot.',
      { address: addressBytesSchema, slot: slotSchema, block: latestBlockSchema },
      async ({ address, slot, block }) => {
        const key = slotBytes(slot)
        return wordHex((await stateAt(block)).slot(address, key))
      },
    ),
    rpcMethod(
      'eth_getStorageValues',
      'The values of storage slots of several accounts.',
      { slots: slotsByAddressSchema, block: latestBlockSchema },
      async ({ slots, block }) => {
        const requested = Object.entries(slots).map(([address, keys]) => ({ address, keys: keys ?? [] }))
        const count = requested.reduce((sum, { keys }) => sum + keys.length, 0)
        if (count === 0) throw invalidParams('empty request')
        if (count > maxStorageValues) throw new RpcError(-38026, `too many slots (max ${maxStorageValues})`)
        const state = await stateAt(block)
        return Object.fromEntries(
          requested.map(({ address, keys }) => {
            const bytes = hexToBytes(lowerPrefix(address))
            return [bytesToHex(bytes), keys.map((key) => wordHex(state.slot(bytes, key)))]
          }),
        )
      },
    ),
    rpcMethod(
      'eth_getProof',
      'An account and storage slots with their Merkle proofs.',
      {
        address: addressBytesSchema,
        slots: z.array(slotSchema, { error: wrongType('[]string') }),
        block: latestBlockSchema,
      },
      async ({ address, slots, block }) => {
        if (slots.length > maxProofKeys)
          throw invalidParams(`too many storage keys requested (max ${maxProofKeys}, got ${slots.length})`)
        const keys = slots.map(slotBytes)
        const state = await stateAt(block)
        const { value: account, exists, proof } = state.proveAccount(address)
        // go-ethereum returns zero hashes for a missing account.
        const hashOf = (hash: Uint8Array) => (exists ? bytesToHex(hash) : `0x${'00'.repeat(32)}`)
        return {
          address: bytesToHex(address),
          accountProof: proof.map(bytesToHex),
          balance: bigIntToHex(account.balance),
          codeHash: hashOf(account.codeHash),
          nonce: bigIntToHex(account.nonce),
          storageHash: hashOf(account.storageRoot),
          storageProof: keys.map((key, index) => {
            const slot = state.proveSlot(account, key)
            return {
              key: proofKey(slots[index] ?? '', key),
              value: bigIntToHex(bytesToBigInt(slot.value)),
              proof: slot.proof.map(bytesToHex),
            }
          }),
        }
      },
    ),
  ]
}

/** Converts a slot to 32 bytes. The errors are those of go-ethereum. */
function slotBytes(text: string): Uint8Array {
  const digits = text.replace(/^0x/i, '')
  if (!/^[0-9a-fA-F]*$/.test(digits)) throw invalidParams(`invalid hex in storage key: ${JSON.stringify(text)}`)
  if (digits.length > 64) throw invalidParams(`storage key too long (want at most 32 bytes): ${JSON.stringify(text)}`)
  return setLengthLeft(hexToBytes(`0x${digits.length % 2 === 0 ? digits : `0${digits}`}`), 32)
}

/** Returns the key of a slot in the format of the request: 32 bytes or a number. */
function proofKey(requested: string, key: Uint8Array): string {
  return requested.replace(/^0x/i, '').length >= 63 ? bytesToHex(key) : bigIntToHex(bytesToBigInt(key))
}

/** Number of accounts that a node offers, as other development nodes do. */
const maxAccounts = 20

/**
 * Creates the methods for accounts whose keys the node has: the development accounts of a chain on this machine, otherwise none.
 * The last ones come first, because the traffic generator sends from the others.
 */
export function heldAccountMethods(context: MethodContext): RpcMethod[] {
  const { ledger } = context
  const count = context.holdsDevelopmentAccounts ? ledger.rules.developmentAccounts : 0
  const accounts = Array.from({ length: Math.min(count, maxAccounts) }, (_, index) =>
    developmentAccount(count - 1 - index),
  )
  const keyOf = (address: Uint8Array | null | undefined): Uint8Array => {
    const account = address && accounts.find((held) => held.address === bytesToHex(address))
    if (!account) throw serverError('unknown account')
    return account.privateKey
  }
  const signTransaction = async (call: CallRequest): Promise<TypedTransaction> => {
    const key = keyOf(call.from)
    const filled = await fillTransaction(context, call)
    const transaction = { ...filled, chainId: filled.type === 0 ? undefined : ledger.common.chainId() }
    return createTx(transaction as Parameters<typeof createTx>[0], { common: ledger.common }).sign(key)
  }
  const signMessage = (address: Uint8Array, data: Uint8Array): string => {
    const { signature, recid } = secp256k1.ecdsaSign(hashPersonalMessage(data), keyOf(address))
    return bytesToHex(concatBytes(signature, Uint8Array.of(27 + recid)))
  }
  /** One transaction after the other, because each needs the nonce after the last. */
  const sending = new WorkQueue()
  return [
    plainRpcMethod('eth_accounts', 'The accounts that the node signs for: development accounts on this machine.', () =>
      accounts.map(({ address }) => address),
    ),
    plainRpcMethod('eth_pendingTransactions', 'Always empty: the pool lists all transactions.', () => []),
    rpcMethod(
      'eth_sendTransaction',
      'Signs a transaction of an account in eth_accounts, sends it and returns its hash.',
      { call: callRequestSchema },
      ({ call }) =>
        sending.run(async () => {
          const transaction = await signTransaction(call)
          return bytesToHex((await sendTransaction(context, transaction.serialize())).hash())
        }),
    ),
    rpcMethod(
      'eth_signTransaction',
      'Signs a transaction of an account in eth_accounts.',
      { call: callRequestSchema },
      async ({ call }) => {
        const transaction = await signTransaction(call)
        const json = { sender: transaction.getSenderAddress(), chainId: ledger.common.chainId() }
        return { raw: bytesToHex(transaction.serialize()), tx: transactionJson(transaction, json) }
      },
    ),
    rpcMethod(
      'eth_sign',
      'Signs a message for an account in eth_accounts.',
      { address: addressBytesSchema, data: dataSchema },
      ({ address, data }) => signMessage(address, data),
    ),
    rpcMethod(
      'personal_sign',
      'Signs a message for an account in eth_accounts.',
      { data: dataSchema, address: addressBytesSchema },
      ({ address, data }) => signMessage(address, data),
    ),
    rpcMethod(
      'eth_signTypedData_v4',
      'Signs structured data (EIP-712) for an account in eth_accounts.',
      { address: addressBytesSchema, data: typedDataSchema },
      ({ address, data }) => signTypedData(data, keyOf(address)),
    ),
  ]
}

const valuesSchema = z.record(z.string(), z.unknown())

const objectSchema = z.object({
  types: z.record(z.string(), z.array(z.object({ name: z.string(), type: z.string() }))),
  primaryType: z.string(),
  domain: valuesSchema,
  message: valuesSchema,
})

type TypedData = z.output<typeof objectSchema>

/** Structured data of EIP-712. Most libraries send it as JSON text, some as an object. */
const typedDataSchema = z.preprocess((value, context) => {
  try {
    return typeof value === 'string' ? JSON.parse(value) : value
  } catch {
    context.addIssue('the typed data is not JSON')
    return z.NEVER
  }
}, objectSchema)

/** Returns the signature of typed data: r, s and v in hex. */
async function signTypedData(data: TypedData, privateKey: Uint8Array): Promise<string> {
  const { signTyped } = await import('micro-eth-signer')
  try {
    const types = { EIP712Domain: usualDomain.filter(({ name }) => name in data.domain), ...data.types }
    const domain = decoded(data.domain, 'EIP712Domain', types)
    const message = decoded(data.message, data.primaryType, types)
    return signTyped({ ...data, types, domain, message } as Parameters<typeof signTyped>[0], privateKey, false)
  } catch (error) {
    throw invalidParams(`invalid typed data: ${error instanceof Error ? error.message : error}`)
  }
}

const usualDomain = [
  { name: 'name', type: 'string' },
  { name: 'version', type: 'string' },
  { name: 'chainId', type: 'uint256' },
  { name: 'verifyingContract', type: 'address' },
  { name: 'salt', type: 'bytes32' },
]

/** Converts the numbers and bytes in a value, which JSON has as text. */
function decoded(value: unknown, type: string, types: TypedData['types']): unknown {
  if (Array.isArray(value)) return value.map((item) => decoded(item, type.replace(/\[\d*\]$/, ''), types))
  const fields = Object.hasOwn(types, type) ? types[type] : undefined
  const struct = valuesSchema.safeParse(value).data
  if (fields && struct)
    return Object.fromEntries(fields.map(({ name, type }) => [name, decoded(struct[name], type, types)]))
  if (/^u?int\d*$/.test(type) && (typeof value === 'string' || Number.isSafeInteger(value))) return BigInt(`${value}`)
  return /^bytes\d*$/.test(type) && typeof value === 'string' ? hexToBytes(value as `0x${string}`) : value
}
