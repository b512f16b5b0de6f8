import { bigIntMin, bytesToHex } from '@ethereumjs/util'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { SimulatedLedger } from '../../testing/memory-ledger.ts'
import { cliqueChain, proofOfWorkChain, type SimulatedChain } from '../../testing/simulated-chain.ts'
import { type Simulation, startSimulation } from '../../testing/simulation.ts'
import { createRandom } from '../traffic/seeded-random.ts'

/** An even number of Clique signers can split into halves that both halt. */
const nodeCount = 4
/** By default the same two scenarios; `SIMULATIONS=500 npx vitest run simulated-network` searches for new faults. */
const { SIMULATIONS } = process.env
const runs = { numRuns: Number(SIMULATIONS ?? 2) }

/** Short enough that neither part of a split network finalizes its own blocks. */
const longestFaultSeconds = 20
/** With fewer, the test would hardly cover finality. */
const minFinalized = 5

type Fault =
  | { readonly kind: 'partition'; readonly parts: readonly number[]; readonly seconds: number }
  | { readonly kind: 'crash'; readonly node: number; readonly seconds: number }

const fault: fc.Arbitrary<Fault> = fc.oneof(
  fc.record({
    kind: fc.constant('partition' as const),
    /** The part of the network that each node belongs to. */
    parts: fc.array(fc.nat(2), { minLength: nodeCount, maxLength: nodeCount }),
    seconds: fc.integer({ min: 1, max: longestFaultSeconds }),
  }),
  fc.record({
    kind: fc.constant('crash' as const),
    node: fc.nat(nodeCount - 1),
    seconds: fc.integer({ min: 1, max: longestFaultSeconds }),
  }),
)
/** Splits the signers into halves, which both halt, perhaps on equally heavy branches. */
const halves = {
  ...{ seed: 1610602990, dishonest: false, clockErrorsMs: [0, 2995, 0, 500] },
  faults: [{ kind: 'partition' as const, parts: [0, 0, 1, 1], seconds: 26 }],
}
const scenario = fc.record({
  seed: fc.nat(),
  /** Whether the last node is dishonest. */
  dishonest: fc.boolean(),
  clockErrorsMs: fc.array(fc.integer({ min: -4_000, max: 4_000 }), { minLength: nodeCount, maxLength: nodeCount }),
  faults: fc.array(fault, { minLength: 3, maxLength: 8 }),
})

async function play(simulation: Simulation, faults: readonly Fault[]): Promise<void> {
  for (const fault of faults) {
    await simulation.advance(5)
    if (fault.kind === 'partition') {
      simulation.split((index) => fault.parts[index] ?? 0)
      await simulation.advance(fault.seconds)
      simulation.split(() => 0)
    } else {
      simulation.nodes[fault.node]?.crash()
      await simulation.advance(fault.seconds)
      await simulation.nodes[fault.node]?.start()
    }
  }
}

/** Expects that no node prefers the chain of another. Under proof of work, the last blocks may be equally heavy. */
async function expectOneChain(ledgers: readonly SimulatedLedger[]): Promise<void> {
  const weights = await Promise.all(
    ledgers.map(async ({ head, totalDifficulty }) => ({
      hash: head.hash(),
      height: head.header.number,
      totalDifficulty: (await totalDifficulty(head.hash())) ?? 0n,
    })),
  )
  for (const [index, own] of weights.entries())
    expect(weights.filter((other) => ledgers[index]?.engine.prefers(other, own))).toEqual([])
  const common = bigIntMin(...weights.map(({ height }) => height)) - 6n
  const blocks = await Promise.all(ledgers.map(({ blockByNumber }) => blockByNumber(common)))
  expect(new Set(blocks.map((block) => block && bytesToHex(block.hash()))).size).toBe(1)
}

/** Expects every block that any node finalized in the chain of all. */
async function expectFinalized(
  ledgers: readonly SimulatedLedger[],
  finalized: ReadonlyMap<string, bigint>,
): Promise<void> {
  expect(finalized.size).toBeGreaterThan(minFinalized)
  for (const { blockByNumber } of ledgers) {
    const hashes = await Promise.all(
      [...finalized.values()].map(async (number) => (await blockByNumber(number))?.hash()),
    )
    expect(hashes.map((hash) => hash && bytesToHex(hash))).toEqual([...finalized.keys()])
  }
}

test.each<[string, () => Promise<SimulatedChain>]>([
  ['proof of work', proofOfWorkChain],
  ['Clique', () => cliqueChain(nodeCount)],
])('nodes agree on one chain after faults under %s, and none takes back a finalized block', async (_, create) => {
  const chain = await create()
  await fc.assert(
    fc.asyncProperty(scenario, async ({ seed, dishonest, clockErrorsMs, faults }) => {
      await using simulation = await startSimulation({
        chain,
        random: createRandom(seed),
        nodes: clockErrorsMs.map((clockErrorMs, index) => ({
          clockErrorMs,
          honest: !dishonest || index < nodeCount - 1,
        })),
      })
      await play(simulation, faults)
      const ledgers = simulation.nodes.flatMap(({ honest, ledger }) => (honest ? ledger : []))
      const heights = () => ledgers.map(({ head }) => Number(head.header.number))
      const before = Math.max(...heights())
      await simulation.advance(60)
      expect(Math.min(...heights())).toBeGreaterThan(before)
      simulation.producing = false
      await simulation.advance(20)
      await expectOneChain(ledgers)
      await expectFinalized(ledgers, simulation.finalized)
      expect(simulation.wronged).toEqual([])
    }),
    { examples: [[halves]], ...runs },
  )
})

test('a node whose clock is 20 s behind imports early blocks when their time comes', async () => {
  const nodes = [0, -20_000].map((clockErrorMs) => ({ honest: true, clockErrorMs }))
  await using simulation = await startSimulation({ chain: await cliqueChain(1), random: createRandom(3), nodes })
  await simulation.advance(100)
  simulation.producing = false
  await simulation.advance(8)
  const [signer, late] = simulation.nodes.map(({ ledger }) => ledger.head.header.number)
  expect(signer).toBeGreaterThan(40n)
  expect(late).toBe(signer)
})

test('the remaining signers continue after their operators agree on a block', async () => {
  const random = createRandom(7)
  const nodes = Array.from({ length: nodeCount }, () => ({ honest: true, clockErrorMs: 0 }))
  await using simulation = await startSimulation({ chain: await cliqueChain(nodeCount), random, nodes })
  const [one, two, ...lost] = simulation.nodes
  if (!one || !two) throw new Error('there are four nodes')
  const heights = () => [one, two].map(({ ledger }) => Number(ledger.head.header.number))
  await simulation.advance(20)
  for (const node of lost) node.crash()
  await simulation.advance(20)
  const halted = heights()
  expect(halted[1]).toBe(halted[0])
  await simulation.advance(60)
  expect(heights()).toEqual(halted)

  const agreed = await cliqueChain(nodeCount, { block: Math.max(...halted) + 1, signers: 2 })
  // One after the other, as in a rollout: meanwhile the second still has the old rules.
  for (const node of [one, two]) {
    node.crash()
    await node.start(agreed)
    await simulation.advance(20)
  }
  await simulation.advance(20)
  expect(Math.min(...heights())).toBeGreaterThan(Math.max(...halted) + 10)
  // A lost node that returns follows the chain once it has the new genesis file.
  await lost[0]?.start(agreed)
  await simulation.advance(20)
  simulation.producing = false
  await simulation.advance(10)
  await expectOneChain([one, two, ...lost.slice(0, 1)].map(({ ledger }) => ledger))
  expect(simulation.wronged).toEqual([])
})
