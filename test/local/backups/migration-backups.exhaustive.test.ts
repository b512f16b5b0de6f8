import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, type TestContext, test } from 'vitest'
import { backupIn, listBackups, outputOf, requirePrograms } from '../../support/harness/backed-up-place.ts'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

const rows = 'home/data/db-0/rows'

/**
 * Describes an API and its migration job, with a database that can be dumped only while it runs. The log has a word for each dump and
 * each run of the job.
 */
function shop(place: Place, context: TestContext) {
  requirePrograms(context, 'curl')
  const project = programProject(place)
  const [log, rowsFile] = [join(place.directory, 'marks/log'), join(place.directory, rows)]
  const dump = `[ ! -e ${place.directory}/marks/full ] && curl -sS 127.0.0.1:${place.ports.rpc} && printf 'dump ' >>${log}`
  const backup = backupIn(place, { dump: ['sh', '-c', dump], load: ['sh', '-c', 'cat >$WINDLASS_DATA_DIR/rows'] })
  const start = `const file = process.env.WINDLASS_DATA_DIR + '/rows'; fs.appendFileSync(file, '')`
  place.write('db/main.js', serverAnswering(`'' + fs.readFileSync(file) || 'empty'`, start))
  place.write('api/main.js', serverAnswering('1'))
  place.write(
    'api/migrate.sh',
    `printf 'job ' >>${log}; [ ! -e ${place.directory}/marks/locked ] && cat migrations/* >${rowsFile}`,
  )
  place.write('api/migrations/1.sql', 'first ')
  place.write('.gitignore', 'home\nstate\ncopies\n')
  const windlass = (line: string) => project.windlass(line, { XDG_STATE_HOME: join(place.directory, 'state') })
  return {
    get: project.get,
    windlass,
    describe(job: object | undefined, api: object = {}): void {
      const db = { kind: 'database', directory: 'db', run: ['node', 'main.js'], files: ['main.js'], backup }
      const migrate = { kind: 'job', directory: 'api', run: ['sh', 'migrate.sh'], needs: ['db'], before: ['api'] }
      project.describe(
        { needs: ['db'], ...api },
        {
          db: { ...db, ports: { http: place.ports.rpc } },
          migrate: job && { ...migrate, ...job },
          watcher: { kind: 'watcher', ports: { api: place.ports.metrics } },
        },
      )
    },
    /** Runs a command, and returns what that has added to the log. */
    async effectsOf(line: string, exitCode = 0): Promise<string> {
      place.write('marks/log', '')
      expect(await windlass(line)).toMatch(new RegExp(`^${exitCode} `))
      return place.read('marks/log').trim()
    },
  }
}

test('a database that does not run is started and dumped before a migration, and only before one', async (context) => {
  await using place = await Place.make()
  const { describe, effectsOf, windlass, get } = shop(place, context)
  describe({ files: ['.'], migrates: true })
  expect(await windlass('plan')).toContain('If migrate fails, it is started 3 more times')
  expect(await effectsOf('up --detach')).toBe('job')
  await windlass('down --yes')
  expect(await effectsOf('up --detach')).toBe('')

  await windlass('down --yes')
  place.write('api/migrations/2.sql', 'second ')
  expect(await windlass('plan')).toMatch(/db must be ready.*migrate must complete/s)
  expect(await effectsOf('up --detach')).toBe('dump job')
  expect(place.read(rows)).toBe('first second ')

  await place.cutPower()
  place.write('api/migrations/3.sql', 'third ')
  place.write('marks/full', '')
  expect(await windlass('up --detach')).toMatch(/^1 .*Nothing was changed: db could not be backed up.*--no-backup/s)
  expect([place.read(rows), await get()]).toEqual(['first second ', '1'])
  await windlass('down --yes')
  expect(await windlass('up --detach')).toMatch(/^3 .*Nothing was migrated: db could not be backed up.*--no-backup/s)
  expect([place.read(rows), await get()]).toEqual(['first second ', '1'])

  await place.cutPower()
  rmSync(join(place.directory, 'marks/full'))
  expect(await effectsOf('up --detach')).toBe('dump job')
  await outputOf(place, ['rollback', '--restore', '--yes'])
  expect(place.read(rows)).toBe('first second ')
})

