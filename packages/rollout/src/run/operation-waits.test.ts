import type { Resource } from '@windlass/target/resource'
import { describe, expect, it } from 'vitest'
import { checked } from '../../testing/checked.ts'
import { quorumRelease } from '../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { type Simulation, simulate } from '../../testing/simulation.ts'
import type { Operation } from '../plan/plan.ts'
import { planRelease } from '../plan/release/plan-release.ts'
import { planRemoval } from '../plan/release/plan-removal.ts'
import { operationWaits } from './operation-waits.ts'
import type { RolloutEvent } from './rollout-event.ts'
import { runPlan } from './run-plan.ts'

const { signal } = new AbortController()

/** A target whose changes take five seconds before they have an effect. */
function slowTarget({ world, clock }: Simulation): SimulatedTarget {
  const target = new SimulatedTarget(world)
  const { apply, remove, replaceReplica } = target
  const pause = () => clock.sleep({ ms: 5_000, signal })
  target.apply = (options) => pause().then(() => apply(options))
  target.replaceReplica = (options) => pause().then(() => replaceReplica(options))
  target.remove = async (options) => {
    world.drain(options.id, 5_000)
    await pause()
    return remove(options)
  }
  return target
}

/** What each change of a plan is reported to wait for: by its command, and by another one that looks at the target. */
async function waitsIn(simulation: Simulation, plan: ReturnType<typeof planRelease>) {
  const { clock } = simulation
  const target = slowTarget(simulation)
  const said: Record<string, readonly string[]> = {}
  const seen: Record<string, readonly string[]> = {}
  const look = async (operation: Operation, ended: AbortSignal) => {
    for await (const { reason } of operationWaits(operation, { plan, target, clock, signal: ended }))
      seen[operation.id] = [...(seen[operation.id] ?? []), reason]
  }
  const ends = new Map<string, AbortController>()
  const emit = (event: RolloutEvent) => {
    if (!('operation' in event) || event.kind === 'gate') return
    const operation = plan.operations.find(({ id }) => id === event.operation)
    if (event.type === 'operation-started' && operation !== undefined) {
      const end = new AbortController()
      ends.set(event.operation, end)
      void look(operation, end.signal)
    } else if (event.type === 'operation-progress')
      said[event.operation] = [...(said[event.operation] ?? []), event.verdict.reason]
    else ends.get(event.operation)?.abort()
  }
  expect(await runPlan({ plan: checked(plan), stage: 'release', target, clock, signal, emit })).toMatchObject({
    state: 'completed',
  })
  return { said, seen }
}

const deployOf = (simulation: Simulation, version: number) =>
  planRelease({
    rendered: quorumRelease({ version }),
    observation: simulation.world.observe(),
    intent: { kind: 'deploy' },
  })

describe('a change that takes longer than a moment', () => {
  it('is reported with what it waits for, by its command and by others', async () => {
    const simulation = simulate()
    const first = await waitsIn(simulation, deployOf(simulation, 1))
    expect(first.said).toEqual({ 'apply:sim/n': ['the target has not accepted the change yet'] })
    expect(first.seen).toEqual(first.said)

    const second = await waitsIn(simulation, deployOf(simulation, 2))
    const waits = ['n-1 still runs another revision', 'n-1 is progressing (Starting): is starting']
    expect(second.said['replace:sim/n:1']).toEqual(waits)
    expect(second.seen['replace:sim/n:1']).toEqual(waits)
  })

  it('names the replicas that still run while a resource is removed', async () => {
    const simulation = simulate()
    await simulation.deploy(quorumRelease({}))
    const known: readonly Resource[] = quorumRelease({}).resources
    const observation = simulation.world.observe()
    const plan = planRemoval({ ids: ['sim/n'], observation, known, volumes: 'keep', adopted: new Set() })
    const { said } = await waitsIn(simulation, plan)
    expect(said['remove:sim/n']).toContain('n-0 is stopping: drains, and 2 more')
  })
})
