import { join } from 'node:path'
import { bytesToHex } from '@ethereumjs/util'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { testSeed } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { test } from 'vitest'
import { z } from 'zod'
import { simulateNetwork } from '../testing/simulated-transport.ts'
import { startTestNode, type TestNode, temporaryDirectory } from '../testing/start-test-node.ts'
import { openTestLedger, transfer } from '../testing/test-ledger.ts'
import { joinNetwork } from './network/network.ts'
import { identityOfKey } from './network/node-key.ts'

/* Complete nodes run in real time, on a network that loses every message across a partition. The seed decides the faults. */

const indexes = [0, 1, 2, 3, 4]
/** The other nodes only serve clients. */
const miners = 3
const consensus = { blockTimeSeconds: 3, initialDifficultyHexDigits: 2.5, minimumDifficultyHexDigits: 2.5 }
const maxHashesPerSecond = Math.round(16 ** 2.5 / consensus.blockTimeSeconds / miners)
const maxBlocks = 10

const nodeIndex = fc.constantFrom(...indexes)
const faults = fc.array(
  fc.record({
    sides: fc.array(fc.nat(2), { minLength: indexes.length, maxLength: indexes.length }),
    receivers: fc.shuffledSubarray([...indexes, ...indexes], { minLength: 2 * indexes.length }),
    restarted: nodeIndex,
  }),
  { minLength: 4, maxLength: 4 },
)
const blockSchema = z.object({ transactions: z.array(z.string()) })

async function startNodes(directory: string) {
  const keys = await Promise.all(indexes.map((index) => identityOfKey(`${index + 1}`.repeat(64))))
  const ids = keys.map((key) => peerIdFromPrivateKey(key).toString())
  const network = simulateNetwork({ latencyMs: () => 20 })
  let reorganisations = 0
  const start = (index: number) =>
    startTestNode({
      name: `node-${index}`,
      dataDir: join(directory, `${index}`),
      bootstrapPeers: ids.map(network.addressOf),
      consensus,
      settings: { mining: { enabled: index < miners, maxHashesPerSecond } },
      connect(options) {
        options.ledger.onHead(({ dropped }) => {
          if (dropped.length > 0) reorganisations++
        })
        return joinNetwork({ ...options, transport: network.attach(ids[index] ?? '') })
      },
    })
  const nodes = await Promise.all(indexes.map(start))
  const at = (index: number) => nodes[index] as TestNode
  return {
    at,
    statuses: () => Promise.all(nodes.map((node) => node.status())),
    reorganisations: () => reorganisations,
    split: (sides: readonly number[]) => network.split((id) => sides[ids.indexOf(id)] ?? 0),
    async restart(index: number) {
      await at(index)[Symbol.asyncDispose]()
      nodes[index] = await start(index)
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(nodes.map((node) => node[Symbol.asyncDispose]()))
    },
  }
}

async function passBlocks(node: TestNode, count: number): Promise<void> {
  const before = await node.status()
  await node.until(({ height }) => height >= before.height + count)
}

async function blocksOf(node: TestNode) {
  const { height } = await node.status()
  const numbers = Array.from({ length: height }, (_, index) => `0x${(index + 1).toString(16)}`)
  const blocks = await Promise.all(numbers.map((number) => node.call('eth_getBlockByNumber', number, false)))
  return blocks.map((block) => blockSchema.parse(block))
}

test.concurrent.for([0, 1, 2].map((offset) => testSeed() + offset))(
  'after partitions and restarts, every accepted transaction is mined once within ten blocks (seed %i)',
  async (seed, { expect }) => {
    await using directory = await temporaryDirectory()
    await using signing = await openTestLedger()
    await using nodes = await startNodes(directory.path)
    await Promise.all(indexes.map((index) => nodes.at(index).until(({ height }) => height > 0)))

    const accepted: unknown[] = []
    const [drawn = []] = fc.sample(faults, { seed, numRuns: 1, unbiased: true })
    // Whatever the seed, two miners end on different branches, and a node that does not mine is cut off.
    const last = { sides: [0, 1, 1, 2, 0], receivers: [...indexes, ...indexes], restarted: 3 }
    for (const { sides, receivers, restarted } of [...drawn, last]) {
      nodes.split(sides)
      for (const index of receivers) {
        const transaction = transfer(signing, { from: 0, nonce: BigInt(accepted.length) })
        const hash = await nodes.at(index).call('eth_sendRawTransaction', bytesToHex(transaction.serialize()))
        expect(hash).toBe(bytesToHex(transaction.hash()))
        accepted.push(hash)
      }
      await Promise.all([passBlocks(nodes.at(0), 1), passBlocks(nodes.at(1), 1)])
      await nodes.restart(restarted)
    }

    nodes.split([])
    const healedHeight = Math.max(...(await nodes.statuses()).map(({ height }) => height))
    await nodes.at(0).until(({ height }) => height > healedHeight + maxBlocks)
    await expect.poll(async () => new Set((await nodes.statuses()).map(({ headHash }) => headHash)).size).toBe(1)

    // One block has room for all these transactions.
    const inTime = (await blocksOf(nodes.at(0))).slice(0, healedHeight + maxBlocks)
    expect(inTime.flatMap(({ transactions }) => transactions)).toEqual(accepted)
    expect((await nodes.statuses()).map(({ poolTransactions }) => poolTransactions)).toEqual([0, 0, 0, 0, 0])
    expect(nodes.reorganisations()).toBeGreaterThan(0)
  },
)
