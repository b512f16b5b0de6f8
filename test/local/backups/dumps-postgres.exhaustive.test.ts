import { execFile, execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, type TestContext, test } from 'vitest'
import {
  backupIn,
  listBackups,
  outputOf,
  requirePrograms,
  writeWatchedStack,
} from '../../support/harness/backed-up-place.ts'
import { Place } from '../../support/harness/place.ts'
import { pgbenchSums, postgresProgram } from '../../support/harness/postgres-program.ts'

async function startPostgres(context: TestContext, place: Place, backup: object = { preset: 'postgres' }) {
  requirePrograms(context, 'initdb', 'pgbench')
  const program = postgresProgram(place.directory, place.ports.api)
  const { env } = program
  const run = async (file: string, ...words: string[]) =>
    (await promisify(execFile)(file, words, { env })).stdout.trim()
  const untilAnswering = () => expect.poll(() => run('pg_isready')).toContain('accepting')
  const sql = async (text: string, database = 'postgres') => {
    await untilAnswering()
    return run('psql', '-Atc', text, database)
  }
  const describe = (settings: object, others = {}) =>
    writeWatchedStack(place, { db: { ...program, backup: backupIn(place, settings) }, ...others })
  describe(backup)
  await place.done(['up', '--detach'])
  await untilAnswering()
  await run('pgbench', '--initialize', '--partitions', '4')
  return { env, sql, describe }
}

/** Runs transactions and forces checkpoints, also after a restart of the server. */
function startTraffic(env: NodeJS.ProcessEnv): Disposable {
  const script =
    'while :; do pgbench -n -R 50 -T 600; sleep 0.2; done & while :; do psql -c checkpoint; sleep 0.2; done'
  const { pid = expect.fail() } = spawn('sh', ['-c', script], { env, detached: true, stdio: 'ignore' })
  return { [Symbol.dispose]: () => void process.kill(-pid, 'SIGKILL') }
}

const stagedIn = (place: Place) => readdirSync(join(place.home, 'data')).filter((name) => name.includes('-restored-'))
const countAccounts = 'select count(*) from pgbench_accounts'

test('20 backups under pgbench and forced checkpoints restore equal sums', { timeout: 1_800_000 }, async (context) => {
  await using place = await Place.make()
  const { env, sql } = await startPostgres(context, place)
  await sql('create table rounds (round int)')
  const transactions = async () => Number(await sql('select count(*) from pgbench_history'))
  using _ = startTraffic(env)
  for (let round = 1; round <= 20; round++) {
    const before = await transactions()
    await expect.poll(transactions).toBeGreaterThan(before)
    await sql(`insert into rounds values (${round})`)
    await place.done(['backup'])
    await sql('delete from rounds')
    await place.done(['restore', 'db', '--yes'])
    expect(await sql('select count(*) from rounds')).toBe(String(round))
    expect(await sql(pgbenchSums)).toMatch(/^(-?\d+)\|\1\|\1$/)
  }
})

