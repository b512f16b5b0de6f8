import type { Block } from '@ethereumjs/block'
import { createWakeup } from '@windlass/interfaces/wakeup'
import { createLogger } from '@windlass/service/logger'
import { afterEach, describe, expect, test } from 'vitest'
import { blocksOn, firstBlock } from '../../testing/block-chain.ts'
import { heldLedger } from '../../testing/memory-ledger.ts'
import { blockDecoder } from './block-codec.ts'
import { blocksAfter } from './block-exchange.ts'
import type { BlocksRequest } from './block-messages.ts'
import { startSyncLoop } from './block-sync.ts'
import type { NetworkLedger } from './network-ledger.ts'
import { createPeerBans } from './peers/peer-bans.ts'
import { createPeerTable } from './peers/peer-table.ts'
import { createRefusedBlocks } from './refused-blocks.ts'

const chain = blocksOn(firstBlock(), 5)
let stop = new AbortController()

afterEach(() => {
  stop.abort()
})

/** Starts a sync loop with peers that serve the blocks in `has`. */
function startLoop(options: { own: NetworkLedger; has: Readonly<Record<string, readonly Block[]>> }) {
  const { own, has } = options
  stop = new AbortController()
  const { signal } = stop
  const now = () => 0
  const peers = createPeerTable({ now })
  const wakeup = createWakeup(signal)
  const requested: string[] = []
  const { promise: synced, resolve: onSynced } = Promise.withResolvers<void>()
  const loop = startSyncLoop({
    ...{ ledger: own, peers, wakeup, now, signal, onSynced },
    refusedBlocks: createRefusedBlocks({ now }),
    peerBans: createPeerBans({ now, addressesOf: () => [], onBanned: () => {} }),
    exchange: {
      async fetchBlocks(id: string, request: BlocksRequest) {
        requested.push(id)
        const blocks = has[id]
        if (blocks === undefined) throw new Error('connection reset')
        return (await blocksAfter(heldLedger(blocks), request)).map(blockDecoder(own.forks))
      },
      fetchHeaders: async () => {
        throw new Error('unknown protocol')
      },
    },
    refreshStatus: async () => {},
    logger: createLogger({ name: 'test', level: 'error', stream: { write() {} } }),
  })
  return {
    ...{ peers, requested, synced, loop },
    /** Adds a peer that announces the last of `blocks` with `totalDifficulty`. */
    join(id: string, blocks: readonly Block[], totalDifficulty = BigInt(blocks.length + 1) * 100n) {
      const hash = blocks.at(-1)?.hash() ?? firstBlock().hash()
      const head = { hash, height: BigInt(blocks.length), totalDifficulty }
      peers.join({ id, address: '', head })
      peers.announced(id, head, { shared: false })
      wakeup.wake()
    },
  }
}

describe('the sync loop', () => {
  test('imports the chain of a heavier peer and then waits', async () => {
    const own = heldLedger()
    const { join, synced, peers, requested } = startLoop({ own, has: { honest: chain } })
    join('honest', chain)
    await synced
    expect(own.head.hash()).toEqual(chain.at(-1)?.hash())
    await expect.poll(() => peers.get('honest')?.chain).toBe('shared')
    expect(requested).toEqual(['honest', 'honest'])
  })

  test('asks a peer that does not have its announced blocks only once, then syncs from another', async () => {
    const own = heldLedger()
    const { join, synced, peers, requested } = startLoop({ own, has: { liar: [], honest: chain } })
    join('liar', blocksOn(firstBlock(), 9, 7))
    join('honest', chain)
    await synced
    expect(own.head.header.number).toBe(5n)
    expect(requested.filter((id) => id === 'liar')).toHaveLength(1)
    expect(peers.get('liar')?.undelivered).toBe(true)
  })

  test('replaces a false total difficulty of a known block', async () => {
    const own = heldLedger(chain)
    const { join, peers } = startLoop({ own, has: { boaster: chain } })
    join('boaster', chain, 10n ** 9n)
    await expect.poll(() => peers.get('boaster')?.head.totalDifficulty).toBe(600n)
  })

  test('stops syncing from a peer whose blocks break the rules', async () => {
    const own = heldLedger([], ({ header }) => header.number === 3n)
    const { join, peers, requested, synced } = startLoop({ own, has: { other: chain } })
    join('other', chain)
    await synced
    await expect.poll(() => peers.get('other')?.chain).toBe('refused')
    expect(own.head.header.number).toBe(2n)
    expect(requested).toEqual(['other'])
  })

  test('backs off from a peer that does not answer', async () => {
    const own = heldLedger()
    const { join, peers, requested } = startLoop({ own, has: {} })
    join('silent', chain)
    await expect.poll(() => peers.get('silent')?.undelivered).toBe(true)
    expect(requested).toEqual(['silent'])
  })

  test('does not record a failure of the database against the peer', async () => {
    const failing = Promise.withResolvers<void>()
    const own: NetworkLedger = {
      ...heldLedger(),
      importBlock: async () => {
        failing.resolve()
        throw new Error('no space left')
      },
    }
    const { join, peers, loop } = startLoop({ own, has: { honest: chain } })
    join('honest', chain)
    await failing.promise
    stop.abort()
    await loop.stopped
    expect(peers.get('honest')?.undelivered).toBe(false)
  })
})
