import { CodedError } from '@windlass/errors/coded-error'
import type { Survey } from '@windlass/target/survey'
import { describe, expect, it } from 'vitest'
import { chainRelease } from '../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { type Simulation, simulate } from '../../testing/simulation.ts'
import { healthOf } from '../findings/health.ts'
import { commandOf } from '../store/command.ts'
import { type DiagnoseOptions, diagnoseRelease } from './diagnose-release.ts'

const { signal } = new AbortController()
const words = {
  windlass: (command: string) => `windlass ${command}`,
  kubectl: (command: string) => `kubectl -n ns ${command}`,
}

async function running(): Promise<Simulation> {
  const simulation = simulate()
  await simulation.deploy(chainRelease({}))
  return simulation
}

function diagnosed({ world, clock }: Simulation, more: Partial<DiagnoseOptions> = {}) {
  const target = new SimulatedTarget(world)
  const nothing = { withinMs: 20_000, detectors: [], edges: [], words }
  return diagnoseRelease({ target, clock, signal, ...nothing, ...more })
}

describe('a diagnosis of a running release', () => {
  it('finds no problems in a healthy release', async () => {
    expect(await diagnosed(await running())).toMatchObject({ state: 'healthy', symptoms: [], notes: [] })
  })

  it('finds no problems in a healthy release that was not verified', async () => {
    const simulation = simulate()
    await simulation.deploy(chainRelease({}), { until: 'applied' })
    await simulation.pause()
    expect(await diagnosed(simulation)).toMatchObject({ state: 'healthy', symptoms: [] })
  })

  it('does not claim that a release was interrupted while the lock cannot be read', async () => {
    const simulation = await running()
    const { world, deploy } = simulation
    const killed = new SimulatedTarget(world, (_, method) => (method === 'apply' ? 'kill-after' : undefined))
    await Promise.race([deploy(chainRelease({ app: { version: 2 } }), { target: killed }), killed.killed])
    const findings = async (more: Partial<DiagnoseOptions> = {}) =>
      (await diagnosed(simulation, more)).symptoms.map(({ finding }) => finding).join('\n')
    expect(await findings()).toContain('release 2 was cut off')
    const target = new SimulatedTarget(world, (_, method) => (method === 'lock.inspect' ? 'fail-before' : undefined))
    expect(await findings({ target })).toContain('release 2 is under way or was cut off: unknown')
    const reasons = (await healthOf({ target, clock: simulation.clock, signal })).reasons.map(({ reason }) => reason)
    expect(reasons).toContain('release 2 is under way or was cut off: unknown while the lock cannot be read')
  })

  it('advises to continue a killed deploy with its flags', async () => {
    const simulation = await running()
    const target = new SimulatedTarget(simulation.world, (_, method) => (method === 'apply' ? 'kill-after' : undefined))
    const command = commandOf('deploy', '--component', 'app')
    await Promise.race([simulation.deploy(chainRelease({ app: { version: 2 } }), { target, command }), target.killed])
    const cutOff = (await diagnosed(simulation)).symptoms.find(({ cause }) => cause === 'cut-off')
    expect(cutOff?.steps[0]?.command).toBe('windlass deploy --component app')
  })

  it('advises a rollback only if there is a release to go back to', async () => {
    const simulation = await running()
    const advised = async () => {
      simulation.world.breakReplica('sim/node', 2)
      const { symptoms } = await diagnosed(simulation)
      return symptoms.flatMap(({ steps }) => steps.map(({ command }) => command))
    }
    expect(await advised()).not.toContain('windlass rollback')
    await simulation.deploy(chainRelease({ node: { version: 2 } }))
    expect(await advised()).toContain('windlass rollback')
  })

  it('explains a crashing replica, with commands and the runbook', async () => {
    const simulation = await running()
    simulation.world.breakReplica('sim/node', 2)
    const { state, symptoms } = await diagnosed(simulation)
    expect(state).toBe('degraded')
    expect(symptoms).toHaveLength(1)
    expect(symptoms[0]).toMatchObject({
      cause: 'crash',
      component: 'node',
      replica: 'node-2',
      finding: 'node-2 crashes: it exited with code 1.',
      runbook: 'docs/runbooks/container-restarting.md',
    })
    expect(symptoms[0]?.steps.map(({ command }) => command)).toContain('windlass logs node --previous')
  })

  it('reports only the most important problem of a component', async () => {
    const simulation = await running()
    simulation.world.breakReplica('sim/node', 2)
    simulation.world.breakReplica('sim/app', 0)
    const { state, symptoms } = await diagnosed(simulation)
    expect(state).toBe('unhealthy')
    expect(symptoms.map(({ component }) => component)).toEqual(['app', 'node'])
    expect((await diagnosed(simulation, { component: 'node' })).symptoms).toHaveLength(1)
  })

  it('explains a stalled chain even if every node is ready', async () => {
    const simulation = await running()
    simulation.world.network.stalledFromMs = simulation.clock.nowMs()
    await simulation.pause()
    const { symptoms } = await diagnosed(simulation)
    expect(symptoms).toMatchObject([{ cause: 'stalled-network', state: 'unhealthy', component: 'node' }])
    expect(symptoms[0]?.finding).toMatch(/^the network is stalled at height \d+/)
  })

  it('explains how to enlarge a full volume, and the alternative if that is impossible', async () => {
    const simulation = await running()
    const volume = { name: 'data-node-0', component: 'node', state: 'bound', detail: '', requestedBytes: 100 } as const
    const survey = (expandable: boolean): Omit<Survey, 'atMs'> => ({
      volumes: [{ ...volume, capacityBytes: 100, availableBytes: 2, expandable }],
      containers: [],
      machines: [],
      gaps: [],
    })
    simulation.world.survey = survey(true)
    const [full] = (await diagnosed(simulation)).symptoms
    expect(full).toMatchObject({ cause: 'volume-full', runbook: 'docs/runbooks/volume-almost-full.md' })
    expect(full?.steps.map(({ command }) => command)).toContain(
      `kubectl -n ns patch pvc data-node-0 -p '{"spec":{"resources":{"requests":{"storage":"SIZE"}}}}'`,
    )
    simulation.world.survey = survey(false)
    expect((await diagnosed(simulation)).symptoms).toMatchObject([{ cause: 'volume-full-fixed' }])
  })

  it('reports high CPU and memory usage with the limits', async () => {
    const simulation = await running()
    const container = { component: 'node', replica: 'node-0', container: 'main', requests: {} }
    const containers = [
      {
        ...container,
        used: { cpuMillis: 950, memoryBytes: 93 * 2 ** 20 },
        limits: { cpuMillis: 1_000, memoryBytes: 100 * 2 ** 20 },
      },
    ]
    simulation.world.survey = { containers, volumes: [], machines: [], gaps: [] }
    expect((await diagnosed(simulation)).symptoms.map(({ cause, finding }) => [cause, finding])).toEqual([
      ['memory-high', 'main of node-0 uses 93 % of its memory limit (93Mi of 100Mi), and is killed at 100 %.'],
      ['cpu-high', 'main of node-0 uses 950m of its CPU limit of 1000m, and is throttled.'],
    ])
  })

  it('always gives a result, and never treats missing data as healthy', async () => {
    const { world, clock } = await running()
    const target = new SimulatedTarget(world, (_, method) => (method === 'observe' ? 'fail-before' : undefined))
    const { state, symptoms } = await diagnosed({ ...(await running()), world, clock }, { target })
    expect(state).toBe('unknown')
    expect(symptoms).toMatchObject([{ cause: 'target-away', state: 'unknown' }])
  })

  it('does not blame the API server for missing permissions', async () => {
    const simulation = await running()
    const target = new SimulatedTarget(simulation.world)
    const refused = async () => {
      throw new CodedError('CLUSTER_FORBIDDEN', 'secrets is forbidden', { hint: 'Grant the permission.' })
    }
    Object.assign(target, { records: { ...target.records, list: refused } })
    const { state, symptoms } = await diagnosed(simulation, { target })
    expect(state).toBe('unknown')
    expect(symptoms).toMatchObject([{ cause: 'access-refused', finding: expect.stringContaining('secrets') }])
  })

  it('reports a damaged record or a missing history, and a safe way to continue', async () => {
    const simulation = await running()
    simulation.world.records.set('release-000001', {})
    const [damaged] = (await diagnosed(simulation)).symptoms
    expect(damaged).toMatchObject({ cause: 'record-damaged', finding: expect.stringContaining('release-000001') })
    expect(damaged?.steps.map(({ command }) => command)).toContain('windlass deploy')
    simulation.world.records.clear()
    expect((await diagnosed(simulation)).symptoms).toMatchObject([{ cause: 'history-lost', state: 'degraded' }])
  })
})
