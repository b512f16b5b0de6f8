import type { Plan } from '@windlass/rollout/plan'
import { stackSchema } from '@windlass/stack/stack'
import type { RecordStore } from '@windlass/target/target'
import { expect, test } from 'vitest'
import { changedData } from './changed-data.ts'
import { backupsFor, retryWarnings } from './release-backups.ts'

const job = { kind: 'job', image: 'shop:1', needs: ['db', 'node'] }
const stack = stackSchema.parse({
  name: 'shop',
  environment: 'test',
  target: { kubernetes: { context: 'test', namespace: 'shop' } },
  preflight: {},
  components: {
    db: { kind: 'database', image: 'postgres:15', ports: { sql: 5432 } },
    api: { kind: 'service', image: 'shop:1', ports: { http: 8080 } },
    node: { kind: 'chain' },
    geth: { kind: 'chain', client: 'geth', network: 'hoodi', beacon: { client: 'lodestar' } },
    migrate: { ...job, before: ['api'] },
    nightly: { ...job, schedule: '0 0 * * *' },
    smoke: { ...job, after: ['api'] },
  },
})

function changedBy(component: string, kind: string, safety = 'reversible') {
  const operations = [{ kind: 'apply', component, resource: `${kind}/shop-${component}`, safety }]
  return [...changedData(stack, { operations } as unknown as Plan).keys()]
}

test('a migration may change the databases that it uses; a smoke test and a job that does not run again do not', () => {
  expect(changedBy('migrate', 'batch/v1/Job')).toEqual(['db'])
  expect(changedBy('migrate', 'v1/ServiceAccount')).toEqual([])
  expect(changedBy('smoke', 'batch/v1/Job')).toEqual([])
})

test('on one machine a migration counts too, and a job with a schedule does not', () => {
  const operations = ['migrate', 'nightly'].map((component) => ({
    kind: 'apply',
    component,
    resource: `processes/${component}`,
  }))
  expect([...changedData(stack, { operations } as unknown as Plan)]).toEqual([['db', 'migrate may migrate its data']])
})

test('only another image of an Ethereum client may convert a chain', () => {
  expect(changedBy('geth', 'apps/v1/StatefulSet', 'needs-snapshot')).toEqual(['geth'])
  expect(changedBy('geth', 'apps/v1/StatefulSet')).toEqual([])
  expect(changedBy('node', 'apps/v1/StatefulSet', 'needs-snapshot')).toEqual([])
})

test('a rollback gets the last backup before the first migration after its release', async () => {
  // The first deploy after release 3 failed, and was repeated later.
  const taken = [
    [1, 10],
    [3, 30],
    [3, 35],
    [5, 50],
  ]
  const backups = taken.map(([release, atMs]) => ({ component: 'db', release, sinceMs: atMs, atMs }))
  const records = { read: async () => ({ version: 1, backups }) } as unknown as RecordStore
  const timesFor = async (release: number) =>
    (await backupsFor(release, records, new AbortController().signal)).map(({ atMs }) => atMs)
  expect(await Promise.all([1, 2, 3, 5, 6].map(timesFor))).toEqual([[10], [35], [35], [50], []])
  const warningsFor = async (release: number) =>
    retryWarnings(await backupsFor(release, records, new AbortController().signal))
  expect(await Promise.all([1, 3].map(warningsFor))).toEqual([
    [],
    [expect.stringContaining('--at 1970-01-01T00:00:00.030Z')],
  ])
})
