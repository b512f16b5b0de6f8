import type { Rendered, Resource } from '@windlass/target/resource'
import { describe, expect, it } from 'vitest'
import { checked } from '../../testing/checked.ts'
import { goodBody, type SimulatedBody, simulatedResource } from '../../testing/simulated-body.ts'
import { quorumRelease, workload } from '../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { type Simulation, simulate } from '../../testing/simulation.ts'
import { planRelease } from '../plan/release/plan-release.ts'
import type { RolloutEvent } from './rollout-event.ts'
import { type RunPlanOptions, runPlan } from './run-plan.ts'

const intent = { kind: 'deploy' } as const

/** Services of one phase, by name. */
function services(
  bodies: Readonly<Record<string, Partial<SimulatedBody> & { readonly needs?: readonly string[] }>>,
): Rendered {
  const resources = Object.entries(bodies).map(([name, { needs = [], ...body }]) =>
    simulatedResource({ id: `sim/${name}`, body: { ...goodBody, replicas: 1, ...body }, needs }),
  )
  return { resources, workloads: resources.map((resource) => workload(resource, replicasOf(resource))) }
}

const replicasOf = ({ body }: Resource) => (body as SimulatedBody).replicas ?? 0

async function run(simulation: Simulation, rendered: Rendered, more: Partial<RunPlanOptions> = {}) {
  const { clock, world, target } = simulation
  const events: RolloutEvent[] = []
  const plan = planRelease({ rendered, observation: world.observe(), intent })
  const result = await runPlan({
    stage: 'release',
    target,
    clock,
    signal: new AbortController().signal,
    ...more,
    plan: checked(more.plan ?? plan),
    emit: (event) => {
      events.push(event)
      more.emit?.(event)
    },
  })
  return { result, events, plan }
}

const startedIds = (events: readonly RolloutEvent[]) =>
  events.flatMap((event) => (event.type === 'operation-started' ? [event.operation] : []))

