import { componentsIn } from '@windlass/stack/stored-stack'
import { digestOf } from '@windlass/target/canonical-json'
import { withCondition } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { stackOf } from '../../testing/simulated-release.ts'
import { presentRelease } from './present-release.ts'
import type { Release } from './release.ts'

const objects = [
  { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'shop-windlass-set' } },
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'code' } },
  { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'worker' } },
  { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'api' } },
]

/** Gives each of the objects the form that it has in a release. */
function resourcesAt(numbers: readonly number[]): Resource[] {
  return objects.map((object, index) => {
    const body = { ...object, release: numbers[index] }
    const id = `${object.apiVersion}/${object.kind}/${object.metadata.name}`
    return { id, component: 'shop', phase: 'application', needs: [], digest: digestOf(body), body }
  })
}

function releaseOf(number: number, status: Release['status'], intent: Release['intent']): Release {
  const resources = resourcesAt(objects.map(() => number))
  const shop = {
    kind: 'chart',
    chart: 'oci://charts.test/shop',
    version: `${number}.0.0`,
    objects: resources.map(({ body }) => body),
  }
  const described = { description: stackOf({ shop }), rendered: { resources, workloads: [] } }
  return { ...described, number, status, intent, environment: 'test', by: 'a test', createdAtMs: 0, operations: [] }
}

const intents = { deploy: { kind: 'deploy' }, rollback: { kind: 'rollback', to: 1 } } as const

test.each([
  ['deploy', [3, 3, 2, 2], 2],
  ['deploy', [3, 3, 3, 2], 3],
  ['rollback', [3, 2, 2, 2], 2],
  ['rollback', [3, 3, 3, 2], 2],
  ['rollback', [3, 3, 3, 3], 3],
] as const)('after a failed %s with the objects at %j, a chart has the version and values of %i', (kind, at, runs) => {
  const releases = [releaseOf(2, 'deployed', intents.deploy), releaseOf(3, 'failed', intents[kind])]
  const applied = resourcesAt(at)
  const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
  const present = presentRelease(releases, { resources: applied.map((one) => ({ ...one, readiness, replicas: [] })) })
  expect(componentsIn(present?.description)['shop']).toMatchObject({
    version: `${runs}.0.0`,
    objects: resourcesAt([runs, ...at.slice(1)]).map(({ body }) => body),
  })
  expect(new Set(present?.rendered.resources)).toEqual(new Set(applied))
})
