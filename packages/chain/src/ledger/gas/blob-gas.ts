import type { Common } from '@ethereumjs/common'
import { isBlob4844Tx, type TypedTransaction } from '@ethereumjs/tx'

/** Returns the blob gas of transactions. It has its own price and its own limit for each block (EIP-4844). */
export function blobGasOf(transactions: readonly TypedTransaction[], common: Common): bigint {
  let blobs = 0
  for (const transaction of transactions) if (isBlob4844Tx(transaction)) blobs += transaction.blobVersionedHashes.length
  return blobs === 0 ? 0n : BigInt(blobs) * common.param('blobGasPerBlob')
}
