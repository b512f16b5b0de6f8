import { describe, expect, test } from 'vitest'
import { blockOn, blocksOn, firstBlock } from '../../testing/block-chain.ts'
import { heldLedger } from '../../testing/memory-ledger.ts'
import { blockDecoder } from './block-codec.ts'
import { blocksAfter } from './block-exchange.ts'
import { type BlocksRequest, decodeBlocksRequest, encodeBlocksRequest } from './block-messages.ts'
import { syncFrom } from './block-sync.ts'
import type { NetworkLedger } from './network-ledger.ts'

const { signal } = new AbortController()

function peerWith(ledger: NetworkLedger) {
  const requests: BlocksRequest[] = []
  const decode = blockDecoder(ledger.forks)
  const fetchBlocks = async (request: BlocksRequest) => {
    requests.push(request)
    return (await blocksAfter(ledger, decodeBlocksRequest(encodeBlocksRequest(request)))).map(decode)
  }
  return { requests, fetchBlocks }
}

describe('syncing from a peer', () => {
  test('imports all blocks in batches', async () => {
    const peer = heldLedger(blocksOn(firstBlock(), 300))
    const own = heldLedger()
    const { requests, fetchBlocks } = peerWith(peer)
    expect(await syncFrom(own, fetchBlocks, signal)).toEqual({ state: 'done', imported: 300 })
    expect(own.head.hash()).toEqual(peer.head.hash())
    expect(requests).toHaveLength(4)
  })

  test('finds the common ancestor of a deep fork in one request', async () => {
    const shared = blocksOn(firstBlock(), 500)
    const last = shared.at(-1) ?? firstBlock()
    const peer = heldLedger([...shared, ...blocksOn(last, 90, 1)])
    const own = heldLedger([...shared, ...blocksOn(last, 70, 2)])
    const { requests, fetchBlocks } = peerWith(peer)
    expect(await syncFrom(own, fetchBlocks, signal)).toEqual({ state: 'done', imported: 90 })
    expect(own.head.hash()).toEqual(peer.head.hash())
    expect(requests[0]?.locator.length).toBeLessThan(25)
  })

  test('imports nothing from a peer that is behind', async () => {
    const blocks = blocksOn(firstBlock(), 20)
    const { fetchBlocks } = peerWith(heldLedger(blocks.slice(0, 12)))
    expect(await syncFrom(heldLedger(blocks), fetchBlocks, signal)).toEqual({
      state: 'done',
      imported: 0,
    })
  })

  test('stops at the first refused block', async () => {
    const blocks = blocksOn(firstBlock(), 10)
    const own = heldLedger([], (block) => block.header.number === 6n)
    const { fetchBlocks } = peerWith(heldLedger(blocks))
    const outcome = await syncFrom(own, fetchBlocks, signal)
    expect(outcome).toMatchObject({ state: 'refused', imported: 5, refusal: { height: 6n } })
    expect(own.head.header.number).toBe(5n)
  })

  test('stops if a block does not follow its predecessor', async () => {
    const [first, , third] = blocksOn(firstBlock(), 3)
    const fetchBlocks = async () => (first && third ? [first, third] : [])
    const outcome = await syncFrom(heldLedger(), fetchBlocks, signal)
    expect(outcome).toMatchObject({ state: 'disconnected-blocks', imported: 1 })
  })

  test('stops if the parent of the first block is unknown', async () => {
    const orphan = blockOn(blockOn(firstBlock()))
    const outcome = await syncFrom(heldLedger(), async () => [orphan], signal)
    expect(outcome).toMatchObject({ state: 'disconnected-blocks', imported: 0 })
  })

  test('stops if the peer repeats the same blocks', async () => {
    const blocks = blocksOn(firstBlock(), 3)
    const outcome = await syncFrom(heldLedger(), async () => blocks, signal)
    expect(outcome).toMatchObject({ state: 'disconnected-blocks', imported: 3 })
  })

  test('stops when its signal aborts', async () => {
    const stop = new AbortController()
    const blocks = blocksOn(firstBlock(), 3)
    const fetchBlocks = async () => {
      stop.abort(new Error('aborted by the test'))
      return blocks
    }
    await expect(syncFrom(heldLedger(), fetchBlocks, stop.signal)).rejects.toThrow('aborted by the test')
  })
})
