import { expect, inject, test } from 'vitest'
import { createRandom } from '../../packages/chain/src/traffic/seeded-random.ts'
import { testSeed } from '../../packages/interfaces/testing/generated-inputs.ts'
import { clique, type LoadedChain, proofOfWork } from './harness/chains.ts'
import { everyFault } from './harness/faults.ts'
import { followReports, readChain } from './harness/final-blocks.ts'
import { type LoadedNetwork, startLoadedNetwork } from './harness/loaded-network.ts'

declare module 'vitest' {
  interface ProvidedContext {
    /** How long transfers are sent while nodes fail. */
    loadSeconds: number
  }
}

const nodeCount = 5
const loadMs = inject('loadSeconds') * 1_000
const seed = testSeed()

/** Returns what the nodes went through. */
async function failAndRecover(network: LoadedNetwork, { finalizedDepthBlocks }: LoadedChain): Promise<string> {
  const { nodes } = network
  const random = createRandom(seed)
  await using reports = followReports(network)
  await reports.untilAll('the chain begins', ({ head }) => head > 0)

  const endsMs = Date.now() + loadMs
  let rounds = 0
  for (; Date.now() < endsMs; rounds++) {
    for (const fault of everyFault(random)) {
      await fault(network, random)
      const reached = reports.highestHead
      await reports.untilAll(`all nodes pass block ${reached} after ${fault.name}`, ({ head }) => head > reached)
    }
  }

  // The last blocks may still be replaced.
  const last = reports.highestHead
  // Each block has its own time limit, because a busy machine mines slowly.
  for (let height = last; height < last + finalizedDepthBlocks; height++)
    await reports.untilAll(`all nodes pass block ${height}`, ({ head }) => head > height)
  await reports.untilAll(`block ${last} is final everywhere`, ({ final }) => final >= last)
  const [chain = [], ...others] = await Promise.all(nodes.map((node) => readChain(node, last)))
  for (const other of others) expect(other).toEqual(chain)
  const final = [...reports.final.values()].filter(({ number }) => number <= last)
  expect(final.map(({ number }) => chain[number])).toEqual(final)
  const transactions = chain.flatMap((block) => block.transactions).length
  expect(transactions).toBeGreaterThan(0)
  return `${transactions} transactions in ${last} blocks and ${rounds} rounds of faults`
}

test.for([
  ['Clique', clique(nodeCount)],
  ['proof of work', proofOfWork()],
] as const)(
  `five nodes under %s lose no final transaction when they are killed, cut off or out of disk (SEED=${seed})`,
  async ([, chain], { annotate, onTestFinished }) => {
    const network = await startLoadedNetwork({ chain, nodeCount, seed })
    // Also after a test that ran out of time.
    onTestFinished(() => network[Symbol.asyncDispose]())
    try {
      await annotate(await failAndRecover(network, chain))
    } catch (error) {
      const { message } = error instanceof Error ? error : new Error(String(error))
      throw new Error(`${message}\nrepeat with SEED=${seed}\n${network.lastLines}`, { cause: error })
    }
  },
)
