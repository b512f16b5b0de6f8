import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'

const server = `require('node:net').createServer().listen(process.env.WINDLASS_SQL_PORT, '127.0.0.1')\n`
const rows = 'home/data/db-0/rows'

/** Starts a database whose rows are backed up. The job `migrate` appends to them. */
async function startDatabase(place: Place, { startsWithBackup = true } = {}) {
  const describe = ({ name = 'db', isMigrated = false, env = {}, others = {}, hasBackup = true }) => {
    const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
    const database = {
      kind: 'database',
      formerName: name === 'db' ? undefined : 'db',
      directory: 'db',
      run: [process.execPath, 'db.cjs'],
      ports: { sql: place.ports.rpc },
      backup: hasBackup ? { method: 'copy', stop: true, copies } : undefined,
    }
    const script = `fs.appendFileSync(${JSON.stringify(join(place.directory, rows))}, ' migrated')`
    const migrate = isMigrated ? { kind: 'job', run: [process.execPath, '-e', script], env, needs: [name] } : undefined
    const watcher = { kind: 'watcher', ports: { api: place.ports.api } }
    place.write(
      'windlass.yaml',
      JSON.stringify({ name: 'shop', components: { [name]: database, migrate, watcher, ...others } }),
    )
  }
  place.write('password', 'for-tests')
  mkdirSync(join(place.directory, 'db'))
  place.write('db/db.cjs', server)
  describe({ hasBackup: startsWithBackup })
  await place.done(['up', '--detach'])
  place.write(rows, 'rows')
  return describe
}

test.for([
  { name: 'db', commands: ['rollback'] },
  { name: 'db', commands: ['rollback', 'restore db --yes'] },
  { name: 'db', commands: ['restore db --yes', 'rollback'] },
  { name: 'db', commands: ['rollback --restore', 'deploy', 'rollback'] },
  { name: 'db', commands: ['restore db --yes', 'restart migrate', 'rollback 2'] },
  { name: 'store', commands: ['rollback --restore'] },
])('after $commands, the next deploy leaves $name migrated once', async ({ name, commands }) => {
  await using place = await Place.make()
  const describe = await startDatabase(place)
  describe({ name })
  await place.done(['deploy'])
  describe({ name, isMigrated: true })
  await place.done(['deploy'])
  for (const command of commands) await place.done(command.split(' '))
  await place.done(['deploy'])
  expect(place.read(rows)).toBe('rows migrated')
})

test('a job returns to data that was restored before its component was renamed', async () => {
  await using place = await Place.make()
  const describe = await startDatabase(place)
  describe({ isMigrated: true })
  await place.done(['deploy'])
  await place.done(['rollback', '--restore'])
  for (const isMigrated of [false, true]) {
    describe({ name: 'store', isMigrated })
    await place.done(['deploy'])
  }
  expect(place.read(rows)).toBe('rows migrated')
})

test('a restore names the job that its data has missed, and the command that it names runs the job', async () => {
  await using place = await Place.make()
  const describe = await startDatabase(place)
  describe({ isMigrated: true })
  await place.done(['deploy'])
  expect((await place.done(['backup', 'list'])).stdout).toMatch(/RELEASE +MACHINE +CONTENT\ndb-0 .* 1 +\S+ +files\n/)
  const { stderr } = await place.done(['restore', 'db', '--yes'])
  expect(stderr).toMatch(/may lack what migrate wrote in release 2.*`windlass restart migrate`/)
  expect(place.read(rows)).toBe('rows')
  place.write(rows, 'newer rows')
  await place.done(['restart', 'migrate'])
  expect(place.read(rows)).toBe('newer rows migrated')
  // The migration may have been the reason for the restore, so the restart has backed up what was written since.
  await place.done(['restore', 'db', '--yes'])
  expect(place.read(rows)).toBe('newer rows')
})

test('only the first restart of a migration on restored data takes a backup, also after an unrelated deploy', async () => {
  await using place = await Place.make()
  const describe = await startDatabase(place)
  describe({ isMigrated: true })
  await place.done(['deploy'])
  await place.done(['restore', 'db', '--yes'])
  describe({ isMigrated: true, others: { report: { kind: 'job', run: [process.execPath, '--version'] } } })
  await place.done(['deploy'])
  place.write(rows, 'newer rows')
  await place.done(['restart', 'migrate'])
  await place.done(['restart', 'migrate'])
  expect(place.read(rows)).toBe('newer rows migrated migrated')
  await place.done(['restore', 'db', '--yes'])
  expect(place.read(rows)).toBe('newer rows')
})

