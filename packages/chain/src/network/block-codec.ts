import type { Block, BlockBytes, BlockHeader } from '@ethereumjs/block'
import { checkRlp, maxBlockDepth } from '../check-rlp.ts'
import type { ForkSchedule } from '../consensus/fork-schedule.ts'
import { blockOfFields, decodeBlock, decodeHeader } from '../ledger/encoding/block-encoding.ts'
import { checkedHeight, type RlpItem } from './rlp-fields.ts'

/** Returns a decoder for serialized blocks of this chain. It throws if the bytes are not a valid block. */
export function blockDecoder(forks: ForkSchedule): (bytes: Uint8Array) => Block {
  return (bytes) => {
    checkRlp(bytes, maxBlockDepth)
    return withHeight(decodeBlock(bytes, forks))
  }
}

/** Returns a decoder for serialized headers of this chain. It throws if the bytes are not a valid header. */
export function headerDecoder(forks: ForkSchedule): (bytes: Uint8Array) => BlockHeader {
  return (bytes) => {
    checkRlp(bytes, 1)
    const header = decodeHeader(bytes, forks)
    checkedHeight(header.number)
    return header
  }
}

/** Creates a block from the decoded fields of a message. Throws if they are not a valid block of this chain. */
export function blockFromFields(fields: readonly RlpItem[], forks: ForkSchedule): Block {
  return withHeight(blockOfFields(fields as BlockBytes, forks))
}

function withHeight(block: Block): Block {
  checkedHeight(block.header.number)
  return block
}
