import type { TypedTransaction } from '@ethereumjs/tx'
import { hexToBytes, intToHex, toChecksumAddress } from '@ethereumjs/util'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import type { RpcContext } from '../find-block.ts'
import { transactionJson } from '../json/chain-json.ts'
import { addressBytesSchema } from '../json/json-schema.ts'
import { plainRpcMethod, type RpcMethod, rpcMethod } from '../server/rpc-method.ts'

type Describe = (transaction: TypedTransaction) => unknown

/** Creates the methods that list pending transactions. */
export function poolMethods({ ledger, pool }: RpcContext): RpcMethod[] {
  /** The transactions of each sender that are executable now, and those after a missing nonce. */
  const readPool = () => {
    const state = ledger.stateAt(ledger.head)
    const [pending, queued] = [new Map<string, TypedTransaction[]>(), new Map<string, TypedTransaction[]>()]
    const bySender = Map.groupBy(pool.all(), (transaction) => ledger.senderOf(transaction).toString())
    for (const [sender, transactions] of bySender) {
      let { nonce } = state.account(hexToBytes(sender))
      for (const transaction of transactions.toSorted((a, b) => Number(a.nonce - b.nonce))) {
        const group = transaction.nonce === nonce ? pending : queued
        if (transaction.nonce === nonce) nonce++
        const own = group.get(sender)
        if (own === undefined) group.set(sender, [transaction])
        else own.push(transaction)
      }
    }
    return { pending, queued }
  }
  const json = (transaction: TypedTransaction) =>
    transactionJson(transaction, { sender: ledger.senderOf(transaction), chainId: ledger.common.chainId() })
  const both = (describe: Describe) => {
    const { pending, queued } = readPool()
    return { pending: grouped(pending, describe), queued: grouped(queued, describe) }
  }
  return [
    plainRpcMethod('txpool_content', 'All transactions in the pool.', () => both(json)),
    rpcMethod(
      'txpool_contentFrom',
      'The transactions of one sender in the pool.',
      { address: addressBytesSchema },
      ({ address }) => {
        const sender = bytesToHex(address)
        const { pending, queued } = readPool()
        return { pending: byNonce(pending.get(sender) ?? [], json), queued: byNonce(queued.get(sender) ?? [], json) }
      },
    ),
    plainRpcMethod('txpool_inspect', 'All transactions in the pool, as text.', () => both(inspected)),
    plainRpcMethod('txpool_status', 'The number of transactions in the pool.', () => {
      const { pending, queued } = readPool()
      return { pending: intToHex(count(pending)), queued: intToHex(count(queued)) }
    }),
  ]
}

function grouped(senders: ReadonlyMap<string, readonly TypedTransaction[]>, describe: Describe) {
  return Object.fromEntries(
    [...senders].map(([sender, transactions]) => [toChecksumAddress(sender), byNonce(transactions, describe)]),
  )
}

/** Describes each transaction only when the answer is written, which happens in turns with other work. */
function byNonce(transactions: readonly TypedTransaction[], describe: Describe): Record<string, unknown> {
  return Object.fromEntries(
    transactions.map((transaction) => [String(transaction.nonce), { toJSON: () => describe(transaction) }]),
  )
}

function count(senders: ReadonlyMap<string, readonly TypedTransaction[]>): number {
  return [...senders.values()].reduce((sum, { length }) => sum + length, 0)
}

function inspected(transaction: TypedTransaction): string {
  const { to, value, gasLimit } = transaction
  const price = 'gasPrice' in transaction ? transaction.gasPrice : transaction.maxFeePerGas
  const recipient = to === undefined ? 'contract creation' : toChecksumAddress(to.toString())
  return `${recipient}: ${value} wei + ${gasLimit} gas × ${price} wei`
}
