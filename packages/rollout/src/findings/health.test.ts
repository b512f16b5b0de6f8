import { CodedError } from '@windlass/errors/coded-error'
import { withCondition } from '@windlass/target/observation'
import { describe, expect, it } from 'vitest'
import { chainRelease } from '../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { simulate } from '../../testing/simulation.ts'
import { healthOf, judgeHealth } from './health.ts'
import { type ReleaseSnapshot, takeSnapshot } from './snapshot.ts'
import { statusOf } from './status.ts'

const signal = new AbortController().signal

async function running() {
  const simulation = simulate()
  await simulation.deploy(chainRelease({}))
  const reasons = async () => (await simulation.health()).reasons.map(({ reason }) => reason)
  return { ...simulation, reasons }
}

describe('health', () => {
  it('is degraded while one replica does not serve, and unhealthy below the quorum', async () => {
    const { world, health } = await running()
    world.breakReplica('sim/node', 2)
    expect(await health()).toMatchObject({ state: 'degraded' })
    world.breakReplica('sim/node', 1)
    expect(await health()).toMatchObject({ state: 'unhealthy' })
  })

  it.each([15, -15])("does not mind that the reader's clock is wrong by %i minutes", async (minutes) => {
    const { target, clock } = await running()
    const nowMs = () => clock.nowMs() + minutes * 60_000
    const wrong = { nowMs, sleep: clock.sleep.bind(clock) }
    expect(await healthOf({ target, clock: wrong, signal })).toMatchObject({ state: 'healthy', reasons: [] })
  })

  it('lists the problems: replicas, missing and leftover objects, messages of the target', async () => {
    const { world, reasons } = await running()
    world.breakReplica('sim/node', 2)
    world.remove('sim/app')
    world.apply({ ...(chainRelease({}).resources[1] ?? expect.fail()), id: 'sim/old', component: 'old' }, 'all')
    world.warnings.push('the supervisor died 3 times')
    expect(await reasons()).toEqual([
      'the supervisor died 3 times',
      'node-2 crashes: it exited with code 1',
      'sim/app is not there',
      'sim/old is left over',
      'old-0 is progressing (Starting): is starting',
      'node-2 does not answer: connection refused',
    ])
  })

  it('says that everything has stopped, unless a release is about to start it', async () => {
    const { world, clock, target, deploy } = await running()
    const killed = new SimulatedTarget(world, (_, method) => (method === 'apply' ? 'kill-after' : undefined))
    await Promise.race([deploy(chainRelease({ app: { version: 2 } }), { target: killed }), killed.killed])
    const snapshot = await takeSnapshot({ target, clock, signal, depth: 'everything' })
    const observation = { ...(await target.observe({ signal })), warnings: ['all has stopped'], isAllStopped: true }
    const reasonsWith = (holder: ReleaseSnapshot['holder']) =>
      judgeHealth({ ...snapshot, observation, holder }).reasons.map(({ reason }) => reason)
    expect(reasonsWith('free')).toContain('all has stopped')
    expect(reasonsWith({ holder: 'windlass up', acquiredAtMs: 0, expiresAtMs: 1 })).not.toContain('all has stopped')
  })

  it('lists existing and failed objects if no release runs', () => {
    const readiness = withCondition({ state: 'failed', reason: 'Terminating', detail: 'is being deleted', sinceMs: 0 })
    const resource = { id: 'sim/place', component: 'place', digest: '1', readiness, replicas: [] }
    const observation = { atMs: 0, resources: [resource], warnings: [] }
    const { state, reasons } = judgeHealth({
      ...{ atMs: 0, releases: [], observation, holder: 'free', gaps: [] },
      ...{ chains: undefined, endpoints: undefined, survey: undefined },
    })
    expect(state).toBe('unhealthy')
    expect(reasons.map(({ reason }) => reason)).toEqual([
      'no release runs here',
      'sim/place is failed (Terminating): is being deleted',
    ])
  })

  it('is unhealthy if the network produces no blocks, although every node is ready', async () => {
    const { world, clock, pause, health } = await running()
    world.network.stalledFromMs = clock.nowMs()
    await pause()
    const { state, reasons } = await health()
    expect(state).toBe('unhealthy')
    expect(reasons).toEqual([
      { state: 'unhealthy', component: 'node', reason: expect.stringContaining('the network is stalled at height') },
    ])
  })

  it('always gives a result, and lists what could not be observed', async () => {
    const { world, clock } = await running()
    const look = (faulty: string) =>
      healthOf({
        target: new SimulatedTarget(world, (_, method) => (method === faulty ? 'fail-before' : undefined)),
        clock,
        signal,
      })
    expect(await look('observe')).toMatchObject({
      state: 'unknown',
      reasons: [{ reason: 'the target cannot be read: observe failed before any change' }],
    })
    expect(await look('records.list')).toMatchObject({
      release: 'unseen',
      reasons: [{ reason: expect.stringContaining('the history cannot be read') }],
    })
    expect((await look('call')).reasons[0]?.reason).toContain('node-0 does not answer')
  })

  it('is unknown if the target may not connect to the replicas, or does not in time', async () => {
    const { world, clock } = await running()
    const look = (call: SimulatedTarget['call'], withinMs?: number) => {
      const target = Object.assign(new SimulatedTarget(world), { call })
      return healthOf({ target, clock, signal, withinMs })
    }
    const unknown = (why: string) => ({
      state: 'unknown',
      reasons: [
        { component: 'node', reason: `node-0, node-1 and node-2 could not be asked: ${why}` },
        { reason: `the endpoints of app-0 could not be asked: ${why}` },
      ],
    })
    const refuses = () =>
      Promise.reject(new CodedError('CLUSTER_FORBIDDEN', 'You may not forward ports.', { hint: '' }))
    expect(await look(refuses)).toMatchObject(unknown('You may not forward ports'))
    const connects: SimulatedTarget['call'] = ({ onConnecting }) => {
      onConnecting?.(true)
      return new Promise(() => undefined)
    }
    expect(await look(connects)).toMatchObject(unknown('no connection within 4 s'))
    expect(await look(connects, 60_000)).toMatchObject(unknown('no connection within 12 s'))
  })

  it('does not wait for a target that never answers', async () => {
    const { world, clock } = await running()
    const mute = new SimulatedTarget(world)
    mute.observe = () => new Promise(() => undefined)
    expect(await healthOf({ target: mute, clock, signal })).toMatchObject({
      state: 'unknown',
      reasons: [{ reason: 'the target did not answer within 20 s' }],
    })
  })
})

