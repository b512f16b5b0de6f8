import { expect, test } from 'vitest'
import { signingStack } from '../../testing/signing-stack.ts'
import { simulate } from '../../testing/simulation.ts'
import { prepareBackups } from './back-up.ts'

test('without a release, what backups need is applied only under the lock', async () => {
  const { target, clock, world } = simulate()
  const { signal } = new AbortController()
  const release = { ...signingStack([{ name: 'node', key: 'one', volume: 'data' }]), isApplied: false }
  Object.assign(target.volumes, { preparation: () => release.rendered.resources })
  const prepare = () =>
    prepareBackups({ target, clock, signal, emit() {}, holder: 'a test' }, release, (id) => id.includes('Secret'))
  await target.lock.acquire({ holder: 'a deploy', ttlMs: 30_000, signal })
  await expect(prepare()).rejects.toMatchObject({ code: 'ROLLOUT_LOCKED' })
  await clock.sleep({ ms: 60_000, signal })
  await prepare()
  expect(world.observe().resources).toMatchObject([{ id: 'v1/Secret/one' }])
})
