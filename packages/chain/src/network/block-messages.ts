import { RLP } from '@ethereumjs/rlp'
import { BlockOfOtherForks } from './block-codec.ts'
import { malformed, readHash, readInteger, readList, readMessage } from './rlp-fields.ts'

export const blocksProtocol = '/windlass/blocks/1'
/** Takes the same request and returns only the headers. Older nodes do not support it. */
export const headersProtocol = '/windlass/headers/1'

export const maxBlocksRequestBytes = 8_192
/** A response ends before it far exceeds this size, but a single block can be as large as its gas allows. */
export const maxBlocksResponseBytes = 16 * 2 ** 20
export const maxBlocksPerRequest = 128
export const maxHeadersPerRequest = 512
const maxLocatorHashes = 128

/**
 * Requests the canonical blocks after the first hash of `locator` that is canonical for the peer, or after its genesis
 * if none is.
 */
export interface BlocksRequest {
  /** Hashes from the newest block back to genesis, with increasing gaps. */
  readonly locator: readonly Uint8Array[]
  readonly maxBlocks: number
}

export function encodeBlocksRequest({ locator, maxBlocks }: BlocksRequest): Uint8Array {
  return RLP.encode([[...locator.slice(0, maxLocatorHashes)], maxBlocks])
}

/** Decodes a request and limits its number of blocks or headers to `limit`. */
export function decodeBlocksRequest(bytes: Uint8Array, limit = maxBlocksPerRequest): BlocksRequest {
  const [locator, maxBlocks] = readMessage(bytes, { min: 2, max: 2 })
  const wanted = readInteger(maxBlocks)
  return {
    locator: readList(locator, { max: maxLocatorHashes }).map(readHash),
    maxBlocks: wanted > BigInt(limit) ? limit : Number(wanted),
  }
}

/** Encodes serialized blocks or headers, lowest first. */
export function encodeBlocksResponse(blocks: readonly Uint8Array[]): Uint8Array {
  return RLP.encode([...blocks])
}

/** Decodes the items before the first block of other forks, and throws for that block only if the response begins with it. */
export function decodeBlocksResponse<Item>(bytes: Uint8Array, decode: (bytes: Uint8Array) => Item): Item[] {
  const items: Item[] = []
  try {
    for (const item of readMessage(bytes, { max: maxHeadersPerRequest, levels: 1 })) {
      if (!(item instanceof Uint8Array)) throw malformed('a block was expected')
      items.push(decode(item))
    }
  } catch (error) {
    if (items.length === 0 || !(error instanceof BlockOfOtherForks)) throw error
  }
  return items
}
