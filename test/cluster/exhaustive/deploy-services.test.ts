import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { CommandPlace } from '../harness/command-place.ts'
import { missingImage } from '../harness/stacks/stand-in-components.ts'
import { threeServices } from '../harness/stacks/three-services.ts'

describe('services on a cluster', () => {
  let place: CommandPlace

  beforeAll(async () => {
    place = await threeServices()
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  test('are removed again if the first release fails, except for their data and the namespace', async () => {
    place.write({ page: { image: await missingImage() } })
    const { stdout, stderr } = await place.ends(3, 'deploy')
    expect(stdout).toContain('release 1 failed and was rolled back')
    expect(stdout).toMatch(/tested-page-\S+ cannot run, since its image is not in the registry: .*missing/)
    expect(stdout).toContain(
      'There was no earlier release, so everything that it had started was removed; data is kept.',
    )
    expect(stderr).toMatch(/rolling back release 1: there is no earlier release/)
    expect(await place.names('/apis/apps/v1', 'statefulsets')).toEqual([])
    expect(await place.names('/api/v1', 'services')).toEqual([])
    expect(await place.names('/api/v1', 'persistentvolumeclaims')).toEqual(['data-tested-store-0'])
    expect(await place.hasNamespace()).toBe(true)
    place.write()
    await place.ends(0, 'deploy')
  })

  test('are rolled back if one crashes, with its last lines', async () => {
    place.write({ api: { env: { FAULT: 'crash-at-start', EXIT_CODE: '7' } } })
    const { stdout } = await place.ends(3, 'deploy')
    expect(stdout).toMatch(/tested-api-\S+ crashes: api was restarted \d times; it exited with code 7/)
    place.write()
    await place.ends(0, 'health')
  })

  test('can be deployed without waiting, are then checked by health, and rolled back by the next deploy', async () => {
    place.write({ page: { env: { FAULT: 'crash-at-start' } } })
    const { stdout, stderr } = await place.ends(0, 'deploy', '--wait=false')
    expect(stdout).toMatch(/^release \d+ was applied to .*, but not verified$/m)
    expect(stderr).not.toContain('pass')
    await expect
      .poll(async () => (await place.run('health')).stdout, { interval: 1_000 })
      .toMatch(/^degraded: release \d+ \(test\) is applied[\s\S]*page .*exited with code 1/m)
    expect((await place.ends(3, 'deploy')).stdout).toMatch(/Everything was rolled back to release \d+ and verified/)
    await place.ends(0, 'health')
    place.write()
  })

  test('count as running once they are applied, for verify and for changes to one component', async () => {
    place.write({ api: { env: { VERSION: '3' } } })
    await place.ends(0, 'deploy', '--wait=false')
    expect((await place.ends(0, 'verify')).stdout).toMatch(/^release \d+ runs on .*: all gates passed/m)
    await place.ends(0, 'health')
    place.write({ api: { env: { VERSION: '4' } } })
    await place.ends(0, 'deploy', '--wait=false')
    place.write({ page: { env: { VERSION: '4' } } })
    expect((await place.ends(0, 'plan', '--component', 'page')).stdout).not.toMatch(/~ api changes/)
    await place.ends(0, 'scale', 'page', '2')
    place.write({ api: { env: { VERSION: '4' } }, page: { replicas: 2 } })
    expect((await place.ends(0, 'plan')).stdout).toContain('Nothing to do')
    place.write()
  })

  test('are all recreated by an emergency rollback, on the same volume', async () => {
    const before = { pods: await place.names('/api/v1', 'pods'), claims: await place.uidsOfClaims() }
    const { stderr } = await place.ends(0, 'rollback', '--emergency')
    expect(stderr).toContain('store is removed, to be recreated')
    const after = await place.names('/api/v1', 'pods')
    expect(after.filter((name) => name !== 'tested-store-0' && before.pods.includes(name))).toEqual([])
    expect(await place.uidsOfClaims()).toEqual(before.claims)
    await place.ends(0, 'health')
  })
})
