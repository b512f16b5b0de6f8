import { expect, test } from 'vitest'
import { podsOf } from '../harness/pods.ts'
import { chainRelease, leastHeight } from '../harness/stacks/chain-release.ts'
import { keptRelease } from '../harness/stacks/kept-release.ts'

test('an emergency rollback also recreates workloads given as raw manifests, on the same volumes', async () => {
  await using place = await keptRelease()
  await place.ends(0, 'deploy')
  const before = { pods: await podsOf(place.namespace), claims: await place.uidsOfClaims() }
  expect(before.claims).toHaveLength(2)

  const { stderr } = await place.ends(0, 'rollback', '--emergency')
  expect(stderr).toContain('kept is removed, to be recreated')
  const after = await podsOf(place.namespace)
  expect(after.map(({ name, ready }) => [name, ready])).toEqual([
    ['kept-0', true],
    ['tested-store-0', true],
  ])
  const uids = new Set(before.pods.map(({ uid }) => uid))
  expect(after.filter(({ uid }) => uids.has(uid))).toEqual([])
  expect(await place.uidsOfClaims()).toEqual(before.claims)
  await place.ends(0, 'health')
})

test('an emergency rollback recreates the nodes of a chain, on the same volumes and with its blocks', async () => {
  await using place = await chainRelease()
  await place.ends(0, 'deploy')
  const uids = async () => (await podsOf(place.namespace)).map(({ uid }) => uid)
  const before = { claims: await place.uidsOfClaims(), uids: await uids() }
  const height = await leastHeight(place)
  const { stderr } = await place.ends(0, 'rollback', '--emergency')
  expect(stderr).toContain('node is removed, to be recreated')
  expect(await place.uidsOfClaims()).toEqual(before.claims)
  expect((await uids()).filter((uid) => before.uids.includes(uid))).toEqual([])
  expect(await leastHeight(place)).toBeGreaterThanOrEqual(height)
  await place.ends(0, 'health')
})
