import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import fc from 'fast-check'
import { toEventSelector } from 'viem'
import { expect, test } from 'vitest'
import { FakeNode } from '../../packages/detect/testing/fake-node.ts'
import { shop } from '../../packages/detect/testing/small-chain.ts'
import { temporaryDirectory } from '../../packages/detect/testing/temporary-directory.ts'
import { streamStatusPath, streamStatusSchema } from '../../packages/interfaces/src/stream-status.ts'
import { freePort } from '../../packages/interfaces/testing/free-ports.ts'
import { testSeed } from '../../packages/interfaces/testing/generated-inputs.ts'
import { Program } from '../../packages/interfaces/testing/program.ts'
import { SmallDisk } from '../support/harness/small-disk.ts'

const entry = join(import.meta.dirname, '../../packages/detect/src/main.ts')

const anyRound = fc.record({
  disk: fc.constantFrom('full', 'full', 'nearly full', 'without inodes', 'free'),
  /** When the disk changes: before the block, once the detector asks for it, or when the webhook is called. */
  moment: fc.constantFrom('before', 'reading', 'delivering'),
  /** Whether the webhook refuses the alert, until the detector has been killed if it is. */
  isRefused: fc.boolean(),
  isKilled: fc.boolean(),
})
const hardest = { disk: 'full', moment: 'before', isRefused: true, isKilled: true } as const
const rounds = [...fc.sample(anyRound, { numRuns: 8, seed: testSeed() }), hardest]
const monitors = rounds.map((_, round) => ({ name: `round-${round}`, address: shop, event: `Round${round}()` }))

test('a detector whose disk fills at any moment of an alert delivers it, names the disk, and loses nothing in a crash', async (context) => {
  using disk = new SmallDisk(context, 64)
  await using directory = await temporaryDirectory()
  await using node = await FakeNode.start()
  const hook = { isRefusing: false, onCall: (_monitor: string) => {} }
  const called = new Map<string, Set<unknown>>()
  const delivered = new Set<string>()
  await using receiver = createServer(async (request, response) => {
    const { data } = (await json(request).catch(() => ({}))) as { data?: { monitors?: string[] } }
    for (const monitor of data?.monitors ?? []) {
      hook.onCall(monitor)
      called.set(monitor, (called.get(monitor) ?? new Set()).add(request.headers['webhook-id']))
      if (!hook.isRefusing) delivered.add(monitor)
    }
    response.writeHead(hook.isRefusing ? 503 : 200, { connection: 'close' }).end()
  }).listen(0, '127.0.0.1')
  await once(receiver, 'listening')
  const secretFile = join(directory.path, 'secret')
  writeFileSync(secretFile, 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw')
  const apiPort = await freePort()
  const config = {
    name: 'detector',
    dataDir: join(disk.path, 'data'),
    apiPort,
    monitors,
    sources: [
      { kind: 'blocks', path: 'mainnet-sample' },
      { kind: 'node', urls: [node.url], pollIntervalMs: 50 },
    ],
    webhooks: [{ url: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`, secretFile, withdrawals: true }],
  }
  await using detector = new Program({ entry, directory: directory.path, config })
  const get = (path: string) => fetch(`http://127.0.0.1:${apiPort}${path}`)
  const status = async () => streamStatusSchema.parse(await (await get(streamStatusPath)).json())
  const start = async () => {
    await detector.start()
    await expect.poll(async () => (await get('/health/ready')).status).toBe(200)
  }
  const cursor = join(config.dataDir, 'cursors', 'node.json')
  await start()
  await expect.poll(() => existsSync(cursor)).toBe(true)

  for (const [round, { disk: state, moment, isRefused, isKilled }] of rounds.entries()) {
    const name = `round-${round}`
    const changeDisk = () => {
      disk.free()
      if (state === 'without inodes') disk.fillInodes()
      else if (state !== 'free') disk.fill(state === 'full' ? 0 : 8_192)
    }
    hook.isRefusing = isRefused
    hook.onCall = (monitor) => moment === 'delivering' && monitor === name && !called.has(name) && changeDisk()
    if (moment === 'before') changeDisk()
    node.logsAt.set(node.height + 1, [
      { address: shop, topics: [toEventSelector(`event Round${round}()`)], data: '0x' },
    ])
    node.mine(1)
    if (moment === 'reading') {
      await expect.poll(() => node.calls, { interval: 1 }).toContain(`eth_getBlockReceipts ${node.chain.at(-1)?.hash}`)
      changeDisk()
    }
    await expect.poll(() => called.has(name)).toBe(true)
    if (isKilled) await detector.kill()
    hook.isRefusing = false
    if (isKilled) await start()
    await expect.poll(() => delivered.has(name)).toBe(true)
  }

  // The repeats after a crash have kept their IDs.
  expect([...called.values()].map(({ size }) => size)).toEqual(rounds.map(() => 1))
  const aboutDisk = async () => (await status()).problems?.filter((text) => text.includes('disk'))
  disk.fill()
  node.mine(1)
  await expect.poll(aboutDisk).toEqual([expect.stringContaining("the detector's disk is full")])
  const sources = async () => (await status()).sources.map(({ phase, blind }) => blind?.reason ?? phase)
  await expect.poll(sources).toEqual(['done', 'reading'])
  disk.free()
  await expect.poll(aboutDisk).toEqual([])
  await expect.poll(() => JSON.parse(readFileSync(cursor, 'utf8')).blocks.at(-1).height).toBe(node.height)
})
