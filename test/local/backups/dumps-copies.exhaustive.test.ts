import { execFileSync } from 'node:child_process'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import {
  backupIn,
  listBackups,
  outputOf,
  requirePrograms,
  writeWatchedStack,
} from '../../support/harness/backed-up-place.ts'
import { Place } from '../../support/harness/place.ts'

test('a copy of files that are written is not verified, nor are its drill, its restore and a rollback to it', async (context) => {
  requirePrograms(context)
  await using place = await Place.make()
  const script = `
    const write = (name) => fs.appendFileSync(process.env.WINDLASS_DATA_DIR + '/' + name, '.')
    write('rows')
    setInterval(() => write(fs.existsSync('../busy') ? 'rows' : 'mongod.log'), 10)
    net.createServer().listen(${place.ports.api}, '127.0.0.1')`
  place.write('code/empty', '')
  const backup = backupIn(place, { before: ['true'] })
  const db = {
    kind: 'database',
    run: ['node', '-e', script],
    directory: 'code',
    ports: { sql: place.ports.api },
    backup,
  }
  writeWatchedStack(place, { db })
  expect(await outputOf(place, ['check', '--strict'])).toContain('consistent only if this blocks all writes')
  await place.done(['up', '--detach'])
  await place.done(['backup'])
  expect(await outputOf(place, ['restore', 'db', '--yes'])).not.toMatch(/not verified|note:/)

  place.write('busy', '')
  const unverified = /not verified: .*changed while they were copied/
  expect(await outputOf(place, ['backup'])).toMatch(/not verified: files of db-0, such as rows, changed/)
  expect((await listBackups(place)).map(({ consistency }) => consistency)).toEqual(['changed', undefined])
  expect(await outputOf(place, ['drill'])).toMatch(unverified)
  expect(await outputOf(place, ['restore', 'db', '--yes'])).toMatch(unverified)
  writeWatchedStack(place, { db, migrate: { kind: 'job', run: ['true'], directory: 'code', needs: ['db'] } })
  expect(await outputOf(place, ['deploy'])).toContain('changed while they were copied')
  expect(await outputOf(place, ['rollback', '--restore'])).toMatch(unverified)
})

test('a server restores the copy of the one that it replaces, and any other only by its name', async (context) => {
  requirePrograms(context)
  await using place = await Place.make()
  const backup = backupIn(place, { stop: true })
  const env = { ...process.env, RESTIC_REPOSITORY: `${backup.copies.to}/shop-db-backup`, RESTIC_PASSWORD: 'for-tests' }
  /** Writes a copy as version 0.1.0 did. */
  const copyOn = (machine: string, ...options: string[]) => {
    place.write('other/rows', machine)
    const tags = `format=1,windlass-local,environment=local,machine=${machine}`
    const words = ['backup', '--host', 'db-0', '--tag', tags, ...options, '.']
    execFileSync('restic', words, { env, cwd: join(place.directory, 'other') })
  }
  const rows = () => place.read('home/data/db-0/rows')
  const restore = ['restore', 'db', '--yes']
  place.write('code/empty', '')
  const run = ['node', '-e', `net.createServer().listen(${place.ports.api}, '127.0.0.1')`]
  writeWatchedStack(place, {
    db: { kind: 'database', run, directory: 'code', ports: { sql: place.ports.api }, backup },
  })
  execFileSync('restic', ['init'], { env })
  copyOn('three', '--time', '2020-01-02 12:00:00')
  await place.done(['up', '--detach'])
  const replaced = await outputOf(place, restore)
  expect(replaced).not.toContain('not verified')
  expect(replaced).toMatch(/from the machine three.*note: an earlier version/s)
  expect(rows()).toBe('three')

  copyOn('three')
  expect(await outputOf(place, restore, 1)).toMatch(/since this one was set up.*--machine three/s)
  copyOn('one', '--time', '2020-01-01 12:00:00')
  expect(await outputOf(place, restore, 1)).toContain('Several other machines have one: three, one.')
  expect(await outputOf(place, [...restore, '--machine', 'four'], 1)).toContain('Choose one of three, one.')
  await place.done([...restore, '--machine', 'one'])
  expect(rows()).toBe('one')

  place.write('home/data/db-0/rows', 'own')
  expect(await outputOf(place, ['backup'])).toContain(` on ${hostname()}`)
  copyOn('three')
  expect(await outputOf(place, ['backup', 'list'])).toMatch(/ - +three +unchecked files\n.* 1 +\S+ +files\n/)
  await place.done([...restore, '--machine', 'three'])
  expect(rows()).toBe('three')
  await place.done(restore)
  expect(rows()).toBe('own')
})
