import { type Observation, withCondition } from '@windlass/target/observation'
import type { Phase, Rendered } from '@windlass/target/resource'
import { describe, expect, it } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { workload } from '../../../testing/simulated-release.ts'
import type { Collision } from '../plan-context.ts'
import { planRelease } from './plan-release.ts'

function release(components: Readonly<Record<string, { readonly version: number; readonly phase?: Phase }>>): Rendered {
  const resources = Object.entries(components).map(([name, { version, phase = 'core' }]) =>
    simulatedResource({ id: `sim/${name}`, body: { ...goodBody, replicas: 1, version }, phase }),
  )
  return { resources, workloads: resources.map((resource) => workload(resource, 1)) }
}

/** `release`, with all replicas ready. */
function running({ resources }: Rendered): Observation {
  const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
  const seen = resources.map(({ id, component, digest }) => {
    const replica = { ordinal: 0, name: `${component}-0`, digest, readiness, restarts: 0, addresses: {} }
    return { id, component, digest, readiness, replicas: [replica] }
  })
  return { atMs: 0, resources: seen, warnings: [] }
}

function collision(wanted: string, present: string): Collision {
  return { wanted: `sim/${wanted}`, present: `sim/${present}`, because: `${wanted} gets its port 8080`, mustEnd: false }
}

/** The changes of a plan, each with those that it waits for directly. */
function changes(before: Rendered, rendered: Rendered, collisions: readonly Collision[]) {
  const { operations } = planRelease({
    ...{ rendered, previous: before, collisions, observation: running(before), intent: { kind: 'deploy' } },
  })
  return operations.filter(({ kind }) => kind !== 'gate').map(({ id, after }) => [id, after] as const)
}

describe('a component that gets the port of another one', () => {
  it('starts once that has been removed, and other components are removed last', () => {
    const before = release({ api: { version: 1 }, old: { version: 1 } })
    const planned = changes(before, release({ web: { version: 1 } }), [collision('web', 'api')])
    expect(planned).toEqual([
      ['remove:sim/api', []],
      ['apply:sim/web', ['remove:sim/api']],
      ['remove:sim/old', [expect.stringMatching(/^gate:sim\/web/), expect.stringMatching(/^gate:sim\/web/)]],
    ])
  })

  it('starts once that has moved to its new port', () => {
    const planned = changes(release({ api: { version: 1 } }), release({ api: { version: 2 }, web: { version: 1 } }), [
      collision('web', 'api'),
    ])
    expect(planned).toEqual([
      ['apply:sim/api', []],
      ['apply:sim/web', [expect.stringMatching(/^gate:sim\/api/), expect.stringMatching(/^gate:sim\/api/)]],
    ])
  })

  it('starts before that is created again, if that belongs to a later phase', () => {
    const planned = changes(
      release({ api: { version: 1, phase: 'edge' } }),
      release({ api: { version: 2, phase: 'edge' }, web: { version: 1 } }),
      [collision('web', 'api')],
    )
    expect(planned.map(([id]) => id)).toEqual(['remove:sim/api', 'apply:sim/web', 'apply:sim/api'])
  })

  it('can swap ports with it', () => {
    const planned = changes(
      release({ api: { version: 1 }, web: { version: 1 } }),
      release({ api: { version: 2 }, web: { version: 2 } }),
      [collision('web', 'api'), collision('api', 'web')],
    )
    expect(planned.map(([id]) => id)).toEqual(['remove:sim/web', 'apply:sim/api', 'apply:sim/web'])
  })
})

describe('a quota without room for old and new replicas together', () => {
  const withQuota = (version: number, { resources, workloads }: Rendered): Rendered => ({
    resources: [
      simulatedResource({ id: 'sim/quota', body: { ...goodBody, version }, phase: 'infrastructure' }),
      ...resources,
    ],
    workloads,
  })
  const before = withQuota(1, release({ api: { version: 1 }, old: { version: 1 } }))
  const order = (rendered: Rendered) => {
    const observation = { ...running(before), tightQuota: 'sim/quota' }
    const { operations } = planRelease({
      rendered,
      observation,
      intent: { kind: 'deploy' },
      earlier: { previous: before },
    })
    return operations.filter(({ kind }) => kind !== 'gate').map(({ id, after }) => [id, after.length > 0] as const)
  }

  it('is lifted before any replica starts, and applied once they have', () => {
    expect(order(withQuota(2, release({ api: { version: 2 } })))).toEqual([
      ['remove:sim/quota', false],
      ['apply:sim/api', true],
      ['apply:sim/quota', true],
      ['remove:sim/old', true],
    ])
  })

  it('is neither created nor adopted after it was lifted', () => {
    const { operations } = planRelease({
      rendered: withQuota(2, release({ api: { version: 2 } })),
      observation: { ...running(before), tightQuota: 'sim/quota' },
      intent: { kind: 'deploy' },
      earlier: { previous: before },
    })
    expect(operations.find(({ id }) => id === 'apply:sim/quota')?.reason).toMatch(/ is applied again$/)
  })

  it('stays if no replica starts', () => {
    expect(order(withQuota(2, release({ api: { version: 1 } }))).map(([id]) => id)).toEqual([
      'apply:sim/quota',
      'remove:sim/old',
    ])
  })
})
