import { expect, test } from 'vitest'
import { chartPodLabels } from '../../object/context.ts'
import { podTemplateOf } from '../../object/demand.ts'
import { renderObjects } from '../render-kubernetes.ts'
import { stackOf } from '../testing/stack-of.ts'

test.each(['Deployment', 'StatefulSet', 'DaemonSet', 'Job', 'CronJob'])(
  'network policies select the pods of a chart, also those of a %s',
  (kind) => {
    const template = { metadata: { labels: { app: 'agent' } }, spec: { containers: [{ name: 'main', image: 'a:1' }] } }
    const spec = kind === 'CronJob' ? { jobTemplate: { spec: { template } } } : { template }
    const object = {
      apiVersion: kind.endsWith('Job') ? 'batch/v1' : 'apps/v1',
      kind,
      metadata: { name: 'agent' },
      spec,
    }
    const stack = stackOf({ agent: { kind: 'chart', chart: './agent', objects: [object] } })
    const found = renderObjects({ stack }).find(({ object: { metadata } }) => metadata.name === 'agent')?.object
    expect(found && podTemplateOf(found)?.metadata?.labels).toEqual({ app: 'agent', ...chartPodLabels(stack, 'agent') })
  },
)

test('an object of a chart keeps its own labels, by which a monitor may select it', () => {
  const labels = { 'app.kubernetes.io/name': 'agent-server' }
  const object = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'agent', labels } }
  const stack = stackOf({ agent: { kind: 'chart', chart: './agent', objects: [object] } })
  const found = renderObjects({ stack }).find(({ object: { kind } }) => kind === 'Service')?.object
  expect(found?.metadata.labels).toMatchObject({ ...labels, 'app.kubernetes.io/managed-by': 'windlass' })
})

test('an object that was copied from a cluster loses what only its API server may set', () => {
  const copied = {
    creationTimestamp: '2026-01-02T03:04:05Z',
    generation: 3,
    managedFields: [{ manager: 'kubectl' }],
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'gone', uid: '1' }],
    resourceVersion: '81234',
    uid: '0b5f0d0e',
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}', team: 'chain' },
  }
  const service = { kind: 'Service', spec: { clusterIP: '10.0.0.7', clusterIPs: ['10.0.0.7'], ports: [{ port: 80 }] } }
  const headless = { kind: 'Service', spec: { clusterIP: 'None' } }
  const jobLabels = { 'batch.kubernetes.io/controller-uid': '1', 'controller-uid': '1', app: 'once' }
  const selector = { matchLabels: { 'batch.kubernetes.io/controller-uid': '1' } }
  const job = { kind: 'Job', spec: { selector, template: { metadata: { labels: jobLabels } } } }
  const objects = [service, headless, job].map((object, index) => ({
    ...{ apiVersion: 'v1', ...object, status: { ready: true } },
    metadata: { name: `copy-${index}`, ...copied },
  }))
  const rendered = renderObjects({ stack: stackOf({ old: { kind: 'manifests', objects } }) }).flatMap(({ object }) =>
    object.metadata.name.startsWith('copy') ? [object] : [],
  )
  for (const object of rendered) {
    expect(Object.keys(object).toSorted()).toEqual(['apiVersion', 'kind', 'metadata', 'spec'])
    expect(Object.keys(object.metadata).toSorted()).toEqual(['annotations', 'labels', 'name', 'namespace'])
    expect(object.metadata.annotations).toEqual({ team: 'chain' })
  }
  expect(rendered).toMatchObject([
    { spec: { ports: [{ port: 80 }] } },
    { spec: { clusterIP: 'None' } },
    { spec: { template: { metadata: { labels: { app: 'once' } } } } },
  ])
  expect(JSON.stringify(rendered)).not.toMatch(/10\.0\.0\.7|controller-uid/)
})
