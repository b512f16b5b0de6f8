import { expect, test } from 'vitest'
import { simulatedPlatform } from '../../../testing/simulated-platform.ts'
import { change } from '../../change/change.ts'
import { verifyRelease } from '../../intent/release/verify-release.ts'
import { startIntent, stopIntent } from '../../intent/replica-intents.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'

const service = { kind: 'service', image: 'app', ports: { api: 8080 } }
const components = { api: service, other: service, proxy: { ...service, needs: ['api'], checks: [{ get: '/' }] } }
const named = (component: string | undefined) => ({ component })
const namesProxy = { outcome: 'not-verified', unverified: [{ kind: 'unserved', subject: 'proxy' }] }

/** Stops the API, after which its proxy dies. */
async function withDeadProxy() {
  const { world, context } = await simulatedPlatform(components, () => 200)
  await verifyRelease(context)
  await change(context, stopIntent(['api', 'other'], named))
  world.breakReplica('sim/proxy', 0)
  return { context }
}

test('a start is not verified while nothing serves a check that it affects', async () => {
  const { context } = await withDeadProxy()
  expect(await change(context, startIntent(['other'], named))).toMatchObject({ verdict: { outcome: 'verified' } })
  expect(await change(context, startIntent(['api'], named))).toMatchObject({ verdict: namesProxy })
})

test('the verification that ends a restore names a service that dies after its gates', async () => {
  const { world, context } = await simulatedPlatform(components, () => 200)
  const stopped = await change(context, stopIntent(['api'], named))
  let passedGates = 0
  const emit = (event: RolloutEvent) => {
    if (event.type === 'operation-finished' && event.component === 'proxy' && ++passedGates === 2)
      world.breakReplica('sim/proxy', 0)
  }
  const { verdict } = await verifyRelease({ ...context, emit, after: 'action' in stopped ? stopped.action : undefined })
  expect(verdict.outcome).toBe('not-verified')
  expect(verdict.unverified).toContainEqual(expect.objectContaining(namesProxy.unverified[0]))
})

test('a service that was stopped on purpose is not missed', async () => {
  const { context } = await withDeadProxy()
  await change(context, stopIntent(['proxy'], named))
  expect(await change(context, startIntent(['api'], named))).toMatchObject({ verdict: { outcome: 'verified' } })
})
