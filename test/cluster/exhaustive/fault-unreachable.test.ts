import { expect, test } from 'vitest'
import { watchReady } from '../harness/clients/watch-ready.ts'
import { closableWay } from '../harness/faults/closable-way.ts'
import { expectOneRelease } from '../harness/stacks/one-release.ts'
import { slowVersionOf, smallRelease } from '../harness/stacks/small-release.ts'

test('a deploy that loses the API server ends with an error, and the next one continues', async () => {
  await using way = await closableWay()
  await using place = await smallRelease()
  await place.ends(0, 'deploy')
  const claims = await place.uidsOfClaims()
  await using watch = watchReady(place.namespace, { least: 2, of: 'api' })
  place.write(slowVersionOf('given-up'))
  const deploy = place.start(['deploy'], way.surroundings)
  await deploy.line(/store: waiting: tested-store-0/)
  way.close()
  const { exitCode, stderr } = await deploy.ended
  expect(exitCode, stderr).toBe(1)
  expect(stderr).toContain('code: CLUSTER_UNREACHABLE')
  const blind = await place.start(['health'], way.surroundings).ended
  expect(blind.exitCode, blind.stdout).toBe(1)
  expect(blind.stdout).toMatch(/^unknown: /m)
  expect(blind.stdout).toContain('does not answer')

  const health = await place.run('health')
  expect(health.exitCode, health.stdout).toBe(1)
  expect(health.stdout).toMatch(/degraded: release 2 was cut off: its command \(/)
  const next = await place.ends(0, 'deploy')
  expect(next.stdout).toContain('release 3 runs on ')
  await expectOneRelease(place)
  expect(await place.uidsOfClaims()).toEqual(claims)
  expect(watch.looks).toBeGreaterThan(0)
  expect(watch.lapses).toEqual([])
})
