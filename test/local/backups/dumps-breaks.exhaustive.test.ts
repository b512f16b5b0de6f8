import { mkdirSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../../../packages/interfaces/testing/free-ports.ts'
import { backupIn, outputOf, requirePrograms, writeWatchedStack } from '../../support/harness/backed-up-place.ts'
import { Place } from '../../support/harness/place.ts'

function databaseIn(place: Place) {
  mkdirSync(join(place.directory, 'db'))
  place.write('password', 'first-value')
  const serve = `require('net').createServer().listen(${place.ports.api}, '127.0.0.1')`
  return {
    kind: 'database',
    run: ['node', '-e', serve],
    directory: 'db',
    ports: { sql: place.ports.api },
    secrets: { 'db-password': { from: 'file', path: 'password' } },
    backup: backupIn(place, { before: ['true'] }),
  }
}

test('a restore names the copy before an empty start and a changed password, and refuses data in use', async (context) => {
  requirePrograms(context)
  await using place = await Place.make()
  const data = join(place.home, 'data/db-0')
  writeWatchedStack(place, { db: databaseIn(place) })
  await place.done(['up', '--detach'])
  place.write('home/data/db-0/rows', 'x'.repeat(4_096))
  await place.done(['backup'])

  rmSync(data, { recursive: true })
  place.write('password', 'second-value')
  expect(await outputOf(place, ['deploy'], 1)).toContain('db has lost its data')
  mkdirSync(data)
  await place.done(['deploy'])
  place.write('home/data/db-0/rows', 'x')
  await place.done(['backup'])
  expect(await outputOf(place, ['backup', 'list'])).toMatch(/files\n-- db-0, .*a start on empty data\ndb-0/)

  const ofNewest = await outputOf(place, ['restore', 'db', '--yes'])
  expect(ofNewest).not.toContain('db-password')
  const [, advice = ''] =
    /bytes\) follows a start on empty data.*KiB.*`windlass (restore .*?)`/.exec(ofNewest) ?? expect.fail(ofNewest)
  expect(await outputOf(place, [...advice.split(' '), '--yes'])).toMatch(/not verified.*db-password changed since/is)
  expect(place.read('home/data/db-0/rows')).toHaveLength(4_096)

  await place.done(['stop', 'db'])
  await using _ = await open(join(data, 'rows'), 'a')
  expect(await outputOf(place, ['restore', 'db', '--undo'], 1)).toContain('would keep the replaced files')
  expect(await outputOf(place, ['backup'], 1)).toContain('not at rest')
})

test('a restore names the changed secrets of a client, and does not wait for one whose database is stopped', async (context) => {
  requirePrograms(context)
  await using place = await Place.make()
  const port = await freePort()
  const serveOnceConnected = `const connect = () => net.connect(${place.ports.api}, '127.0.0.1')
    .on('connect', () => net.createServer().listen(${port}, '127.0.0.1'))
    .on('error', () => setTimeout(connect, 100))
    connect()`
  const api = {
    kind: 'service',
    run: ['node', '-e', serveOnceConnected],
    directory: 'db',
    ports: { tcp: port },
    needs: ['db'],
    secrets: { login: { from: 'file', path: 'login' }, 'mail-token': { from: 'file', path: 'mail-token' } },
    secretEnv: { PGPASSWORD: 'login' },
  }
  for (const name of Object.keys(api.secrets)) place.write(name, 'first-value')
  writeWatchedStack(place, { db: databaseIn(place), api })
  await place.done(['up', '--detach'])
  place.write('home/data/db-0/rows', 'x')
  await place.done(['backup'])

  await place.done(['stop', 'db'])
  expect(await outputOf(place, ['restore', 'db', '--yes'])).toMatch(/not verified: db-0 is stopped.* start db`/)
  await place.done(['start', 'db'])
  await place.done(['verify'])

  for (const name of Object.keys(api.secrets)) place.write(name, 'second-value')
  await place.done(['deploy'])
  const output = await outputOf(place, ['restore', 'db', '--yes'])
  expect(output).toMatch(/not verified: .*but login of api changed since/)
  expect(output).toContain('warning: mail-token of api changed since')
})
