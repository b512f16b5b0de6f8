import { once } from 'node:events'
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { seededRandom } from '../../packages/detect/src/models/random.ts'
import { type ScanAlert, scan } from '../../packages/detect/src/scan/scan.ts'
import { hashOf, rpcBlock } from '../../packages/detect/testing/rpc-blocks.ts'
import { runDetector, type Settings } from '../../packages/detect/testing/running-detector.ts'
import { shop } from '../../packages/detect/testing/small-chain.ts'
import { temporaryDirectory } from '../../packages/detect/testing/temporary-directory.ts'
import { VaultChain, withdrawn } from '../../packages/detect/testing/vault-chain.ts'
import { testSeed } from '../../packages/interfaces/testing/generated-inputs.ts'
import { type Fault, FaultyProvider } from '../support/chains/faulty-provider.ts'

const seed = testSeed()
const blocksOfDay = 345_600
const addressOf = (name: string) => hashOf(name).slice(0, 42)
const vaults = ['early', 'in the gap', 'at the head'].map((name) => ({ name, address: addressOf(name) }))
const config = {
  monitors: [{ name: 'payouts', address: shop, event: withdrawn }, ...vaults],
  forest: { trees: 2 },
  accounts: 1_024,
}

/** The provider has no block 0, has the blooms of Avalanche, and searches only narrow ranges. */
const lastingFaults: Fault = ({ method, params: [first] }, result) => {
  if (method === 'eth_getLogs' && Object(first).toBlock - Object(first).fromBlock > 6_000)
    return { error: { code: -32005, message: 'query returned more than 10000 results' } }
  if (method !== 'eth_getBlockByNumber') return undefined
  if (first === '0x0') return { error: { code: 4444, message: 'pruned history unavailable' } }
  return { result: result && { ...result, settledHeight: '0x1', logsBloom: `0x7${'f'.repeat(511)}` } }
}

