import { expect, test } from 'vitest'
import { signingStack } from '../../../testing/signing-stack.ts'
import { simulate } from '../../../testing/simulation.ts'
import { planRelease } from './plan-release.ts'

test.each([
  { isBroken: false, waits: true },
  { isBroken: true, waits: false },
])('validators of two components change in turn, except in a repair: %j', async ({ isBroken, waits }) => {
  const { deploy, world } = simulate()
  const releaseOf = (version: number, votes: boolean) =>
    signingStack(['east', 'west'].map((name) => ({ name, version, votes }))).rendered
  await deploy(releaseOf(1, false))
  if (isBroken) world.breakReplica('sim/west', 0)
  const { operations } = planRelease({
    rendered: releaseOf(2, true),
    observation: world.observe(),
    intent: { kind: 'deploy' },
  })
  const lastGate = operations.findLast(({ component }) => component === 'east')?.id ?? ''
  expect(operations.find(({ component }) => component === 'west')?.after.includes(lastGate)).toBe(waits)
})
