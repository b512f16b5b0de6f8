import { readFile } from 'node:fs/promises'
import { loadStack } from '@windlass/stack/load-stack'
import { describe, expect, test } from 'vitest'
import { type ClusterOptions, type ServiceCall, SimulatedCluster } from '../../../testing/simulated-cluster.ts'

const failing =
  (broken: string, status = 500) =>
  ({ component, version }: ServiceCall) =>
    component === broken && version === 2 ? status : 200
const works = (): number => 200
const rolledBack = (component: string) => ({ state: 'rolled-back', verdict: { cause: { component } } })
const verified = { verdict: { outcome: 'verified' } }

function startApi(statusOf: ClusterOptions['statusOf'], settings = {}, body = {}): Promise<SimulatedCluster> {
  return SimulatedCluster.start({
    services: { api: settings },
    statusOf,
    bodyOf: (_, version) => (version === 2 ? body : {}),
  })
}

const notesOf = ({ events }: SimulatedCluster) =>
  events.flatMap((one) => (one.type === 'route-progress' ? one.reason : []))

test('a good version is tested in one pod, and then applied without a hold', async () => {
  const cluster = await startApi(works)
  expect(await cluster.deploy(2)).toMatchObject(verified)
  expect(cluster).toMatchObject({ started: ['api-test-0'], applies: ['api 2'], holds: [], testPods: [] })
  expect(cluster.urgentRemovals).toEqual([])
})

describe('a test pod that breaks the old version at its start', () => {
  async function start(): Promise<SimulatedCluster> {
    let cluster: SimulatedCluster | undefined
    const statusOf = ({ version }: ServiceCall) => (version === 1 && cluster?.started.length ? 500 : 200)
    cluster = await startApi(statusOf, { checks: [{ get: '/' }] })
    return cluster
  }

  test('is not awaited by its successor, and the result reports the outage', async () => {
    const cluster = await start()
    const unverified = [{ what: expect.stringMatching(/^the old pods of api failed .* for up to \d+ s/) }]
    expect(await cluster.deploy(2)).toMatchObject({ state: 'deployed', verdict: { unverified } })
    expect(cluster).toMatchObject({ applies: ['api 2'], urgentRemovals: ['api-test-0'] })
  })

  test('is applied after Ctrl-C at any later step', async () => {
    const whole = await start()
    await whole.deploy(2)
    let interruptions = 0
    for (let atCall = 0; atCall < whole.calls; atCall++) {
      const cluster = await start()
      await cluster.deploy(2, { by: 'Ctrl-C', atCall })
      if (cluster.started.length === 0) continue
      interruptions++
      expect(cluster.versionOf('api'), `call ${atCall}`).toBe(2)
      expect(cluster.testPods, `call ${atCall}`).toEqual([])
    }
    expect(interruptions).toBeGreaterThan(5)
  })
})

test.each(['Ctrl-C', 'kill'] as const)('neither a %s nor the next attempt cuts a slow start short', async (by) => {
  let startsInterrupted = 0
  for (let atCall = 20; atCall < 40; atCall++) {
    const cluster = await startApi(works, {}, { readyAfterMs: 90_000 })
    await cluster.deploy(2, { by, atCall })
    startsInterrupted += cluster.started.length
    await cluster.simulation.pause()
    const version = 2 + (atCall % 2)
    await cluster.deploy(version)
    expect(cluster, `call ${atCall}`).toMatchObject({ cutShort: [], testPods: [] })
    expect(cluster.versionOf('api')).toBe(version)
  }
  expect(startsInterrupted).toBeGreaterThan(5)
})

test('the deploy of another service neither ends a starting test pod, nor fails for its outage', async () => {
  let leftPods = 0
  for (let atCall = 20; atCall < 40; atCall++) {
    let cluster: SimulatedCluster | undefined
    const isMigrated = () => cluster?.started.some((name) => name.startsWith('api'))
    cluster = await SimulatedCluster.start({
      services: { api: { checks: [{ get: '/' }] }, web: {} },
      statusOf: ({ component, version }) => (component === 'api' && version === 1 && isMigrated() ? 500 : 200),
      bodyOf: (component, version) => (component === 'api' && version === 2 ? { readyAfterMs: 200_000 } : {}),
    })
    await cluster.deploy(2, { by: 'kill', atCall })
    if (!isMigrated()) continue
    leftPods++
    await cluster.simulation.pause()
    expect(await cluster.deployOnly('web', 3), `call ${atCall}`).toMatchObject({ state: 'deployed' })
    expect(cluster.cutShort, `call ${atCall}`).toEqual([])
  }
  expect(leftPods).toBeGreaterThan(2)
})

