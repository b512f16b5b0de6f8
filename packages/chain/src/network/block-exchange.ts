import type { Block } from '@ethereumjs/block'
import { equalsBytes } from '@ethereumjs/util'
import { headerOfSerialized } from '../ledger/encoding/block-encoding.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { blockDecoder, headerDecoder } from './block-codec.ts'
import {
  type BlocksRequest,
  blocksProtocol,
  decodeBlocksRequest,
  decodeBlocksResponse,
  encodeBlocksRequest,
  encodeBlocksResponse,
  headersProtocol,
  maxBlocksRequestBytes,
  maxBlocksResponseBytes,
  maxHeadersPerRequest,
} from './block-messages.ts'
import type { NetworkParts } from './network-parts.ts'

const timeoutMs = 20_000

export type BlockExchangeOptions = Pick<NetworkParts, 'transport' | 'ledger' | 'tasks' | 'signal'>

export type BlockExchange = Awaited<ReturnType<typeof startBlockExchange>>

/** Serves blocks and headers to peers, and returns the functions that fetch them. They reject if the peer does not answer. */
export async function startBlockExchange(options: BlockExchangeOptions) {
  const { transport, ledger, tasks, signal } = options
  const limits = { maxBytes: maxBlocksRequestBytes, timeoutMs, signal }
  const serve = (protocol: string, respond: (message: Uint8Array) => Promise<readonly Uint8Array[]>): Promise<void> =>
    transport.handle(protocol, (exchange) =>
      tasks.track(
        exchange.answer(async (message) => encodeBlocksResponse(await respond(message)), limits),
        'serving blocks to a peer',
      ),
    )
  await serve(blocksProtocol, (message) => blocksAfter(ledger, decodeBlocksRequest(message)))
  await serve(headersProtocol, (message) =>
    blocksAfter(ledger, decodeBlocksRequest(message, maxHeadersPerRequest), headerOfSerialized),
  )

  const fetcher = <Item>(protocol: string, decode: (bytes: Uint8Array) => Item) => {
    return async (peerId: string, request: BlocksRequest): Promise<readonly Item[]> => {
      const [connection] = transport.connectionsTo(peerId)
      if (connection === undefined) throw new Error(`peer ${peerId} has left`)
      const message = encodeBlocksRequest(request)
      const response = await connection.ask(protocol, message, { maxBytes: maxBlocksResponseBytes, timeoutMs, signal })
      return decodeBlocksResponse(response, decode)
    }
  }
  return {
    fetchBlocks: fetcher(blocksProtocol, blockDecoder(ledger.forks)),
    fetchHeaders: fetcher(headersProtocol, headerDecoder(ledger.forks)),
  }
}

/** Size at which a response ends; its last block may exceed it. */
const softMaxBytes = 4 * 2 ** 20

const blocksPerRead = 8

type ServedLedger = Pick<Ledger, 'genesis' | 'blockByHash' | 'blockByNumber' | 'serializedBlocks'>

/** Returns the serialized canonical blocks that the requesting peer needs next, or a part of each. */
export async function blocksAfter(
  ledger: ServedLedger,
  { locator, maxBlocks }: BlocksRequest,
  itemOf = (block: Uint8Array) => block,
): Promise<Uint8Array[]> {
  const { header } = await firstCanonical(ledger, locator)
  const items: Uint8Array[] = []
  let bytes = 0
  while (items.length < maxBlocks && bytes < softMaxBytes) {
    const from = header.number + 1n + BigInt(items.length)
    const count = Math.min(blocksPerRead, maxBlocks - items.length)
    const read = (await ledger.serializedBlocks({ from, count })).map(itemOf)
    for (const item of read) {
      if (bytes >= softMaxBytes) break
      items.push(item)
      bytes += item.length
    }
    if (read.length < count) break
  }
  return items
}

async function firstCanonical(ledger: ServedLedger, locator: readonly Uint8Array[]): Promise<Block> {
  for (const hash of locator) {
    const block = await ledger.blockByHash(hash)
    if (block === undefined) continue
    const canonical = await ledger.blockByNumber(block.header.number)
    if (canonical !== undefined && equalsBytes(canonical.hash(), hash)) return canonical
  }
  return ledger.genesis
}
