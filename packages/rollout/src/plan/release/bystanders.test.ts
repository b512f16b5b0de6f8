import { expect, test } from 'vitest'
import { goodBody, type SimulatedBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { workload } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { planRelease } from './plan-release.ts'

function release(versions: { api: number; worker: number }, apiNeeds: readonly string[]) {
  const body = (version: number): SimulatedBody => ({ ...goodBody, replicas: 1, version })
  const resources = [
    simulatedResource({ id: 'sim/api', body: body(versions.api), needs: [...apiNeeds] }),
    simulatedResource({ id: 'sim/worker', body: body(versions.worker) }),
  ]
  return { resources, workloads: resources.map((resource) => workload(resource, 1)) }
}

test.each([
  { story: 'was crashing, and the API changes too', crashes: true, api: 2, needs: [], isBystander: true },
  { story: 'was healthy', crashes: false, api: 2, needs: [], isBystander: false },
  { story: 'is all that changes', crashes: true, api: 1, needs: [], isBystander: false },
  { story: 'is needed by the API', crashes: true, api: 2, needs: ['sim/worker'], isBystander: false },
])('a changed worker that $story is a bystander: $isBystander', async ({ crashes, api, needs, isBystander }) => {
  const simulation = simulate()
  const previous = release({ api: 1, worker: 1 }, needs)
  await simulation.deploy(previous)
  const healthy = simulation.world.observe()
  const crashed = { state: 'failed', condition: { kind: 'crashed', phase: 'looping' } } as const
  const resources = healthy.resources.map((one) =>
    crashes && one.id === 'sim/worker'
      ? { ...one, replicas: one.replicas.map((it) => ({ ...it, readiness: { ...it.readiness, ...crashed } })) }
      : one,
  )
  const { bystanders } = planRelease({
    rendered: release({ api, worker: 2 }, needs),
    observation: { ...healthy, resources },
    intent: { kind: 'deploy' },
    earlier: { previous },
  })
  expect(bystanders?.has('sim/worker')).toBe(isBystander)
})