test('a version that answers 500 is never applied, and the log of its test pod is the evidence', async () => {
  const cluster = await startApi(failing('api'))
  const cause = {
    replica: 'api-test-0',
    what: expect.stringMatching(/test pod api-test-0, .* 500, while the old api-0/),
  }
  const verdict = { cause, logLines: ['error in api-test-0'] }
  const result = await cluster.deploy(2)
  expect(result).toMatchObject({ state: 'rolled-back', verdict })
  expect(JSON.stringify(result)).toMatch(/ran for up to \d+ s with the real configuration.*windlass restart api/)
  expect(cluster).toMatchObject({ applies: [], testPods: [] })
})

test.each([
  ['crash', 'crash'],
  ['stuck', 'probe-fails'],
])('a version whose test pod does not start (%s) is diagnosed like a replica', async (behaviour, kind) => {
  const cluster = await startApi(works, {}, { behaviour })
  const cause = { kind, replica: 'api-test-0' }
  expect(await cluster.deploy(2)).toMatchObject({ state: 'rolled-back', verdict: { cause } })
  expect(cluster).toMatchObject({ applies: [], testPods: [] })
})

test('a release that waits for its test pod says why, once for each reason', async () => {
  const cluster = await startApi(works, {}, { behaviour: 'stuck' })
  await cluster.deploy(2)
  const waits = cluster.events.flatMap((one) =>
    one.type === 'operation-progress' && one.kind === 'apply' ? one.verdict.reason : [],
  )
  expect(waits.at(-1)).toMatch(/^the test pod api-test-0 is progressing \(NotReady\): /)
  expect(waits).toEqual([...new Set(waits)])
})

test.each([
  [500, 25, verified],
  [500, 35, rolledBack('api')],
  [502, 55, verified],
  [502, 70, rolledBack('api')],
])('a test pod that answers %i for %i s has the time that a first replica has', async (status, seconds, result) => {
  let firstMs: number | undefined
  const cluster: SimulatedCluster = await startApi(({ version }) => {
    if (version === 1) return 200
    firstMs ??= cluster.simulation.clock.nowMs()
    return cluster.simulation.clock.nowMs() < firstMs + seconds * 1_000 ? status : 200
  })
  expect(await cluster.deploy(2)).toMatchObject(result)
})

test.each([404, 503])('a service without a route may begin to answer its default request with %i', async (status) => {
  const cluster = await startApi(failing('api', status))
  expect(await cluster.deploy(2)).toMatchObject(verified)
})

test.each([
  ['it migrates data', { migrates: true }, works],
  ['no test request shows that its old version works', {}, (): number => 404],
])('the rollout is held instead if %s', async (reason, settings, statusOf) => {
  const cluster = await startApi(statusOf, settings, { kind: 'Deployment', spec: {} })
  await cluster.deploy(2)
  expect(cluster).toMatchObject({ started: [], holds: ['api'], applies: ['api 2'] })
  expect(notesOf(cluster)).toEqual([expect.stringContaining(`gets no test pod, because ${reason}.`)])
})

test('`testPod: false` holds the rollout, and a rollback gets a test pod too', async () => {
  const off = await startApi(works, { testPod: false })
  await off.deploy(2)
  expect(off).toMatchObject({ started: [], holds: ['api'] })

  const cluster = await startApi(works)
  await cluster.deploy(2)
  expect(await cluster.rollBack(1)).toMatchObject(verified)
  expect(cluster).toMatchObject({ started: ['api-test-0', 'api-test-1'], holds: [], applies: ['api 2', 'api 1'] })
})

test('an evicted test pod gets a successor, and the rollout is held if all of them are evicted', async () => {
  const cluster = await startApi(failing('api'))
  cluster.evictions = 2
  expect(await cluster.deploy(2)).toMatchObject(rolledBack('api'))
  expect(cluster.applies).toEqual([])
  cluster.evictions = 3
  expect(await cluster.deploy(3)).toMatchObject(verified)
  expect(cluster.holds).toEqual(['api'])
})

