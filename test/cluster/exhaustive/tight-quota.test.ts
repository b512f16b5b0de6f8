import { expect, test } from 'vitest'
import { CommandPlace } from '../harness/command-place.ts'
import { kubectl } from '../harness/kubectl.ts'
import { smallResources, standInImages, standInService } from '../harness/stacks/stand-in-components.ts'

test('a release goes through although its pods fit into its quota only after the old ones have stopped', async () => {
  const large = { ...smallResources, limits: { cpu: '500m', memory: '2Gi' } }
  const components = {
    api: { ...standInService, replicas: 2, resources: large },
    web: { ...standInService, enabled: false },
  }
  await using place = await CommandPlace.make({ stack: { components }, images: await standInImages() })
  const limit = () => kubectl(place.namespace, 'get', 'quota', 'tested', '-o', 'jsonpath={.spec.hard.limits\\.memory}')
  await place.ends(0, 'deploy')
  const before = await limit()

  place.write({ api: { resources: smallResources } })
  await place.ends(0, 'deploy')
  expect(await limit()).toBe('640Mi')
  await place.ends(0, 'rollback')
  expect(await limit()).toBe(before)

  place.write({ api: { enabled: false }, web: { enabled: true, replicas: 2, resources: large } })
  await place.ends(0, 'deploy')
  expect(await limit()).toBe(before)
  expect((await place.ends(0, 'deploy')).stdout).toContain('nothing to do')
})
