import {
  type Block,
  type BlockBytes,
  type BlockHeader,
  type BlockHeaderBytes,
  createBlockFromBytesArray,
  createBlockHeaderFromBytesArray,
} from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import { RLP } from '@ethereumjs/rlp'
import { bytesToBigInt } from '@ethereumjs/util'
import type { ForkPoint, ForkSchedule } from '../../consensus/fork-schedule.ts'
import { blockWith } from '../../consensus/header-fields.ts'
import { decodeBlockTransaction } from './transaction-encoding.ts'

/** Decodes a block under the rules of its own fork. Throws if the bytes are not a block. */
export function decodeBlock(encoded: Uint8Array, forks: ForkSchedule): Block {
  return blockOfFields(RLP.decode(encoded) as BlockBytes, forks)
}

/** Creates a block from its decoded RLP fields. Throws if they are not the fields of a block. */
export function blockOfFields(fields: BlockBytes, forks: ForkSchedule): Block {
  const [headerFields, transactionFields, ...rest] = fields
  const common = commonOf(headerFields, forks)
  const options = { common, skipConsensusFormatValidation: true }
  const empty = createBlockFromBytesArray([headerFields, [], ...rest] as BlockBytes, options)
  const transactions = transactionFields.map((item) => decodeBlockTransaction(item as Uint8Array, common))
  return blockWith(empty.header, { ...empty, transactions })
}

/** Decodes a header under the rules of its own fork. Throws if the bytes are not a header. */
export function decodeHeader(encoded: Uint8Array, forks: ForkSchedule): BlockHeader {
  const fields = RLP.decode(encoded) as BlockHeaderBytes
  const common = commonOf(fields, forks)
  return createBlockHeaderFromBytesArray(fields, { common, skipConsensusFormatValidation: true })
}

/** Returns the serialized header of a serialized block: the first item of its list. */
export function headerOfSerialized(block: Uint8Array): Uint8Array {
  const [first = 0] = block
  const items = block.subarray(first > maxShortListPrefix ? 1 + first - maxShortListPrefix : 1)
  const { remainder } = RLP.decode(items, true)
  return items.subarray(0, items.length - remainder.length)
}

/** Highest first byte of an RLP list whose length is part of that byte. */
const maxShortListPrefix = 0xf7

const baseFeePosition = 15

function commonOf(headerFields: BlockHeaderBytes, forks: ForkSchedule): Common {
  return forks.at(forkPointOf(headerFields))
}

/** Reads the fields of a header that determine its fork. */
export function forkPointOf(headerFields: BlockHeaderBytes): ForkPoint {
  const field = (index: number): bigint => bytesToBigInt(headerFields[index] ?? new Uint8Array())
  const baseFeePerGas = headerFields.length > baseFeePosition ? field(baseFeePosition) : undefined
  return { difficulty: field(7), number: field(8), timestamp: field(11), baseFeePerGas }
}
