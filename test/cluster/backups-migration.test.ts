import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { onceRecovered, postgres, resources } from './harness/stacks/postgres.ts'
import { unscheduled } from './harness/stacks/unscheduled.ts'

const db = { ...postgres, backup: { ...unscheduled, method: 'snapshot', image: 'backup-tools:1' } }

const migration = (statement: string) => ({
  ...{ kind: 'job', image: 'postgres:15', needs: ['db'], retries: 0, resources, env: { PGPASSWORD: 'for-tests' } },
  pod: { command: ['sh', '-c', `until pg_isready -h tested-db -U postgres; do sleep 1; done; ${statement}`] },
})
const run = (statement: string) => `psql -h tested-db -U postgres -c '${statement}'`

describe('a release with a migration', { tags: 'rare' }, () => {
  let place: CommandPlace

  const psql = ['psql', '-h', '/tmp', '-U', 'postgres', '-Atc', 'select count(*) from orders']
  const rows = async () =>
    Number(await kubectl(place.namespace, 'exec', 'tested-db-0', '--', ...onceRecovered, ...psql))

  beforeAll(async () => {
    const migrate = migration(run('create table if not exists orders as select generate_series(1, 1000) i'))
    place = await CommandPlace.make({ stack: { components: { db, migrate } } })
    await place.ends(0, 'deploy')
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  test('is rolled back before it runs if the database starts on other data', async () => {
    const env = { ...db.env, PGDATA: '/var/lib/postgresql/data/other' }
    place.write({ db: { ...db, env }, migrate: migration(run('create table later ()')) })
    expect((await place.ends(3, 'deploy', '--no-backup')).stdout).toContain('has started on another database')
    expect(await rows()).toBe(1000)
  })

  test('that fails is rolled back, and says how to return to the rows before it', async () => {
    place.write({ migrate: migration(`${run('delete from orders where i > 500')}; exit 1`) })
    expect((await place.ends(0, 'plan')).stdout).toContain('db is backed up first: migrate may migrate its data')
    expect((await place.ends(3, 'deploy')).stdout).toContain('windlass rollback 1 --restore --file')
    expect(await rows()).toBe(500)
    await place.ends(0, 'rollback', '1', '--restore')
    expect(await rows()).toBe(1000)
  })

  test('is rolled back with its data if that is wanted', async () => {
    place.write({ migrate: migration(run('delete from orders where i > 10')) })
    await place.ends(0, 'deploy')
    expect(await rows()).toBe(10)
    expect((await place.ends(0, 'rollback', '--dry-run')).stdout).toMatch(
      /db is not rolled back\..* --restore returns to that backup/,
    )
    await place.ends(0, 'rollback', '--restore')
    expect(await rows()).toBe(1000)
  })

  test('does not start if its backup fails, except with --no-backup', async () => {
    await kubectl(place.namespace, 'delete', 'rolebinding', 'tested-db-backup')
    place.write({ migrate: migration(run('delete from orders where i > 20')) })
    expect((await place.ends(1, 'deploy')).stderr).toContain('Nothing was changed: db could not be backed up')
    expect(await rows()).toBe(1000)
    await place.ends(0, 'deploy', '--no-backup')
    expect(await rows()).toBe(20)
  })
})
