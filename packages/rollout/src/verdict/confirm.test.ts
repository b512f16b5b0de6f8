import type { ResourceDifference } from '@windlass/target/difference'
import { expect, test } from 'vitest'
import { resourceDifference } from '../../testing/resource-difference.ts'
import { chainRelease } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'

/** Deploys a new version, in which the target finds this change of others as soon as it is applied. */
async function deployChangedBy(change: Pick<ResourceDifference, 'from' | 'to' | 'owners'>) {
  const { deploy, target } = simulate()
  await deploy(chainRelease({}))
  const next = chainRelease({ app: { version: 2 } })
  const digest = next.resources[1]?.digest
  const reset = resourceDifference({ ...change, id: 'sim/app', replicas: 'restart' })
  const observe = target.observe.bind(target)
  target.observe = async (options = { signal: new AbortController().signal }) => {
    const seen = await observe(options)
    const isReset = options.wanted?.some((resource) => resource.digest === digest)
    const isApplied = seen.resources.some((resource) => resource.digest === digest)
    return isReset && isApplied ? { ...seen, differences: [reset] } : seen
  }
  return deploy(next)
}

test('a release fails if another controller has reset an applied field, and names the controller', async () => {
  const owners = [{ owner: 'image-keeper', field: '.spec.image' }]
  expect(await deployChangedBy({ from: { image: 'old' }, to: { image: 'new' }, owners })).toMatchObject({
    state: 'rolled-back',
    release: {
      failure: { detail: 'after all gates had passed, sim/app was changed by image-keeper (.spec.image)' },
    },
  })
})

test('another number of replicas fails no release', async () => {
  const owners = [{ owner: 'keda', field: '.spec.replicas' }]
  const scaled = { from: { spec: { replicas: 3 } }, to: { spec: { replicas: 2 } }, owners }
  expect(await deployChangedBy(scaled)).toMatchObject({ state: 'deployed' })
})