test('a release warns only while it may repeat a migration that a restore has taken back', async () => {
  await using place = await Place.make()
  const describe = await startDatabase(place)
  const warns = async (...words: string[]) =>
    (await place.done(words)).stderr.includes('A restore has taken back migrations of migrate')
  const deployWarns = (VERSION: string) => {
    describe({ isMigrated: true, env: { VERSION } })
    return warns('deploy')
  }
  expect(await deployWarns('harmful')).toBe(false)
  await place.done(['restore', 'db', '--yes'])
  expect(await deployWarns('next')).toBe(true)
  expect(await deployWarns('later')).toBe(false)
  expect(await warns('rollback', '3')).toBe(false)
  expect(await warns('rollback', '2')).toBe(true)
})

test('a rollback is not verified with a backup that lacks the migration of its release', async () => {
  await using place = await Place.make()
  const describe = await startDatabase(place)
  const deploy = (VERSION: string) => {
    describe({ isMigrated: true, env: { VERSION } })
    return place.done(['deploy'])
  }
  const rollBack = async () => (await place.done(['rollback', '--restore'])).stdout
  await deploy('first')
  await deploy('abandoned')
  expect(await rollBack()).not.toContain('has the schema of')
  await deploy('harmful')
  await place.done(['restore', 'db', '--yes'])
  await deploy('corrected')
  expect(await rollBack()).toMatch(/not verified: db has the schema of release 2.* restart migrate`/)
  expect(place.read(rows)).toBe('rows migrated')
  for (const command of ['verify', 'status'])
    expect((await place.done([command])).stdout).toContain('has the schema of')
  await place.done(['restart', 'migrate'])
  await place.done(['verify', '--strict'])
})

test('a rollback over new code returns to the backup, and an undo warns of the newer data', async () => {
  await using place = await Place.make()
  await startDatabase(place)
  await place.done(['backup'])
  const conversion = `require('node:fs').writeFileSync(process.env.WINDLASS_DATA_DIR + '/rows', 'converted')\n`
  place.write('db/db.cjs', conversion + server)
  await place.done(['deploy'])
  await place.done(['rollback', '--restore'])
  expect(place.read(rows)).toBe('rows')
  const { stderr } = await place.done(['restore', 'db', '--undo'])
  expect(stderr).toContain('Release 2 wrote this data of db, and was rolled back since')
  expect(place.read(rows)).toBe('converted')
})

test.for([
  { end: 'passes', others: {}, exitCode: 0 },
  { end: 'fails', others: { check: { kind: 'job', run: ['false'], retries: 0, needs: ['migrate'] } }, exitCode: 3 },
])('a deploy that adds `backup` and $end has backed up before its migration', async ({ others, exitCode }) => {
  await using place = await Place.make()
  const describe = await startDatabase(place, { startsWithBackup: false })
  describe({ isMigrated: true, others })
  expect(await place.run(['deploy'])).toMatchObject({ exitCode })
  expect(place.read(rows)).toBe('rows migrated')
  await place.done(['rollback', '--restore'])
  expect(place.read(rows)).toBe('rows')
})

test.for([
  { commands: ['rollback --restore'], status: 200 },
  { commands: ['restore db --yes', 'rollback'], status: 200 },
  { commands: ['rollback --accept-migrated-data'], status: 500 },
])('a rollback across a breaking migration is refused, but $commands goes ahead', async ({ commands, status }) => {
  await using place = await Place.make()
  const describe = await startDatabase(place)
  const port = place.ports.trafficMetrics
  const apiReading = (contents: readonly string[], needs: readonly string[]) => {
    const content = `fs.readFileSync(${JSON.stringify(join(place.directory, rows))}, 'utf8')`
    const script = `http.createServer(({ url }, response) =>
      response.writeHead(url === '/ready' || ${JSON.stringify(contents)}.includes(${content}) ? 200 : 500).end(),
    ).listen(${port}, '127.0.0.1')`
    const run = [process.execPath, '-e', script]
    return { api: { kind: 'service', run, needs, ports: { http: port }, healthPath: '/ready', checks: [{ get: '/' }] } }
  }
  const query = async () => (await fetch(`http://127.0.0.1:${port}`)).status
  describe({ others: apiReading(['rows'], ['db']) })
  await place.done(['deploy'])
  describe({ isMigrated: true, others: apiReading(['rows', 'rows migrated'], ['db', 'migrate']) })
  await place.done(['deploy'])

  const refused = await place.run(['rollback', '--yes'])
  expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/will probably fail.*--restore/s) })
  expect((await place.run(['rollback', '--component', 'api', '--yes'])).stderr).toContain('will probably fail')
  expect(await query()).toBe(200)

  for (const command of commands) await place.run(command.split(' '))
  expect(await query()).toBe(status)
  place.write(rows, 'rows migrated')
  expect(await query(), 'the old version runs').toBe(500)
})
