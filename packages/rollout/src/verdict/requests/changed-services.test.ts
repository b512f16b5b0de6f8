import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { stackOf } from '../../../testing/simulated-release.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { untestedServices } from './changed-services.ts'

function object(apiVersion: string, kind: string, name: string, spec: object): Resource {
  const body = { apiVersion, kind, metadata: { name }, spec }
  return { id: `${apiVersion}/${kind}/${name}`, component: 'shop', phase: 'application', needs: [], digest: '1', body }
}

const deployment = (name: string, image = 'shop') =>
  object('apps/v1', 'Deployment', name, {
    template: { metadata: { labels: { name } }, spec: { containers: [{ image }] } },
  })

test('of a chart, the changed workloads are named whose Service has passed no request, except for databases', () => {
  const changed = [deployment('api'), deployment('web'), deployment('indexer'), deployment('db', 'postgres:17')]
  const services = ['api', 'web'].map((name) => object('v1', 'Service', `${name}-http`, { selector: { name } }))
  const operations = changed.map(({ id }) => ({ kind: 'apply', resource: id, component: 'shop' }) as AnyOperation)
  const rendered = { resources: [...changed, deployment('unchanged'), ...services], workloads: [] }
  const run = {
    plan: { rendered, operations, warnings: [] },
    release: undefined,
    description: stackOf({ shop: { kind: 'chart', chart: './shop' } }),
  }
  const passed = { state: 'passed', proves: [{ component: 'shop', service: 'web-http' }] } as const
  expect(untestedServices(run, [passed])).toEqual(['api', 'indexer'])
})
