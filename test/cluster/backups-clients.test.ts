import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { onceRecovered, postgres, psql, resources } from './harness/postgres.ts'

const db = { ...postgres, backup: { method: 'snapshot', image: 'backup-tools:1' } }
const env = { PGHOST: 'tested-db', PGUSER: 'postgres', PGPASSWORD: 'for-tests', PGCONNECT_TIMEOUT: '5' }
const client = { image: 'postgres:15', needs: ['db'], resources, env }

/** It reads its cursor once, and keeps it in memory. */
const indexing = `trap exit TERM
until psql -qAt -c 'create table if not exists blocks (height int)' -c 'select coalesce(max(height), 0) from blocks' >/tmp/height; do sleep 1; done
read height </tmp/height
while sleep 2; do psql -qc "insert into blocks values ($height + 1)" && height=\`expr $height + 1\`; done`

test('a restore and its undo restart the clients, and leave no gap in an index', { tags: 'rare' }, async () => {
  const indexer = { ...client, kind: 'service', replicas: 1, pod: { command: ['sh', '-c', indexing] } }
  const report = { ...client, kind: 'job', schedule: '0 0 1 1 *', pod: { command: ['true'] } }
  await using place = await CommandPlace.make({ stack: { components: { db, indexer, report } } })
  const query = async (sql: string) =>
    Number(await kubectl(place.namespace, 'exec', 'tested-db-0', '--', ...onceRecovered, ...psql, sql))
  const count = () => query('select count(*) from blocks')
  const untilNextBlock = async () => {
    const before = await count()
    await expect.poll(count).toBeGreaterThan(before)
  }
  await place.ends(0, 'deploy')
  await expect.poll(count).toBeGreaterThan(0)
  await place.ends(0, 'backup')
  await untilNextBlock()

  for (const flag of ['--yes', '--undo']) {
    expect((await place.ends(0, 'restore', 'db', flag)).stdout).toMatch(
      /restarted with this data: (?=.*indexer).*report/,
    )
    await untilNextBlock()
    expect(await query('select max(height) - count(*) from blocks')).toBe(0)
  }
  expect(await kubectl(place.namespace, 'get', 'cronjobs', '-o', 'jsonpath={..suspend}')).not.toContain('true')
  const { breaks } = await place.json<{ breaks: readonly object[] }>('backup', 'list')
  expect(breaks).toMatchObject([{ kind: 'restore' }, { kind: 'undo' }])
})
