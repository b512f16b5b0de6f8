import { expect, test } from 'vitest'
import { flaws, SimulatedValidators, type Version } from '../../testing/simulated-validators.ts'
import { unverifiedIn } from '../plan/unverified.ts'

const seeds = Number(process.env['SIMULATION_SEEDS'] ?? 200)
const firstSeed = Number(process.env['SIMULATION_FIRST_SEED'] ?? 1)

/** Updates one to three validators for each seed, and returns how the releases have ended. */
async function play(count: number, flaw?: Version['flaw']) {
  const ends = []
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const validators = new SimulatedValidators(seed)
    const common = { replicas: 1 + (seed % 3), readyAfterMs: Math.ceil(15_000 * validators.chance('start')) }
    await validators.deploy({ node: { ...common, image: 'old' } })
    await validators.simulation.pause()
    const flawAfterMs = Math.floor(20_000 * validators.chance('flaw'))
    const result = await validators.deploy({ node: { ...common, image: 'new', flaw, flawAfterMs } })
    const paragraph = 'release' in result ? result.release.paragraph : undefined
    const isVerified = result.state === 'deployed' && unverifiedIn(paragraph).length === 0
    ends.push({ seed, state: result.state, isVerified, paragraph })
  }
  return ends
}

test.each(flaws)('no version that %s within the time of observation is verified', async (flaw) => {
  const ends = await play(Math.max(3, seeds / 200), flaw)
  expect(ends.filter(({ isVerified }) => isVerified)).toEqual([])
})

test('at most 1 of 1,000 good releases fails', { timeout: 600_000 }, async () => {
  const ends = await play(seeds / 10)
  expect(ends.filter(({ state }) => state !== 'deployed').slice(Math.floor(ends.length / 1_000))).toEqual([])
  // A judge that verifies nothing would pass the other tests too.
  expect(ends.filter(({ isVerified }) => isVerified).length).toBeGreaterThan(0.99 * ends.length)
})
