import { expect, test } from 'vitest'
import { clusterNeeds } from './cluster-needs.ts'
import { stackOf } from './testing/stack-of.ts'

const needsOf = (...stack: Parameters<typeof stackOf>) =>
  clusterNeeds(stackOf(...stack))
    .filter(({ what }) => !what.includes('network policies'))
    .map(({ what, components }) => `${what}: ${components.join(', ')}`)

const api = { kind: 'service', image: 'api:1', ports: { http: 8080 } } as const

test('a plain service needs only that network policies are enforced', () => {
  expect(clusterNeeds(stackOf({ api }))).toEqual([
    { what: expect.stringContaining('network policies'), components: [] },
  ])
})

test('each need is named once, with the components that have it', () => {
  const storage = { size: '1Gi' }
  const secrets = { key: { from: 'external', store: 'vault', key: 'shop/api' } } as const
  const autoscaling = { maxReplicas: 3, cpuPercent: 70 }
  expect(
    needsOf(
      {
        api: { ...api, secrets, autoscaling },
        one: { ...api, storage, backup: { method: 'snapshot' } },
        two: { ...api, storage },
        fast: { ...api, storage: { ...storage, class: 'ssd' } },
      },
      'linkerd',
    ).toSorted(),
  ).toEqual([
    'a default storage class: one, two',
    'in vault: the entry shop/api: api',
    'metrics-server: api',
    'the CSI snapshot controller: one',
    'the ClusterSecretStore vault: api',
    'the External Secrets Operator: api',
    'the service mesh linkerd: ',
    'the storage class ssd: fast',
  ])
})

test('what the stack installs itself is not needed', () => {
  const objects = [
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'ssd' },
      provisioner: 'disks.example.com',
    },
  ]
  expect(
    needsOf({ classes: { kind: 'manifests', objects }, api: { ...api, storage: { size: '1Gi', class: 'ssd' } } }),
  ).toEqual(['the storage driver disks.example.com: classes'])
})

test('Secrets that must exist are needed, also those for pulling images', () => {
  const secrets = { key: { from: 'existing', name: 'prices', key: 'api-key' } } as const
  expect(needsOf({ api: { ...api, secrets, pod: { pullSecrets: ['login'] } } })).toEqual([
    'the Secret prices: api',
    'in the Secret prices: the key api-key: api',
    'the Secret login: api',
  ])
})

test('receivers and external brokers say what they need', () => {
  const needs = needsOf({
    kafka: { kind: 'broker', form: 'external', bootstrap: ['kafka.example.com:9092'] },
    detector: { kind: 'detector', sources: [{ kind: 'kafka', component: 'kafka', topic: 'txs', groupId: 'rules' }] },
    monitoring: { kind: 'monitoring', alerts: { pagerduty: { secret: { name: 'alerting', key: 'pager' } } } },
  })
  expect(needs).toContain('in the Secret alerting: the key pager: monitoring')
  expect(needs).toContain('at kafka: the group rules (Read): detector')
  expect(needs).toContain('at kafka: the groups with the prefix txs-models- (Read): detector')
  expect(needs.join()).not.toContain('rules-scoring')
})
