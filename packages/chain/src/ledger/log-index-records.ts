import type { TxReceipt } from '@ethereumjs/vm'
import { keccak256 } from '../crypto/keccak256.ts'
import type { RecordWrite } from './database.ts'

const indexKey = Buffer.from('l')
/** Lowest height from which on every block is indexed. Without this record, none is. */
export const indexedFromKey = Buffer.from('L')
const digestBytes = 8
/** Matches any log. */
export const anyLog = new Uint8Array(digestBytes)

/** Returns the index records for the logs of one block. */
export function logIndexRecords(height: bigint, receipts: readonly TxReceipt[]): readonly RecordWrite[] {
  const keys = new Map<string, Uint8Array>()
  const add = (digest: Uint8Array) => {
    const key = keyOf(digest, height)
    keys.set(key.toString('latin1'), key)
  }
  for (const { logs } of receipts)
    for (const [address, topics] of logs) {
      add(anyLog)
      for (const value of [address, ...topics]) add(digestOf(value))
    }
  return [...keys.values()].map((key) => ({ type: 'put', key, value: new Uint8Array() }))
}

/** Marks a new chain as indexed from its first block on. */
export const newLogIndexRecord: RecordWrite = { type: 'put', key: indexedFromKey, value: heightBytes(0n) }

export function digestOf(value: Uint8Array): Uint8Array {
  return keccak256(value).subarray(0, digestBytes)
}

export function keyOf(digest: Uint8Array, height: bigint): Buffer {
  return Buffer.concat([indexKey, digest, heightBytes(height)])
}

export function heightBytes(height: bigint): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64BE(height)
  return bytes
}

export function heightOf(key: Uint8Array): bigint {
  return Buffer.from(key.buffer, key.byteOffset, key.length).readBigUInt64BE(indexKey.length + digestBytes)
}