test('the preset keeps databases, roles and settings through a drill, an undo, a rollback and a new server', async (context) => {
  await using place = await Place.make()
  const backup = { preset: 'postgres', check: ['psql', '-c', 'table orders', 'the shop'] }
  const { env, sql, describe } = await startPostgres(context, place, { stop: true })
  await sql("create role clerk login password 'secret'; alter database postgres set lock_timeout = '7s'")
  await sql('create database "the shop" owner clerk')
  await sql("alter system set work_mem = '9MB'")
  await sql("create table orders as select 'first' as item", 'the shop')
  const rules = `${place.read('home/data/db-0/cluster/pg_hba.conf')}host all clerk 192.0.2.0/24 reject\n`
  place.write('home/data/db-0/cluster/pg_hba.conf', rules)
  await place.done(['backup'])
  const orders = () => sql('table orders', 'the shop')
  const order = (item: string) => sql(`update orders set item = '${item}'`, 'the shop')
  const settings = () =>
    sql(`select current_setting('work_mem'), current_setting('lock_timeout'), rolpassword
      from pg_authid join pg_database on datdba = pg_authid.oid where datname = 'the shop'`)
  const [original, startedAt] = [await settings(), await sql('select pg_postmaster_start_time()')]
  expect(original).toMatch(/^9MB\|7s\|SCRAM/)

  describe(backup)
  const switched = await place.done(['deploy'], { environment: { WINDLASS_VERBOSE: '0' } })
  expect(switched.stdout + switched.stderr).not.toMatch(/db .*(down for|unavailable)/)
  await order('second')
  await place.done(['backup'])
  await sql('alter table orders rename to hidden', 'the shop')
  expect(await outputOf(place, ['drill'])).toContain('its check passes')
  await sql('alter table hidden rename to orders', 'the shop')
  expect(await sql('select pg_postmaster_start_time()')).toBe(startedAt)
  await order('third')
  await place.done(['restore', 'db', '--yes'])
  expect([await orders(), await settings()]).toEqual(['second', original])
  expect(place.read('home/data/db-0/cluster/pg_hba.conf')).toBe(rules)
  await place.done(['restore', 'db', '--undo'])
  expect(await orders()).toBe('third')

  const run = ['psql', '-c', 'delete from orders', 'the shop']
  describe(backup, { migrate: { kind: 'job', run, env, directory: 'bin', needs: ['db'] } })
  await place.done(['deploy'])
  expect(await orders()).toBe('')
  await place.done(['rollback', '--restore'])
  expect(await orders()).toBe('third')

  const { atMs } = (await listBackups(place)).find(({ isDump }) => !isDump) ?? expect.fail()
  await place.done(['restore', 'db', '--yes', '--at', new Date(atMs).toISOString()])
  expect(await orders()).toBe('first')

  describe(backup)
  await place.done(['down', '--yes', '--volumes'])
  await place.done(['restore'])
  await place.done(['up', '--detach'])
  expect([await orders(), await settings()]).toEqual(['third', original])
})

test('a dump that needs a search_path and the licence of TimescaleDB loads, and one with a failing statement is handed out', async (context) => {
  await using place = await Place.make()
  const { sql } = await startPostgres(context, place)
  await sql(`create function lowest() returns int language sql immutable as 'select 0';
    create function is_valid(int) returns bool language plpgsql immutable as 'begin return $1 > lowest(); end';
    create table amounts (amount int check (is_valid(amount))); insert into amounts values (5)`)
  place.write('home/data/db-0/cluster/postgresql.auto.conf', 'timescaledb.license = apache\n')
  // The server has not read this file, so the dump has the licence only there, as those of 0.3.0 do.
  await sql(`set timescaledb.license = apache;
    create table licences (name text check (name = current_setting('timescaledb.license'))); insert into licences values ('apache')`)
  await place.done(['backup'])
  await place.done(['drill'])

  await sql("create or replace function lowest() returns int language sql immutable as 'select 9'")
  await sql('select pg_reload_conf()')
  await place.done(['backup'])
  expect(await outputOf(place, ['restore', 'db', '--yes'], 1)).toMatch(
    /ERROR: .*check constraint.*--beside.*--dump-to/s,
  )
  expect(await outputOf(place, ['restore', 'db', '--beside'], 1)).toMatch(/COPY public.amounts.*check constraint/)
  expect(await outputOf(place, ['drill'], 1)).toContain('could not be restored')
  await place.done(['restore', 'db', '--dump-to', 'db.sql'])
  expect(await outputOf(place, ['restore', 'db', '--dump-to', 'db.sql'], 1)).toContain('already exists')
  expect(place.read('db.sql')).toContain('COPY public.amounts (amount) FROM stdin;\n5\n')
  expect(place.read('db.sql')).toContain("-- setting parameter timescaledb.license = 'apache'")
  expect(await sql('table amounts')).toBe('5')
})

test('a preset that cannot log in names the variables of its login', async (context) => {
  await using place = await Place.make()
  const { sql } = await startPostgres(context, place)
  place.write('home/data/db-0/cluster/pg_hba.conf', 'local template1 all scram-sha-256\nlocal all all trust\n')
  await sql('select pg_reload_conf()')
  expect(await outputOf(place, ['backup'], 1)).toMatch(/no password supplied.*PGUSER and PGPASSWORD/s)
})

