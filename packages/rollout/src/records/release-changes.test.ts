import type { Stack } from '@windlass/stack/stack'
import { expect, test } from 'vitest'
import { stackOf } from '../../testing/simulated-release.ts'
import type { FieldChange, Operation } from '../plan/plan.ts'
import { operationOn } from '../plan/plan-context.ts'
import type { Release } from './release.ts'
import { releaseChanges } from './release-changes.ts'

function release(number: number, components: object, more: Partial<Release> = {}): Release {
  return {
    number,
    status: 'deployed',
    intent: { kind: 'deploy' },
    environment: 'test',
    description: { ...stackOf({}), components: components as Stack['components'] },
    rendered: { resources: [], workloads: [] },
    by: 'a test',
    createdAtMs: number,
    operations: [],
    ...more,
  }
}

function apply(id: string, ...difference: FieldChange[]): Operation {
  const fields = operationOn({ id, component: 'api', phase: 'application' }, [])
  return { ...fields, id, kind: 'apply', reason: 'api changes', replicas: 'all', difference }
}

test('settings have the names of the stack file, and only images and replicas show their values', () => {
  const first = release(1, { node: { image: 'host:5000/node:1.4', replicas: 3, env: { URL: 'a' } }, old: {} })
  const second = release(2, { node: { image: 'host:5000/node:1.5', replicas: 4, env: { URL: 'b' } }, api: {}, web: {} })
  expect(releaseChanges(second, [first, second])).toEqual([
    'node: image 1.4 → 1.5, env.URL, replicas 3 → 4',
    'api, web: added',
    'old: removed',
  ])
})

test('a release is not compared with one that was rolled back', () => {
  const failed = release(2, { api: { replicas: 9 } }, { status: 'rolled-back' })
  const last = release(3, { api: { replicas: 2 } })
  expect(releaseChanges(last, [release(1, { api: { replicas: 1 } }), failed, last])).toEqual(['api: replicas 1 → 2'])
})

test('nor is it compared with a cancelled one that the rollback has undone too', () => {
  const cancelled = release(2, { api: { replicas: 8 } }, { status: 'interrupted' })
  const failed = release(3, { api: { replicas: 9 } }, { status: 'rolled-back' })
  const last = release(4, { api: { replicas: 1 } })
  expect(releaseChanges(last, [release(1, { api: { replicas: 1 } }), cancelled, failed, last])).toEqual([])
})

test.each([
  [apply('processes/api', { path: 'content', to: '"ab"' }, { path: 'file api.js', to: 'ab' }), 'api.js'],
  [apply('processes/api', { path: 'config.toml', to: '0123456789ab' }), 'config.toml'],
  [apply('processes/api', { path: 'environment.WINDLASS_REVISION', to: '"token/TOKEN@12"' }), 'secret token'],
  [apply('processes/api', ...[...'abcde'].map((name) => ({ path: `file ${name}` }))), 'a, b, c and 2 more'],
  [apply('apps/v1/Deployment/web', { path: 'containers[web].image', from: '"a:1"', to: '"b:1"' }), 'image a:1 → b:1'],
  [apply('v1/ConfigMap/web', { path: 'data.greeting', to: '"hello"' }), 'ConfigMap web'],
])('what the stack file does not show comes from the plan, also in a pruned history: %#', (operation, text) => {
  const only = release(7, { api: {} }, { operations: [operation] })
  expect(releaseChanges(only, [only])).toEqual([`api: ${text}`])
})

test('the objects of a chart are known by their names, wherever they stand', () => {
  const object = (kind: string, spec = {}) => ({ kind, metadata: { name: 'web' }, spec })
  const first = release(1, { shop: { objects: [object('Service'), object('Deployment', { replicas: 1 })] } })
  const objects = [object('ConfigMap'), object('Service'), object('Deployment', { replicas: 2 })]
  const second = release(2, { shop: { objects } })
  expect(releaseChanges(second, [first, second])).toEqual(['shop: ConfigMap web, Deployment web'])
})
