import type { ResourceDifference } from '@windlass/target/difference'
import { expect, test } from 'vitest'
import { chainRelease } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'

test('a release fails if another controller has reset an applied field, and names the controller', async () => {
  const { deploy, target } = simulate()
  await deploy(chainRelease({}))
  const next = chainRelease({ app: { version: 2 } })
  const digest = next.resources[1]?.digest
  const reset: ResourceDifference = {
    ...{ id: 'sim/app', holder: { kind: 'this-release' }, from: { image: 'old' }, to: { image: 'new' } },
    ...{ replicas: 'restart', changedBy: [], owners: [{ owner: 'image-keeper', field: '.spec.image' }] },
    ...{ way: { kind: 'in-place' }, volumes: 'same' },
  }
  const observe = target.observe.bind(target)
  target.observe = async (options = { signal: new AbortController().signal }) => {
    const seen = await observe(options)
    const isReset = options.wanted?.some((resource) => resource.digest === digest)
    const isApplied = seen.resources.some((resource) => resource.digest === digest)
    return isReset && isApplied ? { ...seen, differences: [reset] } : seen
  }
  expect(await deploy(next)).toMatchObject({
    state: 'rolled-back',
    release: {
      failure: { detail: 'after all gates had passed, sim/app was changed by image-keeper (.spec.image)' },
    },
  })
})
