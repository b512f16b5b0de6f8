import * as Hash from 'ox/Hash'
import type { TransactionLog } from '../transactions/transaction.ts'

const allBits = 2n ** 2_048n - 1n

/** Returns the three bits that an address or a topic sets in a bloom. Source: Ethereum Yellow Paper, "Transaction Receipt". */
function bitsOf(item: string): bigint {
  const hash = Buffer.from(Hash.keccak256(item as `0x${string}`, { as: 'Bytes' }))
  return [0, 2, 4].reduce((bits, at) => bits | (1n << BigInt(hash.readUInt16BE(at) % 2_048)), 0n)
}

export type BloomCheck = (bloom: bigint | undefined, logs: readonly TransactionLog[]) => boolean

/**
 * Returns a check of whether logs are all those of a block. Hashing them takes longer than their analysis, so they are
 * compared bit by bit only if the bloom names one of `addresses`.
 */
export function bloomCheck(addresses: readonly string[]): BloomCheck {
  const watched = addresses.flatMap((address) => [address, `0x${address.slice(2).padStart(64, '0')}`]).map(bitsOf)
  return (bloom, logs) => {
    if (!bloom) return true
    // A bloom with all bits says nothing about single logs.
    if (bloom === allBits || !watched.some((bits) => (bloom & bits) === bits)) return logs.length > 0
    let unexplained = bloom
    for (const item of new Set(logs.flatMap(({ address, topics }) => [address, ...topics])))
      unexplained &= ~bitsOf(item)
    return unexplained === 0n
  }
}

/** Some chains set all bits in every block, which shows nothing. */
export function showsLogs(bloom: bigint | undefined): boolean {
  return Boolean(bloom) && bloom !== allBits
}