test('a test pod that is evicted during its comparison gets a successor', async () => {
  const cluster: SimulatedCluster = await startApi(({ version }) => {
    if (version === 1 || cluster.started.length > 1) return 200
    cluster.evictTestPods()
    return 502
  })
  expect(await cluster.deploy(2)).toMatchObject(verified)
  expect(cluster).toMatchObject({ started: ['api-test-0', 'api-test-1'], holds: [] })
})

test('a test pod that the watch shows late is not taken for lost', async () => {
  const cluster = await startApi(works)
  cluster.watchLagMs = 5_000
  expect(await cluster.deploy(2)).toMatchObject(verified)
  expect(cluster).toMatchObject({ started: ['api-test-0'], holds: [] })
})

test.each([
  [15_000, []],
  [30_000, [expect.stringContaining('because no machine has room for it')]],
])('a test pod waits for a machine only as long as an autoscaler needs: %i ms', async (readyAfterMs, notes) => {
  const cluster = await startApi(works, {}, { startsWith: 'Unschedulable', readyAfterMs })
  await cluster.deploy(2)
  expect(notesOf(cluster)).toEqual(notes)
})

test('services take turns if the quota has room for one test pod, and are held if it has none', async () => {
  const cluster = await SimulatedCluster.start({ services: { a: {}, b: {}, c: {} }, statusOf: failing('c') })
  cluster.room = 1
  expect(await cluster.deploy(2)).toMatchObject(rolledBack('c'))
  expect(cluster.applies).not.toContain('c 2')
  cluster.room = 0
  expect(await cluster.deploy(3)).toMatchObject(verified)
  expect(cluster.holds.toSorted()).toEqual(['a', 'b', 'c'])
})

describe('a service that calls one of a later phase', () => {
  const services = {
    gateway: { phase: 'core', talksTo: ['sessions'] },
    sessions: { phase: 'application' },
    payments: { phase: 'support' },
    admin: { phase: 'support', needs: ['gateway'] },
  }
  const needsSessions = ({ component, version, versionOf }: ServiceCall) =>
    component === 'gateway' && version > versionOf('sessions') ? 500 : 200

  test('keeps its place if it passes at once', async () => {
    const cluster = await SimulatedCluster.start({ services, statusOf: works })
    await cluster.deploy(2)
    expect(cluster.applies.slice(0, 2)).toEqual(['gateway 2', 'sessions 2'])
  })

  test('is tested again after the last phase, and whatever needs it waits', async () => {
    const cluster = await SimulatedCluster.start({ services, statusOf: needsSessions })
    expect(await cluster.deploy(2)).toMatchObject(verified)
    expect(cluster.applies).toEqual(['sessions 2', 'payments 2', 'gateway 2', 'admin 2'])
  })

  test('is replaced before a quota that was lifted for the release returns', async () => {
    const cluster = await SimulatedCluster.start({ services, statusOf: needsSessions, hasTightQuota: true })
    expect(await cluster.deploy(2)).toMatchObject(verified)
    expect(cluster.applies).toEqual(['sessions 2', 'payments 2', 'gateway 2', 'admin 2', 'quota 2'])
  })

  test('fails the release at its second test', async () => {
    const cluster = await SimulatedCluster.start({ services, statusOf: failing('gateway') })
    expect(await cluster.deploy(2)).toMatchObject(rolledBack('gateway'))
    expect(cluster.started.filter((name) => name.startsWith('gateway'))).toHaveLength(2)
    expect(cluster.applies.filter((one) => /gateway|admin/.test(one))).toEqual([])
  })

  test('follows its callee if that is tested again too', async () => {
    const chained = { ...services, sessions: { phase: 'application', talksTo: ['payments'] } }
    const statusOf = (call: ServiceCall) =>
      call.component === 'sessions' && call.version > call.versionOf('payments') ? 500 : needsSessions(call)
    const cluster = await SimulatedCluster.start({ services: chained, statusOf })
    expect(await cluster.deploy(2)).toMatchObject(verified)
    expect(cluster.applies).toEqual(['payments 2', 'sessions 2', 'gateway 2', 'admin 2'])
  })

  test('is replaced untested if that one needs it', async () => {
    const cycle = { ...services, sessions: { phase: 'application', needs: ['gateway'] } }
    const cluster = await SimulatedCluster.start({ services: cycle, statusOf: needsSessions })
    expect(await cluster.deploy(2)).toMatchObject(verified)
    expect(cluster.applies.slice(0, 2)).toEqual(['gateway 2', 'sessions 2'])
    expect(notesOf(cluster)).toEqual([expect.stringContaining('it and sessions call each other')])
  })
})

