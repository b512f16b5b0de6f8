import { expect, test } from 'vitest'
import { watchReady } from '../harness/clients/watch-ready.ts'
import { clusterFault } from '../harness/faults/cluster-fault.ts'
import { registryAway } from '../harness/faults/registry-away.ts'
import { unpulledStandIn } from '../harness/registry-image.ts'
import { expectOneRelease } from '../harness/stacks/one-release.ts'
import { smallRelease } from '../harness/stacks/small-release.ts'

test.runIf(clusterFault).each([false, true])(
  'with CLUSTER_FAULT, a deploy waits for a registry that does not answer, and later denies access (test pod: %s)',
  async (testPod) => {
    await using place = await smallRelease()
    await place.ends(0, 'deploy')
    const claims = await place.uidsOfClaims()
    await using watch = watchReady(place.namespace, { least: 2, of: 'api' })
    place.write({ api: { testPod, image: await unpulledStandIn() } })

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
      // A test pod is no replica, so `health` does not judge it.
      if (!testPod) expect(stdout).toMatch(why)
    }
  },
)
