import { describe, expect, it } from 'vitest'
import { extendTarget } from '../../../testing/extend-target.ts'
import { chainRelease, nodesOf, stackOf } from '../../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../../testing/simulated-target.ts'
import { type Simulation, simulate } from '../../../testing/simulation.ts'
import { rollbackDestination } from '../../records/rollback-destination.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import { type RemoveOptions, removeRelease } from './remove-release.ts'
import { verifyRelease } from './verify-release.ts'

function remove({ target, clock }: Simulation, more: Partial<RemoveOptions> = {}) {
  const { signal } = new AbortController()
  const options = { target, clock, signal, emit: () => undefined, holder: 'a test', environment: 'test' }
  return removeRelease({ ...options, volumes: 'keep', ...more })
}

describe('removing a release', () => {
  it('removes dependents first, keeps data, and stays in the history', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    const events: RolloutEvent[] = []
    const result = await remove(simulation, { emit: (event) => events.push(event) })
    expect(result).toMatchObject({ state: 'removed', release: { number: 2, status: 'removed' } })
    expect(events.flatMap((event) => (event.type === 'operation-started' ? [event.operation] : []))).toEqual([
      'remove:sim/app',
      'remove:sim/node',
    ])
    expect(simulation.world.observe().resources).toEqual([])
    expect(await simulation.health()).toMatchObject({
      state: 'unhealthy',
      reasons: [{ reason: 'no release runs here' }],
    })
    expect(await remove(simulation)).toMatchObject({ state: 'unchanged' })
  })

  it('takes no lock if nothing exists, and learns who is creating a release', async () => {
    const simulation = simulate()
    const asked: string[] = []
    const target = new SimulatedTarget(simulation.world, (_, method) => void asked.push(method))
    expect(await remove(simulation, { target })).toMatchObject({ state: 'unchanged' })
    expect(asked).not.toContain('lock.acquire')
    const { signal } = new AbortController()
    await simulation.target.lock.acquire({ holder: 'a deploy', ttlMs: 30_000, signal })
    await expect(remove(simulation)).rejects.toMatchObject({ code: 'ROLLOUT_LOCKED' })
  })

  it('keeps objects of other managers, and changes nothing if a rule fails', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    const target = extendTarget(new SimulatedTarget(simulation.world), {
      cluster: {
        missingPermissions: async () => ['delete pods'],
      },
    })
    await expect(remove(simulation, { target })).rejects.toThrow('delete pods')
    expect(await simulation.releases()).toHaveLength(1)
    const findForeign = async () => ({ ids: new Set(['sim/node']), warnings: ['node stays'] })
    expect(await remove(simulation, { findForeign })).toMatchObject({
      state: 'removed',
      plan: { warnings: ['node stays'] },
    })
    expect(simulation.world.observe().resources).toMatchObject([{ id: 'sim/node' }])
  })

  it('still deletes the data of past releases if requested', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    await remove(simulation)
    expect(await remove(simulation, { volumes: 'delete' })).toMatchObject({
      state: 'removed',
      plan: { operations: [{ volumes: 'delete', safety: 'irreversible' }, { volumes: 'delete' }] },
    })
  })

  it('continues after a kill, and no release counts as running meanwhile', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    const killed = new SimulatedTarget(simulation.world, (_, method) =>
      method === 'remove' ? 'kill-after' : undefined,
    )
    await Promise.race([remove(simulation, { target: killed }), killed.killed])
    const between = await simulation.health()
    expect(between.state).toBe('unhealthy')
    expect(between.reasons.map(({ reason }) => reason)).toContain(
      'the removal was cut off: its command (a test) is gone; run `windlass down` to continue',
    )
    expect(await remove(simulation)).toMatchObject({ state: 'removed' })
    expect(simulation.world.observe().resources).toEqual([])
  })

  it('can be repeated, even if it was killed after everything was gone', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    const killed = new SimulatedTarget(simulation.world)
    const emit = (event: RolloutEvent) => {
      if (event.type === 'operation-finished' && event.operation === 'remove:sim/node') killed.kill()
    }
    await Promise.race([remove(simulation, { target: killed, emit }), killed.killed])
    expect(simulation.world.observe().resources).toEqual([])
    expect(await remove(simulation)).toMatchObject({ state: 'removed', plan: { operations: [] } })
    expect((await simulation.releases()).map(({ status }) => status)).toEqual(['deployed', 'interrupted', 'removed'])
    expect(await remove(simulation)).toMatchObject({ state: 'unchanged' })
  })

  it.for(['kill-before', 'kill-after'] as const)('%s at any call, is undone by the next deploy', async (fault) => {
    for (let at = 0; ; at++) {
      const simulation = simulate()
      const rendered = chainRelease({})
      await simulation.deploy(rendered)
      const target = new SimulatedTarget(simulation.world, (call) => (call === at ? fault : undefined))
      const end = await Promise.race([remove(simulation, { target }), target.killed])
      if (end?.state === 'removed') return expect(at).toBeGreaterThan(5)
      await simulation.deploy(rendered)
      expect(await simulation.health(), `at call ${at}`).toMatchObject({ state: 'healthy', reasons: [] })
      // Resources that were still draining would be gone by then.
      await simulation.pause()
      expect(await simulation.health(), `at call ${at}`).toMatchObject({ state: 'healthy', reasons: [] })
    }
  })

  it('keeps the last successful release as a rollback target', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    await remove(simulation)
    expect(rollbackDestination({ releases: await simulation.releases() })).toMatchObject({ number: 1 })
  })

  it.for(['keep', 'delete'] as const)(
    'works without the newest record, and then needs it no more (%s)',
    async (volumes) => {
      const simulation = simulate()
      const { deploy, health, world } = simulation
      await deploy(chainRelease({}))
      await deploy(chainRelease({ app: { version: 2 } }))
      world.records.set('release-000002', { number: 'two' })
      expect(await remove(simulation, { volumes })).toMatchObject({
        state: 'removed',
        plan: { warnings: [expect.stringMatching(/^The record release-000002 cannot be read/)] },
        release: { number: 3 },
      })
      expect(world.observe().resources).toEqual([])
      expect((await health()).reasons).toMatchObject([{ reason: 'no release runs here' }])
      expect(await deploy(chainRelease({}))).toMatchObject({ state: 'deployed', plan: { warnings: [] } })
    },
  )

  it('restores an adopted object, even if the record of its adoption was lost', async () => {
    const simulation = simulate()
    const { deploy, world, target } = simulation
    await deploy(chainRelease({}))
    world.adopted.add('sim/app')
    world.records.clear()
    const restored: string[] = []
    const { remove: removeOne } = target
    target.remove = (options) => {
      if (options.restores) restored.push(options.id)
      return removeOne(options)
    }
    expect(await remove(simulation)).toMatchObject({ state: 'removed' })
    expect(restored).toEqual(['sim/app'])
  })

  it('reports what could not be removed', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    const stubborn = new SimulatedTarget(simulation.world, (_, method) =>
      method === 'remove' ? 'fail-before' : undefined,
    )
    expect(await remove(simulation, { target: stubborn })).toMatchObject({
      state: 'failed',
      failure: { operation: 'remove:sim/app', cause: 'target-error' },
      release: { status: 'failed' },
    })
  })
})

