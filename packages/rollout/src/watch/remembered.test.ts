import { expect, test } from 'vitest'
import { SimulatedValidators } from '../../testing/simulated-validators.ts'
import { findProblems } from '../findings/find-problems.ts'
import { takeSnapshot } from '../findings/snapshot.ts'
import { withRemembered } from './remembered.ts'
import { watchStateSchema } from './watch-state.ts'

const { signal } = new AbortController()

test('without a record of the release, a restarted watcher reports lost power and the time that a disk has left', async () => {
  const validators = new SimulatedValidators(0)
  const { world, clock, target } = validators.simulation
  await validators.deploy({ node: { image: 'old' } })
  world.records.delete('baseline')
  let state = watchStateSchema.parse({ sinceMs: 0 })
  const look = async (availableBytes: number) => {
    const sizes = { requestedBytes: 0, capacityBytes: 100e9, availableBytes }
    world.survey = {
      ...world.survey,
      volumes: [{ name: 'data', component: 'node', state: 'bound', detail: '', ...sizes }],
    }
    state = watchStateSchema.parse(JSON.parse(JSON.stringify(state)))
    const snapshot = withRemembered(state, await takeSnapshot({ target, clock, signal, depth: 'everything' }))
    return findProblems(snapshot).flatMap(({ cause, facts }) => (cause === 'not-seen' ? [] : facts))
  }
  expect(await look(20e9)).toEqual([])
  validators.jailed.add('node-0')
  await clock.sleep({ ms: 3_600_000, signal })
  expect(await look(12e9)).toEqual([
    'node-0 had voting power 10 and has none now',
    expect.stringMatching(/88 % full.*lasts about 90 minutes/),
  ])
})
