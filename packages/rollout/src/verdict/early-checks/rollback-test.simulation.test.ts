import fc from 'fast-check'
import { expect, test } from 'vitest'
import { type ClusterOptions, type ServiceCall, SimulatedCluster } from '../../../testing/simulated-cluster.ts'

const verified = { verdict: { outcome: 'verified' } }
const checked = { checks: [{ get: '/' }] }
const services = { api: checked, web: { ...checked, needs: ['api'] }, mail: checked }

/** Deploys two versions. `statusOf` holds only afterwards. */
async function afterUpdate(statusOf: ClusterOptions['statusOf'], options: Partial<ClusterOptions> = {}) {
  let isUpdated = false
  const cluster = await SimulatedCluster.start({
    services,
    ...options,
    statusOf: (call) => (isUpdated ? statusOf(call) : 200),
  })
  expect(await cluster.deploy(2)).toMatchObject(verified)
  isUpdated = true
  cluster.applies.length = 0
  cluster.started.length = 0
  return cluster
}

const failing =
  (...versions: string[]) =>
  ({ component, version }: ServiceCall) =>
    versions.includes(`${component} ${version}`) ? 500 : 200

test('an earlier version that fails on the present data gets no client, and the rollback is undone', async () => {
  const cluster = await afterUpdate(failing('api 1'))
  const result = await cluster.rollBack(1)
  expect(result).toMatchObject({
    state: 'rolled-back',
    remarks: expect.arrayContaining([expect.stringMatching(/--restore.+--accept-migrated-data/s)]),
  })
  expect(cluster.applies).not.toContain('api 1')
  expect(Object.keys(services).map(cluster.versionOf)).toEqual([2, 2, 2])
})

test('the consent skips the test', async () => {
  const cluster = await afterUpdate(failing('api 1'))
  await cluster.rollBack(1, new Set(['migrated-data']))
  expect([cluster.versionOf('api'), cluster.started]).toEqual([1, []])
})

test.each([
  ['answers 500', failing('mail 2', 'api 1'), undefined],
  ['crashes', failing('mail 2'), 'crash'],
])('in an incident, all others return although one earlier version %s', async (_, statusOf, behaviour) => {
  let isMigrated = false
  const cluster = await afterUpdate(statusOf, {
    bodyOf: (name, version) => (name === 'web' && version === 1 ? { readyAfterMs: 45_000 } : {}),
    testPodBodyOf: (name) => (isMigrated && name === 'api' && behaviour ? { behaviour } : {}),
  })
  isMigrated = true
  expect(await cluster.rollBack(1)).toMatchObject({ state: 'failed' })
  expect(['api', 'web', 'mail'].map(cluster.versionOf)).toEqual([2, 1, 1])
  expect(cluster.started.filter((name) => name.startsWith('mail'))).toEqual([])
  expect(cluster.testPods).toEqual([])
})

test.each([
  ['while clients are served, a service without checks gets a test pod', [], ['api', 'mail', 'search']],
  ['in an outage, only a service that passes one of its checks gets a test pod', ['mail 2'], ['api']],
])('%s', async (_, broken, tested) => {
  const cluster = await afterUpdate(failing(...broken), { services: { api: checked, mail: checked, search: {} } })
  expect(await cluster.rollBack(1)).toMatchObject({ state: 'deployed' })
  expect(tested.concat('search').map(cluster.versionOf)).not.toContain(2)
  expect(cluster.started.map((name) => name.split(/[ -]/)[0]).toSorted()).toEqual(tested)
})

test.each([
  { readyAfterMs: 3_000, leastMs: 3_000, mostMs: 9_000 },
  { readyAfterMs: 40_000, leastMs: 9_000, mostMs: 12_000 },
])('a service with errors that starts in $readyAfterMs ms gets a limited head start', async (times) => {
  const { readyAfterMs, leastMs, mostMs } = times
  const cluster = await afterUpdate(
    ({ component, version, versionOf }) =>
      (component === 'api' && version === 2) || (component === 'web' && versionOf('api') === 2) ? 500 : 200,
    {
      services: { mail: {}, api: {}, web: { ...checked, needs: ['api'] } },
      bodyOf: (name, version) => (name === 'api' && version === 1 ? { readyAfterMs } : {}),
    },
  )
  expect(await cluster.rollBack(1)).toMatchObject({ state: 'deployed' })
  const appliedAtMs = (name: string) =>
    Number(
      cluster.events.findLast(
        (one) => one.type === 'operation-finished' && one.kind === 'apply' && one.component === name,
      )?.atMs,
    )
  const waitedMs = appliedAtMs('mail') - appliedAtMs('api')
  expect(waitedMs).toBeGreaterThanOrEqual(leastMs)
  expect(waitedMs).toBeLessThanOrEqual(mostMs)
})

test('a caller that needs the earlier version of its callee is tested again after it', async () => {
  const cluster = await afterUpdate(({ component, version, versionOf }) =>
    component === 'web' && version === 1 && versionOf('api') === 2 ? 500 : 200,
  )
  expect(await cluster.rollBack(1)).toMatchObject(verified)
  expect(cluster.applies.filter((one) => one !== 'mail 1')).toEqual(['api 1', 'web 1'])
})

test('in any graph of calls, a rollback ends, and no service returns before a caller that it does not call itself', async () => {
  const names = ['a', 'b', 'c', 'd', 'e']
  const calls = fc.array(fc.tuple(fc.constantFrom(...names), fc.constantFrom(...names)), { maxLength: 7 })
  await fc.assert(
    fc.asyncProperty(calls, async (edges) => {
      const calleesOf = (name: string) => edges.flatMap(([from, to]) => (from === name && to !== name ? to : []))
      const reached = (name: string) => {
        const found = new Set(calleesOf(name))
        for (const one of found) for (const next of calleesOf(one)) found.add(next)
        return found
      }
      const cluster = await afterUpdate(() => 200, {
        services: Object.fromEntries(names.map((name) => [name, { talksTo: [...new Set(calleesOf(name))] }])),
      })
      expect(await cluster.rollBack(1)).toMatchObject(verified)
      const turnOf = (name: string) => cluster.applies.indexOf(`${name} 1`)
      for (const [caller, callee] of edges)
        if (caller !== callee && !reached(callee).has(caller)) expect(turnOf(caller)).toBeLessThan(turnOf(callee))
    }),
    { numRuns: 20 },
  )
})
