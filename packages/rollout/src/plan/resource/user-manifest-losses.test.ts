import { withCondition } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { resourceDifference } from '../../../testing/resource-difference.ts'
import type { PlanReleaseOptions } from '../plan-context.ts'
import { planRelease } from '../release/plan-release.ts'

const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
const rollback = { intent: { kind: 'rollback', to: 1 } } as const
const idOf = (name: string) => `apps/v1/StatefulSet/${name}`
const own = (name: string): Resource => ({
  ...{ id: idOf(name), component: 'files', phase: 'core', needs: [], digest: 'two', body: {} },
})
const userManifest = (name: string): Resource => ({ ...own(name), isGuest: true })

function planned(
  {
    before,
    after,
    differences = [],
    pods = {},
  }: { before: Resource[]; after: Resource[]; differences?: object[]; pods?: object },
  rest: Partial<PlanReleaseOptions> = {},
) {
  const resources = before.map(({ id, component }) => ({
    id,
    component,
    digest: 'one',
    readiness,
    replicas: [],
    ...pods,
  }))
  const { warnings, obstacles } = planRelease({
    rendered: { resources: after, workloads: [] },
    observation: { atMs: 0, warnings: [], resources, differences } as PlanReleaseOptions['observation'],
    earlier: { previous: { resources: before, workloads: [] } },
    intent: { kind: 'deploy' },
    ...rest,
  })
  return { warned: warnings.join(''), refused: obstacles.map(({ why }) => why).join('') }
}

test.each([
  ['Delete', 1, /db goes from 2 to 1 replicas .* deletes the volumes/],
  ['Delete', 3, /^$/],
  ['Delete', undefined, /^$/],
  ['Retain', 1, /^$/],
])(
  'a plan says whether whenScaled: %s deletes volumes on the way from 2 to %s replicas',
  (whenScaled, replicas, text) => {
    const spec = { replicas, volumeClaimTemplates: [{}], persistentVolumeClaimRetentionPolicy: { whenScaled } }
    const difference = resourceDifference({ id: idOf('db'), from: { spec: { ...spec, replicas: 2 } }, to: { spec } })
    const change = (set: Resource) => ({ before: [set], after: [set], differences: [difference] })
    const said = expect.stringMatching(text)
    expect(planned(change(userManifest('db')))).toEqual({ warned: '', refused: said })
    expect(planned(change(userManifest('db')), rollback)).toEqual({ warned: said, refused: '' })
    expect(planned(change(own('db')))).toEqual({ warned: said, refused: '' })
  },
)

test.each([
  [1, 'restart', /updates no pod of StatefulSet db while db-0 is stopped/],
  ['34%', 'restart', /while db-0 is stopped/],
  [2, 'restart', /^$/],
  [undefined, 'restart', /^$/],
  [1, 'stay', /^$/],
] as const)(
  'beside a stopped pod, maxUnavailable: %s decides on a change whose pods %s',
  (maxUnavailable, replicas, text) => {
    const pod = (ordinal: number) => ({ ordinal, name: `db-${ordinal}`, digest: 'one', readiness })
    const to = { spec: { replicas: 3, updateStrategy: { rollingUpdate: { maxUnavailable } } } }
    const change = {
      before: [userManifest('db')],
      after: [userManifest('db')],
      differences: [resourceDifference({ id: idOf('db'), from: to, to, replicas })],
      pods: { stopped: [pod(0)], replicas: [pod(1), pod(2)] },
    }
    expect(planned(change).refused).toMatch(text)
    expect(planned(change, rollback).refused).toBe('')
  },
)

test('the files of another application do not delete the workloads of a stack with the same name', () => {
  const before = [userManifest('db'), userManifest('web')]
  const other = { before, after: [userManifest('shop')] }
  expect(planned(other).refused).toContain('delete all of its workloads: StatefulSet db, StatefulSet web')
  expect(planned(other, { policy: { owned: 'take' } }).refused).toBe('')
  expect(planned(other, rollback).refused).toBe('')
  expect(planned({ before, after: [userManifest('db'), userManifest('shop')] }).refused).toBe('')
  expect(planned({ before, after: [] }).refused).toBe('')
  expect(planned({ before: [own('db')], after: [own('shop')] }).refused).toBe('')
})
