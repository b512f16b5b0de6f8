import { expect, test } from 'vitest'
import { chainRelease, quorumRelease } from '../../testing/simulated-release.ts'
import { type Simulation, simulate } from '../../testing/simulation.ts'
import { change } from '../change/change.ts'
import { healthOf } from '../findings/health.ts'
import { type ConsentFlags, consentsOf } from '../store/consent.ts'
import { actionIntent } from './action-intent.ts'
import { appliedRendered } from './applied-rendered.ts'
import { diagnoseRelease } from './diagnose-release.ts'
import { planRestart, type RestartOptions } from './plan-restart.ts'
import { planStart, planStop } from './plan-stop.ts'

const { signal } = new AbortController()

async function act(
  { clock, target }: Simulation,
  planner: typeof planStop | typeof planStart,
  options: Partial<RestartOptions> & ConsentFlags,
) {
  const context = { target, clock, signal, emit() {}, holder: 'a test' }
  const { state } = await change(
    context,
    actionIntent({
      what: 'an action',
      plan: (facts) => planner({ rendered: appliedRendered(facts), observation: facts.observation, ...options }),
    }),
    { consents: consentsOf(options) },
  )
  return state
}

const running = ({ world }: Simulation) =>
  world.observe().resources.flatMap(({ replicas }) => replicas.map(({ name }) => name))

function fiveNodes(body: Parameters<typeof quorumRelease>[0]) {
  const { resources, workloads } = quorumRelease({ ...body, replicas: 5 })
  return { resources, workloads: workloads.map((workload) => ({ ...workload, replicas: 5 })) }
}

test('a stop keeps the quorum unless the user consents, and is no alarm', async () => {
  const simulation = simulate()
  await simulation.deploy(chainRelease({}))
  expect(await act(simulation, planStop, { component: 'node', replica: 1 })).toBe('done')
  expect(await act(simulation, planStop, { component: 'node', replica: 1 })).toBe('unchanged')
  expect(await healthOf({ ...simulation, signal })).toMatchObject({
    reasons: [],
    notes: ['Stopped until `windlass start node`: node-1.'],
  })
  for (const replica of [0, undefined])
    await expect(act(simulation, planStop, { component: 'node', replica })).rejects.toMatchObject({
      code: 'ROLLOUT_QUORUM',
    })
  await act(simulation, planStop, { component: 'node', acceptQuorumLoss: true })
  expect(running(simulation)).toEqual(['app-0'])
  expect((await healthOf({ ...simulation, signal })).reasons).toEqual([])
  expect(await act(simulation, planStart, { component: 'node' })).toBe('done')
  expect(running(simulation)).toHaveLength(4)
})

test('a deploy, its rollback and a restart pass a stopped replica by', async () => {
  const simulation = simulate()
  await simulation.deploy(fiveNodes({}))
  await act(simulation, planStop, { component: 'n', replica: 1 })
  expect((await simulation.deploy(fiveNodes({ version: 2 }))).state).toBe('deployed')
  expect((await simulation.deploy(fiveNodes({ behaviour: 'crash' }))).state).toBe('rolled-back')
  expect(await act(simulation, planRestart, {})).toBe('done')
  expect(running(simulation)).toEqual(['n-0', 'n-2', 'n-3', 'n-4'])
  expect(await act(simulation, planStart, { component: 'n' })).toBe('done')
  expect((await healthOf({ ...simulation, signal })).reasons).toEqual([])
})

test('a deploy does not count on a stopped node for the quorum', async () => {
  const simulation = simulate()
  await simulation.deploy(quorumRelease({}))
  await act(simulation, planStop, { component: 'n', replica: 1 })
  await expect(simulation.deploy(quorumRelease({ version: 2 }))).rejects.toMatchObject({ code: 'ROLLOUT_QUORUM' })
})

test('several names are one plan, which is refused as a whole', async () => {
  const simulation = simulate()
  await simulation.deploy(chainRelease({}))
  const nodeWith = (component: string, replica?: number) => ({
    component: 'node',
    replica: 0,
    further: [{ component, replica }],
  })
  await expect(act(simulation, planStop, nodeWith('node', 1))).rejects.toMatchObject({ code: 'ROLLOUT_QUORUM' })
  await expect(act(simulation, planStop, nodeWith('job'))).rejects.toMatchObject({ code: 'ROLLOUT_NOT_STOPPABLE' })
  expect(running(simulation)).toHaveLength(4)
  await act(simulation, planStop, nodeWith('app'))
  expect(running(simulation)).toEqual(['node-1', 'node-2'])
  await act(simulation, planStart, nodeWith('app'))
  expect(running(simulation)).toHaveLength(4)
})

test('the first advice for a program that fails is to start what it needs', async () => {
  const simulation = simulate()
  await simulation.deploy(chainRelease({}))
  await act(simulation, planStop, { component: 'node', acceptQuorumLoss: true })
  simulation.world.breakReplica('sim/app', 0)
  const options = { signal, withinMs: 20_000, detectors: [], edges: [], words: { windlass: String } }
  const { symptoms } = await diagnoseRelease({ ...simulation, ...options, component: 'app' })
  expect(symptoms[0]?.steps[0]?.command).toBe('start node')
})

test('a stop warns only of the clients that run', async () => {
  const simulation = simulate()
  const rendered = chainRelease({})
  await simulation.deploy(rendered)
  const warnings = () => planStop({ rendered, observation: simulation.world.observe(), component: 'node' }).warnings
  expect(warnings()).toEqual(['app needs node, and is not stopped with it.'])
  await act(simulation, planStop, { component: 'app' })
  expect(warnings()).toEqual([])
})
