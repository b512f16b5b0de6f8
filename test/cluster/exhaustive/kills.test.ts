import { describe, test } from 'vitest'
import { freeLock } from '../harness/faults/cut-off.ts'
import { signalled } from '../harness/faults/signalled.ts'
import { expectOneRelease } from '../harness/stacks/one-release.ts'
import { smallRelease, versionOf } from '../harness/stacks/small-release.ts'

describe.concurrent('a command', () => {
  test('that slept while another took over its lock writes nothing more', async ({ expect }) => {
    await using place = await smallRelease()
    await place.ends(0, 'deploy')
    place.write(versionOf('slept'))
    const since = /^PATCH \S+\/statefulsets\//
    const asleep = place.start(['deploy'], signalled({ signal: 'SIGSTOP', beforeWrite: 1, since }))
    await asleep.stopsAfter(/^SIGSTOP before/)
    place.write(versionOf('awake'))
    await expect.poll(async () => (await place.run('deploy')).exitCode, { interval: 5_000 }).toBe(0)
    asleep.signal('SIGCONT')
    expect(await asleep.ended).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('CLUSTER_LEASE_LOST') })
    await expectOneRelease(place)
  })

  test('killed while it removes a release can be undone by the next deploy', async ({ expect }) => {
    await using place = await smallRelease()
    place.write({ api: { env: { FAULT: 'refuse-to-stop' }, pod: { drainSeconds: 10 } } })
    await place.ends(0, 'deploy')
    const claims = await place.uidsOfClaims()
    const down = place.start(['down', '--yes'])
    await expect
      .poll(async () => (await place.objects('/apis/apps/v1', 'deployments'))[0]?.metadata.deletionTimestamp)
      .toBeDefined()
    down.signal('SIGKILL')
    await down.ended
    await freeLock(place, 'tested')
    expect((await place.run('health')).stdout).toMatch(/the removal was cut off/)

    await place.ends(0, 'deploy')
    await expectOneRelease(place)
    expect(await place.uidsOfClaims()).toEqual(claims)
  })
})
