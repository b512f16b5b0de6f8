import { expect, test } from 'vitest'
import { manifestsSchema } from '../components/manifests.ts'
import { whyUncheckable } from './checked-services.ts'
import { checkedWorkloads } from './checked-workloads.ts'

const ports = [
  { name: 'http', port: 80 },
  { name: 'admin', port: 81 },
]
const service = (name: string, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: 'api' }, ports, ...spec },
})
const workload = (name: string) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: { template: { metadata: { labels: { app: name } } } },
})
const objects = [service('peers', { clusterIP: 'None' }), service('public'), workload('api'), workload('worker')]
const withChecks = (checks: object) => manifestsSchema.parse({ kind: 'manifests', objects, checks })

test.each([
  ['public', undefined, [{ name: 'public', ports }]],
  ['public', 81, [{ name: 'public', ports: [ports[1]] }]],
  ['api', 'http', ['public', 'peers'].map((name) => ({ name, ports: [ports[0]] }))],
])('a check of %s with the port %s finds its Services', (key, port, services) => {
  const shop = withChecks({ [key]: [{ get: '/', port }] })
  expect(whyUncheckable(shop)).toBeUndefined()
  expect(checkedWorkloads({ shop })).toMatchObject([{ name: 'shop', checks: [{ services }] }])
})

test.each([
  [{ publik: [{ get: '/' }] }, 'its Services are: peers, public'],
  [{ worker: [{ get: '/' }] }, 'neither a Service nor a workload behind one'],
  [{ public: [{ get: '/', port: 8080 }] }, 'names the port 8080, but its Service has http (80), admin (81)'],
])('the checks %j are refused', (checks, reason) => {
  expect(whyUncheckable(withChecks(checks))).toContain(reason)
})
