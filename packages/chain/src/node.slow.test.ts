import { healthPaths } from '@windlass/interfaces/health'
import { parseGwei } from 'viem'
import { privateKeyToAccount } from 'viem/accounts'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { startTestNode, type TestNode, type TestNodeOptions, temporaryDirectory } from '../testing/start-test-node.ts'
import { type DevelopmentAccount, developmentAccount } from './development-account.ts'
import { nodeMetrics } from './schemas/node-metrics.ts'

const disposables = new AsyncDisposableStack()
let root: string

beforeAll(async () => {
  root = disposables.use(await temporaryDirectory()).path
})
afterAll(() => disposables.disposeAsync())

async function start(options: Omit<TestNodeOptions, 'dataDir'>): Promise<TestNode> {
  return startTestNode({ ...options, dataDir: `${root}/${options.name}` })
}

async function hashAt(node: TestNode, height: number): Promise<string | undefined> {
  const block = await node.call('eth_getBlockByNumber', `0x${height.toString(16)}`, false)
  return z.object({ hash: z.string() }).nullable().parse(block)?.hash
}

/** Waits until all nodes have the same block at a height. */
async function agreeAt(height: number, [first, ...others]: readonly [TestNode, ...TestNode[]]) {
  for (const other of others)
    await other.until(async () => {
      const hash = await hashAt(first, height)
      return hash !== undefined && hash === (await hashAt(other, height))
    })
}

function signerOf({ privateKey }: DevelopmentAccount) {
  return privateKeyToAccount(`0x${Buffer.from(privateKey).toString('hex')}`)
}

/** Up to five nodes mine in this process. Beside 40 busy processes, that takes more than the usual five minutes. */
const miningTimeoutMs = 1_200_000