test('a dump or a load that fails or is killed halfway changes nothing, and a load cannot reach the live server', async (context) => {
  await using place = await Place.make()
  // Each command passes half of the dump through, and then runs the script that the test has written.
  const halfway = '{ head -c 5000000; . ../halfway; cat; }'
  const { sql } = await startPostgres(context, place, {
    dump: ['bash', '-o', 'pipefail', '-c', `. ../first; pg_dump --clean --if-exists | ${halfway}`],
    load: [
      'bash',
      '-o',
      'pipefail',
      '-c',
      `. ../first; until pg_isready; do :; done; ${halfway} | psql -v ON_ERROR_STOP=1`,
    ],
  })
  const set = ({ first = '', halfway = '' }) => {
    place.write('first', first)
    place.write('halfway', halfway)
  }
  const killHalfway = async (words: readonly string[], wait: string) => {
    const reached = join(place.directory, 'reached')
    set({ halfway: `touch ../reached; ${wait}` })
    const command = place.start(words)
    await expect.poll(() => existsSync(reached)).toBe(true)
    process.kill(command.pid, 'SIGKILL')
    await command.ended
    rmSync(reached)
  }
  set({ first: '[ -z "$RESTIC_PASSWORD" ] || exit 1' })
  await place.done(['backup'])
  await sql('delete from pgbench_accounts where aid = 1')

  set({ halfway: 'kill -KILL $BASHPID' })
  expect(await outputOf(place, ['backup'], 1)).toContain('is no backup')
  expect(await outputOf(place, ['restore', 'db', '--yes'], 1)).toContain('could not be loaded')
  set({ first: 'exit 0' })
  expect(await outputOf(place, ['backup'], 1)).toContain('is no backup')
  expect(await outputOf(place, ['restore', 'db', '--yes'], 1)).toContain('before it had read the whole dump')
  expect(stagedIn(place)).toEqual([])
  await killHalfway(['backup'], 'while echo; do sleep 0.1; done; exit 1')
  await killHalfway(['restore', 'db', '--yes'], 'sleep 3600')
  expect(await listBackups(place)).toHaveLength(1)
  expect(await sql(countAccounts)).toBe('99999')

  set({})
  await place.done(['restore', 'db', '--yes'])
  expect(await sql(countAccounts)).toBe('100000')
  await place.done(['restore', 'db', '--undo'])
  expect(await sql(countAccounts)).toBe('99999')
})

test('a disk that fills during a dump or a load leaves the server running on its data', async (context) => {
  context.skip(process.getuid?.() !== 0, 'only root can mount small disks')
  await using place = await Place.make()
  await using mounted = new AsyncDisposableStack()
  const [copies, data] = [join(place.directory, 'copies'), join(place.home, 'data')]
  for (const directory of [copies, data]) {
    mkdirSync(directory, { recursive: true })
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1g', 'tmpfs', directory])
    mounted.defer(() => void execFileSync('umount', ['--lazy', directory]))
  }
  const leaveFree = (directory: string, freeMiB: number) => {
    const usedMiB = Number.parseInt(execFileSync('du', ['-sm', directory], { encoding: 'utf8' }), 10)
    execFileSync('mount', ['-o', `remount,size=${usedMiB + freeMiB}m`, directory])
  }
  const { sql } = await startPostgres(context, place)
  mounted.defer(async () => void (await place.done(['down', '--yes'])))
  await place.done(['backup'])
  await sql('create table noise as select md5(n::text) from generate_series(1, 300000) n')
  const state = () => sql('select pg_postmaster_start_time(), count(*) from noise')
  const before = await state()

  leaveFree(copies, 1)
  expect(await outputOf(place, ['backup'], 1)).toContain('no space left')
  expect(await listBackups(place)).toHaveLength(1)
  leaveFree(copies, 100)
  await place.done(['backup'])
  // This is room for the reserve and an empty cluster, but not for the rows.
  leaveFree(data, 180)
  expect(await outputOf(place, ['restore', 'db', '--yes'], 1)).toContain('MiB left')
  expect([await state(), stagedIn(place)]).toEqual([before, []])
})
