import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Common } from '@ethereumjs/common'
import { RLP } from '@ethereumjs/rlp'
import { TransactionType, type TypedTransaction } from '@ethereumjs/tx'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { decodeTransaction } from '../ledger/encoding/transaction-encoding.ts'
import { checkAlways, maxTransactionBytes } from '../pool/check-transaction.ts'
import type { PoolAddResult } from '../pool/transaction-pool.ts'
import type { NetworkPool } from './network-ledger.ts'
import type { PeerBans } from './peers/peer-bans.ts'
import { readBytes, readMessage } from './rlp-fields.ts'
import type { GossipMessage, GossipVerdict } from './transport.ts'

/** Limits of one message. */
export const maxBatchTransactions = 512
export const maxBatchBytes = 256 * 2 ** 10
/** Transactions that arrive within this time share a message, which costs far less than one message each. */
const flushAfterMs = 25

/** Publishes transactions that the pool accepted from other sources in batches, and adds gossiped ones to the pool. */
export function createTransactionGossip(options: {
  /** Its rules change when a fork starts. */
  readonly ledger: { readonly common: Common }
  readonly pool: Pick<NetworkPool, 'add' | 'onAdded'>
  readonly peerBans: Pick<PeerBans, 'report'>
  readonly publish: (message: Uint8Array) => void
}) {
  const { ledger, pool, peerBans, publish } = options
  /** Hashes being added from gossip, which already forwards them. */
  const fromGossip = new Set<string>()
  let batch: Uint8Array[] = []
  let batchBytes = 0
  let timer: NodeJS.Timeout | undefined

  const flush = (): void => {
    clearTimeout(timer)
    timer = undefined
    if (batch.length === 0) return
    publish(RLP.encode(batch))
    batch = []
    batchBytes = 0
  }
  const unsubscribe = pool.onAdded((transaction) => {
    if (fromGossip.has(bytesToHex(transaction.hash()))) return
    const bytes = transaction.serialize()
    if (batchBytes + bytes.length > maxBatchBytes) flush()
    batch.push(bytes)
    batchBytes += bytes.length
    if (batch.length >= maxBatchTransactions) flush()
    timer ??= setTimeout(flush, flushAfterMs)
  })

  const add = async (transaction: TypedTransaction): Promise<PoolAddResult['state']> => {
    const hash = bytesToHex(transaction.hash())
    fromGossip.add(hash)
    try {
      return (await pool.add(transaction)).state
    } finally {
      fromGossip.delete(hash)
    }
  }

  return {
    /**
     * Validates a gossiped batch by adding it to the pool. What was new and valid in it is forwarded. A batch of
     * transactions that no node accepts is an offence.
     */
    async validate(message: GossipMessage): Promise<GossipVerdict> {
      const result = await addBatch(message, { ledger, peerBans, add })
      if (result === 'reject') return result
      const { added, invalid } = result
      if (added.length === 0) return 'ignore'
      if (invalid === 0) return 'accept'
      publish(RLP.encode(added))
      return 'ignore'
    },
    [Symbol.dispose](): void {
      unsubscribe()
      // No other node has the latest transactions yet.
      flush()
    },
  }
}

/** Passes each transaction of a peer's batch to `add`. Reports the peer and returns `reject` if the whole batch is invalid. */
export async function addBatch(
  { from, data }: GossipMessage,
  options: {
    readonly ledger: { readonly common: Common }
    readonly peerBans: Pick<PeerBans, 'report'>
    readonly add: (transaction: TypedTransaction) => Promise<PoolAddResult['state']>
  },
): Promise<'reject' | { readonly added: Uint8Array[]; readonly invalid: number }> {
  const { ledger, peerBans, add } = options
  let items: readonly Uint8Array[]
  try {
    const list = readMessage(data, { min: 1, max: maxBatchTransactions, levels: 1 })
    items = list.map((item) => readBytes(item, { max: maxTransactionBytes }))
  } catch {
    peerBans.report(from, 'unreadable-message')
    return 'reject'
  }
  const added: Uint8Array[] = []
  let invalid = 0
  for (const bytes of items) {
    const transaction = decode(bytes, ledger.common)
    const state = transaction === undefined ? 'refused' : await add(transaction)
    if (state === 'added') added.push(bytes)
    if (state !== 'refused' || !isInvalid(bytes, transaction, ledger.common)) continue
    invalid++
    await nextTurn()
  }
  // Nodes of earlier releases forward a message with a single valid transaction.
  if (invalid === items.length) {
    peerBans.report(from, 'invalid-transactions')
    return 'reject'
  }
  return { added, invalid }
}

function decode(bytes: Uint8Array, common: Common): TypedTransaction | undefined {
  try {
    return decodeTransaction(bytes, common)
  } catch {
    return undefined
  }
}

/** Whether no node of this chain accepts a transaction, whatever its head is. */
function isInvalid([type = 0]: Uint8Array, transaction: TypedTransaction | undefined, common: Common): boolean {
  if (transaction !== undefined) return checkAlways(transaction, common) !== undefined || !transaction.verifySignature()
  // This node may be some blocks behind the fork that introduces a type.
  return type <= TransactionType.FeeMarketEIP1559 || type > TransactionType.EOACodeEIP7702
}
