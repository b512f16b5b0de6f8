import { expect, it } from 'vitest'
import { extendTarget } from '../../testing/extend-target.ts'
import { SimulatedClock } from '../../testing/simulated-clock.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { SimulatedWorld } from '../../testing/simulated-world.ts'
import { readCounts } from './request-counts.ts'

it('does not take a controller that it cannot find for one without requests', async () => {
  const target = extendTarget(new SimulatedTarget(new SimulatedWorld(new SimulatedClock())), {
    otherPods: {
      askPods: async () => [],
    },
  })
  const counters = { pods: { labels: { app: 'traefik' }, port: 9100 }, old: ['api'], next: ['api-next'] }
  await expect(readCounts(target, { counters }, new AbortController().signal)).rejects.toThrow('no running pod has')
})
