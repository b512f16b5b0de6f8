import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { onceRecovered, psql, resources } from './harness/stacks/postgres.ts'
import { unscheduled } from './harness/stacks/unscheduled.ts'

const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
const labels = { app: 'orders' }
const container = {
  name: 'postgres',
  image: 'postgres:15',
  envFrom: [{ configMapRef: { name: 'settings' } }],
  volumeMounts: [{ name: 'pg', mountPath: '/var/lib/postgresql/data' }],
  readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 1 },
  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  resources,
}
const securityContext = {
  runAsUser: 999,
  runAsNonRoot: true,
  fsGroup: 999,
  fsGroupChangePolicy: 'OnRootMismatch',
  seccompProfile: { type: 'RuntimeDefault' },
}
const objects = [
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { POSTGRES_PASSWORD: 'for-tests' } },
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'orders' },
    spec: {
      serviceName: 'orders',
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { securityContext, containers: [container] } },
      volumeClaimTemplates: [{ metadata: { name: 'pg' }, spec: claim }],
    },
  },
  { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'vault' }, spec: claim },
]

test('an adopted database gets backups without a restart, and is drilled and restored', { tags: 'rare' }, async () => {
  await using place = await CommandPlace.make({
    stack: { components: { files: { kind: 'manifests', objects, chains: {} } } },
  })
  const sql = async (text: string) =>
    (await kubectl(place.namespace, 'exec', 'orders-0', '--', ...onceRecovered, ...psql, text)).trim()
  const podId = () => kubectl(place.namespace, 'get', 'pod', 'orders-0', '-o', 'jsonpath={.metadata.uid}')
  await place.ends(0, 'deploy')
  await sql('create table orders as select generate_series(1, 100) i')
  const before = await podId()

  const image = 'backup-tools:1'
  const copies = { to: 'claim:vault/copies', image, password: { from: 'literal', value: 'for-tests', test: true } }
  const orders = {
    ...unscheduled,
    method: 'snapshot',
    image,
    copies,
    before: [...psql, 'checkpoint'],
    check: [...psql, 'table orders'],
  }
  place.write({ files: { backups: { orders } } })
  await place.ends(0, 'deploy')
  await place.ends(0, 'backup')
  expect(await podId()).toBe(before)

  await sql('delete from orders where i > 10')
  expect((await place.ends(0, 'drill', 'orders')).stdout).toContain('table orders` succeeded')
  await place.ends(0, 'restore', 'orders', '--yes')
  expect(await sql('select count(*) from orders')).toBe('100')
})
