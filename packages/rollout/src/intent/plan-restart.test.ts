import { followsPasswordAnnotation } from '@windlass/target/pod-traits'
import type { Rendered } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { watchServing } from '../../testing/serving-watch.ts'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { chainRelease, quorumRelease, workload } from '../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { type Simulation, simulate } from '../../testing/simulation.ts'
import { change } from '../change/change.ts'
import { readAction, readActions } from '../records/action-history.ts'
import { type ConsentFlags, consentsOf } from '../store/consent.ts'
import { type ActionResult, actionIntent } from './action-intent.ts'
import { appliedRendered } from './applied-rendered.ts'
import { planRestart, type RestartOptions } from './plan-restart.ts'

const { signal } = new AbortController()

function restart(
  { clock, target }: Pick<Simulation, 'clock' | 'target'>,
  options: Partial<RestartOptions> & ConsentFlags & { readonly isDryRun?: boolean } = {},
) {
  return change(
    { target, clock, signal, emit() {}, holder: 'a test' },
    actionIntent({
      what: 'restart',
      plan: (facts) => planRestart({ rendered: appliedRendered(facts), observation: facts.observation, ...options }),
    }),
    { isDryRun: options.isDryRun, consents: consentsOf(options) },
  )
}

async function deployed(rendered: Rendered) {
  const simulation = simulate()
  await simulation.deploy(rendered)
  await simulation.pause()
  return simulation
}

const order = ({ plan }: ActionResult) => plan.operations.flatMap((one) => ('name' in one ? one.name : []))
const starts = ({ world }: Simulation) =>
  world.observe().resources.flatMap(({ replicas }) => replicas.map(({ readiness }) => readiness.sinceMs))

function nodes(replicas: number, quorum: number): Rendered {
  const { resources, workloads } = quorumRelease({ replicas })
  const rolling = { kind: 'one-at-a-time', quorum } as const
  return { resources, workloads: workloads.map((one) => ({ ...one, replicas, rolling })) }
}

test('restarts every replica while the quorum serves, and takes no release number', async () => {
  const simulation = await deployed(chainRelease({}))
  const lapses = watchServing(simulation.world, (id) => (id === 'sim/node' ? 2 : undefined))
  const before = simulation.clock.nowMs()
  const result = await restart(simulation)
  expect([result.state, order(result)]).toEqual(['done', ['node-0', 'node-1', 'node-2', 'app-0']])
  expect(Math.min(...starts(simulation))).toBeGreaterThan(before)
  expect(lapses).toEqual([])
  expect(await simulation.releases()).toHaveLength(1)
  const { action, journal } = await readAction({ records: simulation.target.records, signal }, 1)
  expect(action).toMatchObject({ status: 'done', what: 'restart', release: 1 })
  expect(journal).toHaveLength(4)
})

test('a finished job runs only if it is named, and then before the service that needs it', async () => {
  const body = { ...goodBody, replicas: 1 }
  const api = simulatedResource({ id: 'sim/api', body, needs: ['sim/migrate'] })
  const job = simulatedResource({ id: 'sim/migrate', body })
  const once = { ...workload(job, 1), rolling: { kind: 'once', withinMs: 60_000 }, gates: [] } as const
  const simulation = await deployed({ resources: [api, job], workloads: [workload(api, 1), once] })
  expect(order(await restart(simulation))).toEqual(['api-0'])
  const { plan } = await restart(simulation, { component: 'api', further: [{ component: 'migrate' }] })
  const [first, gate, second] = plan.operations
  expect([first?.component, gate?.kind, second?.component]).toEqual(['migrate', 'gate', 'api'])
  expect(second?.after).toEqual([gate?.id])
})

test('a dry run changes and records nothing', async () => {
  const simulation = await deployed(chainRelease({}))
  const before = [starts(simulation), [...simulation.world.records.keys()]]
  expect(order(await restart(simulation, { isDryRun: true, component: 'app' }))).toEqual(['app-0'])
  expect([starts(simulation), [...simulation.world.records.keys()]]).toEqual(before)
})

