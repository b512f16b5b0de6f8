import type { Block } from '@ethereumjs/block'
import { bigIntToUnpaddedBytes } from '@ethereumjs/util'
import type { TxReceipt } from '@ethereumjs/vm'
import type { ConsensusRules } from '@windlass/interfaces/consensus-rules'
import { encodeRlp } from '../trie/rlp.ts'
import type { RecordWrite } from './database.ts'
import { encodeReceipts } from './encoding/receipt-encoding.ts'
import { heightBytes, logIndexRecords } from './log-index-records.ts'

/** Database keys: a letter for the type of record, followed by what identifies the record. */
export const recordKeys = {
  head: Buffer.from('H'),
  rules: Buffer.from('R'),
  /** Text of the genesis file, if the chain has one. */
  genesisFile: Buffer.from('G'),
  /** Lowest height above genesis whose state is kept; missing if all states are. */
  stateStart: Buffer.from('P'),
  block: (hash: Uint8Array) => Buffer.concat([Buffer.from('b'), hash]),
  receipts: (hash: Uint8Array) => Buffer.concat([Buffer.from('r'), hash]),
  totalDifficulty: (hash: Uint8Array) => Buffer.concat([Buffer.from('d'), hash]),
  /** Hash of the canonical block at a height. */
  canonical: (number: bigint) => Buffer.concat([Buffer.from('n'), heightBytes(number)]),
  /** One empty record per stored block, canonical or not, sorted by height. */
  atHeight: (number: bigint, hash: Uint8Array) => Buffer.concat([Buffer.from('h'), heightBytes(number), hash]),
  /**
   * Position at which a transaction was last canonical. A reorg does not delete it, so readers must check the block.
   */
  transaction: (hash: Uint8Array) => Buffer.concat([Buffer.from('t'), hash]),
  /** Note of the consensus engine about a block. */
  engineNote: (hash: Uint8Array) => Buffer.concat([Buffer.from('e'), hash]),
  /** Node of a state trie by its hash, or code by its prefixed hash; both in hex. */
  state: (hex: string) => Buffer.from(`73${hex}`, 'hex'),
}

/** Parses the height and hash in a key of {@link recordKeys.atHeight}. */
export function parseAtHeight(key: Uint8Array): { readonly number: bigint; readonly hash: Uint8Array } {
  return { number: Buffer.from(key).readBigUInt64BE(1), hash: Uint8Array.from(key.subarray(9)) }
}

export function blockRecords(
  block: Block,
  receipts: readonly TxReceipt[],
  totalDifficulty: bigint,
): readonly RecordWrite[] {
  const hash = block.hash()
  return [
    { type: 'put', key: recordKeys.block(hash), value: encodeRlp(block.raw()) },
    { type: 'put', key: recordKeys.receipts(hash), value: encodeReceipts(receipts) },
    { type: 'put', key: recordKeys.totalDifficulty(hash), value: bigIntToUnpaddedBytes(totalDifficulty) },
    { type: 'put', key: recordKeys.atHeight(block.header.number, hash), value: new Uint8Array() },
    ...logIndexRecords(block.header.number, receipts),
  ]
}

export function blockRemoval(number: bigint, hash: Uint8Array): readonly RecordWrite[] {
  return [
    { type: 'del', key: recordKeys.block(hash) },
    { type: 'del', key: recordKeys.receipts(hash) },
    { type: 'del', key: recordKeys.totalDifficulty(hash) },
    { type: 'del', key: recordKeys.atHeight(number, hash) },
  ]
}

export function canonicalRecords(block: Block): readonly RecordWrite[] {
  const hash = block.hash()
  return [
    { type: 'put', key: recordKeys.canonical(block.header.number), value: hash },
    ...block.transactions.map((transaction, index): RecordWrite => {
      const position = Buffer.alloc(4)
      position.writeUInt32BE(index)
      return { type: 'put', key: recordKeys.transaction(transaction.hash()), value: Buffer.concat([hash, position]) }
    }),
  ]
}

export function canonicalRemoval(number: bigint): RecordWrite {
  return { type: 'del', key: recordKeys.canonical(number) }
}

export function headRecord(hash: Uint8Array): RecordWrite {
  return { type: 'put', key: recordKeys.head, value: hash }
}

export function rulesRecord(rules: ConsensusRules): RecordWrite {
  return { type: 'put', key: recordKeys.rules, value: Buffer.from(JSON.stringify(rules)) }
}

export function stateStartRecord(height: bigint): RecordWrite {
  return { type: 'put', key: recordKeys.stateStart, value: heightBytes(height) }
}

export function genesisFileRecord(text: string): RecordWrite {
  return { type: 'put', key: recordKeys.genesisFile, value: Buffer.from(text) }
}

export function stateRecords(nodes: ReadonlyMap<string, Uint8Array>): readonly RecordWrite[] {
  return [...nodes].map(([hex, value]) => ({ type: 'put', key: recordKeys.state(hex), value }))
}
