import type { Stack } from '@windlass/stack/stack'
import type { Rendered } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { podTemplateOf } from '../object/demand.ts'
import type { KubernetesObject } from '../object/object.ts'
import { renderKubernetes } from './render-kubernetes.ts'
import { stackOf } from './testing/stack-of.ts'

const copies = { to: 's3:https://example.org/shop', password: { from: 'env', variable: 'PASSWORD' } } as const

function render(cluster: string, form: 'ingress' | 'gateway' = 'ingress', guard = true): Rendered {
  const described = stackOf({
    node: { kind: 'chain', loadBalancers: { p2p: true } },
    db: { kind: 'database', image: 'db:1', ports: { sql: 5432 }, backup: { method: 'snapshot', copies } },
    api: { kind: 'service', image: 'api:1', ports: { http: 8080 }, needs: ['db', 'node'] },
    entry: { kind: 'ingress', form, host: 'shop.example.org', routes: [{ component: 'api', port: 'http' }] },
    watch: { kind: 'monitoring' },
  })
  const stack: Stack = { ...described, cluster, failover: { active: 'eu', everywhere: [], guard } }
  return renderKubernetes({ stack })
}

const bodyOf = ({ resources }: Rendered, kind: string, name = '') =>
  resources.find(({ id }) => id.includes(`/${kind}/${name}`))?.body as KubernetesObject | undefined

test('a standby runs the chain only, and has the secrets, the copies and the quota for the rest', () => {
  const [active, standby] = [render('eu'), render('us')]
  expect(standby.workloads.map(({ component }) => component)).toEqual(['node'])
  expect(bodyOf(standby, 'CronJob')).toBeUndefined()
  for (const kind of ['Secret', 'PodTemplate', 'ResourceQuota', 'StatefulSet']) {
    const name = kind === 'StatefulSet' ? 'shop-node' : ''
    expect(bodyOf(standby, kind, name), kind).toBeDefined()
    expect(bodyOf(standby, kind, name), kind).toEqual(bodyOf(active, kind, name))
  }
  const ids = new Set(standby.resources.map(({ id }) => id))
  expect(standby.resources.flatMap(({ needs }) => needs.filter((id) => !ids.has(id)))).toEqual([])
})

test('the nodes of other clusters reach a node that is not ready, since it may only lack peers', () => {
  expect(bodyOf(render('us'), 'Service', 'shop-node-p2p')).toMatchObject({ spec: { publishNotReadyAddresses: true } })
})

test('the alerts of a standby do not miss what runs only in the active cluster', () => {
  expect(JSON.stringify(bodyOf(render('eu'), 'PrometheusRule'))).toContain('shop-db-backup')
  expect(JSON.stringify(bodyOf(render('us'), 'PrometheusRule'))).not.toContain('shop-db-backup')
})

test.each([
  ['ingress', 'Ingress'],
  ['gateway', 'HTTPRoute'],
] as const)('only the active cluster asks external-dns for the host of an %s', (form, kind) => {
  expect(bodyOf(render('eu', form), kind)?.metadata.annotations).toMatchObject({
    'external-dns.alpha.kubernetes.io/hostname': 'shop.example.org',
    'external-dns.alpha.kubernetes.io/ttl': '60',
  })
  expect(bodyOf(render('us', form), kind)).toBeUndefined()
})

test('a guard comes before the replicas and the backups of data; only it gets the password of the copies', () => {
  const podOf = (rendered: Rendered, kind: string) =>
    podTemplateOf(bodyOf(rendered, kind, 'shop-db') as KubernetesObject)?.spec
  for (const kind of ['StatefulSet', 'CronJob']) {
    const pod = podOf(render('eu'), kind)
    expect(pod?.initContainers).toMatchObject([{ name: 'guard', args: ['guard', 'eu', 'shop'] }])
    expect(JSON.stringify(pod?.containers)).not.toContain('guard-')
    expect(podOf(render('eu', 'ingress', false), kind)?.initContainers).toBeUndefined()
  }
})

test('adopted nodes cannot move to a standby, but can run in every cluster', () => {
  const template = { spec: { containers: [{ name: 'main', image: 'node:1' }] } }
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'geth' },
    spec: { replicas: 3, template },
  }
  const stack = stackOf({
    nodes: { kind: 'manifests', objects: [set], chains: { geth: { facts: 'evm', port: 8545 } } },
  })
  const standby = (everywhere: string[]) =>
    renderKubernetes({ stack: { ...stack, cluster: 'us', failover: { active: 'eu', everywhere, guard: true } } })
  expect(() => standby([])).toThrow('a failover cannot move adopted nodes')
  expect(standby(['nodes']).workloads).toMatchObject([{ component: 'geth' }])
})