test('a retry after `down` keeps the backup from before the migration', async (context) => {
  await using place = await Place.make()
  const { describe, effectsOf, windlass } = shop(place, context)
  describe({ files: ['.'] })
  await effectsOf('up --detach')
  place.write('api/migrations/2.sql', 'second ')
  place.write('api/main.js', 'process.exit(1)')
  expect(await effectsOf('deploy --no-rollback', 1)).toBe('dump job')
  await windlass('down --yes')
  place.write('api/main.js', serverAnswering('2'))
  await effectsOf('up --detach')
  await outputOf(place, ['rollback', '1', '--restore', '--yes'])
  expect(place.read(rows)).toBe('first ')
})

test('the last release serves after a power cut, although an edit fails in its build or at its start', async (context) => {
  await using place = await Place.make()
  const { describe, effectsOf, windlass, get } = shop(place, context)
  describe(undefined, { prepare: [['node', '--check', 'main.js']] })
  await effectsOf('up --detach')
  await place.cutPower()
  place.write('api/main.js', 'a typo')
  await effectsOf('up --detach', 1)
  expect(await get()).toBe('1')
  await place.cutPower()
  place.write('api/main.js', 'process.exit(1)')
  expect(await windlass('up --detach')).toMatch(/^3 .*starting release 1 again/s)
  expect(await get()).toBe('1')
})

test('after a power cut during a migration, only `deploy` starts it again, and takes no second backup', async (context) => {
  await using place = await Place.make()
  const { describe, effectsOf, windlass, get } = shop(place, context)
  describe({ rerunOn: ['migrate.sh'] })
  await effectsOf('up --detach')
  const hangs = join(place.directory, 'marks/hangs')
  place.write('marks/hangs', '')
  place.write('api/migrate.sh', `${place.read('api/migrate.sh')}; [ ! -e ${hangs} ] || exec tail -f /dev/null`)
  const deploy = place.start(['deploy'])
  await expect.poll(() => place.read('marks/log')).toBe('job dump job ')
  process.kill(deploy.pid, 'SIGKILL')
  await deploy.ended
  await place.cutPower()
  rmSync(hangs)
  for (const _ of ['starts what ran', 'finds it running'])
    expect(await windlass('up --detach')).toMatch(/^1 .*migrate of release 2 was interrupted.*windlass deploy/s)
  expect([await get(), place.read('marks/log')]).toEqual(['1', 'job dump job '])
  expect(await windlass('health')).toMatch(/^[12] .*was interrupted/s)
  expect(await windlass('diagnose')).not.toContain('--previous')
  const output = await windlass('deploy')
  expect(output).toMatch(/^0 .*migrate did not complete in release 2, and starts again/s)
  expect(output).not.toContain('serves meanwhile')
  expect([await get(), (await listBackups(place)).length]).toEqual(['1', 1])
})

test.for([false, true])(
  'after a power cut, `up` deploys no files that were rolled back, but their correction (signs: %s)',
  async (signs, context) => {
    await using place = await Place.make()
    const { describe, effectsOf, windlass, get } = shop(place, context)
    describe({ rerunOn: ['migrate.sh'] }, { signs })
    await effectsOf('up --detach')
    place.write('api/main.js', serverAnswering('2'))
    await effectsOf('deploy')
    await effectsOf('rollback')
    await place.cutPower()
    expect(await windlass('up --detach')).toMatch(/^1 .*those of release 2, which was rolled back/s)
    expect(await get()).toBe('1')
    expect(await windlass('history')).toContain('start after a power cut')
    await place.cutPower()
    place.write('api/main.js', serverAnswering('3'))
    await effectsOf('up --detach')
    expect(await get()).toBe('3')
  },
)