describe('verifying a release', () => {
  const verify = ({ target, clock }: Simulation) =>
    verifyRelease({
      target,
      clock,
      signal: new AbortController().signal,
      emit: () => undefined,
      holder: 'a test',
      deadlines: { gateMs: 9_000 },
    })

  it('passes every gate of the running release', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    expect(await verify(simulation)).toMatchObject({ release: { number: 1 }, result: { state: 'completed' } })
  })

  it('verifies an unverified release, which is then deployed', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    await simulation.deploy(chainRelease({ app: { version: 2 } }), { until: 'applied' })
    expect(await verify(simulation)).toMatchObject({ release: { number: 2, status: 'deployed' } })
    expect(await simulation.health()).toMatchObject({ release: { number: 2, status: 'deployed' } })
  })

  it('removes what an unverified release no longer contains only once that has passed', async () => {
    const nodes = nodesOf(chainRelease({}))
    const simulation = simulate()
    const { deploy, health, world } = simulation
    const present = () => world.observe().resources.map(({ id }) => id)
    await deploy(chainRelease({}))
    expect(await deploy(nodes, { until: 'applied' })).toMatchObject({
      plan: { warnings: ['Objects of app that the release no longer contains stay until it is verified.'] },
    })
    expect(present()).toEqual(['sim/node', 'sim/app'])
    expect(await health()).toMatchObject({ state: 'healthy', reasons: [] })
    expect(await verify(simulation)).toMatchObject({ release: { status: 'deployed' }, result: { state: 'completed' } })
    expect(present()).toEqual(['sim/node'])
    expect(await health()).toMatchObject({ state: 'healthy', reasons: [] })
  })

  it('leaves an unverified release unchanged if it does not pass', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({ app: { behaviour: 'crash' } }), { until: 'applied' })
    expect(await verify(simulation)).toMatchObject({ release: { status: 'applied' }, result: { state: 'failed' } })
    expect(await simulation.releases()).toMatchObject([{ status: 'applied' }])
  })

  it('fails if something broke since the deploy', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    simulation.world.remove('sim/app')
    expect(await verify(simulation)).toMatchObject({
      result: { state: 'failed', failure: { component: 'app', cause: 'deadline' } },
    })
  })

  it('reports that there is nothing to verify', async () => {
    await expect(verify(simulate())).rejects.toMatchObject({ code: 'ROLLOUT_NO_RELEASE' })
  })
})

