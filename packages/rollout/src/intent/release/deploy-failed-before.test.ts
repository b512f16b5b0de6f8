import { withCondition } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { goodBody, type SimulatedBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { chainRelease } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { planRelease } from '../../plan/release/plan-release.ts'
import { failedBefore } from '../../plan/replica-state.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'

/** A release with a backup, which has no replicas of its own. */
function withBackup(options: {
  readonly app?: Partial<SimulatedBody>
  readonly backup?: Partial<SimulatedBody>
}): Rendered {
  const { resources, workloads } = chainRelease(options.app ? { app: options.app } : {})
  const backup = simulatedResource({ id: 'sim/backup', body: { ...goodBody, ...options.backup } })
  return { resources: [...resources, backup], workloads }
}

async function withFailedBackup() {
  const simulation = simulate()
  await simulation.deploy(withBackup({}))
  simulation.world.breakResource('sim/backup')
  return simulation
}

test('a backup that had already failed does not fail a release: the plan warns, and health reports it', async () => {
  const { deploy, health } = await withFailedBackup()
  const warnings = ['backup had already failed, and is not changed (CrashLoop): exited with code 1']
  expect(await deploy(withBackup({}))).toMatchObject({ state: 'unchanged', plan: { operations: [], warnings } })
  expect(await deploy(withBackup({ app: { version: 2 } }))).toMatchObject({ state: 'deployed', plan: { warnings } })
  const reason = 'sim/backup is failed (CrashLoop): exited with code 1'
  expect(await health()).toMatchObject({ state: 'degraded', reasons: [{ component: 'backup', reason }] })
})

test('a failed service is repaired, but a scheduled job whose last run failed is left alone', async () => {
  const { deploy, world } = simulate()
  const rendered = chainRelease({})
  await deploy(rendered)
  const operationsAfter = (reason: string) => {
    const seen = world.observe()
    const readiness = withCondition({ state: 'failed', reason, detail: 'exited with code 3', sinceMs: 0 })
    const resources = seen.resources.map((resource) =>
      resource.id === 'sim/app'
        ? { ...resource, readiness, replicas: resource.replicas.map((replica) => ({ ...replica, readiness })) }
        : resource,
    )
    const observation = { ...seen, resources }
    const earlier = { failedBefore: failedBefore(rendered, observation) }
    return planRelease({ rendered, observation, intent: { kind: 'deploy' }, earlier }).operations
  }
  expect(operationsAfter('CrashLoop')).not.toEqual([])
  expect(operationsAfter('RunFailed')).toEqual([])
})

test('a backup that had already failed does not prevent a rollback', async () => {
  const { deploy } = await withFailedBackup()
  expect((await deploy(withBackup({ app: { version: 2, behaviour: 'crash' } }))).state).toBe('rolled-back')
})

test('a backup that had already failed does not prevent a rollback to an unverified release', async () => {
  const { deploy, clock } = await withFailedBackup()
  expect((await deploy(withBackup({ app: { version: 2 } }), { until: 'applied' })).state).toBe('applied')
  await clock.sleep({ ms: goodBody.readyAfterMs, signal: new AbortController().signal })
  expect(await deploy(withBackup({ app: { version: 3, behaviour: 'crash' } }))).toMatchObject({
    state: 'rolled-back',
    release: { rollback: { to: 2 } },
  })
})

test('a failed backup is gated by the release that changes it', async () => {
  const { deploy, health } = await withFailedBackup()
  const broken = await deploy(withBackup({ backup: { version: 2, behaviour: 'crash' } }))
  expect(broken).toMatchObject({ state: 'rolled-back', release: { failure: { component: 'backup' } } })
  expect((await deploy(withBackup({ backup: { version: 3 } }))).state).toBe('deployed')
  expect((await health()).state).toBe('healthy')
})

test('a changed backup is checked again after its gate, whatever its state was before', async () => {
  const { deploy, world } = await withFailedBackup()
  const result = await deploy(withBackup({ backup: { version: 2 } }), {
    emit: (event) => {
      const isGate = event.type === 'operation-finished' && event.operation.startsWith('gate:sim/backup:')
      if (isGate && event.stage === 'release') world.breakResource('sim/backup')
    },
  })
  expect(result).toMatchObject({ state: 'rolled-back', release: { failure: { component: 'backup' } } })
})

test('a failure caused by an unverified release counts against the next one', async () => {
  const { deploy, clock } = simulate()
  await deploy(withBackup({}))
  const broken = withBackup({ backup: { version: 2, behaviour: 'crash' } })
  expect((await deploy(broken, { until: 'applied' })).state).toBe('applied')
  await clock.sleep({ ms: goodBody.readyAfterMs, signal: new AbortController().signal })
  expect((await deploy(broken)).state).toBe('rolled-back')
})

test('a requested rollback removes what has failed at once, to free capacity', async () => {
  const { deploy } = simulate()
  const good = chainRelease({})
  await deploy(good)
  const broken = withBackup({ backup: { behaviour: 'crash' } })
  expect((await deploy(broken, { rollbackOnFailure: false })).state).toBe('failed')
  const events: string[] = []
  const result = await deploy(good, {
    intent: { kind: 'rollback', to: 1 },
    emit: (event) => events.push('operation' in event ? `${event.type} ${event.operation}` : event.type),
  })
  expect(result.state).toBe('deployed')
  const firstEnd = events.findIndex((event) => event.startsWith('operation-finished'))
  expect(events.slice(0, firstEnd)).toContain('operation-started remove:sim/backup')
})

test('a node that an autoscaler added and that cannot start does not fail a release', async () => {
  const { deploy, world } = simulate()
  const autoscaled = (version: number): Rendered => {
    const { resources, workloads } = chainRelease({ replicas: 4, node: { version } })
    const [node, ...others] = workloads
    return { resources, workloads: node ? [{ ...node, replicas: 3, maxReplicas: 5 }, ...others] : [] }
  }
  // It has no key, in any revision.
  const emit = (event: RolloutEvent) => {
    if (event.type === 'operation-finished' && /^(apply:sim\/node|replace:sim\/node:3)$/.test(event.operation))
      world.breakReplica('sim/node', 3)
  }
  expect((await deploy(autoscaled(1), { emit })).state).toBe('deployed')
  expect((await deploy(autoscaled(2), { emit })).state).toBe('deployed')
  expect(world.observe().resources[0]?.replicas.map(({ readiness }) => readiness.state)).toEqual([
    ...['ready', 'ready', 'ready'],
    'failed',
  ])
  expect((await deploy(autoscaled(2))).state).toBe('unchanged')
})
