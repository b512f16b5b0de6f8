import { withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { extendTarget } from '../../../testing/extend-target.ts'
import { simulate } from '../../../testing/simulation.ts'
import { askServices } from './service-findings.ts'

const { signal } = new AbortController()
const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
const pod = { ordinal: 0, name: 'api-x', digest: 'a', readiness, restarts: 0, addresses: {} }

test.each([
  ['a wrong value in its selector', { app: 'apii' }, [pod], ['degraded']],
  ['a wrong key in its selector', { ap: 'api' }, [pod], ['degraded']],
  ['a wrong port', { app: 'api' }, [pod], ['degraded']],
  ['a role that no pod has now', { app: 'api', role: 'standby' }, [pod], ['healthy']],
  ['a workload that is scaled to zero', { app: 'api' }, [], []],
])('judges a Service that reaches no pod and has %s', async (_, selector, replicas, states) => {
  const { target, clock } = simulate()
  extendTarget(target, {
    services: { probeService: async () => ({ state: 'fail', detail: 'port 80 leads to no ready pod' }) },
  })
  const shared = { component: 'tree', digest: 'a', phase: 'application', needs: [], readiness } as const
  const template = { metadata: { labels: { app: 'api' } } }
  const resources = [
    { ...shared, id: 'v1/Service/api', body: { apiVersion: 'v1', kind: 'Service', spec: { selector } }, replicas: [] },
    { ...shared, id: 'apps/v1/Deployment/api', body: { spec: { template } }, replicas },
  ]
  const release = { rendered: { resources, workloads: [] }, observation: { atMs: 0, warnings: [], resources } }
  const findings = await askServices({ ...release, target, clock, signal, callMs: 4_000 })
  expect(findings.map(({ state }) => state)).toEqual(states)
})
