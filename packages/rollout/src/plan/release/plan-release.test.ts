import { type Observation, type ObservedReplica, withCondition } from '@windlass/target/observation'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import fc from 'fast-check'
import { describe, expect, it, test } from 'vitest'
import { randomRelease, renderRandom } from '../../../testing/random-release.ts'
import { goodBody, type SimulatedBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { chainGate, workload } from '../../../testing/simulated-release.ts'
import type { Operation, ReleasePurpose } from '../plan.ts'
import { planRelease } from './plan-release.ts'

const intent = { kind: 'deploy' } as const

type State = 'ready' | 'progressing' | 'failed' | 'unknown'

function seen(
  resource: Resource,
  states: readonly (State | { readonly state: State; readonly digest: string })[],
  digest = resource.digest,
) {
  const replicas = states.map((entry, ordinal): ObservedReplica => {
    const { state, digest: own } = typeof entry === 'string' ? { state: entry, digest: resource.digest } : entry
    const readiness = withCondition({ state, reason: 'Seen', detail: 'as seen', sinceMs: 0 })
    return { ordinal, name: `${resource.component}-${ordinal}`, digest: own, readiness, restarts: 0, addresses: {} }
  })
  const readiness = replicas[0]?.readiness ?? withCondition({ state: 'ready', reason: 'Seen', detail: '', sinceMs: 0 })
  return { id: resource.id, component: resource.component, digest, readiness, replicas }
}

const observed = (...resources: ReturnType<typeof seen>[]): Observation => ({ atMs: 0, resources, warnings: [] })
const nothing = observed()

function nodes(
  body: Partial<SimulatedBody> = {},
  options: { readonly replicas?: number; readonly quorum?: number } = {},
) {
  const { replicas = 3, quorum = 2 } = options
  const resource = simulatedResource({ id: 'sim/node', body: { ...goodBody, replicas, ...body } })
  const nodeWorkload: Workload = {
    component: 'node',
    resource: resource.id,
    replicas,
    rolling: { kind: 'one-at-a-time', quorum },
    gates: [chainGate],
  }
  const rendered: Rendered = { resources: [resource], workloads: [nodeWorkload] }
  return { resource, rendered }
}

const steps = (operations: readonly Operation[]) => operations.map((operation) => operation.id)
const find = (operations: readonly Operation[], id: string) => operations.find((operation) => operation.id === id)

describe('planning', () => {
  it('is empty if everything runs as wanted', () => {
    const { resource, rendered } = nodes()
    const plan = planRelease({ rendered, observation: observed(seen(resource, ['ready', 'ready', 'ready'])), intent })
    expect(plan.operations).toEqual([])
  })

  it('recreates deleted objects, around running replicas and during their deletion', () => {
    const { resource, rendered } = nodes()
    const reason = (state: State) => {
      const observation = observed(seen(resource, [state, state, state], ''))
      return planRelease({ rendered, observation, intent }).operations[0]?.reason
    }
    expect(reason('ready')).toBe('node is recreated around its replicas')
    expect(reason('progressing')).toBe('node was deleted and is recreated')
  })

  it('never deletes an object that the release has under another API version', () => {
    const { resource, rendered } = nodes()
    const [other, renamed] = ['example.com/v1beta2/Kafka/node', 'example.com/v1/Kafka/node']
    const resources = rendered.resources.map((wanted) => ({ ...wanted, id: renamed }))
    const observation = observed(seen({ ...resource, id: other }, ['ready', 'ready', 'ready']))
    const { operations } = planRelease({ rendered: { resources, workloads: [] }, observation, intent })
    expect(operations.filter(({ kind }) => kind === 'remove')).toEqual([])
  })

  it('keeps the number of replicas set by an autoscaler, within its bounds, and updates all of them', () => {
    const { resource, rendered } = nodes()
    const [workload = expect.fail()] = rendered.workloads
    const autoscaled = { ...rendered, workloads: [{ ...workload, maxReplicas: 5 }] }
    const plan = (...states: State[]) =>
      planRelease({ rendered: autoscaled, observation: observed(seen(resource, states)), intent }).operations
    expect(plan('ready', 'ready', 'ready', 'ready')).toEqual([])
    expect(plan('ready', 'ready')[0]).toMatchObject({ kind: 'apply', reason: 'node lacks 1 replica' })
    const older = seen(
      resource,
      [0, 1, 2, 3].map(() => ({ state: 'ready', digest: 'old' })),
      'old',
    )
    const rolled = planRelease({ rendered: autoscaled, observation: observed(older), intent }).operations
    expect(rolled.flatMap((step) => (step.kind === 'replace-replica' ? [step.ordinal] : []))).toEqual([0, 1, 2, 3])
  })

  it('changes or removes a running autoscaler before the gates of its workload wait for replicas', () => {
    const web = simulatedResource({ id: 'apps/v1/Deployment/web', body: goodBody })
    const autoscaler = { ...web, id: 'autoscaling/v2/HorizontalPodAutoscaler/web', needs: [web.id] }
    const workloads = [
      { ...(nodes().rendered.workloads[0] ?? expect.fail()), resource: web.id, gates: [], replicas: 4 },
    ]
    const observation = observed(seen(web, ['ready', 'ready', 'ready']), seen(autoscaler, [], 'old'))
    const waitsOf = ({ id }: Resource, resources: Resource[]) =>
      planRelease({ rendered: { resources, workloads }, observation, intent }).operations.find(
        (one) => one.id === `apply:${id}`,
      )?.after
    expect(waitsOf(autoscaler, [web, autoscaler])).toEqual([`apply:${web.id}`])
    expect(waitsOf(web, [web])).toEqual([`remove:${autoscaler.id}`])
  })

  it('deletes workloads before it recreates them, if requested, and keeps their data', () => {
    const { resource, rendered } = nodes()
    const observation = observed(seen(resource, ['ready', 'failed', 'ready']))
    const { operations } = planRelease({ rendered, observation, intent, policy: { recreate: true } })
    expect(steps(operations).slice(0, 3)).toEqual(['remove:sim/node', 'apply:sim/node', 'gate:sim/node:replicas-ready'])
    expect(operations[0]).toMatchObject({
      kind: 'remove',
      volumes: 'keep',
      replicas: 'give-up-lost',
      reason: 'node is removed, to be recreated',
    })
    expect(operations[1]).toMatchObject({ replicas: 'all', after: ['remove:sim/node'] })
  })

  it('never recreates an object that a release adopted and that has not succeeded since', () => {
    const { resource, rendered } = nodes()
    const observation = observed(seen(resource, ['ready', 'ready', 'ready']))
    const adopted = new Set([resource.id])
    expect(
      planRelease({ rendered, observation, intent, earlier: { adopted }, policy: { recreate: true } }).operations,
    ).toEqual([])
  })

  it('recreates workloads given as raw manifests, and no other raw object', () => {
    const rendered = { resources: nodes().rendered.resources, workloads: [] }
    const plan = (area: 'workloads' | 'services') => {
      const [resource] = rendered.resources.map((wanted) => ({ ...seen(wanted, ['ready']), area }))
      return planRelease({
        rendered,
        observation: observed(...(resource ? [resource] : [])),
        intent,
        policy: { recreate: true },
      })
    }
    expect(steps(plan('workloads').operations).slice(0, 2)).toEqual(['remove:sim/node', 'apply:sim/node'])
    expect(plan('services').operations).toEqual([])
  })

  it('warns of replicas that are deleted by force although they may still run', () => {
    const { resource, rendered } = nodes()
    const well = seen(resource, ['ready', 'ready', 'ready'])
    const readiness = withCondition({ state: 'progressing', reason: 'NodeLost', detail: 'm2 is not ready', sinceMs: 0 })
    const replicas = well.replicas.map((replica) => (replica.ordinal === 1 ? { ...replica, readiness } : replica))
    const warnings = (of: typeof well, recreate: boolean) =>
      planRelease({ rendered, observation: observed(of), intent, policy: { recreate } }).warnings
    expect(warnings({ ...well, replicas }, true)).toEqual([
      expect.stringMatching(/deleted by force: node-1\. Make sure/),
    ])
    expect(warnings({ ...well, replicas }, false)).toEqual([])
    expect(warnings(well, true)).toEqual([])
  })

  it('starts all replicas of a new workload at once', () => {
    const { rendered } = nodes()
    const { operations } = planRelease({ rendered, observation: nothing, intent })
    expect(steps(operations)).toEqual(['apply:sim/node', 'gate:sim/node:replicas-ready', 'gate:sim/node:chain'])
    expect(find(operations, 'apply:sim/node')).toMatchObject({ replicas: 'all', reason: 'node is created' })
    expect(find(operations, 'gate:sim/node:chain')?.after).toEqual(['apply:sim/node'])
  })

  it('replaces one replica after another, each with its gates, once the network produces blocks', () => {
    const before = nodes()
    const { rendered } = nodes({ version: 2 })
    const observation = observed(seen(before.resource, ['ready', 'ready', 'ready']))
    const { operations } = planRelease({ rendered, observation, intent, earlier: { previous: before.rendered } })
    expect(steps(operations)).toEqual([
      'gate:sim/node:chain:network',
      'apply:sim/node',
      ...[0, 1, 2].flatMap((ordinal) => [
        `replace:sim/node:${ordinal}`,
        `gate:sim/node:replicas-ready:${ordinal}`,
        `gate:sim/node:chain:${ordinal}`,
      ]),
    ])
    expect(find(operations, 'apply:sim/node')).toMatchObject({
      replicas: 'hold',
      difference: [{ path: 'version', from: '1', to: '2' }],
    })
    expect(find(operations, 'replace:sim/node:1')?.after).toEqual([
      'gate:sim/node:replicas-ready:0',
      'gate:sim/node:chain:0',
    ])
    expect(find(operations, 'gate:sim/node:chain:1')).toMatchObject({
      scope: { kind: 'replicas', ordinals: [0, 1], moved: [1] },
    })
  })

  it('starts with a replica that is already broken', () => {
    const before = nodes()
    const { rendered } = nodes({ version: 2 })
    const observation = observed(seen(before.resource, ['ready', 'ready', 'failed']))
    const { operations } = planRelease({ rendered, observation, intent })
    expect(steps(operations).filter((id) => id.startsWith('replace'))).toEqual([
      'replace:sim/node:2',
      'replace:sim/node:0',
      'replace:sim/node:1',
    ])
  })

  it('restarts all broken replicas at once if the quorum is lost', () => {
    const before = nodes()
    const { rendered } = nodes({ version: 2 })
    const observation = observed(seen(before.resource, ['ready', 'failed', 'progressing']))
    const { operations } = planRelease({ rendered, observation, intent })
    expect(find(operations, 'replace:sim/node:1')?.after).toEqual(['apply:sim/node'])
    expect(find(operations, 'replace:sim/node:2')?.after).toEqual(['apply:sim/node'])
    expect(find(operations, 'gate:sim/node:chain:1+2')).toMatchObject({ scope: { ordinals: [1, 2], moved: [1, 2] } })
    expect(find(operations, 'replace:sim/node:0')?.after).toEqual([
      'gate:sim/node:replicas-ready:1+2',
      'gate:sim/node:chain:1+2',
    ])
  })

  it('does not restart unobservable replicas together, because they may be serving', () => {
    const before = nodes()
    const { rendered } = nodes({ version: 2 })
    const observation = observed(seen(before.resource, ['unknown', 'unknown', 'unknown']))
    const { operations } = planRelease({ rendered, observation, intent })
    expect(find(operations, 'apply:sim/node')).toMatchObject({ replicas: 'hold' })
    expect(find(operations, 'replace:sim/node:1')?.after).toContain('gate:sim/node:chain:0')
  })

  it('continues where an interrupted release stopped', () => {
    const { resource, rendered } = nodes({ version: 2 })
    const states = ['ready', { state: 'ready', digest: 'old' }, { state: 'ready', digest: 'old' }] as const
    const { operations } = planRelease({ rendered, observation: observed(seen(resource, states)), intent })
    expect(steps(operations).filter((id) => !id.startsWith('gate'))).toEqual([
      'replace:sim/node:1',
      'replace:sim/node:2',
    ])
  })

  it('repairs a failed replica of an unchanged workload, and waits for a starting one', () => {
    const { resource, rendered } = nodes()
    const repair = planRelease({
      rendered,
      observation: observed(seen(resource, ['ready', 'failed', 'ready'])),
      intent,
    })
    expect(steps(repair.operations)).toEqual([
      'replace:sim/node:1',
      'gate:sim/node:replicas-ready:1',
      'gate:sim/node:chain:1',
    ])
    expect(repair.operations[0]?.reason).toBe('node-1 is failed (Seen)')
    const wait = planRelease({
      rendered,
      observation: observed(seen(resource, ['ready', 'progressing', 'ready'])),
      intent,
    })
    expect(steps(wait.operations)).toEqual(['gate:sim/node:replicas-ready', 'gate:sim/node:chain'])
  })

  it('waits until new replicas are ready before it replaces an old one', () => {
    const before = nodes()
    const { rendered } = nodes({}, { replicas: 5 })
    const observation = observed(seen(before.resource, ['ready', 'ready', 'ready']))
    const { operations } = planRelease({ rendered, observation, intent })
    expect(find(operations, 'gate:sim/node:chain:3+4')).toMatchObject({ after: ['apply:sim/node'] })
    expect(find(operations, 'replace:sim/node:0')?.after).toContain('gate:sim/node:chain:3+4')
  })

  it('restarts a workload with one replica, with a warning', () => {
    const before = nodes({}, { replicas: 1, quorum: 1 })
    const { rendered } = nodes({ version: 2 }, { replicas: 1, quorum: 1 })
    const plan = planRelease({ rendered, observation: observed(seen(before.resource, ['ready'])), intent })
    expect(plan.warnings).toEqual(['node has one replica and is unavailable while it restarts.'])
  })

  it('replaces replicas that share the load in turn, without the rules for a quorum', () => {
    const resource = { ...nodes().resource, digest: 'new', body: { program: 'b' } }
    const previous = { ...resource, digest: 'old', body: { program: 'a' } }
    const inTurn = { kind: 'in-turn' } as const
    const workloads = nodes({}, { replicas: 2 }).rendered.workloads.map((of) => ({ ...of, rolling: inTurn }))
    const { operations } = planRelease({
      rendered: { resources: [resource], workloads },
      observation: observed(seen(previous, ['ready', 'ready'])),
      intent,
      earlier: { previous: { resources: [previous], workloads } },
    })
    expect(operations.flatMap((step) => (step.kind === 'replace-replica' ? [step.ordinal] : []))).toEqual([1, 0])
    expect(operations.find(({ kind }) => kind === 'apply')).toMatchObject({ replicas: 'hold', safety: 'reversible' })
  })

  it('marks a change of a stateful program as possibly irreversible', () => {
    const resource = { ...nodes().resource, digest: 'new', body: { program: 'b' } }
    const previous = { ...resource, digest: 'old', body: { program: 'a' } }
    const workloads = nodes().rendered.workloads
    const plan = planRelease({
      rendered: { resources: [resource], workloads },
      observation: observed(seen(previous, ['ready', 'ready', 'ready'])),
      intent,
      earlier: { previous: { resources: [previous], workloads } },
    })
    expect(new Set(plan.operations.map(({ kind, safety }) => `${kind} ${safety}`))).toEqual(
      new Set(['gate reversible', 'apply needs-snapshot', 'replace-replica needs-snapshot']),
    )
  })

  it('watches the rule changes of both the old and the new release', () => {
    const withHeights = (version: number, upgradeHeights: number[]) => {
      const { resource, rendered } = nodes({ version })
      const [only] = rendered.workloads
      const workloads = only ? [{ ...only, gates: [{ ...chainGate, upgradeHeights }] }] : []
      return { resource, rendered: { ...rendered, workloads } }
    }
    const before = withHeights(1, [50])
    const after = withHeights(2, [70])
    const observation = observed(seen(before.resource, ['ready', 'ready', 'ready']))
    const { operations } = planRelease({
      rendered: after.rendered,
      observation,
      intent,
      earlier: { previous: before.rendered },
    })
    expect(find(operations, 'gate:sim/node:chain:0')).toMatchObject({ gate: { upgradeHeights: [50, 70] } })
  })

  it('gates unchanged workloads too if requested', () => {
    const { resource, rendered } = nodes()
    const observation = observed(seen(resource, ['ready', 'ready', 'ready']))
    const { operations } = planRelease({ rendered, observation, intent, policy: { gates: 'all' } })
    expect(operations.map((operation) => operation.kind)).toEqual(['gate', 'gate'])
  })

  it('waits for all gates of a phase, and for needs of unchanged components', () => {
    const database = simulatedResource({ id: 'sim/db', body: { ...goodBody, replicas: 1 }, phase: 'infrastructure' })
    const store = simulatedResource({ id: 'sim/store', body: { ...goodBody, replicas: 1 }, needs: [] })
    const between = simulatedResource({ id: 'sim/between', body: goodBody, needs: ['sim/store'] })
    const api = simulatedResource({ id: 'sim/api', body: { ...goodBody, replicas: 1 }, needs: ['sim/between'] })
    const rendered = {
      resources: [api, between, store, database],
      workloads: [workload(database, 1), workload(store, 1), workload(api, 1)],
    }
    const { operations } = planRelease({ rendered, observation: observed(seen(between, [])), intent })
    const gatesOf = (id: string) => [`gate:${id}:replicas-ready`, `gate:${id}:endpoint-answers`]
    expect(find(operations, 'apply:sim/store')?.after).toEqual(gatesOf('sim/db'))
    expect(find(operations, 'apply:sim/api')?.after).toEqual(gatesOf('sim/store').toSorted())
  })

  it('removes surplus objects last, dependents first', () => {
    const web = simulatedResource({ id: 'sim/web', body: goodBody, phase: 'edge' })
    const oldApi = simulatedResource({ id: 'sim/old-api', body: goodBody, needs: ['sim/old-store'] })
    const oldStore = simulatedResource({ id: 'sim/old-store', body: goodBody })
    const begun = simulatedResource({ id: 'sim/begun', body: goodBody, phase: 'support' })
    const { operations } = planRelease({
      rendered: { resources: [web], workloads: [] },
      observation: observed(seen(oldApi, []), seen(oldStore, [])),
      intent,
      earlier: { previous: { resources: [oldApi, oldStore], workloads: [] }, leftovers: [begun] },
    })
    expect(operations.map(({ id, after }) => [id, after])).toEqual([
      ['apply:sim/web', []],
      ['gate:sim/web:replicas-ready', ['apply:sim/web']],
      ['remove:sim/begun', ['gate:sim/web:replicas-ready']],
      ['remove:sim/old-api', ['remove:sim/begun']],
      ['remove:sim/old-store', ['remove:sim/old-api']],
    ])
    expect(find(operations, 'remove:sim/old-api')).toMatchObject({ volumes: 'keep', safety: 'reversible' })
  })

  it('first frees resources in a rollback: by scaling down, and by removing failed objects', () => {
    const api = simulatedResource({ id: 'sim/api', body: goodBody })
    const page = simulatedResource({ id: 'sim/page', body: goodBody, phase: 'edge' })
    const added = simulatedResource({ id: 'sim/added', body: goodBody, phase: 'edge' })
    const together = (resource: Resource, replicas: number): Workload => ({
      component: resource.component,
      resource: resource.id,
      replicas,
      rolling: { kind: 'together' },
      gates: [],
    })
    const { operations } = planRelease({
      rendered: { resources: [api, page], workloads: [together(api, 1), together(page, 1)] },
      observation: observed(seen(api, ['ready'], 'new'), seen(page, ['ready'], 'new'), seen(added, ['failed'])),
      intent: { kind: 'rollback', to: 1 },
      earlier: { previous: { resources: [api, page, added], workloads: [together(page, 4), together(added, 1)] } },
    })
    expect(operations.map(({ id, after }) => [id, after])).toEqual([
      ['apply:sim/api', []],
      ['gate:sim/api:replicas-ready', ['apply:sim/api']],
      ['apply:sim/page', []],
      ['gate:sim/page:replicas-ready', ['apply:sim/page', 'gate:sim/api:replicas-ready']],
      ['remove:sim/added', []],
    ])
  })

  it('rejects needs that cannot be ordered', () => {
    const loop = (needs: string) =>
      simulatedResource({ id: needs === 'sim/a' ? 'sim/b' : 'sim/a', body: goodBody, needs: [needs] })
    const plan = (resources: Resource[]) => () =>
      planRelease({ rendered: { resources, workloads: [] }, observation: nothing, intent })
    expect(plan([loop('sim/a'), loop('sim/b')])).toThrow('sim/a needs sim/b needs sim/a')
    expect(plan([loop('sim/nowhere')])).toThrow('sim/a needs sim/nowhere, which is not part of the release')
    const late = simulatedResource({ id: 'sim/a', body: goodBody, phase: 'edge' })
    expect(plan([late, loop('sim/a')])).toThrow('needs sim/a from the later phase edge')
  })

  it('starts slow operations and their needs first, if all can start', () => {
    const simulated = (id: string, needs: string[] = []) => simulatedResource({ id, body: goodBody, needs })
    const slow: Resource = { ...simulated('sim/c', ['sim/d']), isSlow: true }
    const resources = [simulated('sim/a'), simulated('sim/b'), slow, simulated('sim/d')]
    const { operations } = planRelease({ rendered: { resources, workloads: [] }, observation: nothing, intent })
    expect([...new Set(operations.map(({ resource }) => resource))]).toEqual(['sim/d', 'sim/c', 'sim/a', 'sim/b'])
  })

  it('lists each operation after those that it waits for, always in the same order', () => {
    fc.assert(
      fc.property(randomRelease, fc.boolean(), (components, verify) => {
        const rendered = renderRandom(components)
        const options = {
          rendered,
          observation: nothing,
          intent,
          policy: { gates: verify ? 'all' : 'changed' },
        } as const
        const { operations } = planRelease(options)
        const placed = new Set<string>()
        for (const operation of operations) {
          expect(operation.after.every((before) => placed.has(before))).toBe(true)
          placed.add(operation.id)
        }
        expect(placed.size).toBe(operations.length)
        const shuffled = { ...rendered, resources: rendered.resources.toReversed() }
        expect(planRelease({ ...options, rendered: shuffled }).operations).toEqual(operations)
      }),
    )
  })
})

test('a rollback says which secrets it puts back', () => {
  const releaseWith = (digest: string) => {
    const annotations = { 'windlass.dev/secret-sources': '{"api-key":"env API_KEY"}' }
    const body = { kind: 'Secret', metadata: { name: `web-secrets-${digest}`, annotations } }
    const id = `v1/Secret/web-secrets-${digest}`
    const resource = { id, component: 'web', phase: 'core' as const, needs: [], digest, body }
    return { resources: [resource], workloads: [] }
  }
  const [rendered, previous] = [releaseWith('5c6d0a1b'), releaseWith('f7e1a2b3')]
  const observation = { atMs: 0, resources: [], warnings: [] }
  const warningsOf = (intent: ReleasePurpose, before = previous) =>
    planRelease({ rendered, observation, intent, earlier: { previous: before } }).warnings
  expect(warningsOf({ kind: 'rollback', to: 1 })).toEqual([
    'web gets the secrets of release 1 again: api-key. The newer values are not in effect.',
  ])
  expect(warningsOf({ kind: 'rollback', to: 1 }, rendered)).toEqual([])
  expect(warningsOf({ kind: 'deploy' })).toEqual([])
})
