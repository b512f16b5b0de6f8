import type { Block, BlockBytes, BlockHeader } from '@ethereumjs/block'
import { RLP } from '@ethereumjs/rlp'
import { checkRlp, maxBlockDepth } from '../check-rlp.ts'
import type { ForkSchedule } from '../consensus/fork-schedule.ts'
import { keccak256 } from '../crypto/keccak256.ts'
import { blockOfFields, decodeBlock, decodeHeader, forkPointOf } from '../ledger/encoding/block-encoding.ts'
import type { Refusal } from '../ledger/ledger.ts'
import { checkedHeight, type RlpItem } from './rlp-fields.ts'

/** A block that is well-formed RLP, but lacks the form that this node's forks demand at its height and time. */
export class BlockOfOtherForks extends Error {
  readonly refusal: Omit<Refusal, 'atMs'>

  constructor(refusal: Omit<Refusal, 'atMs'>, cause: unknown) {
    super(`block ${refusal.height} cannot be decoded: ${refusal.detail}`, { cause })
    this.refusal = refusal
  }
}

/** The forks that add fields to a header, by the number of its fields. */
const forksByFieldCount = new Map([
  [15, 'a fork before London'],
  [16, 'London'],
  [17, 'Shanghai'],
  [20, 'Cancun'],
  [21, 'Prague or Osaka'],
  [23, 'Amsterdam'],
])

/** Explains why a block cannot be decoded, if it has the header of some fork; otherwise returns `cause`. */
function explained(cause: unknown, bytes: Uint8Array, forks: ForkSchedule): unknown {
  const [fields] = RLP.decode(bytes)
  if (!Array.isArray(fields) || !fields.every((field) => field instanceof Uint8Array)) return cause
  const theirs = forksByFieldCount.get(fields.length)
  if (theirs === undefined) return cause
  const point = forkPointOf(fields)
  const detail = `it has the header of ${theirs} and the time ${point.timestamp}, at which this node follows ${forks.at(point).hardfork()}`
  const block = { height: checkedHeight(point.number), hash: keccak256(RLP.encode(fields)) }
  return new BlockOfOtherForks({ ...block, reason: 'fork', detail }, cause)
}

/** Returns a decoder for serialized blocks of this chain. It throws if the bytes are not a valid block. */
export function blockDecoder(forks: ForkSchedule): (bytes: Uint8Array) => Block {
  return (bytes) => {
    checkRlp(bytes, maxBlockDepth)
    try {
      return withHeight(decodeBlock(bytes, forks))
    } catch (error) {
      throw explained(error, bytes, forks)
    }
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
