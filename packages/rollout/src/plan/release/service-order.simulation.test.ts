import { describe, expect, test } from 'vitest'
import { type ClusterOptions, SimulatedCluster } from '../../../testing/simulated-cluster.ts'

const startMs = 10_000
const verified = { verdict: { outcome: 'verified' } }
const services = {
  db: { kind: 'database', phase: 'infrastructure', storage: { size: '1Gi' } },
  auth: { phase: 'core', needs: ['db'] },
  gateway: { phase: 'core', needs: ['auth'] },
  sessions: { phase: 'application', needs: ['auth'] },
  recorder: { phase: 'application', needs: ['sessions'] },
  payments: { phase: 'support', talksTo: ['db'] },
}

/** Starts a platform whose programs need ten seconds to start. Those that are `kept` have one version for good. */
function start({ kept = ['db'], ...options }: Partial<ClusterOptions> & { readonly kept?: readonly string[] } = {}) {
  const bodyOf = (component: string, version: number) => ({
    readyAfterMs: startMs,
    version: kept.includes(component) ? 1 : version,
    ...options.bodyOf?.(component, version),
  })
  return SimulatedCluster.start({ services, statusOf: () => 200, ...options, bodyOf })
}

/** Returns the components that a command has applied, in the groups in which they started together. */
async function stepsOf(cluster: SimulatedCluster, command: () => Promise<unknown>): Promise<readonly string[]> {
  cluster.events.length = 0
  expect(await command()).toMatchObject(verified)
  const applies = cluster.events
    .filter((one) => one.type === 'operation-finished')
    .filter(({ kind }) => kind === 'apply')
  const steps = Map.groupBy(applies, ({ atMs }) => applies.find((one) => atMs - one.atMs < startMs / 2))
  return [...steps.values()].map((step) =>
    step
      .map(({ component }) => component)
      .toSorted()
      .join(' '),
  )
}

describe('an update', () => {
  const byPhase = { settings: { updateOrder: 'phases' } }

  test('follows `needs` by default', async () => {
    const cluster = await start()
    expect(await stepsOf(cluster, () => cluster.deploy(2))).toEqual([
      'auth',
      'gateway',
      'sessions',
      'recorder',
      'payments',
    ])
  })

  test('takes one step for each phase with `updateOrder: phases`, but a first start does not', async () => {
    const cluster = await start(byPhase)
    expect(cluster.startingBeside.get('gateway 1')).toEqual([])
    expect(await stepsOf(cluster, () => cluster.deploy(2))).toEqual(['auth gateway', 'recorder sessions', 'payments'])
  })

  test.each([
    ['keeps data', { storage: { size: '1Gi' } }, {}],
    ['migrates', { migrates: true }, {}],
    ['is replaced in place', {}, { spec: { strategy: { type: 'Recreate' } } }],
  ])('by phase still waits for a service that %s', async (_, settings, body) => {
    const changed = { ...services, auth: { ...services.auth, ...settings } }
    const cluster = await start({ ...byPhase, services: changed, bodyOf: (name) => (name === 'auth' ? body : {}) })
    expect((await stepsOf(cluster, () => cluster.deploy(2))).slice(0, 2)).toEqual(['auth', 'gateway'])
  })

  test('by phase lets a service wait for the data behind the one that it needs', async () => {
    const cluster = await start({
      ...byPhase,
      services: { ...services, db: { ...services.db, phase: 'core' } },
      kept: [],
    })
    expect((await stepsOf(cluster, () => cluster.deploy(2))).slice(0, 2)).toEqual(['db', 'auth gateway'])
  })
})

describe('a rollback', () => {
  test('returns a service after its changed callers, and all others at once', async () => {
    const cluster = await start()
    await cluster.deploy(2)
    expect(await stepsOf(cluster, () => cluster.rollBack(1))).toEqual(['gateway payments recorder', 'sessions', 'auth'])
  })

  test('returns all stateless services at once while a request fails', async () => {
    let isBroken = false
    const cluster = await start({
      services: { ...services, auth: { ...services.auth, checks: [{ get: '/' }] } },
      statusOf: ({ component, version }) => (isBroken && component === 'auth' && version === 2 ? 500 : 200),
    })
    await cluster.deploy(2)
    isBroken = true
    expect(await stepsOf(cluster, () => cluster.rollBack(1))).toEqual(['auth gateway payments recorder sessions'])
  })

  test('under a quota with room for one pod returns the callers first', async () => {
    const cluster = await start()
    await cluster.deploy(2)
    cluster.room = 1
    const steps = await stepsOf(cluster, () => cluster.rollBack(1))
    expect(steps).toEqual(['payments', 'recorder', 'sessions', 'gateway', 'auth'])
  })

  test('after a changed password of the database starts its clients only once that is back', async () => {
    const cluster = await start({ kept: [] })
    await cluster.deploy(2)
    expect(await stepsOf(cluster, () => cluster.rollBack(1))).toEqual([
      'db',
      'gateway recorder',
      'payments sessions',
      'auth',
    ])
  })

  test('with a crashed dependency starts that first, and then whatever needs it', async () => {
    const cluster = await start()
    await cluster.deploy(2)
    for (const ordinal of [0, 1]) cluster.simulation.world.breakReplica('apps/v1/Deployment/sessions', ordinal)
    cluster.applies.length = 0
    expect(await stepsOf(cluster, () => cluster.rollBack(1))).toEqual(['auth gateway payments sessions', 'recorder'])
    expect(cluster.applies[0]).toBe('sessions 1')
  })

  test.each([0, 1, 2])(
    'under a quota with room for %i takes turns, and begins with the service at fault',
    async (room) => {
      const cluster = await start({
        services: { ...services, payments: { ...services.payments, testPod: false } },
        statusOf: ({ component, version }) => (component === 'payments' && version === 2 ? 500 : 200),
      })
      cluster.room = room
      expect(await cluster.deploy(2)).toMatchObject({ state: 'rolled-back', verdict: { unverified: [] } })
      const returned = cluster.applies.filter((one) => one.endsWith(' 1'))
      expect(returned).toHaveLength(5)
      expect(returned[0]).toBe('payments 1')
      const mostAtOnce = Math.max(...returned.map((one) => 1 + (cluster.startingBeside.get(one)?.length ?? 0)))
      expect(mostAtOnce).toBe(Math.max(1, room))
    },
  )
})
