import { expect, test } from 'vitest'
import { nodeLines } from './node-start.ts'

const peer = {
  ...{ id: 'a', address: '/ip4/127.0.0.1/tcp/1', height: 500, headHash: `0x${'1'.repeat(64)}` },
  ...{ totalDifficulty: '1', chain: 'shared' as const },
}
const status = {
  ...{ name: 'node', version: '1', chainId: 1337, genesisHash: peer.headHash, height: 100, headHash: peer.headHash },
  ...{ headTimestampSeconds: 1_000, totalDifficulty: '1', addresses: [], peers: [peer], knownPeers: 1, lagBlocks: 0 },
  ...{ syncing: false, outvoted: false, mining: false, poolTransactions: 3, upgradeHeights: [] },
  rules: { blockTimeSeconds: 12, minimumDifficultyHexDigits: 2, gasLimit: 30_000_000, blockRewardWei: '0' },
}
const nowMs = 1_012_000

test('a node shows its head, and that it is up to date', () => {
  expect(nodeLines({ status, nowMs, since: { height: 100, atMs: nowMs - 5_000 } })).toEqual([
    'node on chain 1337',
    'block   100  0x1111111111111111…  12.0 s old',
    'sync    up to date',
    'peers   1',
    'pool    3 transactions',
  ])
})

test('a node that syncs shows how fast it is and how long it will take', () => {
  const syncing = { ...status, lagBlocks: 400, syncing: true }
  const [, , sync] = nodeLines({ status: syncing, nowMs, since: { height: 50, atMs: nowMs - 5_000 } })
  expect(sync).toBe('sync    400 blocks behind, 10.0 blocks/s, 40.0 s left')
})

test('a node alone does not claim to be up to date', () => {
  const alone = { ...status, peers: [] }
  const [, , sync] = nodeLines({ status: alone, nowMs, since: { height: 100, atMs: nowMs } })
  expect(sync).toBe('sync    no peers to compare with')
})
