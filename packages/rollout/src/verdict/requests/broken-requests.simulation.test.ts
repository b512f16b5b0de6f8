import fc from 'fast-check'
import { expect, test } from 'vitest'
import { type ServiceCall, SimulatedCluster } from '../../../testing/simulated-cluster.ts'

const patienceMs = 30_000
const gateway = { phase: 'core', needs: ['auth'], talksTo: ['sessions'], checks: [{ get: '/sessions' }] }
const services = {
  auth: { phase: 'core' },
  gateway,
  reports: { phase: 'application' },
  sessions: { phase: 'support' },
  payments: { phase: 'support' },
}

type Versions = ServiceCall['versionOf']

/** Deploys version 2 of a platform whose check `/sessions` fails as long as `isBroken`. Every service passes `GET /`. */
async function release(isBroken: (versionOf: Versions) => boolean, own: object = {}, kept: readonly string[] = []) {
  const brokenAtMs: number[] = []
  const cluster: SimulatedCluster = await SimulatedCluster.start({
    services: { ...services, ...own },
    bodyOf: (name) => (kept.includes(name) ? { version: 1 } : {}),
    gatesProbes: true,
    statusOf: ({ path, versionOf }) => {
      if (path !== '/sessions' || !isBroken(versionOf)) return 200
      brokenAtMs.push(cluster.simulation.clock.nowMs())
      return 500
    },
  })
  const result = await cluster.deploy(2)
  const updated = cluster.applies.filter((one) => one.endsWith(' 2')).map((one) => one.slice(0, -2))
  return { result, updated, brokenMs: (brokenAtMs.at(-1) ?? 0) - (brokenAtMs[0] ?? 0) }
}

const hasNewAuth = (versionOf: Versions) => versionOf('auth') === 2

test('a release goes no further than the backend of a broken check, and blames what changed before it broke', async () => {
  const { result, updated, brokenMs } = await release(hasNewAuth)
  expect(updated).toEqual(['auth', 'gateway'])
  expect(brokenMs).toBeLessThan(2 * patienceMs)
  expect(result).toMatchObject({
    state: 'rolled-back',
    verdict: { cause: { component: 'auth' }, logLines: [expect.stringContaining('error in auth-')] },
  })
  expect(JSON.stringify(result)).not.toContain('patienceSeconds`')
})

test('a later service without a probe does not excuse errors that began before its restart', async () => {
  const unprobed = { sessions: { ...services.sessions, healthPath: undefined } }
  const { result, updated, brokenMs } = await release(hasNewAuth, unprobed)
  expect([result, updated]).toMatchObject([{ state: 'rolled-back' }, ['auth', 'gateway']])
  expect(brokenMs).toBeLessThan(2 * patienceMs)
})

test('services that changed at the same moment are all named, and the nearest gives the log', async () => {
  const { result } = await release(hasNewAuth, { sessions: { phase: 'core' } }, ['gateway'])
  const what = expect.stringContaining('since auth or sessions was changed')
  expect(result).toMatchObject({ state: 'rolled-back', verdict: { cause: { component: 'auth', what } } })
})

test('behind an unchanged proxy, nothing else is replaced', async () => {
  const { result, updated } = await release(hasNewAuth, {}, ['gateway'])
  expect([result, updated]).toMatchObject([
    { state: 'rolled-back', verdict: { cause: { component: 'auth' } } },
    ['auth'],
  ])
})

test('the backend of a later phase goes next if it is the cure', async () => {
  const late = { gateway: { ...gateway, phase: 'support' } }
  const { result, updated } = await release((versionOf) => hasNewAuth(versionOf) && versionOf('gateway') === 1, late)
  expect([result, updated.slice(0, 2), updated.length]).toMatchObject([{ state: 'deployed' }, ['auth', 'gateway'], 5])
})

test('a backend that is new already is cured by what it calls', async () => {
  const untested = { gateway: { ...gateway, testPod: false } }
  const { result, updated } = await release((of) => of('gateway') === 2 && of('sessions') === 1, untested)
  expect([result, updated.slice(0, 3)]).toMatchObject([{ state: 'deployed' }, ['auth', 'gateway', 'sessions']])
})

test('a release that would be kept completes', async () => {
  const { result, updated } = await release(hasNewAuth, { payments: { ...services.payments, migrates: true } })
  expect([result, updated.length]).toMatchObject([{ state: 'deployed', verdict: { outcome: 'failed' } }, 5])
})

test('whichever versions break a check, a release ends, and is verified only if the check passes at its end', async () => {
  const onPath = fc.subarray(['auth', 'gateway', 'sessions'], { minLength: 1 })
  const phase = fc.constantFrom('core', 'application', 'support')
  await fc.assert(
    fc.asyncProperty(onPath, fc.subarray(['auth', 'gateway', 'sessions']), phase, async (fresh, old, ofGateway) => {
      const isBroken = (of: Versions) => fresh.every((name) => of(name) === 2) && old.every((name) => of(name) === 1)
      const { result, brokenMs } = await release(isBroken, { gateway: { ...gateway, phase: ofGateway } })
      expect(brokenMs).toBeLessThan(2 * patienceMs + 20_000)
      if (old.length === 0) expect(result).toMatchObject({ state: 'rolled-back' })
    }),
    { numRuns: 25 },
  )
})
