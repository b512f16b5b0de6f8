import { expect, test } from 'vitest'
import { type KubernetesObject, resourceId } from '../object/object.ts'
import { hookOrder } from './hook-order.ts'

const object = (kind: string, name: string, events?: string, spec?: object) =>
  ({
    apiVersion: 'v1',
    kind,
    metadata: { name, annotations: events && { 'helm.sh/hook': events } },
    spec,
  }) as KubernetesObject
const pods = { template: { spec: { containers: [{ name: 'main', envFrom: [{ secretRef: { name: 'database' } }] }] } } }

const migrate = object('Job', 'migrate', 'pre-upgrade', pods)
const check = object('Job', 'check', 'post-upgrade', pods)
const api = object('Deployment', 'api', undefined, pods)
const waiting = [object('Ingress', 'api'), object('Service', 'database'), object('ConfigMap', 'settings')]
const first = [
  object('Secret', 'database'),
  object('ConfigMap', 'scripts', 'pre-upgrade'),
  object('ServiceAccount', 'api'),
]
const withHooks = hookOrder([migrate, check, api, ...waiting, ...first])

test.each(waiting)('$kind $metadata.name stays as it is until the hook before an upgrade has succeeded', (one) => {
  expect(withHooks(one, [])).toEqual([resourceId(migrate)])
  expect(withHooks(migrate, [resourceId(one)])).toEqual([])
})

test.each(first)('$kind $metadata.name comes before that hook, which may need it', (one) => {
  expect(withHooks(one, [])).toEqual([])
  expect(withHooks(migrate, [resourceId(one)])).toEqual([resourceId(one)])
})

test('programs run between the hooks, and keep all that they need', () => {
  const needs = waiting.map(resourceId)
  expect(withHooks(api, needs)).toEqual([...needs, resourceId(migrate)])
  expect(withHooks(check, needs)).toEqual([...needs, resourceId(migrate), resourceId(api)])
})

test('nothing waits for a hook after the upgrade', () => {
  expect(waiting.flatMap((one) => hookOrder([check, api, ...waiting])(one, []))).toEqual([])
})
