import { mkdirSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { backupIn, outputOf, requirePrograms, writeWatchedStack } from '../harness/backed-up-place.ts'
import { Place } from '../harness/place.ts'

test('a restore names the copy before an empty start and a changed password, and refuses data in use', async (context) => {
  requirePrograms(context)
  await using place = await Place.make()
  const data = join(place.home, 'data/db-0')
  const serve = `require('net').createServer().listen(${place.ports.api}, '127.0.0.1')`
  const db = {
    kind: 'database',
    run: ['node', '-e', serve],
    directory: 'db',
    ports: { sql: place.ports.api },
    secrets: { 'db-password': { from: 'file', path: 'password' } },
    backup: backupIn(place, { before: ['true'] }),
  }
  mkdirSync(join(place.directory, 'db'))
  place.write('password', 'first-value')
  writeWatchedStack(place, { db })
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