describe('a service that is replaced in place', () => {
  const bodyOf = (component: string) => (component === 'auth' ? { spec: { strategy: { type: 'Recreate' } } } : {})
  const start = (statusOf: ClusterOptions['statusOf'], auth = {}) =>
    SimulatedCluster.start({ services: { auth: { phase: 'core', ...auth }, payments: {} }, statusOf, bodyOf })

  test('stops the release before the next phase', async () => {
    const cluster = await start(failing('auth'))
    expect(await cluster.deploy(2)).toMatchObject(rolledBack('auth'))
    expect(cluster.applies).toEqual(['auth 2', 'auth 1'])
  })

  test('does not if it has failed before', async () => {
    const cluster = await start(({ component }) => (component === 'auth' ? 500 : 200))
    expect(await cluster.deploy(2)).toMatchObject(verified)
  })

  test('does not if it calls something that has yet to be replaced', async () => {
    const statusOf = ({ version, versionOf }: ServiceCall) => (version > versionOf('payments') ? 500 : 200)
    const cluster = await start((call) => (call.component === 'auth' ? statusOf(call) : 200), { talksTo: ['payments'] })
    expect(await cluster.deploy(2)).toMatchObject(verified)
  })
})

test('a rollout that another tool undoes fails at once', async () => {
  const cluster = await startApi(works, { testPod: false, checks: false }, { readyAfterMs: 60_000 })
  const { world, clock } = cluster.simulation
  const [old] = world.applied()
  if (old === undefined) throw new Error('Nothing is applied.')
  const startedMs = clock.nowMs()
  const { signal } = new AbortController()
  void clock.sleep({ ms: 5_000, signal }).then(() => world.apply({ ...old, phase: 'core', needs: [] }, 'all'))
  const cause = { what: expect.stringContaining('was set back to an earlier version') }
  expect(await cluster.deploy(2)).toMatchObject({ verdict: { outcome: 'failed', cause } })
  expect(clock.nowMs() - startedMs).toBeLessThan(30_000)
})

describe.each(['kill', 'Ctrl-C'] as const)('after a %s at any step', (by) => {
  const services = { gateway: { phase: 'core', talksTo: ['sessions'] }, sessions: {} }
  const settings = { timeouts: { patienceSeconds: 2 } }

  test.each([
    ['good', works, 2],
    ['bad', failing('gateway'), 1],
  ])('of a %s release, no untested version has clients, and no test pod stays', async (_, statusOf, version) => {
    const start = () => SimulatedCluster.start({ services, statusOf, settings })
    const whole = await start()
    await whole.deploy(2)
    for (let atCall = 0; atCall < whole.calls; atCall++) {
      const cluster = await start()
      const ended = await cluster.deploy(2, { by, atCall })
      if (ended !== 'killed') expect(cluster.testPods, `call ${atCall}`).toEqual([])
      await cluster.simulation.pause()
      await cluster.deploy(2)
      expect(cluster.testPods, `call ${atCall}`).toEqual([])
      expect(cluster.versionOf('gateway'), `call ${atCall}`).toBe(version)
      if (version === 1) expect(cluster.applies, `call ${atCall}`).not.toContain('gateway 2')
    }
  })
})

describe('in Lucid', async () => {
  const path = new URL('../../../../../stacks/lucid.yaml', import.meta.url).pathname
  const loaded = await loadStack({ path, readFile: (file) => readFile(file, 'utf8'), environment: 'test' })
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems))
  const all = Object.entries(loaded.stack.components)
  const names = all.flatMap(([name, one]) => (one.kind === 'service' && one.healthPath && !one.storage ? name : []))
  const placed = all.flatMap(([name, one]) => {
    if (one.kind !== 'service' || !names.includes(name)) return []
    const [needs, talksTo] = [one.needs, one.talksTo].map((used) => used.filter((other) => names.includes(other)))
    return [[name, { phase: one.phase, needs, talksTo }] as const]
  })

  const ofEachPhase = ['auth', 'api-gateway', 'session-api', 'session-recorder', 'tron-gateway']
  test.each(ofEachPhase)('a bad %s gets no client when all stateless services change', async (broken) => {
    const cluster = await SimulatedCluster.start({ services: Object.fromEntries(placed), statusOf: failing(broken) })
    expect(await cluster.deploy(2)).toMatchObject(rolledBack(broken))
    expect(cluster.applies).not.toContain(`${broken} 2`)
  })
})
