import { execFileSync } from 'node:child_process'
import { existsSync, globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { backupIn, requirePrograms, writeWatchedStack } from '../../support/harness/backed-up-place.ts'
import { Place } from '../../support/harness/place.ts'
import { postgresProgram } from '../../support/harness/postgres-program.ts'

test('a database that starts on other data is rolled back before its migration, unless that is accepted', async (context) => {
  requirePrograms(context, 'initdb', 'psql')
  await using place = await Place.make()
  const program = postgresProgram(place.directory, place.ports.api)
  const sql = (text: string) =>
    execFileSync('psql', ['-Atc', text], { env: program.env, encoding: 'utf8', stdio: 'pipe' }).trim()
  const tables = () => sql("select count(*) from pg_tables where tablename = 'orders'")
  const migrated = join(place.directory, 'migrated')
  const describe = (env: object, others = {}) =>
    writeWatchedStack(place, {
      db: { ...program, env: { ...program.env, ...env }, backup: backupIn(place, { preset: 'postgres' }) },
      ...others,
    })
  describe({})
  await place.done(['up', '--detach'])
  await expect.poll(tables).toBe('0')
  sql('create table orders ()')
  describe({ TZ: 'UTC' })
  await place.done(['deploy', '--strict'])

  const moved = { PGDATA: '$(WINDLASS_DATA_DIR)/pgdata' }
  describe(moved, { migrate: { kind: 'job', run: ['touch', migrated], needs: ['db'] } })
  const failure = {
    exitCode: 3,
    stdout: expect.stringMatching(/another database.*may have written.*--accept-new-data/s),
  }
  const rolledBack = await place.run(['deploy'])
  expect(rolledBack).toMatchObject(failure)
  expect(rolledBack.stdout).not.toContain('--restore')
  await expect.poll(tables).toBe('1')
  expect([existsSync(migrated), existsSync(join(place.home, 'data/db-0/pgdata'))]).toEqual([false, true])

  describe({ TZ: 'UTC' }, { broken: { kind: 'job', run: ['false'] } })
  expect(await place.run(['deploy'])).toMatchObject({ exitCode: 3, stdout: expect.not.stringContaining('--restore') })

  describe(moved)
  await place.done(['deploy', '--wait=false'])
  expect(await place.run(['verify'])).toMatchObject({ stdout: failure.stdout })
  await place.done(['deploy', '--accept-new-data'])
  await expect.poll(tables).toBe('0')
  await place.done(['backup'])
  expect((await place.done(['backup', 'list'])).stdout).toContain('empty data')
})

test.for([
  { stop: ['stop', 'db'], start: ['start', 'db'] },
  { stop: ['down', '--yes'], start: ['deploy'] },
])('other data is noticed after $stop.0, and the way back needs no consent', async ({ stop, start }, context) => {
  requirePrograms(context, 'initdb', 'psql')
  await using place = await Place.make()
  const program = postgresProgram(place.directory, place.ports.api)
  const describe = (env: object) => {
    const db = { ...program, env: { ...program.env, ...env } }
    place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { db } }))
  }
  describe({})
  await place.done(['deploy'])
  await place.done(stop)
  await place.done(start)

  await place.done(stop)
  describe({ PGDATA: '$(WINDLASS_DATA_DIR)/pgdata' })
  if (start[0] === 'start') await place.done(['deploy'])
  const { exitCode, stdout, stderr } = await place.run(start)
  expect(stdout + stderr).toContain('another database')
  expect(exitCode).not.toBe(0)
  describe({})
  await place.done(['deploy'])

  await place.done(stop)
  for (const path of globSync(`${place.home}/data/db-0/*`)) rmSync(path, { recursive: true })
  place.write('home/data/db-0/note', 'A directory that is not empty does not count as lost.')
  expect((await place.done(start)).stdout).toContain('another database than when it was stopped')
})

test.for([
  { steps: ['start db', 'restore db --yes', 'restore db --yes', 'restore db --undo'] },
  { steps: ['restore db --yes', 'start db'] },
])('$steps.0 and $steps.1 leave no warning about an emptied database', async ({ steps }, context) => {
  requirePrograms(context, 'initdb', 'psql')
  await using place = await Place.make()
  const program = postgresProgram(place.directory, place.ports.api)
  const run = ['sh', '-c', 'until pg_isready; do sleep 0.2; done; psql -c "create table orders ()"']
  writeWatchedStack(place, {
    db: { ...program, backup: backupIn(place, { preset: 'postgres' }) },
    migrate: { kind: 'job', run, env: program.env, needs: ['db'] },
  })
  await place.done(['deploy'])
  await place.done(['backup'])
  await place.done(['stop', 'db'])
  for (const path of globSync(`${place.home}/data/db-0/*`)) rmSync(path, { recursive: true })
  const warning = /lost its data|another database/
  for (const step of steps) {
    await place.done(step.split(' '))
    const isEmpty = steps.indexOf(step) === 0 && step === 'start db'
    const { stdout } = await place.done(['status'])
    expect(warning.test(stdout), stdout).toBe(isEmpty)
  }
  await place.done(['verify', '--strict'])
})