describe('health of a release with missing or damaged records', () => {
  it('is degraded while workloads run, and reports that the history is missing', async () => {
    const { world, health } = await running()
    world.records.clear()
    expect(await health()).toMatchObject({
      state: 'degraded',
      reasons: [{ state: 'degraded', reason: 'workloads run here, but the release history is missing' }],
    })
  })

  it('is unknown if a record is damaged, and names it', async () => {
    const { world, health } = await running()
    world.records.set('release-000001', { number: 'none' })
    expect(await health()).toMatchObject({
      state: 'unknown',
      reasons: [{ reason: expect.stringContaining('The record release-000001 cannot be read') }],
    })
  })

  it('keeps to its time limit', async () => {
    const { world, clock } = await running()
    const slow = new SimulatedTarget(world)
    const observe = slow.observe.bind(slow)
    slow.observe = async (options) => {
      await clock.sleep({ ms: 40_000, signal })
      return observe(options)
    }
    expect(await healthOf({ target: slow, clock, signal, withinMs: 60_000 })).toMatchObject({ state: 'healthy' })
  })
})

describe('status', () => {
  it('has a row for every replica, with release, height and peers', async () => {
    const { target, clock } = await running()
    const { health, replicas } = await statusOf({ target, clock, signal })
    expect(health.state).toBe('healthy')
    expect(replicas.map(({ component, replica, release, peers }) => ({ component, replica, release, peers }))).toEqual([
      ...[0, 1, 2].map((n) => ({ component: 'node', replica: `node-${n}`, release: 1, peers: 2 })),
      { component: 'app', replica: 'app-0', release: 1, peers: undefined },
    ])
    expect(replicas[0]).toMatchObject({ height: expect.any(Number), readiness: { state: 'ready' }, restarts: 0 })
  })

  it('shows the release of each replica during a rollout', async () => {
    const { deploy, world, clock } = await running()
    const killed = new SimulatedTarget(world, (_, method) => (method === 'replaceReplica' ? 'kill-after' : undefined))
    await Promise.race([deploy(chainRelease({ node: { version: 2 } }), { target: killed }), killed.killed])
    const { replicas } = await statusOf({ target: new SimulatedTarget(world), clock, signal })
    expect(replicas.map(({ release }) => release)).toEqual([2, 1, 1, 1])
  })

  it('recognizes an older release that was restored manually', async () => {
    const { deploy, world, target, clock } = await running()
    await deploy(chainRelease({ app: { version: 2 } }))
    world.apply(chainRelease({}).resources[1] ?? expect.fail(), 'all')
    const { replicas } = await statusOf({ target, clock, signal })
    expect(replicas.map(({ release }) => release)).toEqual([2, 2, 2, 1])
  })
})

it('names what a ready detector cannot do', async () => {
  const { target, clock, deploy } = simulate()
  const { resources, workloads } = chainRelease({})
  const gate = { kind: 'detector-scores', port: 'api', minTransactions: 0 } as const
  const withDetector = workloads.map((one) => (one.component === 'app' ? { ...one, gates: [gate] } : one))
  await deploy({ resources, workloads: withDetector }, { until: 'applied' })
  await clock.sleep({ ms: 60_000, signal })
  const sources = [{ kind: 'blocks', name: 'a.csv', phase: 'done', transactionsScored: 1, damage: 'line 3 is skipped' }]
  const status = {
    model: null,
    sources,
    transactionsScored: 1,
    anomalies: 0,
    conditions: [{ kind: 'impaired', text: 'Redis refuses writes' }],
  }
  const call = target.call.bind(target)
  target.call = async (options) =>
    options.component === 'app' ? { status: 200, body: JSON.stringify(status) } : call(options)
  const { state, notes } = await healthOf({ target, clock, signal })
  expect({ state, notes }).toEqual({
    state: 'healthy',
    notes: ['app-0: Redis refuses writes', 'app-0: line 3 is skipped'],
  })
})
