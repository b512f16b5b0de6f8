import type { ResourceDifference } from '@windlass/target/difference'
import { type Observation, withCondition } from '@windlass/target/observation'
import type { Rendered, Workload } from '@windlass/target/resource'
import { describe, expect, test } from 'vitest'
import { resourceDifference } from '../../../testing/resource-difference.ts'
import { refuseObstacles } from '../plan.ts'
import type { PlanReleaseOptions } from '../plan-context.ts'
import { planRelease } from '../release/plan-release.ts'

const id = 'sim/node'
const ready = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })

function rendered(digest: string, rolling: Workload['rolling'] = { kind: 'one-at-a-time', quorum: 2 }): Rendered {
  return {
    resources: [{ id, component: 'node', phase: 'core', needs: [], digest, body: {} }],
    workloads: [{ component: 'node', resource: id, replicas: 3, rolling, gates: [] }],
  }
}

/** Three replicas of the revision applied last, and the difference that the target reports. */
function seen(digest: string, difference: Partial<ResourceDifference>): Observation {
  const replicas = [0, 1, 2].map((ordinal) => ({
    ...{ ordinal, name: `node-${ordinal}`, digest, readiness: ready, restarts: 0, addresses: {} },
  }))
  return {
    atMs: 0,
    warnings: [],
    resources: [{ id, component: 'node', digest, readiness: ready, replicas }],
    differences: [resourceDifference({ id, from: { level: 1 }, to: { level: 2 }, ...difference })],
  }
}

function planned(options: {
  readonly wanted?: string
  readonly difference: Partial<ResourceDifference>
  readonly rest?: Partial<PlanReleaseOptions>
  readonly rolling?: Workload['rolling']
}) {
  const { wanted = 'two', difference, rest, rolling } = options
  const observation = seen('one', difference)
  const plan = planRelease({ rendered: rendered(wanted, rolling), observation, intent: { kind: 'deploy' }, ...rest })
  const changes = plan.operations.filter(({ kind }) => kind !== 'gate')
  return { ...plan, kinds: changes.map(({ kind }) => kind), changes }
}

test('a change shows the difference from the target, and replaces no replica if none restarts', () => {
  const { kinds, changes } = planned({ difference: {} })
  expect(kinds).toEqual(['apply'])
  expect(changes[0]).toMatchObject({
    reason: 'node changes without restarting its replicas',
    difference: [{ path: 'level', from: '1', to: '2' }],
  })
  expect(planned({ difference: { replicas: 'restart' } }).kinds).toEqual([
    ...['apply', 'replace-replica', 'replace-replica', 'replace-replica'],
  ])
})

test('manual changes are reset, including replicas, and the plan names who made them', () => {
  const changedBy = [{ owner: 'kubectl-edit', field: '.level' }]
  const { kinds, changes } = planned({ wanted: 'one', difference: { changedBy, replicas: 'restart' } })
  expect(kinds).toEqual(['apply', 'replace-replica', 'replace-replica', 'replace-replica'])
  expect(changes[0]).toMatchObject({ reason: 'node was changed by kubectl-edit and is reset', takes: changedBy })
})

test('fields of other managers are refused, taken over on request, and kept in a rollback', () => {
  const owners = [{ owner: 'other', field: '.level' }]
  const refused = planned({ wanted: 'one', difference: { owners } })
  const why = expect.stringContaining('other manages .level')
  expect(refused.obstacles).toMatchObject([{ code: 'ROLLOUT_FIELD_OWNED', why }])
  expect(() => refuseObstacles(refused)).toThrow('Nothing was changed')

  const taken = planned({ wanted: 'one', difference: { owners }, rest: { policy: { owned: 'take' } } })
  expect(taken).toMatchObject({ obstacles: [], changes: [{ takes: owners }] })

  const left = planned({ wanted: 'one', difference: { owners }, rest: { policy: { owned: 'yield' } } })
  expect(left).toMatchObject({
    obstacles: [],
    kinds: [],
    warnings: [expect.stringContaining('keeps the fields set by other managers')],
  })
  expect(planned({ difference: { owners }, rest: { policy: { owned: 'yield' } } }).changes[0]).toMatchObject({
    takes: owners,
  })
})

