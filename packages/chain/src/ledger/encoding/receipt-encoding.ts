import type { Log } from '@ethereumjs/evm'
import { RLP } from '@ethereumjs/rlp'
import { bytesToBigInt } from '@ethereumjs/util'
import type { TxReceipt } from '@ethereumjs/vm'
import { keccak256 } from '../../crypto/keccak256.ts'
import { encodeRlp, integerBytes } from '../../trie/rlp.ts'

const bloomBytes = 256

/** Encodes receipts for storage: status (before Byzantium the state root), gas and logs. The bloom is recomputed. */
export function encodeReceipts(receipts: readonly TxReceipt[]): Uint8Array {
  return encodeRlp(
    receipts.map((receipt) => [outcomeOf(receipt), integerBytes(receipt.cumulativeBlockGasUsed), receipt.logs]),
  )
}

/** Encodes receipts as the receipts root of a header hashes them. `transactions` are those of the block. */
export function encodeReceiptsForRoot(
  receipts: readonly TxReceipt[],
  transactions: readonly { readonly type: number }[],
): readonly Uint8Array[] {
  return receipts.map((receipt, index) => {
    const { cumulativeBlockGasUsed, bitvector, logs } = receipt
    const encoded = encodeRlp([outcomeOf(receipt), integerBytes(cumulativeBlockGasUsed), bitvector, logs])
    const type = transactions[index]?.type ?? 0
    return type === 0 ? encoded : Buffer.concat([Uint8Array.of(type), encoded])
  })
}

function outcomeOf(receipt: TxReceipt): Uint8Array {
  return 'status' in receipt ? integerBytes(BigInt(receipt.status)) : receipt.stateRoot
}

/** Decodes the result of {@link encodeReceipts}. */
export function decodeReceipts(encoded: Uint8Array): readonly TxReceipt[] {
  const receipts = RLP.decode(encoded) as unknown as readonly [Uint8Array, Uint8Array, Log[]][]
  return receipts.map(([status, gas, logs]): TxReceipt => {
    const receipt = { cumulativeBlockGasUsed: bytesToBigInt(gas), bitvector: logsBloom(logs), logs }
    return status.length === 32 ? { ...receipt, stateRoot: status } : { ...receipt, status: status[0] === 1 ? 1 : 0 }
  })
}

/** Returns the bloom filter of the addresses and topics of logs. */
export function logsBloom(logs: readonly Log[]): Uint8Array {
  const bloom = new Uint8Array(bloomBytes)
  for (const [address, topics] of logs) {
    for (const entry of [address, ...topics]) {
      const hash = keccak256(entry)
      for (const index of [0, 2, 4]) {
        const bit = (((hash[index] ?? 0) << 8) | (hash[index + 1] ?? 0)) % (8 * bloomBytes)
        const position = bloomBytes - 1 - (bit >> 3)
        bloom[position] = (bloom[position] ?? 0) | (1 << (bit & 7))
      }
    }
  }
  return bloom
}

/** Returns the bloom filter of a block, which combines those of its receipts. */
export function bloomOf(receipts: readonly TxReceipt[]): Uint8Array {
  const bloom = new Uint8Array(bloomBytes)
  for (const { bitvector, logs } of receipts)
    if (logs.length > 0)
      for (let index = 0; index < bloomBytes; index++) bloom[index] = (bloom[index] ?? 0) | (bitvector[index] ?? 0)
  return bloom
}