describe('an object blocked by a finalizer', () => {
  const nodes = nodesOf(chainRelease({}))
  const held = 'sim/app is being deleted, and waits for its finalizer example.com/hold.'

  it('is a warning of the release that no longer has it', async () => {
    const { deploy, world } = simulate()
    await deploy(chainRelease({}))
    world.finalizers.set('sim/app', 'example.com/hold')
    expect(await deploy(nodes)).toMatchObject({ state: 'deployed', release: { status: 'deployed', paragraph: held } })
  })

  it('is a warning of the removal', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}))
    simulation.world.finalizers.set('sim/app', 'example.com/hold')
    expect(await remove(simulation)).toMatchObject({
      state: 'removed',
      release: { status: 'removed', paragraph: held },
    })
  })

  it('does not fail a release if its deletion exceeds the time limit', async () => {
    const { deploy, target } = simulate()
    await deploy(chainRelease({}))
    target.remove = () => new Promise(() => {})
    expect(await deploy(nodes)).toMatchObject({
      state: 'deployed',
      release: { paragraph: 'sim/app is still being deleted after 60 s.' },
    })
  })
})

it('the first deploy after a removal warns if it takes back a `scale`', async () => {
  const simulation = simulate()
  const scaled = (replicas: number) => ({
    description: stackOf({ node: { kind: 'service', image: 'node', replicas } }),
  })
  await simulation.deploy(chainRelease({}), scaled(3))
  await simulation.deploy(chainRelease({ replicas: 4 }), { ...scaled(4), intent: { kind: 'set', change: 'replicas' } })
  await remove(simulation)
  const warningsAt = async (replicas: number) =>
    (await simulation.deploy(chainRelease({ replicas }), { ...scaled(replicas), isDryRun: true })).plan.warnings
  expect(await warningsAt(3)).toContainEqual(expect.stringContaining('takes back what release 2 changed'))
  expect(await warningsAt(4)).not.toContainEqual(expect.stringContaining('takes back'))
})
