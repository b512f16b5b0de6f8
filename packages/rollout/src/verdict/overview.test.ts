import { expect, test } from 'vitest'
import { chainRelease } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { overviewOf } from './overview.ts'

const { signal } = new AbortController()

test.each([16_000, 600_000])(
  'a chain whose blocks are stamped %i ms ago halts only when it stops growing',
  async (lagMs) => {
    const { deploy, world, target, clock } = simulate()
    await deploy(chainRelease({}))
    world.network.timestampLagMs = lagMs
    expect((await overviewOf({ target, clock, signal })).halts).toEqual([])
    world.network.stalledFromMs = clock.nowMs()
    expect((await overviewOf({ target, clock, signal })).halts).toMatchObject([{ component: 'node' }])
  },
)
