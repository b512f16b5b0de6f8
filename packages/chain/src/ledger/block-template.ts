import type { Block } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import type { HeaderFields } from '../consensus/engine.ts'
import { blockWith, headerWith } from '../consensus/header-fields.ts'
import { listRoot } from '../trie/list-root.ts'
import type { Execution } from './executor.ts'
import { blobGasOf } from './gas/blob-gas.ts'

/** Returns a block without transactions, as the context to execute transactions in. */
export function emptyBlock(header: HeaderFields, common: Common): Block {
  return blockWith(headerWith(header, common))
}

/** Returns the block that results from an execution under `header`, complete except for its seal. */
export function executedBlock(header: HeaderFields, execution: Execution, common: Common): Block {
  const complete: HeaderFields = {
    ...header,
    transactionsTrie: listRoot(execution.transactions.map((transaction) => transaction.serialize())),
    receiptTrie: execution.receiptsRoot,
    logsBloom: execution.logsBloom,
    gasUsed: execution.gasUsed,
    stateRoot: execution.stateRoot,
    blobGasUsed: common.isActivatedEIP(4844) ? blobGasOf(execution.transactions, common) : undefined,
    requestsHash: execution.requestsHash,
    blockAccessListHash: execution.accessListHash,
  }
  return blockWith(headerWith(complete, common), { transactions: [...execution.transactions] })
}
