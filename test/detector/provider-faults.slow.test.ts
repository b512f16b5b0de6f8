import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { encodeErrorResult, encodeFunctionData, type Hex, parseAbi, toHex } from 'viem'
import { describe, expect, test, vi } from 'vitest'
import { hasGeth, needsGeth, startGeth } from '../../packages/chain/testing/geth.ts'
import { seededRandom } from '../../packages/detect/src/models/random.ts'
import { scan } from '../../packages/detect/src/scan/scan.ts'
import { runDetector, type Settings } from '../../packages/detect/testing/running-detector.ts'
import { temporaryDirectory } from '../../packages/detect/testing/temporary-directory.ts'
import { testSeed } from '../../packages/interfaces/testing/generated-inputs.ts'
import { type Fault, FaultyProvider } from '../support/chains/faulty-provider.ts'
import { mineTransaction, type Receipt } from '../support/chains/mine-transaction.ts'

const seed = testSeed()
const [Token, VaultProxy, Vault] = ['Token', 'Proxy', 'Vault'].map((name) =>
  JSON.parse(readFileSync(new URL(`../support/fixtures/vault/${name}.json`, import.meta.url), 'utf8')),
)
const held = 10n ** 20n
const taken = (held * 95n) / 100n

interface Message {
  readonly id: unknown
  readonly withdraws?: string
  readonly data: { readonly hash: string; readonly severity: string; readonly monitors?: readonly string[] }
}

