import { withCondition } from '@windlass/target/observation'
import type { Phase } from '@windlass/target/resource'
import { describe, expect, it } from 'vitest'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { SimulatedClock } from '../../testing/simulated-clock.ts'
import { chainRelease } from '../../testing/simulated-release.ts'
import { SimulatedWorld } from '../../testing/simulated-world.ts'
import { describePlan } from './describe-plan.ts'
import { planRelease } from './release/plan-release.ts'
import { planRemoval } from './release/plan-removal.ts'

const intent = { kind: 'deploy' } as const

describe('a described plan', () => {
  it('counts the operations, and explains them by component', () => {
    const observation = new SimulatedWorld(new SimulatedClock()).observe()
    const description = describePlan(planRelease({ rendered: chainRelease({}), observation, intent }))
    expect(description).toMatchObject({
      empty: false,
      headline: '2 components change: 2 operations and 4 gates.',
      counts: { apply: 2, gate: 4, 'replace-replica': 0, remove: 0 },
      safety: 'reversible',
      components: [
        { component: 'node', phase: 'core', change: 'apply', changes: [{ reason: 'node is created' }] },
        { component: 'app', phase: 'application', change: 'apply' },
      ],
    })
  })

  it('reports that an empty plan is empty', () => {
    const plan = planRelease({
      rendered: { resources: [], workloads: [] },
      observation: { atMs: 0, resources: [], warnings: [] },
      intent,
    })
    expect(describePlan(plan)).toMatchObject({ empty: true, headline: 'Nothing to do: everything runs as described.' })
  })

  it('shows the most serious safety level of its operations', () => {
    const plan = planRemoval({
      ids: ['sim/node'],
      observation: { atMs: 0, resources: [], warnings: [] },
      known: chainRelease({}).resources,
      volumes: 'delete',
    })
    expect(describePlan(plan)).toMatchObject({ safety: 'irreversible', components: [{ change: 'remove' }] })
  })
  it('shows late removals in a section at the end, even if the component changes earlier', () => {
    const simulated = (id: string, phase: Phase) => ({
      ...simulatedResource({ id, body: goodBody, phase }),
      component: id,
    })
    const [api, old, page] = [simulated('api', 'core'), simulated('old', 'core'), simulated('page', 'edge')]
    const plan = planRelease({
      rendered: { resources: [api, page], workloads: [] },
      observation: { atMs: 0, resources: [], warnings: [] },
      intent,
      earlier: { leftovers: [{ ...old, component: 'api' }] },
    })
    const description = describePlan(plan)
    expect(description.headline).toBe('2 components change: 3 operations and 2 gates.')
    expect(description.components.map(({ phase, component, change }) => [phase, component, change])).toEqual([
      ['core', 'api', 'apply'],
      ['edge', 'page', 'apply'],
      ['removal', 'api', 'remove'],
    ])
    expect(description.operations.at(-1)).toMatchObject({ phase: 'removal', after: ['gate:page:replicas-ready'] })
  })

  it('shows first what makes room for others in a rollback', () => {
    const [api, added] = [
      simulatedResource({ id: 'sim/api', body: goodBody }),
      simulatedResource({ id: 'sim/added', body: goodBody }),
    ]
    const readiness = withCondition({ state: 'failed', reason: 'Crashed', detail: '', sinceMs: 0 })
    const plan = planRelease({
      rendered: { resources: [api], workloads: [] },
      observation: { atMs: 0, resources: [{ ...added, readiness, replicas: [] }], warnings: [] },
      intent: { kind: 'rollback', to: 1 },
    })
    expect(describePlan(plan).components.map(({ phase }) => phase)).toEqual(['removal', api.phase])
  })
})
