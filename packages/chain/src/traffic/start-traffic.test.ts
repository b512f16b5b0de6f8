import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { healthPaths, healthReportSchema } from '@windlass/interfaces/health'
import { type TrafficConfig, trafficConfigSchema } from '@windlass/interfaces/traffic-config'
import { createLogger } from '@windlass/service/logger'
import { afterEach, expect, test } from 'vitest'
import { developmentAccount } from '../development-account.ts'
import { type AcceptedTransfer, createMockChain, type MockNode, startMockNode } from './fixtures/mock-node.ts'
import { startTraffic } from './start-traffic.ts'

const logger = createLogger({ name: 'test', level: 'error', stream: { write: () => {} } })
const accounts = 4
const addresses = Array.from({ length: accounts }, (_, index) => developmentAccount(index).address)

const resources: AsyncDisposable[] = []
afterEach(async () => {
  for (const resource of resources.splice(0).reverse()) await resource[Symbol.asyncDispose]()
})

/** Disposes of the resource after the test. */
function cleanUp<Resource extends AsyncDisposable>(resource: Resource): Resource {
  resources.push(resource)
  return resource
}

/** Starts a chain with two nodes. */
async function startChain() {
  const chain = createMockChain()
  const [first, second] = [cleanUp(await startMockNode({ chain })), cleanUp(await startMockNode({ chain }))]
  return { chain, first, second }
}

async function start(nodes: readonly MockNode[], config: Partial<TrafficConfig> = {}) {
  const urls = nodes.map(({ url }) => url)
  const parsed = trafficConfigSchema.parse({ name: 'traffic-0', dataDir: '', urls, accounts, transfersPerSecond: 200 })
  const options = { config: { ...parsed, ...config, metricsPort: 0 }, logger, signal: new AbortController().signal }
  const { url } = cleanUp(await startTraffic(options))
  return {
    async ready() {
      const reply = await fetch(url + healthPaths.ready)
      const { checks } = healthReportSchema.parse(await reply.json())
      return { status: reply.status, reasons: checks.map(({ reason }) => reason).join('. ') }
    },
    metrics: async () => (await fetch(`${url}/metrics`)).text(),
  }
}

function noncesOf(transfers: readonly AcceptedTransfer[], address: string): bigint[] {
  return transfers.filter(({ from }) => from === address).map(({ nonce }) => nonce)
}

function expectNoGap(nonces: readonly bigint[], first: bigint): void {
  expect(nonces).toEqual(nonces.map((_, index) => first + BigInt(index)))
}

