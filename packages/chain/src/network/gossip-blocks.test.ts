import { Block } from '@ethereumjs/block'
import { createLegacyTx } from '@ethereumjs/tx'
import { createLogger } from '@windlass/service/logger'
import { describe, expect, test } from 'vitest'
import { blockAt, blockOn, blocksOn, firstBlock } from '../../testing/block-chain.ts'
import { heldLedger } from '../../testing/memory-ledger.ts'
import { developmentAccount } from '../development-account.ts'
import { checkBody } from '../ledger/execution-rules.ts'
import { encodeBlockAnnouncement, validateBlock } from './gossip-blocks.ts'
import type { Offence } from './peers/peer-bans.ts'
import { createPeerTable } from './peers/peer-table.ts'
import { createRefusedBlocks } from './refused-blocks.ts'

const genesis = firstBlock()
const blocks = blocksOn(genesis, 5)

function createReceiver(options: { has?: number; refuses?: (block: Block) => boolean } = {}) {
  let orphans = 0
  const offences: Offence[] = []
  const ledger = heldLedger(blocks.slice(0, options.has ?? 0), options.refuses)
  const peers = createPeerTable({ now: () => 0 })
  peers.join({ id: 'peer', address: '', head: { hash: genesis.hash(), height: 0n, totalDifficulty: 100n } })
  const parts = {
    ledger,
    peers,
    refusedBlocks: createRefusedBlocks({ now: () => 0 }),
    peerBans: { report: (_: string, offence: Offence) => offences.push(offence) },
    wakeSync: () => {
      orphans++
    },
    logger: createLogger({ name: 'test', level: 'error' }),
  }
  return {
    ledger,
    offences,
    peer: () => peers.get('peer'),
    orphans: () => orphans,
    receive(index: number, totalDifficulty = BigInt(index + 2) * 100n) {
      const block = blocks[index] ?? genesis
      return validateBlock({ from: 'peer', data: encodeBlockAnnouncement({ block, totalDifficulty }) }, parts)
    },
    receiveBlock: (block: Block) =>
      validateBlock({ from: 'peer', data: encodeBlockAnnouncement({ block, totalDifficulty: 1n }) }, parts),
    receiveBytes: (data: Uint8Array) => validateBlock({ from: 'peer', data }, parts),
  }
}

describe('a gossiped block', () => {
  test('is imported and then forwarded', async () => {
    const { receive, ledger, peer } = createReceiver()
    expect(await receive(0)).toBe('accept')
    expect(ledger.head.header.number).toBe(1n)
    expect(peer()).toMatchObject({ chain: 'shared', head: { height: 1n } })
  })

  test('is not forwarded twice', async () => {
    const { receive, peer } = createReceiver({ has: 1 })
    expect(await receive(0)).toBe('ignore')
    expect(peer()?.chain).toBe('shared')
  })

  test('whose parent is unknown starts a sync', async () => {
    const { receive, orphans, peer } = createReceiver()
    expect(await receive(4)).toBe('ignore')
    expect(orphans()).toBe(1)
    expect(peer()).toMatchObject({ chain: 'unknown', head: { height: 5n, totalDifficulty: 600n } })
  })

  test('that breaks our rules is not forwarded, and its descendants start no sync', async () => {
    const { receive, orphans, peer, ledger } = createReceiver({ refuses: ({ header }) => header.number === 1n })
    expect(await receive(0)).toBe('ignore')
    expect(await receive(1)).toBe('ignore')
    expect(await receive(2)).toBe('ignore')
    expect(orphans()).toBe(0)
    expect(peer()).toMatchObject({ chain: 'refused', head: { height: 3n } })
    expect(ledger.head.header.number).toBe(0n)
  })

  test('with the transactions of another block is rejected, and the genuine block is still accepted', async () => {
    const { receive, receiveBlock, offences } = createReceiver({ refuses: (block) => checkBody(block) !== undefined })
    const { header } = blocks[0] ?? genesis
    const { common } = header
    const { privateKey } = developmentAccount(0)
    const transaction = createLegacyTx({ gasLimit: 21_000n, gasPrice: 10n ** 9n }, { common }).sign(privateKey)
    expect(await receiveBlock(new Block(header, [transaction], [], undefined, { common }))).toBe('reject')
    expect(offences).toEqual(['altered-block'])
    expect(await receive(0)).toBe('accept')
  })

  test('announced with a false total difficulty is rejected, and the peer keeps the real one', async () => {
    const { receive, peer, offences } = createReceiver()
    expect(await receive(0, 10n ** 30n)).toBe('reject')
    expect(offences).toEqual(['false-difficulty'])
    expect(peer()?.head.totalDifficulty).toBe(200n)
  })

  test('with an impossible height is rejected, and the height is not recorded', async () => {
    const { receiveBlock, peer } = createReceiver()
    expect(await receiveBlock(blockOn(blockAt(2n ** 60n)))).toBe('reject')
    expect(peer()?.head.height).toBe(0n)
  })

  test('that cannot be decoded is rejected', async () => {
    const { receiveBytes, offences } = createReceiver()
    expect(await receiveBytes(Uint8Array.of(1, 2, 3))).toBe('reject')
    expect(await receiveBytes(new Uint8Array())).toBe('reject')
    expect(offences).toEqual(['unreadable-message', 'unreadable-message'])
  })
})