describe('running a plan', () => {
  it('runs independent operations in parallel', async () => {
    const simulation = simulate()
    const startMs = simulation.clock.nowMs()
    await run(simulation, services({ a: { readyAfterMs: 5_000 }, b: { readyAfterMs: 5_000 } }))
    expect(simulation.clock.nowMs() - startMs).toBeLessThan(6_500)
  })

  it('emits events with times, phase by phase', async () => {
    const simulation = simulate()
    const { events } = await run(simulation, services({ a: {} }))
    expect(events.map((event) => event.type)).toEqual([
      'plan-started',
      'phase-started',
      'operation-started',
      'operation-finished',
      'operation-started',
      'operation-started',
      'operation-progress',
      'operation-progress',
      'operation-finished',
      'operation-finished',
      'phase-finished',
    ])
    expect(events.at(-1)).toMatchObject({ phase: 'core', tookMs: expect.any(Number) })
    expect(events.find((event) => event.type === 'operation-finished' && event.kind === 'gate')).toMatchObject({
      verdict: { state: 'pass' },
      facts: expect.anything(),
    })
  })

  it('reports each reason of a waiting gate once, whatever else changes', async () => {
    const others = Object.fromEntries([1, 2, 3, 4].map((n) => [`other-${n}`, { readyAfterMs: n * 1_000 }]))
    const { events } = await run(simulate(), services({ slow: { readyAfterMs: 9_000 }, ...others }))
    const reported = events.flatMap((event) =>
      event.type === 'operation-progress' && event.component === 'slow' && event.operation.includes('replicas-ready')
        ? [event.verdict.reason]
        : [],
    )
    expect(reported.length).toBeGreaterThan(0)
    expect(new Set(reported).size).toBe(reported.length)
  })

  it('stops an operation that takes too long, with the last reason it waited for', async () => {
    const { result } = await run(simulate(), services({ a: { behaviour: 'stuck' } }), { deadlines: { gateMs: 7_000 } })
    expect(result).toMatchObject({
      state: 'failed',
      failure: {
        operation: 'gate:sim/a:replicas-ready',
        cause: 'deadline',
        detail: 'not done within 7 s: a-0 is progressing (NotReady): does not become ready',
      },
    })
  })

  it('waits for many replicas that start one after another, if each is ready in time', async () => {
    const slow = services({ a: { replicas: 5, startsApartMs: 6_000 } })
    const { result } = await run(simulate(), slow, { deadlines: { gateMs: 7_000 } })
    expect(result).toEqual({ state: 'completed' })
  })

  it('waits longer for replicas with a long turnover time', async () => {
    const silent = services({ a: { readyAfterMs: 8_000 } })
    const slow = { ...silent, workloads: silent.workloads.map((one) => ({ ...one, turnoverMs: 9_000 })) }
    const deadlines = { gateMs: 7_000 }
    expect((await run(simulate(), slow, { deadlines })).result).toEqual({ state: 'completed' })
    expect((await run(simulate(), silent, { deadlines })).result).toMatchObject({
      state: 'failed',
      failure: { cause: 'deadline' },
    })
  })

  it.for([1, undefined])('does not count the time in which a volume is created (replicas: %s)', async (replicas) => {
    const resource = simulatedResource({
      id: 'sim/a',
      body: { ...goodBody, ...(replicas && { replicas }), readyAfterMs: 20_000, startsWith: 'Provisioning' },
    })
    const rendered = { resources: [resource], workloads: replicas ? [workload(resource, replicas)] : [] }
    const { result } = await run(simulate(), rendered, { deadlines: { gateMs: 7_000 } })
    expect(result).toEqual({ state: 'completed' })
  })

  it('stops waiting for a target that never returns', async () => {
    const simulation = simulate()
    const target = new SimulatedTarget(simulation.world)
    target.apply = () => new Promise(() => undefined)
    const { result } = await run(simulation, services({ a: {} }), { target, deadlines: { applyMs: 3_000 } })
    expect(result).toMatchObject({ state: 'failed', failure: { operation: 'apply:sim/a', cause: 'deadline' } })
  })

  it('makes no more calls to a replica that became ready and then failed', async () => {
    const simulation = simulate()
    const target = new SimulatedTarget(simulation.world)
    const serves = target.call
    target.call = async (options) => {
      simulation.world.breakReplica('sim/a', 0)
      return serves(options)
    }
    const { result } = await run(simulation, services({ a: {} }), { target })
    expect(result).toMatchObject({
      failure: { operation: 'gate:sim/a:endpoint-answers', cause: 'gate-failed', condition: 'CrashLoop' },
    })
  })

  it('starts nothing after a failure, ends gates, and lets the current change finish', async () => {
    const simulation = simulate()
    const target = new SimulatedTarget(simulation.world)
    const slowly = target.apply
    const finished: string[] = []
    target.apply = async (options) => {
      await simulation.clock.sleep({ ms: options.resource.component === 'slow' ? 4_000 : 0, signal: options.signal })
      await slowly(options)
      finished.push(options.resource.component)
    }
    const rendered = services({
      bad: { behaviour: 'crash' },
      slow: {},
      stuck: { behaviour: 'stuck' },
      later: { needs: ['sim/slow'] },
    })
    const { result, events } = await run(simulation, rendered, { target })
    expect(result).toMatchObject({ state: 'failed', failure: { component: 'bad', cause: 'gate-failed' } })
    expect(finished).toContain('slow')
    expect(startedIds(events)).not.toContain('gate:sim/slow:replicas-ready')
    expect(startedIds(events)).not.toContain('apply:sim/later')
    const stopped = events.flatMap((event) => (event.type === 'operation-stopped' ? [event.operation] : []))
    expect(stopped).toContain('gate:sim/stuck:replicas-ready')
  })

  it('stops waiting for replicas when the total time is up', async () => {
    const simulation = simulate()
    const rendered = services({ a: {} })
    await run(simulation, rendered)
    simulation.world.breakReplica('sim/a', 0)
    const target = new SimulatedTarget(simulation.world)
    target.replaceReplica = () => new Promise(() => undefined)
    const startMs = simulation.clock.nowMs()
    const { result, events } = await run(simulation, rendered, { target, timeoutMs: 5_000 })
    expect(simulation.clock.nowMs() - startMs).toBe(5_000)
    expect(result).toMatchObject({
      failure: {
        ...{ operation: 'replace:sim/a:0', ordinals: [0], cause: 'deadline' },
        detail: 'not done within 5 s: a-0 is failed (CrashLoop): exited with code 1',
      },
    })
    expect(events.at(-1)).toMatchObject({ type: 'operation-stopped', detail: 'the release has failed' })
  })

  it('reports the error of the target', async () => {
    const simulation = simulate()
    const target = new SimulatedTarget(simulation.world, (_, method) =>
      method === 'apply' ? 'fail-before' : undefined,
    )
    const { result } = await run(simulation, services({ a: {} }), { target })
    expect(result).toMatchObject({
      failure: { operation: 'apply:sim/a', cause: 'target-error', detail: 'apply failed before any change' },
    })
  })

  it('starts nothing if interrupted before the first operation', async () => {
    const { result, events } = await run(simulate(), services({ a: {} }), { signal: AbortSignal.abort() })
    expect(result).toEqual({ state: 'interrupted' })
    expect(startedIds(events)).toEqual([])
  })

  it('aborts a change in progress when the lock is lost', async () => {
    const simulation = simulate()
    const target = new SimulatedTarget(simulation.world)
    const lost = new AbortController()
    target.apply = () => {
      lost.abort(new Error('taken over'))
      return new Promise(() => undefined)
    }
    const { result } = await run(simulation, services({ a: {} }), { target, lost: lost.signal })
    expect(result).toEqual({ state: 'interrupted' })
  })

  it('records each operation before it starts and after it has finished', async () => {
    const simulation = simulate()
    const target = new SimulatedTarget(simulation.world)
    const order: string[] = []
    const apply = target.apply
    target.apply = async (options) => {
      order.push('applies')
      await apply(options)
    }
    const journal = {
      record: async ({ operation, state }: { operation: string; state: string }) => {
        if (operation.startsWith('apply')) order.push(state)
      },
    }
    await run(simulation, services({ a: {} }), { target, journal })
    expect(order).toEqual(['started', 'applies', 'finished'])
  })

  it('does not replace a replica while too few others serve', async () => {
    const simulation = simulate()
    await run(simulation, quorumRelease({ version: 1 }))
    const target = new SimulatedTarget(simulation.world)
    const replace = target.replaceReplica
    target.replaceReplica = async (options) => {
      // Replica 2 fails by itself while replica 0 is being replaced.
      if (options.ordinal === 0) simulation.world.breakReplica('sim/n', 2)
      await replace(options)
    }
    const { result } = await run(simulation, quorumRelease({ version: 2 }), {
      target,
      deadlines: { replaceMs: 5_000, gateMs: 5_000 },
    })
    expect(result).toMatchObject({
      failure: {
        operation: 'replace:sim/n:1',
        detail: '1 of 2 other replicas that must serve are ready; n-2 is not ready',
      },
    })
    const ready = simulation.world
      .observe()
      .resources[0]?.replicas.filter(({ readiness }) => readiness.state === 'ready')
    expect(ready?.length).toBeGreaterThanOrEqual(2)
  })
})
