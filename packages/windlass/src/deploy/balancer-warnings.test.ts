import type { CheckedWorkload } from '@windlass/stack/resolved-checks'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { droppedBalancerPorts, uncheckedBalancers } from './loss-warnings.ts'

const deployment = 'apps/v1/Deployment/api'

function chart(type: string, ...ports: number[]): Resource[] {
  const labels = { app: 'api' }
  const common = { component: 'shop', phase: 'application', needs: [], digest: '' } as const
  const spec = { type, selector: labels, ports: ports.map((port) => ({ port })) }
  return [
    { ...common, id: 'v1/Service/api', body: { apiVersion: 'v1', kind: 'Service', spec } },
    { ...common, id: deployment, body: { spec: { template: { metadata: { labels } } } } },
  ]
}

test('a load balancer that loses a port gets a warning, and one that gains a port none', () => {
  const running = { resources: chart('LoadBalancer', 80), workloads: [] }
  for (const wanted of [chart('LoadBalancer', 8080), chart('ClusterIP', 80), []])
    expect(droppedBalancerPorts(running, wanted)).toEqual([expect.stringContaining('stops serving port 80,')])
  expect(droppedBalancerPorts(running, chart('LoadBalancer', 80, 443))).toEqual([])
})

test.each([
  ['without a check', 'LoadBalancer', [deployment], {}, 1],
  ['with a check', 'LoadBalancer', [deployment], { checks: [{ services: [{ name: 'api' }] }] }, 0],
  ['with checks switched off', 'LoadBalancer', [deployment], { uncheckedServices: ['api'] }, 0],
  ['whose pods stay', 'LoadBalancer', [], {}, 0],
  ['that is internal', 'ClusterIP', [deployment], {}, 0],
])('the warnings for a Service %s', (_, type, restarted, settings, count) => {
  const checked = [{ name: 'shop', ...settings } as CheckedWorkload]
  expect(uncheckedBalancers({ resources: chart(type, 80), workloads: [] }, restarted, checked)).toHaveLength(count)
})