/** Starts a detector behind such a provider, which also has only the latest state, and two webhooks. */
async function setUp(running: AsyncDisposableStack, monitors: Settings['monitors'] = config.monitors) {
  const { path } = running.use(await temporaryDirectory())
  const chain = new VaultChain()
  chain.isLatestOnly = true
  const provider = running.use(await FaultyProvider.start(chain))
  provider.fault = lastingFaults
  const deliveries: { route: unknown; id: unknown; data: ScanAlert }[] = []
  const receiver = createServer(async (request, response) => {
    deliveries.push({ ...Object(await json(request)), route: request.url, id: request.headers['webhook-id'] })
    response.setHeader('connection', 'close').end()
  })
  await once(running.use(receiver).listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`
  const secretFile = join(path, 'hook.key')
  writeFileSync(secretFile, 'only for this test')
  const training = join(path, 'training.json')
  writeFileSync(training, JSON.stringify(rpcBlock({ height: 1, parentHash: hashOf('parent'), transactions: 8 })))
  const settings: Settings = {
    ...config,
    monitors,
    training: { minTransactions: 8, everyHours: 0 },
    sources: [
      { kind: 'blocks', path: training },
      { kind: 'node', urls: [provider.url], pollIntervalMs: 50 },
    ],
    webhooks: [
      { url: `${url}/all`, secretFile, withdrawals: true, only: [{ monitors: 'all' }] },
      { url: `${url}/early`, secretFile, only: [{ monitors: ['early'] }] },
    ],
  }
  const dataDir = join(path, 'detector')
  const clock = { aheadMs: 0 }
  const start = () => runDetector({ dataDir, settings, now: () => chain.nowMs() + clock.aheadMs })
  let detector = await start()
  running.defer(async () => await detector[Symbol.asyncDispose]())
  const source = async () => (await detector.status()).sources.at(-1)
  const reachesHead = () => expect.poll(async () => (await source())?.height).toBe(chain.head)
  await reachesHead()
  return {
    chain,
    provider,
    dataDir,
    clock,
    deliveries,
    source,
    reachesHead,
    detector: () => detector,
    /** Returns the alerts as a receiver has them that ignores an ID which it knows. */
    received: (route = '/all') => [
      ...new Map(deliveries.filter((one) => one.route === route).map(({ id, data }) => [id, data])).values(),
    ],
    async restart(meanwhile = () => {}) {
      await detector[Symbol.asyncDispose]()
      meanwhile()
      detector = await start()
    },
  }
}

const matchesIn = (alerts: readonly ScanAlert[]) =>
  alerts.flatMap(({ hash, summary }) => summary?.hashes ?? hash).sort()
const wordsOf = (alerts: readonly ScanAlert[]) =>
  alerts.map(({ hash, severity, explanation }) => `${hash} ${severity} ${explanation}`).sort()

test(`every match is delivered under one ID, alone or in a summary, and a scan agrees (SEED=${seed})`, async () => {
  await using running = new AsyncDisposableStack()
  const { chain, provider, dataDir, clock, deliveries, source, received, restart, reachesHead } = await setUp(running)
  const random = seededRandom({ seed, stream: 0 })
  const below = (limit: number) => Math.floor(limit * random())
  const matches: string[] = []
  const drain = (name: string) => matches.push(chain.pay(addressOf(name), addressOf('thief'), 0.95))
  const burst = () => {
    const users = 1 + below(30)
    for (let left = 22 + below(10); left > 0; left--) matches.push(chain.withdraw(shop, addressOf(`${below(users)}`)))
  }
  const allArrive = () => expect.poll(() => matchesIn(received())).toEqual(matches.toSorted())

  burst()
  await reachesHead()
  await restart(() => cpSync(dataDir, `${dataDir}-committed`, { recursive: true }))
  drain('early')
  burst()
  await reachesHead()
  // No further block comes, so the clock must end the period.
  clock.aheadMs = 700_000
  await allArrive()
  const { signal } = new AbortController()
  const scanned = await Array.fromAsync(
    scan({ input: { kind: 'range', from: 100 }, node: { urls: [provider.url] }, settings: config, signal }),
  )
  expect(wordsOf(scanned.filter(({ monitors }) => monitors))).toEqual(wordsOf(received()))

  // A crash loses all that happened after the last commit.
  await restart(() => {
    clock.aheadMs = 0
    rmSync(dataDir, { recursive: true })
    cpSync(`${dataDir}-committed`, dataDir, { recursive: true })
  })
  await reachesHead()
  await expect.poll(() => deliveries.filter(({ route }) => route === '/early')).toHaveLength(2)

  await restart(() => {
    const early = 3_000 + below(blocksOfDay / 2)
    chain.head += early
    burst()
    drain('in the gap')
    chain.head += blocksOfDay - early
    drain('at the head')
  })
  await expect.poll(() => matchesIn(received())).toContain(matches.at(-1))
  await restart()
  chain.head++
  await reachesHead()
  await expect.poll(source).not.toHaveProperty('gaps')
  await allArrive()
  expect(received('/early')).toMatchObject([{ monitors: ['early'] }])
  expect(await source()).toMatchObject({
    blockAgeSeconds: 0,
    unreadBlocks: [{ reason: expect.stringContaining('show no coins') }],
  })
})

test('a monitor shows what it sees, and its test alert reaches the webhooks that have chosen it', async () => {
  await using running = new AsyncDisposableStack()
  const { chain, detector, received, restart } = await setUp(running)
  const hash = chain.withdraw(shop, addressOf('user'))
  const payouts = async () => (await detector().status()).monitors?.[0]
  await expect
    .poll(payouts)
    .toMatchObject({ chainId: 8453, hasCode: true, balances: ['0 ETH'], matches: 1, lastMatch: hash })
  expect(await detector().text('/api/metrics')).toContain('detector_block_age_seconds{source="node"} 0')

  const { body } = await detector().send('POST', '/api/v1/alerts/test', { monitor: 'payouts' })
  expect(Object(body).receivers).toEqual([
    { receiver: expect.any(String) },
    { receiver: expect.any(String), isLeftOut: true },
  ])
  expect(received().filter(({ isTest }) => isTest)).toMatchObject([{ monitors: ['payouts'], severity: 'high' }])
  expect(await detector().send('POST', '/api/v1/alerts/test', { monitor: 'typo' })).toMatchObject({ status: 400 })

  await restart(() => {
    chain.codes.set(shop, '0x')
    chain.head += 2_000
  })
  await expect
    .poll(async () => (await detector().status()).problems)
    .toContainEqual(expect.stringMatching(/^monitor payouts cannot match: .* no code/))
})

test('a recovered balance reaches the webhooks that have asked for the ends of alerts', async () => {
  await using running = new AsyncDisposableStack()
  const { chain, deliveries } = await setUp(running, [{ name: 'early', address: shop, balance: { below: 5 } }])
  await expect.poll(() => deliveries).toHaveLength(2)
  chain.fault = ({ method }) => (method === 'eth_getBalance' ? { result: '0x9' } : undefined)
  chain.mine({ to: shop })
  const recovery = { condition: deliveries[0]?.data.conditions?.[0], severity: 'high' }
  await expect
    .poll(() => deliveries.slice(2))
    .toMatchObject([{ route: '/all', type: 'alert.recovered', data: { recovery } }])
})