test('each account uses one node and sends every nonce once and in order', async () => {
  const { chain, first, second } = await startChain()
  const traffic = await start([first, second])
  const transfers = await chain.next(100)
  for (const address of addresses) {
    expect(noncesOf(transfers, address).length).toBeGreaterThan(0)
    expectNoGap(noncesOf(transfers, address), 0n)
  }
  expect(transfers.every(({ from }) => addresses.some((address) => address === from))).toBe(true)
  expect(transfers.every((sent) => sent.maxFeePerGasWei === 2_000_000_000n + sent.priorityFeePerGasWei)).toBe(true)
  expect(await traffic.ready()).toMatchObject({ status: 200 })
  const metrics = await traffic.metrics()
  expect(metrics).toContain('traffic_nodes_available 2')
  for (const { port } of [first, second])
    expect(metrics).toMatch(new RegExp(`traffic_transfers_sent_total\\{node="127.0.0.1:${port}"\\} [1-9]`))
  // On a busy machine it skips transfers that are late.
  expect(metrics).not.toMatch(/traffic_transfer_failures_total\{reason="(?!behind)/)
})

test('a restart continues at the next nonces with other transfers', async () => {
  const { chain, first } = await startChain()
  const before = chain.next(20)
  await start([first], { seed: 5 })
  const sent = await before
  await resources.pop()?.[Symbol.asyncDispose]()
  const nonces = new Map(chain.nonces)
  first.height += 1

  await start([first], { seed: 5 })
  const after = await chain.next(20)
  for (const address of addresses) expectNoGap(noncesOf(after, address), nonces.get(address) ?? 0n)
  expect(after.map(({ valueWei }) => valueWei)).not.toEqual(sent.map(({ valueWei }) => valueWei))
})

test('closes the nonce gap after a reorg or a full pool dropped transfers', async () => {
  const { chain, first, second } = await startChain()
  const traffic = await start([first, second])
  await chain.next(100)
  const reset = addresses.map((address) => [address, (chain.nonces.get(address) ?? 0n) - 3n] as const)
  for (const [address, nonce] of reset) chain.nonces.set(address, nonce)
  const after = await chain.next(100)
  for (const [address, nonce] of reset) expectNoGap(noncesOf(after, address), nonce)
  expect(await traffic.metrics()).toContain('traffic_transfer_failures_total{reason="nonce"}')
})

test('recovers when another program uses nonces of the same account', async () => {
  const { chain, first } = await startChain()
  await start([first])
  await chain.next(20)
  for (const address of addresses) chain.nonces.set(address, (chain.nonces.get(address) ?? 0n) + 7n)
  await chain.next(50)
})

test('the accounts of an unavailable node use the others until it is back', async () => {
  const { chain, first, second } = await startChain()
  const traffic = await start([first, second])
  await chain.next(20)
  await first[Symbol.asyncDispose]()
  const senders = async () => new Set((await chain.next(100)).map(({ from }) => from))
  await expect.poll(senders).toEqual(new Set(addresses))
  const { status, reasons } = await traffic.ready()
  expect(status).toBe(200)
  expect(reasons).toContain(`1 of 2 nodes are used; ${first.url} does not answer: connect ECONNREFUSED`)

  const restarted = cleanUp(await startMockNode({ chain, port: first.port }))
  await expect.poll(async () => (await traffic.ready()).reasons).toContain('2 of 2')
  await expect.poll(() => restarted.requests).toBeGreaterThan(3)
})

test('without a node it is not ready and reports the reason; it starts once a node answers', async () => {
  const chain = createMockChain()
  const node = await startMockNode({ chain })
  await node[Symbol.asyncDispose]()
  const traffic = await start([node])
  await expect.poll(async () => (await traffic.ready()).reasons).toContain('ECONNREFUSED')
  expect(await traffic.ready()).toMatchObject({
    status: 503,
    reasons: expect.stringMatching(/^0 of 1 nodes are used.*no transfer was accepted yet$/),
  })
  cleanUp(await startMockNode({ chain, port: node.port }))
  await chain.next(5)
  expect(await traffic.ready()).toMatchObject({ status: 200 })
})

test('does not use a node that is far behind or has another chain ID', async () => {
  const { chain, first, second } = await startChain()
  const other = cleanUp(await startMockNode({ chain: createMockChain() }))
  first.lagBlocks = 3
  second.lagBlocks = 11
  other.chainId = 5
  const traffic = await start([first, second, other])
  await chain.next(100)
  const { reasons } = await traffic.ready()
  expect(reasons).toContain('1 of 3 nodes are used')
  expect(reasons).toContain(`${second.url} is 11 blocks behind`)
  expect(reasons).toContain(`${other.url} has chain ID 5, but the nodes before it have 1337`)
})

test('counts refused transfers by reason, and is not ready until one is accepted', async () => {
  const { first } = await startChain()
  first.refusal = 'insufficient funds for gas * price + value'
  const traffic = await start([first])
  await expect.poll(() => traffic.metrics()).toMatch(/traffic_transfer_failures_total\{reason="funds"\} [1-9]/)
  const { status, reasons } = await traffic.ready()
  expect(status).toBe(503)
  expect(reasons).toContain('no transfer was accepted yet; ')
  expect(reasons).toContain('refused one: insufficient funds for gas')
})

test('runs as a process that is configured with environment variables and stops on SIGTERM', async () => {
  const { chain, first } = await startChain()
  const unused = await startMockNode({ chain })
  await unused[Symbol.asyncDispose]()
  const child = spawn(process.execPath, [new URL('./main.ts', import.meta.url).pathname], {
    env: {
      NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
      WINDLASS_NAME: 'traffic-0',
      WINDLASS_DATA_DIR: '.',
      WINDLASS_URLS: JSON.stringify([first.url]),
      WINDLASS_METRICS_PORT: String(unused.port),
      WINDLASS_TRANSFERS_PER_SECOND: '500',
    },
    stdio: 'ignore',
  })
  try {
    await chain.next(100)
    child.kill('SIGTERM')
    expect(await once(child, 'exit')).toEqual([0, null])
  } finally {
    child.kill('SIGKILL')
  }
})
