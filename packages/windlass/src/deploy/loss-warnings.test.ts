import { renderKubernetes } from '@windlass/render/kubernetes/render-kubernetes'
import { backupWarnings, endangeredBackups } from '@windlass/stack/loss-warnings'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import { ownsVolumes, replacedSecrets } from '@windlass/target/data-warnings'
import { expect, test } from 'vitest'
import { failoverWarnings } from '../commands/backups/failover.ts'
import { restoreWarnings } from '../commands/backups/restore.ts'
import { chartsWithSameValues } from './loss-warnings.ts'

const copies = { to: 's3:https://example.org/shop', password: { from: 'env', variable: 'PASSWORD' } }
const db = { kind: 'database', image: 'db:1', ports: { sql: 5432 }, backup: { method: 'copy', copies } }
const api = { kind: 'service', image: 'api:1' }

function stackOf(components: object, settings: object = {}): Stack {
  const target = { kubernetes: { context: 'main', namespace: 'shop' } }
  return stackSchema.parse({ name: 'shop', environment: 'production', target, preflight: {}, components, ...settings })
}

const chartOf = (...objects: object[]) => stackOf({ app: { kind: 'chart', chart: './app', objects } })
const resourcesOf = (stack: Stack) => renderKubernetes({ stack }).resources
const saying = (...parts: string[]) => parts.map((part) => expect.stringContaining(part))
const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login' } }

test('a failover warns of a second primary, and after a loss of what no guard keeps from returning', () => {
  const replicated = { orders: { addresses: ['10.20.0.0/16'], lag: ['true'] } }
  const stack = stackOf({ db, api, orders: db }, { cluster: 'us', failover: { active: 'us', replicated } })
  const warningsAfter = (lost: string[]) => failoverWarnings(stack, { from: 'eu', lost })
  expect(warningsAfter([])).toEqual(saying('orders stays a primary in eu'))
  expect(warningsAfter(['eu'])).toEqual(saying('orders stays', 'both clusters write', 'it runs api again'))
})

test('deleting all data warns of archives, and of copies whose password only Windlass may have', () => {
  const warningsOf = (backup: object) => endangeredBackups(stackOf({ api, db: { ...db, backup } }))
  const password = { from: 'existing', name: 'copies', key: 'password' }
  expect(warningsOf(db.backup)).toEqual(saying('the variable PASSWORD'))
  expect(warningsOf({ method: 'archive', image: 'dump:1', size: '1Gi' })).toEqual(saying('archives of db are deleted'))
  expect(warningsOf({ method: 'copy', copies: { ...copies, password } })).toEqual([])
  expect(warningsOf({ method: 'snapshot' })).toEqual([])
})

test('backups warn of a volume in use, and of data that they leave out', () => {
  expect(backupWarnings(stackOf({ db }))).toEqual(saying('while it writes them'))
  expect(backupWarnings(stackOf({ db: { ...db, backup: { ...db.backup, before: ['sync'] } } }))).toEqual([])
  const local = stackOf({ db, web: { kind: 'compose' } }, { target: 'local' })
  expect(backupWarnings(local)).toEqual(saying('compose project web'))
  const stopping = { ...db, backup: { ...db.backup, stop: true, before: ['sync'] } }
  expect(backupWarnings(stackOf({ stopping }, { target: 'local' }))).toEqual(saying('neither `before` nor `after`'))
})

test('a restore warns of signers that may run elsewhere, and of replicas that were scaled away', () => {
  const stack = stackOf({ db: { ...db, replicas: 2, signs: true } })
  const replicas = [{ ordinal: 0, name: 'shop-db-0', claim: 'data-shop-db-0' }]
  const chosen = [{ component: 'db', resource: 'apps/v1/StatefulSet/shop-db', places: [], replicas }]
  const earlier = [{ rendered: renderKubernetes({ stack }) }]
  expect(restoreWarnings({ stack, release: { isApplied: false } }, chosen, [])).toEqual(saying('sign in two places'))
  expect(restoreWarnings({ stack, release: { isApplied: true } }, chosen, earlier)).toEqual(saying('up to 2 replicas'))
})

test('a release warns before it overwrites the values of a Secret, but not of its other changes', () => {
  const running = resourcesOf(chartOf({ ...secret, data: { key: 'MQ==' } }))
  const warningsOf = (fields: object) => {
    const stack = chartOf({ ...secret, ...fields })
    return replacedSecrets(stack, resourcesOf(stack), running, chartsWithSameValues(stack, chartOf(secret)))
  }
  expect(warningsOf({ data: { key: 'MQ==' }, type: 'Opaque' })).toEqual([])
  expect(warningsOf({ data: { key: 'Mg==' } })).toEqual(saying('The values of Secret login change'))
  expect(warningsOf({ stringData: { key: '1' } })).toEqual(saying('set by hand'))
})

test('new values of a chart explain those of its Secret', () => {
  const rotated = (store: string) => ({ ...secret, metadata: { name: 'shop-windlass-set', annotations: { store } } })
  const [before, after] = [chartOf(rotated('1')), chartOf(rotated('2'))]
  expect(chartsWithSameValues(before, before)).toHaveLength(1)
  expect(chartsWithSameValues(after, before)).toEqual([])
  const changed = resourcesOf(chartOf({ ...secret, data: { key: 'Mg==' } }))
  expect(replacedSecrets(after, changed, resourcesOf(chartOf(secret)), [])).toEqual([])
})

test.each([
  ['postgresql.cnpg.io/v1/Cluster/pg', { storage: { size: '1Gi' } }, true],
  ['kafka.strimzi.io/v1/KafkaNodePool/pool', { storage: { deleteClaim: false } }, false],
  ['cert-manager.io/v1/Certificate/site', { secretName: 'site' }, false],
  ['apps/v1/StatefulSet/db', { volumeClaimTemplates: [] }, false],
])('the volumes of %s with %j end with it: %s', (id, spec, expected) => {
  expect(ownsVolumes({ id, body: { spec } })).toBe(expected)
})