/** Starts go-ethereum with a token, two providers in front of it, and a receiver of alerts. */
async function setUp(running: AsyncDisposableStack) {
  const { path } = running.use(await temporaryDirectory())
  // Without this flag, a timer resubmits the transactions that a rewind has removed.
  const geth = running.use(await startGeth(join(path, 'geth'), ['--txpool.nolocals']))
  const [from] = (await geth.call('eth_accounts')).result as [Hex]
  const send = (transaction: object) => mineTransaction(geth, from, transaction)
  const create = async (data: string) => (await send({ data })).contractAddress
  const call = (to: string, { abi }: typeof Token, functionName: string, ...args: unknown[]) =>
    send({ to, data: encodeFunctionData({ abi, functionName, args }) })
  const [token, implementation] = [await create(Token.bytecode.object), await create(Vault.bytecode.object)]
  const providers = [running.use(await FaultyProvider.start(geth)), running.use(await FaultyProvider.start(geth))]
  const messages: Message[] = []
  const receiver = createServer(async (request, response) => {
    const message = { ...((await json(request)) as Message), id: request.headers['webhook-id'] }
    // Delivery is at least once: a slow response or a restart may repeat a message, with the same ID.
    if (!messages.some(({ id }) => id === message.id)) messages.push(message)
    response.setHeader('connection', 'close').end()
  })
  await once(running.use(receiver).listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`
  const secretFile = join(path, 'hook.key')
  writeFileSync(secretFile, 'only for this test')
  return {
    geth,
    token,
    providers,
    messages,
    create,
    mine: () => send({ to: from }),
    disturb(fault: Fault | undefined) {
      for (const provider of providers) provider.fault = fault
    },
    async createVault() {
      const vault = await create(VaultProxy.bytecode.object)
      await call(vault, VaultProxy, 'upgradeTo', implementation)
      await call(token, Token, 'mint', vault, held)
      await send({ to: vault, value: toHex(held) })
      return vault
    },
    drain: (vault: string, isInCoins = false) =>
      isInCoins ? call(vault, Vault, 'sweepCoins', taken) : call(vault, Vault, 'sweep', token, taken),
    /** Returns the alerts of a monitor that were delivered and not withdrawn. */
    alertsOf: (monitor: string) =>
      messages
        .filter(({ id, withdraws }) => withdraws === undefined && !messages.some((other) => other.withdraws === id))
        .flatMap(({ data }) => (data.monitors?.includes(monitor) ? data : [])),
    async startDetector(monitors: Settings['monitors']) {
      const sources: Settings['sources'] = [
        { kind: 'blocks', path: 'mainnet-sample' },
        { kind: 'node', urls: providers.map((provider) => provider.url), pollIntervalMs: 50 },
      ]
      const webhooks = [{ url, secretFile, withdrawals: true }]
      const settings = { sources, monitors, webhooks, forest: { trees: 5 }, accounts: 4_096 }
      const detector = await runDetector({ dataDir: join(path, 'detector'), settings })
      const source = async () => (await detector.status()).sources.at(-1)
      const reaches = ({ blockNumber }: Receipt) =>
        expect.poll(async () => (await source())?.height ?? -1).toBeGreaterThanOrEqual(Number(blockNumber))
      return { ...detector, source, reaches }
    },
  }
}

const isState = /^eth_(call|getBalance)$/
const isLogs = /Receipt|Logs/
const unknownMethod = { error: { code: -32601, message: 'method not found' } }

/** Disturbs some methods, a number of times. */
function failing(methods: RegExp, times: number, fault: Fault): Fault {
  let left = times
  return (call, result) => (methods.test(call.method) && left-- > 0 ? fault(call, result) : undefined)
}

const emptyLogs: Fault = ({ method }, result) => ({
  result: method === 'eth_getLogs' ? [] : JSON.parse(JSON.stringify(result, (key, one) => (key === 'logs' ? [] : one))),
})

const withoutTopics: Fault = (_, result) => ({
  result: JSON.parse(JSON.stringify(result, (key, one) => (key === 'topics' ? [] : one))),
})

const faults: Readonly<Record<string, (times: number) => Fault | undefined>> = {
  reset: (times) => failing(isState, 15 * times, () => 'reset'),
  limit: (times) => failing(isState, times, () => 'limit'),
  'empty logs': (times) => failing(isLogs, 2 * times, emptyLogs),
  'a wrong log': (times) => failing(isLogs, times, withoutTopics),
  'no method for a moment': (times) => failing(/Receipt|Logs|call|Balance/, 3 * times, () => unknownMethod),
  'no receipts of blocks': () => failing(/BlockReceipts/, Infinity, () => unknownMethod),
  'no receipts at all': () => failing(/Receipt/, Infinity, () => unknownMethod),
  pruned: () =>
    failing(isState, Infinity, ({ params }) =>
      params[1] === 'latest' ? undefined : { error: { code: -32000, message: 'historical state is not available' } },
    ),
  frozen: () => undefined,
  reorganised: () => undefined,
}

/** Returns the code that creates a contract which reverts every call with a reason. */
function reverting(reason: string): string {
  const data = encodeErrorResult({ abi: parseAbi(['error Error(string)']), args: [reason] }).slice(2)
  // Copies the bytes after its own twelve to memory, and ends with RETURN (f3) or REVERT (fd).
  const ending = (opcode: string, bytes: string) => {
    const size = (bytes.length / 2).toString(16)
    return `60${size}600c60003960${size}6000${opcode}${bytes}`
  }
  return `0x${ending('f3', ending('fd', data))}`
}

describe.runIf(hasGeth)(`monitors behind a faulty provider${needsGeth}`, () => {
  test(`every drain raises exactly one alert, or its block is reported as unread (SEED=${seed})`, async () => {
    await using running = new AsyncDisposableStack()
    const chain = await setUp(running)
    const random = seededRandom({ seed, stream: 0 })
    const vaults = []
    for (const name of Object.keys(faults)) vaults.push({ name, address: await chain.createVault(), turn: random() })
    const oracle = {
      name: 'oracle',
      address: await chain.create(reverting('stale rate')),
      view: 'rate() returns (uint)',
    }
    const monitors = [oracle, ...vaults.map(({ name, address }) => ({ name, address }))]
    let detector = await chain.startDetector(monitors)
    running.defer(async () => await detector[Symbol.asyncDispose]())
    const restart = async () => {
      await detector[Symbol.asyncDispose]()
      detector = await chain.startDetector(monitors)
    }
    const drains = new Map<string, Receipt>()
    for (const { name, address } of vaults.toSorted((one, other) => one.turn - other.turn)) {
      const before = await chain.mine()
      await detector.reaches(before)
      chain.disturb(faults[name]?.(1 + Math.floor(3 * random())))
      if (name === 'frozen') {
        for (const provider of chain.providers) provider.requests.length = 0
        const polled = () => chain.providers.find(({ requests }) => requests.flat().includes('eth_getBlockByNumber'))
        const current = await vi.waitUntil(polled, { timeout: 120_000 })
        current.fault = failing(/blockNumber/, Infinity, () => ({ result: before.blockNumber }))
      }
      const isInCoins = random() < 0.4
      let drain = await chain.drain(address, isInCoins)
      if (random() < 0.3) await restart()
      if (name === 'reorganised') {
        await expect.poll(() => chain.alertsOf(name)).toHaveLength(1)
        await restart()
        await chain.geth.call('debug_setHead', before.blockNumber)
        await chain.mine()
        await expect.poll(() => chain.alertsOf(name)).toEqual([])
        drain = await chain.drain(address, isInCoins)
      }
      drains.set(name, drain)
      await detector.reaches(drain)
      chain.disturb(undefined)
    }
    await detector.reaches(await chain.mine())
    expect((await detector.status()).problems).toContainEqual(expect.stringMatching(/^monitor oracle: .* reverts/))

    const pruned = Number(drains.get('pruned')?.blockNumber)
    expect((await detector.source())?.unreadBlocks).toMatchObject([{ from: pruned, to: pruned }])
    drains.delete('pruned')
    for (const [name, { transactionHash: hash }] of drains)
      await expect.poll(() => chain.alertsOf(name), { message: name }).toMatchObject([{ hash, severity: 'critical' }])
    expect(chain.alertsOf('pruned').length).toBeLessThanOrEqual(1)

    const hashes = [...drains.values()].map(({ transactionHash }) => transactionHash)
    const scanned = scan({
      input: { kind: 'transactions', hashes },
      node: { urls: chain.providers.map(({ url }) => url) },
      settings: { monitors, forest: { trees: 5 }, accounts: 4_096 },
      signal: new AbortController().signal,
    })
    expect(await Array.fromAsync(scanned)).toMatchObject(hashes.map((hash) => ({ hash, severity: 'critical' })))
  })

  test('without any balance, the monitors count as blind, and a loss is a high alert', async () => {
    await using running = new AsyncDisposableStack()
    const chain = await setUp(running)
    const address = await chain.createVault()
    await using detector = await chain.startDetector([{ name: 'vault', address }])
    await detector.reaches(await chain.mine())
    chain.disturb(failing(isState, Infinity, () => 'reset'))
    const height = Number((await chain.drain(address)).blockNumber)
    await expect.poll(detector.source).toMatchObject({ blind: { fromHeight: height } })
    expect(await detector.text('/api/metrics')).toContain('detector_blind{source="node"} 1')
    await expect.poll(() => chain.alertsOf('vault'), { timeout: 300_000 }).toMatchObject([{ severity: 'high' }])
    chain.disturb(undefined)
    await detector.reaches(await chain.mine())
    expect(await detector.source()).not.toHaveProperty('blind')
    expect((await detector.status()).problems).toEqual([expect.stringContaining(`block ${height} could not be read`)])
    expect(await detector.text('/api/metrics')).toContain('detector_unread_blocks_total{source="node"} 1')
  })

  test('an answer that contradicts the block hides no loss of a known token', async () => {
    await using running = new AsyncDisposableStack()
    const chain = await setUp(running)
    const wrongAnswers = {
      nothing: failing(/eth_call/, Infinity, () => ({ result: '0x' })),
      later: failing(/eth_call/, Infinity, () => ({ result: toHex(held - taken, { size: 32 }) })),
      hollow: failing(/getBlockByNumber/, 4, (_, block) => ({ result: block && { ...block, transactions: [] } })),
    }
    const vaults = []
    for (const [name, fault] of Object.entries(wrongAnswers))
      vaults.push({ name, fault, address: await chain.createVault() })
    await using detector = await chain.startDetector(
      vaults.map(({ name, address }) => ({ name, address, tokens: [chain.token] })),
    )
    for (const { name, fault, address } of vaults) {
      await detector.reaches(await chain.mine())
      chain.disturb(fault)
      const { transactionHash: hash } = await chain.drain(address)
      await expect.poll(() => chain.alertsOf(name), { message: name }).toMatchObject([{ hash }])
      chain.disturb(undefined)
    }
  })

  test('the balances of 100 monitors take one request, which is split if the provider refuses it', async () => {
    await using running = new AsyncDisposableStack()
    const chain = await setUp(running)
    const address = await chain.createVault()
    const others = Array.from({ length: 99 }, (_, at) => ({ name: `${at}`, address: toHex(1e9 + at, { size: 20 }) }))
    await using detector = await chain.startDetector([...others, { name: 'vault', address }])
    await detector.reaches(await chain.mine())
    for (const provider of chain.providers) provider.requests.length = 0
    await detector.reaches(await chain.mine())
    const requests = chain.providers.flatMap((provider) => provider.requests)
    expect(requests.filter((methods) => methods.includes('eth_getBalance'))).toHaveLength(1)
    for (const provider of chain.providers) provider.maxCalls = 10
    await chain.drain(address, true)
    await expect.poll(() => chain.alertsOf('vault')).toMatchObject([{ severity: 'critical' }])
  })
})
