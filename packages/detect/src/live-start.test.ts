import { once } from 'node:events'
import { mkdir, rmdir, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import * as AbiEvent from 'ox/AbiEvent'
import { expect, test } from 'vitest'
import { FakeNode } from '../testing/fake-node.ts'
import { runDetector, type TestedDetector } from '../testing/running-detector.ts'
import { shop, wallet, word } from '../testing/small-chain.ts'
import { temporaryDirectory } from '../testing/temporary-directory.ts'

const monitors = [{ name: 'shop', address: shop, event: 'Closed()' }]
const patiently = { timeout: 60_000 }
const sourceAt = (url: string) => ({ kind: 'node' as const, urls: [url], pollIntervalMs: 50 })

async function expectAlertOnNextBlock(node: FakeNode, detector: TestedDetector): Promise<void> {
  await expect.poll(async () => (await detector.status()).sources.at(-1)?.phase, patiently).toBe('reading')
  node.logs = [{ address: shop, topics: [AbiEvent.getSelector('event Closed()')], data: '0x' }]
  node.mine(1)
  await expect
    .poll(async () => (await detector.anomalies()).anomalies.some((one) => one.monitors), patiently)
    .toBe(true)
}

test('a monitor raises an alert while a long file is still being read', async () => {
  await using directory = await temporaryDirectory()
  await using node = await FakeNode.start()
  const path = join(directory.path, 'ledger.csv')
  const rows = Array.from(
    { length: 20_000 },
    (_, row) => `0x${word(`0x${row}`)},${1_600_000_000 + 60 * row},${wallet},${shop},USDC,5`,
  )
  await writeFile(path, ['hash,time,from,to,asset,token_value', ...rows].join('\n'))
  const sources = [{ kind: 'blocks' as const, path }, sourceAt(node.url)]
  await using detector = await runDetector({ dataDir: directory.path, settings: { sources, monitors } })
  await expectAlertOnNextBlock(node, detector)
  expect((await detector.status()).sources[0]?.transactionsScored).toBeLessThan(rows.length)
})

test('a monitor raises an alert while the first model waits for transactions of the same node', async () => {
  await using directory = await temporaryDirectory()
  await using node = await FakeNode.start()
  const settings = { sources: [sourceAt(node.url)], monitors, training: { minTransactions: 20 } }
  await using detector = await runDetector({ dataDir: directory.path, settings })
  await expectAlertOnNextBlock(node, detector)
  expect((await detector.status()).model).toBeNull()
  node.mine(24)
  await expect
    .poll(() => detector.status(), patiently)
    .toMatchObject({ model: { transactions: 20 }, transactionsScored: 25 })
})

test('a detector that has not begun to read its node says that it is blind', async () => {
  await using directory = await temporaryDirectory()
  await using silent = createServer().listen(0, '127.0.0.1')
  await once(silent, 'listening')
  const sources = [sourceAt(`http://127.0.0.1:${(silent.address() as AddressInfo).port}`)]
  let nowMs = 1_700_000_000_000
  await using detector = await runDetector({
    dataDir: directory.path,
    settings: { sources, monitors },
    now: () => nowMs,
  })
  expect(await detector.text('/api/metrics')).toContain('detector_blind{source="node"} 0')
  nowMs += 6_000
  expect(await detector.text('/api/metrics')).toContain('detector_blind{source="node"} 1')
  expect((await detector.status()).conditions).toMatchObject([{ kind: 'source-blind', subject: 'node' }])
  silent.closeAllConnections()
})

test.each([
  [undefined, 1],
  [false, 0],
])('with callTraces %s, a node without traces is read on, and reported %d times', async (callTraces, reports) => {
  await using directory = await temporaryDirectory()
  await using node = await FakeNode.start()
  const withCalls = [...monitors, { name: 'calls', address: shop, function: 'pause()' }]
  const settings = { sources: [sourceAt(node.url)], monitors: withCalls, callTraces, training: { minTransactions: 2 } }
  await using detector = await runDetector({ dataDir: directory.path, settings })
  await expectAlertOnNextBlock(node, detector)
  node.mine(5)
  await expect.poll(async () => (await detector.status()).transactionsScored, patiently).toBe(6)
  const remedy = 'set `callTraces: false`'
  expect(detector.logged.filter((line) => line.includes(remedy))).toHaveLength(reports)
  expect((await detector.status()).monitors?.filter(({ warning }) => warning?.includes(remedy))).toHaveLength(reports)
})

test('a detector skips a row with too many cells, reads on, and names its line', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'ledger.csv')
  const rows = ['5', '400,000.50', '7'].map(
    (amount, row) => `0x${word(`0x${row}`)},${1_600_000_000 + 60 * row},${wallet},${shop},USDC,${amount}`,
  )
  await writeFile(path, ['hash,time,from,to,asset,token_value', ...rows].join('\n'))
  const settings = { sources: [{ kind: 'blocks' as const, path }], training: { minTransactions: 2 } }
  await using detector = await runDetector({ dataDir: directory.path, settings })
  await detector.finished
  const { transactionsScored, sources } = await detector.status()
  expect(transactionsScored).toBe(2)
  expect(sources[0]?.damage).toBe(
    `damaged rows were skipped; the first is ${path}, line 3, which has 7 cells, but the header has 6`,
  )
})

test('a detector is ready only once the history of its node is restored', async () => {
  await using directory = await temporaryDirectory()
  await using node = await FakeNode.start()
  // The snapshot cannot be read while a directory has its name.
  const obstacle = join(directory.path, 'history', 'node.snapshot')
  await mkdir(obstacle, { recursive: true })
  const sources = [{ kind: 'blocks' as const, path: 'mainnet-sample' }, sourceAt(node.url)]
  await using detector = await runDetector({ dataDir: directory.path, settings: { sources } })
  await expect.poll(async () => (await detector.status()).model, patiently).not.toBeNull()
  expect((await detector.get('/health/ready')).status).toBe(503)
  await rmdir(obstacle)
  await expect.poll(async () => (await detector.get('/health/ready')).status, patiently).toBe(200)
})

test('a later training leaves the sample out, and keeps the model while too few transactions remain', async () => {
  await using directory = await temporaryDirectory()
  await using node = await FakeNode.start({ transactions: 20 })
  const sources = [{ kind: 'blocks' as const, path: 'mainnet-sample' }, sourceAt(node.url)]
  const settings = { sources, training: { minTransactions: 50 } }
  await using detector = await runDetector({ dataDir: directory.path, settings })
  const states = async () => (await detector.status()).sources.map((one) => one.phase)
  await expect.poll(states, patiently).toEqual(['done', 'reading'])
  const trainAfter = async (blocks: number) => {
    node.mine(blocks)
    await expect.poll(async () => (await detector.status()).sources[1]?.transactionsScored).toBe(20 * node.height)
    await detector.send('POST', '/api/v1/models', {})
  }
  await trainAfter(1)
  await expect.poll(() => detector.text('/api/v1/models'), patiently).toContain('20 transactions have been read')
  expect(await detector.models()).toMatchObject([{ id: 'model-000001', active: true }])
  await trainAfter(2)
  await expect.poll(() => detector.models(), patiently).toMatchObject([{ active: true }, { transactions: 60 }])
})
