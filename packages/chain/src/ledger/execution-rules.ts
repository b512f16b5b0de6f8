import type { Block } from '@ethereumjs/block'
import { RLP } from '@ethereumjs/rlp'
import { equalsBytes } from '@ethereumjs/util'
import { type BrokenRule, differs } from '../consensus/engine.ts'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { keccak256 } from '../crypto/keccak256.ts'
import { listRoot } from '../trie/list-root.ts'
import type { Execution } from './executor.ts'
import { blobGasOf } from './gas/blob-gas.ts'

/** Validates the uncles, transactions, withdrawals and blob gas of a block against its header. */
export function checkBody(block: Block): BrokenRule | undefined {
  const { header, withdrawals } = block
  const uncles = keccak256(RLP.encode(block.uncleHeaders.map((uncle) => uncle.raw())))
  const unsigned = block.transactions.findIndex((transaction) => !transaction.isSigned())
  if (unsigned >= 0) return { reason: 'transaction', detail: `transaction ${unsigned}: is not signed` }
  const blobGas = blobGasOf(block.transactions, block.common)
  if (blobGas !== (header.blobGasUsed ?? 0n))
    return differs('blob-gas', 'gas of the blobs', `${blobGas}`, `${header.blobGasUsed}`)
  const root = listRoot(block.transactions.map((transaction) => transaction.serialize()))
  const withdrawalsRoot = withdrawals && listRoot(withdrawals.map((withdrawal) => RLP.encode(withdrawal.raw())))
  return (
    mismatch('uncles', 'hash of the uncles', uncles, header.uncleHash) ??
    mismatch('transactions-root', 'root of the transactions', root, header.transactionsTrie) ??
    mismatch('withdrawals-root', 'root of the withdrawals', withdrawalsRoot, header.withdrawalsRoot)
  )
}

/** Validates a header against the result of executing its block. */
export function checkExecution(block: Block, execution: Execution): BrokenRule | undefined {
  const { header } = block
  if (header.gasUsed !== execution.gasUsed)
    return differs('gas-used', 'gas used', `${execution.gasUsed}`, `${header.gasUsed}`)
  return (
    mismatch('receipts-root', 'root of the receipts', execution.receiptsRoot, header.receiptTrie) ??
    mismatch('logs-bloom', 'bloom of the logs', execution.logsBloom, header.logsBloom) ??
    mismatch('state-root', `root of the state after height ${header.number}`, execution.stateRoot, header.stateRoot) ??
    mismatch('requests-hash', 'hash of the requests', execution.requestsHash, header.requestsHash) ??
    mismatch('access-list', 'hash of the access list', execution.accessListHash, header.blockAccessListHash)
  )
}

/** Compares a field if the fork has it. */
function mismatch(reason: string, field: string, expected?: Uint8Array, found?: Uint8Array): BrokenRule | undefined {
  if (expected === undefined || found === undefined || equalsBytes(expected, found)) return undefined
  return differs(reason, field, bytesToHex(expected), bytesToHex(found))
}
