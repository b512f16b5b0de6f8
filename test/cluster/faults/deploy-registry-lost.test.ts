import { expect, test } from 'vitest'
import { clusterFault } from '../harness/cluster-fault.ts'
import { expectOneRelease } from '../harness/one-release.ts'
import { registryAway } from '../harness/registry-away.ts'
import { unpulledStandIn } from '../harness/registry-image.ts'
import { smallRelease } from '../harness/small-release.ts'
import { watchReady } from '../harness/watch-ready.ts'

test.runIf(clusterFault)(
  'with CLUSTER_FAULT, a deploy waits for a registry that does not answer, and later denies access',
  async () => {
    await using place = await smallRelease()
    await place.ends(0, 'deploy')
    const claims = await place.uidsOfClaims()
    await using watch = watchReady(place.namespace, { least: 2, of: 'api' })
    place.write({ api: { image: await unpulledStandIn() } })

    await using away = await registryAway()
    const deploy = place.start(['deploy'])
    await deploy.line(/api: waiting: .*tested-api-\S+ is (starting|progressing)/)
    await expectDegraded(/: api: tested-api-\S+ is (progressing|not ready)/)
    await away.refuse()
    // The line also names both old pods, so only the end of its reason is shown.
    await deploy.line(/api: waiting: .*connection refused/)
    await expectDegraded(/: api: tested-api-\S+ is not ready, since its image is not pulled yet: .*connection refused/)
    await away[Symbol.asyncDispose]()

    const end = await deploy.ended
    expect(end.exitCode, `${end.stdout}\n${end.stderr}`).toBe(0)
    await expectOneRelease(place)
    expect(await place.uidsOfClaims()).toEqual(claims)
    expect(watch.lapses).toEqual([])

    async function expectDegraded(why: RegExp): Promise<void> {
      const { exitCode, stdout } = await place.run('health')
      expect(exitCode, stdout).toBe(1)
      expect(stdout).toMatch(/degraded: release 2 is under way, by windlass deploy by/)
      expect(stdout).toMatch(why)
    }
  },
)