test('volumes grow first, then the workload is recreated around its replicas', () => {
  const way = { kind: 'around-replicas', fields: ['size'] } as const
  const { kinds, changes } = planned({ difference: { way, volumes: 'grow' } })
  expect(kinds).toEqual(['grow-volumes', 'remove', 'apply'])
  expect(changes[0]).toMatchObject({ safety: 'irreversible' })
  expect(changes[1]).toMatchObject({ replicas: 'keep', volumes: 'keep' })
  expect(changes.slice(1).map(({ after }) => after)).toEqual([[changes[0]?.id], [changes[1]?.id]])
})

test('volumes that are smaller than described grow, although nothing else has changed', () => {
  const { kinds, changes } = planned({ wanted: 'one', difference: { from: {}, to: {}, volumes: 'grow' } })
  expect(kinds).toEqual(['grow-volumes', 'apply'])
  expect(changes[1]?.reason).toMatch(/has smaller volumes than described$/)
})

test('volumes never shrink: a deploy is refused, and a rollback keeps them larger with a warning', () => {
  const difference = { way: { kind: 'around-replicas', fields: ['size'] }, volumes: 'larger' } as const
  expect(planned({ difference }).obstacles).toMatchObject([{ code: 'ROLLOUT_IMMUTABLE' }])
  const back = planned({ difference, rest: { intent: { kind: 'rollback', to: 1 } } })
  expect(back).toMatchObject({ obstacles: [], kinds: ['remove', 'apply'] })
  expect(back.warnings.join()).toContain('stay larger than described')
})

test('recreating a workload is refused if a quorum must serve, and otherwise a warning', () => {
  const difference = { way: { kind: 'recreate', fields: ['selector'] } } as const
  expect(planned({ difference }).obstacles).toMatchObject([{ code: 'ROLLOUT_IMMUTABLE' }])
  const accepted = planned({ difference, rest: { policy: { consents: new Set(['quorum-loss']) } } })
  expect(accepted).toMatchObject({ obstacles: [], kinds: ['remove', 'apply'] })
  const together = planned({ difference, rolling: { kind: 'together' } })
  expect(together).toMatchObject({ obstacles: [], kinds: ['remove', 'apply'] })
  expect(together.warnings.join()).toContain('is removed and recreated, and unavailable meanwhile: selector')
})

test('an object that the cluster currently rejects is still planned, with a warning; a loss of data is refused', () => {
  expect(planned({ difference: { refused: 'a policy says no', replicas: 'unknown' } })).toMatchObject({
    obstacles: [],
    warnings: ['The cluster rejects node: a policy says no'],
    kinds: ['apply', 'replace-replica', 'replace-replica', 'replace-replica'],
  })
  const never = planned({ difference: { way: { kind: 'none', why: 'its class is fixed', hint: 'Move the data.' } } })
  expect(never.obstacles).toMatchObject([{ code: 'ROLLOUT_IMMUTABLE', hint: 'Move the data.' }])
})

describe('an existing object outside of the release', () => {
  const others = { kind: 'others', who: 'kubectl-create' } as const
  /** Plans a first release if an object with the name of its resource already exists. */
  function first(difference: Partial<ResourceDifference>, rest: Partial<PlanReleaseOptions> = {}) {
    const observation = { ...seen('one', difference), resources: [] }
    return planRelease({ rendered: rendered('two'), observation, intent: { kind: 'deploy' }, ...rest })
  }

  test('is an obstacle, unless the release may adopt it', () => {
    const owners = [{ owner: 'kubectl-create', field: '.level' }]
    const why = 'node already exists, created by kubectl-create'
    const refused = first({ holder: others, owners })
    expect(refused.obstacles).toMatchObject([{ code: 'ROLLOUT_NAME_TAKEN', why }])
    const taken = first({ holder: others, owners }, { policy: { owned: 'take' } })
    expect(taken).toMatchObject({
      obstacles: [],
      warnings: [expect.stringContaining(`${why}, and is adopted by this release; its other fields are kept.`)],
    })
    expect(taken.operations[0]).toMatchObject({
      kind: 'apply',
      reason: 'node exists already and is adopted by the release',
      takes: owners,
      joins: true,
    })
  })

  test('is restored, not deleted, until a release with it has succeeded', () => {
    const adopted = new Set(['sim/node'])
    const { operations } = planRelease({
      rendered: { resources: [], workloads: [] },
      observation: seen('one', {}),
      intent: { kind: 'rollback', to: 1 },
      earlier: { adopted },
    })
    expect(operations).toMatchObject([
      { kind: 'remove', givesBack: true, reason: 'node existed before and is restored' },
    ])
    const again = planRelease({
      rendered: rendered('two'),
      observation: seen('one', {}),
      intent: { kind: 'deploy' },
      earlier: { adopted },
    })
    expect(again.operations.find(({ kind }) => kind === 'apply')).toMatchObject({ joins: true })
  })

  test('is never deleted to recreate it, nor taken from another release', () => {
    const recreate = { kind: 'recreate', fields: ['.spec.selector'] } as const
    const code = 'ROLLOUT_NAME_TAKEN'
    expect(first({ holder: others, way: recreate }, { policy: { owned: 'take' } }).obstacles).toMatchObject([
      {
        code,
        why: 'node already exists, created by kubectl-create, and cannot be changed in place as described',
      },
    ])
    const holder = { kind: 'another-release', name: 'bank in shops' } as const
    expect(first({ holder }, { policy: { owned: 'take' } }).obstacles).toMatchObject([
      { code, why: 'node already exists in the release bank in shops' },
    ])
  })

  test('is not recreated either after an unsuccessful release adopted it', () => {
    const adopted = new Set([id])
    const why = 'node existed before this release, and cannot be changed in place as described'
    for (const kind of ['recreate', 'around-replicas'] as const) {
      const difference = { way: { kind, fields: ['.spec.selector'] } }
      const { obstacles } = planned({
        difference,
        rest: { earlier: { adopted }, policy: { consents: new Set(['quorum-loss']) } },
      })
      expect(obstacles).toMatchObject([{ code: 'ROLLOUT_NAME_TAKEN', why }])
    }
  })

  test('a rejected new object is a warning, and is planned as new', () => {
    const { warnings, operations } = first({ holder: { kind: 'none' }, refused: 'a policy says no' })
    expect(warnings).toEqual(['The cluster rejects node: a policy says no'])
    expect(operations[0]).toMatchObject({ kind: 'apply', reason: 'node is created' })
  })
})