describe('nodes of one chain', { timeout: miningTimeoutMs }, () => {
  test('find each other, agree on one chain, sync a late node, and recover from a partition', async () => {
    await using nodes = new AsyncDisposableStack()
    const a = nodes.use(await start({ name: 'a' }))
    // The address lacks the peer ID, and the first node does not know the others.
    const bootstrapPeers = a.network.addresses.map((address) => address.replace(/\/p2p\/.*/, ''))
    const b = nodes.use(await start({ name: 'b', bootstrapPeers }))
    const c = nodes.use(await start({ name: 'c', bootstrapPeers }))
    await Promise.all([a, b, c].map((node) => node.until(({ peers }) => peers.length === 2)))
    await agreeAt(4, [a, b, c])
    await expect.poll(() => b.notReadyFor()).toEqual([])
    const genesisCheckpoint = Number.parseInt((await a.status()).genesisHash.slice(2, 14), 16)
    for (const node of [a, b])
      expect(await node.metric(`${nodeMetrics.checkpointHash.name}{height="0"}`)).toBe(genesisCheckpoint)

    const late = nodes.use(await start({ name: 'late', bootstrapPeers, mining: false }))
    // The others go on mining, so on a busy machine it is always some blocks behind.
    await agreeAt((await a.status()).height, [a, late])
    await late.until(async () => (await late.notReadyFor()).length === 0)
    expect(await late.metric('blockchain_blocks_imported_total{source="sync"}')).toBeGreaterThanOrEqual(4)

    // A transaction that is sent to a node without a miner is mined by another node and reaches all of them.
    const raw = await signerOf(developmentAccount(0)).signTransaction({
      ...{ chainId: 1337, type: 'eip1559', nonce: 0, gas: 21_000n, maxFeePerGas: parseGwei('10') },
      to: developmentAccount(1).address,
    })
    const hash = await late.call('eth_sendRawTransaction', raw)
    for (const node of [a, b, c, late])
      await node.until(async () => (await node.call('eth_getTransactionReceipt', hash)) !== null)
    expect(await late.metric('blockchain_tx_processed_total')).toBe(1)

    // Each node costs CPU time with every block.
    for (const node of [late, c]) await node[Symbol.asyncDispose]()

    // A separate network with the same genesis, until a node that has peers in both joins.
    const d = nodes.use(await start({ name: 'd' }))
    await d.until(({ height }) => height >= 2)
    expect(await hashAt(d, 1)).not.toBe(await hashAt(a, 1))
    const bridge = nodes.use(
      await start({ name: 'bridge', mining: false, bootstrapPeers: [...a.network.addresses, ...d.network.addresses] }),
    )
    await d.until(({ peers }) => peers.length === 3)
    await agreeAt(1, [a, d])
    expect(await d.metric('blockchain_reorgs_total')).toBeGreaterThanOrEqual(1)
    await agreeAt((await a.status()).height + 2, [a, b, d])
    await bridge[Symbol.asyncDispose]()
    await expect.poll(() => d.notReadyFor()).toEqual([])
    for (const path of Object.values(healthPaths))
      await expect.poll(async () => (await fetch(`${d.metrics.url}${path}`)).status).toBe(200)
    for (const { name } of [nodeMetrics.chainHeight, nodeMetrics.connectedPeers, nodeMetrics.knownPeers])
      expect(await d.metric(name)).toBeGreaterThan(1)
    for (const { name } of [nodeMetrics.headTimestamp, nodeMetrics.miningDifficulty, nodeMetrics.dataDirectoryBytes])
      expect(await d.metric(name)).toBeGreaterThan(100)
    for (const { name } of [nodeMetrics.blocksMined, nodeMetrics.hashes, nodeMetrics.txProcessed])
      expect(await d.metric(name)).toBeGreaterThan(0)
    // The others may be a few blocks ahead for a moment.
    for (const { name } of [nodeMetrics.syncLag, nodeMetrics.txPoolSize])
      await expect.poll(() => d.metric(name)).toBeLessThan(5)
    expect(await d.metric(`${nodeMetrics.rpcDuration.name}_count{method="eth_getBlockByNumber"}`)).toBeGreaterThan(0)
    await expect.poll(() => d.metric(nodeMetrics.synced.name)).toBe(1)
  })

  test('a node whose rules differ from a height on reports it and does not affect the others', async () => {
    await using nodes = new AsyncDisposableStack()
    const a = nodes.use(await start({ name: 'plain-a' }))
    const bootstrapPeers = a.network.addresses
    const b = nodes.use(await start({ name: 'plain-b', bootstrapPeers }))
    const upgrades = [{ height: 5, gasLimit: 40_000_000 }]
    // Until they have found each other, both mine a chain of their own.
    await agreeAt(2, [a, b])
    await using other = await start({ name: 'other', bootstrapPeers, consensus: { upgrades } })

    // It mines its own blocks only if it has joined before the others reach the upgrade.
    expect(await other.until(({ lastRefusal, outvoted }) => lastRefusal?.height === 5 && outvoted)).toMatchObject({
      lastRefusal: { height: 5, reason: 'gas-limit', detail: expect.stringContaining('40000000') },
      upgradeHeights: [5],
    })
    await expect.poll(() => other.notReadyFor()).toContain('agreement')
    expect(await other.metric('blockchain_validation_errors_total{reason="gas-limit"}')).toBeGreaterThanOrEqual(1)
    await expect.poll(() => other.metric(nodeMetrics.peersOnRefusedChain.name)).toBe(2)

    await agreeAt(10, [a, b])
    for (const node of [a, b]) {
      await expect.poll(() => node.notReadyFor()).toEqual([])
      await node.until(({ outvoted }) => !outvoted)
    }
    // Just below the upgrade, both may have mined a block at the same time.
    expect(await hashAt(other, 1)).toBe(await hashAt(a, 1))
    expect(await hashAt(other, 5)).not.toBe(await hashAt(a, 5))

    await other[Symbol.asyncDispose]()
    const healed = nodes.use(await start({ name: 'other', bootstrapPeers }))
    await agreeAt(11, [a, healed])
    await healed.until(async ({ outvoted }) => !outvoted && (await healed.notReadyFor()).length === 0)
  })

  test('of another genesis are refused and counted', async () => {
    await using a = await start({ name: 'first-chain', mining: false })
    await using b = await start({
      name: 'second-chain',
      mining: false,
      bootstrapPeers: a.network.addresses.map((address) => address.replace('/ip4/127.0.0.1/', '/dns4/localhost/')),
      consensus: { chainId: 7 },
    })
    await b.until(async () => (await b.metric('blockchain_peers_refused_total{reason="other-genesis"}')) === 1)
    expect((await a.status()).peers).toEqual([])
    expect(await b.notReadyFor()).toEqual(['peers'])
    expect(await a.notReadyFor()).toEqual([])
  })

  test('receive the addresses of other nodes from a full one', async () => {
    await using full = await start({ name: 'full', mining: false, settings: { maxPeers: 1 } })
    const bootstrapPeers = full.network.addresses
    await using member = await start({ name: 'member', mining: false, bootstrapPeers })
    await full.until(({ peers }) => peers.length === 1)
    await using newcomer = await start({ name: 'newcomer', mining: false, bootstrapPeers })
    // The full node is also a peer until it has refused the connection.
    await newcomer.until(({ peers }) => peers.some(({ address }) => member.network.addresses.includes(address)))
    expect(await full.metric('blockchain_peers_refused_total{reason="no-room"}')).toBeGreaterThanOrEqual(1)
  })

  test('reconnect after a restart with the same identity', async () => {
    await using member = await start({ name: 'stays', mining: false })
    const [address = ''] = member.network.addresses
    const settings = { bootstrapPeers: [address] }
    const away = await start({ name: 'away', mining: false, settings })
    await member.until(({ peers }) => peers.length === 1)
    const { addresses } = await away.status()
    await away[Symbol.asyncDispose]()
    await member.until(({ peers }) => peers.length === 0)
    await using restarted = await start({ name: 'away', mining: false, settings })
    await member.until(({ peers }) => peers.length === 1)
    expect((await restarted.status()).addresses[0]?.split('/p2p/')[1]).toBe(addresses[0]?.split('/p2p/')[1])
    expect(restarted.network.standalone).toBe(false)
  })
})
