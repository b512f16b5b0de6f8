import { testSeed } from '@windlass/interfaces/testing/generated-inputs'
import { expect, test } from 'vitest'
import { flaws, SimulatedValidators, type Version } from '../../../testing/simulated-validators.ts'
import { paragraphOf } from '../../records/paragraph-of.ts'

const seeds = Number(process.env['SIMULATION_SEEDS'] ?? 200)
const firstSeed = Number(process.env['SIMULATION_FIRST_SEED'] ?? (testSeed() - 1) * seeds + 1)

/** Updates one to three validators for each seed, and returns how the releases have ended. */
async function play(first: number, count: number, flaw?: Version['flaw']) {
  const ends = []
  for (let seed = first; seed < first + count; seed++) {
    const validators = new SimulatedValidators(seed)
    const common = { replicas: 1 + (seed % 3), readyAfterMs: Math.ceil(15_000 * validators.chance('start')) }
    await validators.deploy({ node: { ...common, image: 'old' } })
    await validators.simulation.pause()
    const flawAfterMs = Math.floor(20_000 * validators.chance('flaw'))
    const result = await validators.deploy({ node: { ...common, image: 'new', flaw, flawAfterMs } })
    const paragraph = 'release' in result ? paragraphOf(result.release) : undefined
    const isVerified = result.state === 'deployed' && result.verdict.unverified.length === 0
    ends.push({ seed, state: result.state, isVerified, paragraph })
  }
  return ends
}

test.each(flaws)('no version that %s within the time of observation is verified', async (flaw) => {
  const ends = await play(firstSeed, Math.max(3, seeds / 200), flaw)
  expect(ends.filter(({ isVerified }) => isVerified)).toEqual([])
})

const seedsPerTest = 20
const firstSeeds = Array.from({ length: Math.ceil(seeds / 200) }, (_, part) => firstSeed + part * seedsPerTest)

test.each(firstSeeds)('from seed %i on, good versions are verified', async (first) => {
  const ends = await play(first, seedsPerTest)
  expect(ends.filter(({ isVerified }) => !isVerified)).toEqual([])
})
