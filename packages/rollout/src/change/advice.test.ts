import { isCodedError } from '@windlass/errors/coded-error'
import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { type ShopFile, SimulatedShop } from '../../testing/simulated-shop.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import { type Command, commandOf } from '../store/command.ts'

const deploy = commandOf('deploy')
const mostAdvisedSteps = 3

const steps = fc.record({
  command: fc.oneof(
    { weight: 3, arbitrary: fc.constant(deploy) },
    fc.constant(commandOf('restart', 'api')),
    fc.integer({ min: 1, max: 3 }).map((number) => commandOf('rollback', number)),
    fc.integer({ min: 1, max: 3 }).map((number) => commandOf('rollback', number, '--restore')),
  ),
  broken: fc.constantFrom<ShopFile['broken']>(undefined, undefined, 'api', 'migrate'),
  killAt: fc.option(fc.noBias(fc.nat(120)), { nil: undefined, freq: 2 }),
})

/** Returns the command that the operator is advised to type next, after doing what only a person can do. */
async function advisedAfter(shop: SimulatedShop, end: Verdict | 'killed'): Promise<Command | undefined> {
  if (end === 'killed') return (await shop.simulation.health()).openChange?.command
  const step = end.next[0]
  if (step?.kind !== 'person') return step?.command
  shop.file = { version: shop.file.version + 1 }
  return step.afterwards
}

test('an operator who follows the advice literally has a healthy stack within three steps, and loses nothing', async () => {
  const property = fc.asyncProperty(fc.array(steps, { minLength: 3, maxLength: 6 }), async (played) => {
    const shop = new SimulatedShop()
    await shop.type(deploy)
    for (const { command, broken, killAt } of played) {
      if (command === deploy) shop.file = { version: shop.file.version + 1, broken }
      // The operator's own idea may be refused, but no advised command may.
      let end = await shop
        .type(command, killAt)
        .catch((error) => (isCodedError(error) ? undefined : Promise.reject(error)))
      for (let step = 0; end !== undefined && step < mostAdvisedSteps; step++) {
        const advised = await advisedAfter(shop, end)
        if (advised === undefined) break
        end = await shop.type(advised)
      }
      expect(end ?? {}).not.toMatchObject({ outcome: 'failed' })
      expect([(await shop.simulation.health()).reasons, [...shop.harms]]).toEqual([[], []])
    }
  })
  await fc.assert(property, { numRuns: generatedInputs(150) })
})