test.each([
  [{ updateStrategy: { type: 'OnDelete' } }, 'restart', /db has the update strategy OnDelete: .* not verified/],
  [{ updateStrategy: { rollingUpdate: { partition: 2 } } }, 'restart', /db has the partition 2: .* not verified/],
  [{ paused: true }, 'restart', /db is paused: .* not verified/],
  [{ updateStrategy: { rollingUpdate: { partition: 0 } } }, 'restart', /^$/],
  [{ updateStrategy: { type: 'OnDelete' } }, 'stay', /^$/],
] as const)('a plan says whether a change with %j, for which pods %s, reaches them', (spec, replicas, warning) => {
  const set = 'apps/v1/StatefulSet/db'
  const resource = { id: set, component: 'node', phase: 'core', needs: [], digest: 'two', body: { spec } } as const
  const before = seen('one', { id: set, replicas })
  const observation = { ...before, resources: before.resources.map((one) => ({ ...one, id: set })) }
  const planOf = (marks: object, rest: Partial<PlanReleaseOptions> = {}) => {
    const rendered = { resources: [{ ...resource, ...marks }], workloads: [] }
    const { warnings, obstacles } = planRelease({ rendered, observation, intent: { kind: 'deploy' }, ...rest })
    return { warned: warnings.join(''), refused: obstacles.map(({ why }) => why).join('') }
  }
  const said = expect.stringMatching(warning)
  expect(planOf({})).toEqual({ warned: said, refused: '' })
  expect(planOf({ isGuest: true })).toEqual({ warned: '', refused: said })
  for (const rest of [{ policy: { gates: 'none' } }, { intent: { kind: 'rollback', to: 1 } }] as const)
    expect(planOf({ isGuest: true }, rest)).toEqual({ warned: said, refused: '' })
})

describe('a deploy says first', () => {
  test('which changes of others it overwrites', () => {
    const changedBy = [
      { owner: 'kubectl-set', field: '.spec.image' },
      { owner: 'an autoscaler', field: '.spec.replicas' },
    ]
    expect(planned({ difference: { changedBy } }).warnings).toEqual([
      'node loses what kubectl-set has set: spec.image.',
      'node loses what an autoscaler has set: spec.replicas.',
    ])
  })

  test('which removed fields it puts back, but not which ones the files add', () => {
    const before = rendered('one')
    const previous = { ...before, resources: before.resources.map((one) => ({ ...one, body: { limit: 1, mode: '' } })) }
    const difference = { from: {}, to: { limit: 1, level: 2, mode: 'fast' } }
    expect(planned({ difference, rest: { earlier: { previous } } }).warnings).toEqual([
      'node gets back what others have removed: limit.',
    ])
  })
})