test('after a power cut, `up` does not repeat a migration that has failed, also after another edit', async (context) => {
  await using place = await Place.make()
  const { describe, effectsOf, windlass, get } = shop(place, context)
  describe({ rerunOn: ['migrate.sh'] })
  await effectsOf('up --detach')
  place.write('api/migrate.sh', `${place.read('api/migrate.sh')}; exit 1`)
  await effectsOf('deploy', 3)
  const runs = place.read('marks/log')
  place.write('api/main.js', serverAnswering('2'))
  await place.cutPower()
  expect(await windlass('up --detach')).toMatch(/^1 .*migrate has failed in release 2/s)
  expect([await get(), place.read('marks/log')]).toEqual(['1', runs])
})

test('a database is dumped before its own new program, if the old one runs', async (context) => {
  await using place = await Place.make()
  const { describe, effectsOf, windlass } = shop(place, context)
  describe(undefined)
  await effectsOf('up --detach')
  place.write('db/main.js', `${place.read('db/main.js')} // second`)
  expect(await effectsOf('deploy')).toBe('dump')
  await windlass('down --yes')
  describe(undefined)
  place.write('db/main.js', `${place.read('db/main.js')} // third`)
  expect(await windlass('up --detach')).toMatch(/^0 .*db is not backed up first, because it does not run/s)
  expect(await listBackups(place)).toHaveLength(1)
})

test('a rollback relies on the backup of the failed release, but not on that of a good one', async (context) => {
  await using place = await Place.make()
  const { describe, effectsOf, get } = shop(place, context)
  describe(undefined, { migrates: true })
  await effectsOf('up --detach')
  place.write('api/main.js', 'process.exit(1)')
  expect(await effectsOf('deploy --no-rollback', 1)).toBe('dump')
  expect(await effectsOf('rollback')).toBe('')
  place.write('api/main.js', serverAnswering('2'))
  expect(await effectsOf('deploy')).toBe('dump')
  expect([await effectsOf('rollback'), await get()]).toEqual(['dump', '1'])
})

test.for([{ prepare: [] }, {}])('`rerunOn` spares a migration with %j', async (base, context) => {
  await using place = await Place.make()
  const { describe, effectsOf, windlass } = shop(place, context)
  const job = { ...base, rerunOn: ['migrations'], secrets: { key: { from: 'env', variable: 'KEY' } } }
  let version = 1
  const deployEdit = (exitCode = 0) => {
    place.write('api/main.js', serverAnswering(String(++version)))
    return effectsOf('deploy', exitCode)
  }
  place.write('.env', 'KEY=first\n')
  describe({ ...job, rerunOn: ['migration'] })
  expect(await windlass('up --detach')).toMatch(/^[12] .*matches migration under `rerunOn`/s)
  describe(job)
  expect(await effectsOf('up --detach')).toBe('job')

  place.write('api/migrate.sh', `${place.read('api/migrate.sh')} # edited`)
  describe(job, { env: { GREETING: 'hello' } })
  expect(await windlass('plan')).toContain('1 component changes')
  expect(await deployEdit()).toBe('')
  expect(await windlass('status')).not.toContain('migrate.sh')

  place.write('api/migrations/2.sql', 'second ')
  expect(await deployEdit()).toBe('dump job')
  place.write('.env', 'KEY=second\n')
  expect(await deployEdit()).toBe('dump job')

  place.write('marks/locked', '')
  describe({ ...job, env: { MODE: 'new' } })
  expect(await deployEdit(3)).toBe('dump job')
  rmSync(join(place.directory, 'marks/locked'))
  describe(job)
  expect(await deployEdit()).toBe('dump job')

  await outputOf(place, ['restore', 'db', '--yes'])
  expect(await deployEdit()).toBe('dump job')
  expect(await deployEdit()).toBe('')

  await windlass('down --yes')
  rmSync(join(place.home, 'data/db-0'), { recursive: true })
  expect(await effectsOf('up --detach')).toBe('job')
  expect(place.read(rows)).toBe('first second ')
})