test.each([
  { replicas: 3, quorum: 2, down: [0], isRefused: true },
  { replicas: 2, quorum: 2, down: [0], isRefused: true },
  { replicas: 3, quorum: 2, down: [0, 2], isRefused: true },
  { replicas: 3, quorum: 2, down: [0, 1, 2], isRefused: false },
  { replicas: 3, quorum: 2, down: [0, 1], isRefused: false },
  { replicas: 2, quorum: 2, down: [], isRefused: false },
  { replicas: 5, quorum: 3, down: [0], isRefused: false },
  { replicas: 5, quorum: 3, down: [0, 2], isRefused: true },
  { replicas: 5, quorum: 3, down: [0, 2, 3], isRefused: false },
])('node 1 of $replicas with $down down: refused is $isRefused', async ({ replicas, quorum, down, isRefused }) => {
  const simulation = await deployed(nodes(replicas, quorum))
  for (const ordinal of down) simulation.world.breakReplica('sim/n', ordinal)
  const chosen = { component: 'n', replica: 1 }
  if (isRefused) await expect(restart(simulation, chosen)).rejects.toMatchObject({ code: 'ROLLOUT_QUORUM' })
  expect((await restart(simulation, { ...chosen, acceptQuorumLoss: isRefused })).state).toBe('done')
})

test('failed nodes restart first, so that the others can follow', async () => {
  const simulation = await deployed(nodes(3, 2))
  simulation.world.breakReplica('sim/n', 2)
  const result = await restart(simulation)
  expect([result.state, order(result)]).toEqual(['done', ['n-2', 'n-0', 'n-1']])
})

test('a replica that does not return stops the restart, with evidence', async () => {
  const simulation = await deployed(nodes(3, 2))
  const before = starts(simulation).slice(1)
  simulation.world.changes.once('change', () => simulation.world.breakReplica('sim/n', 0))
  expect((await restart(simulation)).state).toBe('failed')
  expect(starts(simulation).slice(1)).toEqual(before)
  const { action, evidence } = await readAction({ records: simulation.target.records, signal }, 1)
  expect(action.paragraph).toContain('`restart` stopped at the step "n 0 must be ready"')
  expect(evidence).toMatchObject({ components: { n: { 'log.txt': 'last output of n' } } })
})

test('a restart holds the lock, and the next one takes over from a killed command', async () => {
  const simulation = await deployed(nodes(3, 2))
  const { clock, world } = simulation
  const target = new SimulatedTarget(world)
  // A killed command loses its lock, which is its only error.
  restart({ clock, target }).catch(() => undefined)
  await new Promise((resolve) => world.changes.once('change', resolve))
  await expect(restart(simulation)).rejects.toMatchObject({ code: 'ROLLOUT_LOCKED' })
  target.kill()
  await restart(simulation)
  const actions = await readActions({ records: simulation.target.records, signal })
  expect(actions.map(({ status }) => status)).toEqual(['interrupted', 'done'])
})

test('after a release that was not rolled back, only replicas in the applied revision restart', async () => {
  const simulation = await deployed(nodes(3, 2))
  await simulation.deploy(quorumRelease({ behaviour: 'crash' }), { rollbackOnFailure: false })
  await expect(restart(simulation)).rejects.toMatchObject({ code: 'ROLLOUT_UNFINISHED' })
  expect(order(await restart(simulation, { component: 'n', replica: 0, isDryRun: true }))).toEqual(['n-0'])
})

test('a cache that accepts two passwords restarts after its clients', async () => {
  const spec = { template: { metadata: { annotations: { [followsPasswordAnnotation]: 'true' } } } }
  const body = { ...goodBody, replicas: 1 }
  const cache = { ...simulatedResource({ id: 'sim/cache', body }), body: { ...body, spec } }
  const api = simulatedResource({ id: 'sim/api', body, needs: [cache.id] })
  const simulation = await deployed({ resources: [cache, api], workloads: [workload(cache, 1), workload(api, 1)] })
  expect(order(await restart(simulation, { isDryRun: true }))).toEqual(['api-0', 'cache-0'])
})
