import { expect, test } from 'vitest'
import { SimulatedValidators } from '../../../testing/simulated-validators.ts'

test('a release that fails while a node stays stopped advises its start first', async () => {
  const validators = new SimulatedValidators(0)
  const { world } = validators.simulation
  const validator = { image: 'old', signs: true }
  await validators.deploy({ validator, full: { image: 'old' } })
  world.keepStopped('sim/validator', [0])
  // The simulated release names no keys, so lost data is what keeps this node stopped.
  const observe = world.observe.bind(world)
  world.observe = () => {
    const seen = observe()
    const resources = seen.resources.map((resource) => ({
      ...resource,
      stopped: resource.stopped?.map((replica) => ({
        ...replica,
        isStoppedOutside: true as const,
        lostData: ['/data'],
      })),
    }))
    return { ...seen, resources }
  }
  const result = await validators.deploy({ validator, full: { image: 'new', behaviour: 'crash' } }, { resumes: true })
  expect(result).toHaveProperty('verdict.next.0.task', expect.stringContaining('`windlass start validator-0`'))
})
