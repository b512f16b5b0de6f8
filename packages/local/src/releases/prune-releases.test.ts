import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { desiredReplica, temporaryHome, writeSet } from '../../testing/stored-home.ts'
import { keptPlaces } from '../code/kept-files.ts'
import type { Home } from '../files/home.ts'
import {
  appOf,
  listReleasePaths,
  locationRecordOf,
  recordBuiltRelease,
  releasePath,
  releasesOf,
} from '../state/release-directories.ts'
import { attemptsRecordOf, buildLogOf } from './build-attempts.ts'
import { writeInventory } from './inventory.ts'
import { deleteRelease, deleteReleases, deleteTree, pruneReleases, scratchOf } from './prune-releases.ts'

const contentOf = (number: number) => `${number}`.padStart(16, '0')
const pathOf = (home: Home, number: number, name = 'node') => releasePath(home, `processes/${name}`, contentOf(number))

function write(path: string, text = ''): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

async function build(path: string, builtAtMs = 0): Promise<void> {
  write(join(appOf(path), 'lib/server.js'))
  await writeInventory(path)
  const rule = { directory: path, shared: [], excluded: [] }
  recordBuiltRelease(path, { rule, files: {}, links: {}, subdirectory: '' }, builtAtMs)
}

test('each component keeps its five newest released builds, and those that run, are applied or are spared', async () => {
  const home = temporaryHome()
  const released = [1, 2, 3, 4, 5, 6, 7, 8, 9]
  const [neverReleased, incomplete] = [10, 11]
  for (const number of [...released, neverReleased]) await build(pathOf(home, number), number)
  await build(pathOf(home, 4, 'site'))
  mkdirSync(pathOf(home, incomplete))
  write(join(home.records, 'release-000001.json'), JSON.stringify([...released, incomplete].map(contentOf)))
  writeSet(home, [desiredReplica(home, contentOf(1))], [desiredReplica(home, contentOf(2))])

  await pruneReleases(home, [pathOf(home, 3)])
  const kept = [1, 2, 3, 5, 6, 7, 8, 9].map((number) => pathOf(home, number))
  expect(listReleasePaths(home).toSorted()).toEqual([...kept, pathOf(home, 4, 'site')])
  expect(keptPlaces(home)).toEqual([])
})

test.each(['inside', 'outside'])('what a program wrote in a build %s the project is kept privately', async (place) => {
  const home = temporaryHome()
  const [path, directory] = [pathOf(home, 1), join(home.root, 'outside')]
  if (place === 'outside')
    write(locationRecordOf(path), JSON.stringify({ version: 1, directory, owner: path, ownerInode: 0 }))
  await build(path)
  write(join(appOf(path), 'upload.png'))
  for (let round = 0; round < 2; round++) await deleteRelease(home, path)
  expect([path, directory].filter(existsSync)).toEqual([])
  expect(keptPlaces(home).map((kept) => readdirSync(kept))).toEqual([['upload.png']])
  expect(statSync(join(home.programs, 'kept')).mode & 0o777).toBe(0o700)
})

test('a daemon of an interrupted build ends with its directory', async ({ skip }) => {
  skip(process.platform !== 'linux', 'needs /proc')
  const home = temporaryHome()
  const path = pathOf(home, 1)
  mkdirSync(scratchOf(path), { recursive: true })
  using daemon = spawn('/bin/cat', { env: { WINDLASS_DATA_DIR: scratchOf(path) } })
  daemon.stdin.write('ready')
  await once(daemon.stdout, 'data')
  await deleteRelease(home, path)
  await expect.poll(() => daemon.signalCode).toBe('SIGKILL')
})

test.each([false, true])('all builds and their logs are deleted, but no foreign file: %s', async (hasForeignFile) => {
  const home = temporaryHome()
  await build(pathOf(home, 1))
  const records = [buildLogOf(dirname(pathOf(home, 1))), attemptsRecordOf(home)]
  for (const file of records) write(file)
  if (hasForeignFile) write(join(releasesOf(home), 'notes.txt'))
  await deleteReleases(home)
  expect([...records, releasesOf(home)].filter(existsSync)).toEqual(hasForeignFile ? [releasesOf(home)] : [])
})

test('a tree is deleted without following a link, and only its read-only directories get another mode', async () => {
  const { root } = temporaryHome()
  const [within, outside] = [join(root, 'tree'), join(root, 'outside')]
  for (const directory of [outside, join(within, 'locked')]) write(join(directory, 'data'))
  symlinkSync(outside, join(within, 'link'))
  chmodSync(within, 0o750)
  chmodSync(join(within, 'locked'), 0o500)
  for (const name of ['link/data', 'missing']) await deleteTree(join(within, name), { within })
  await deleteTree(within, { within: root, isSpared: (path) => path.endsWith('locked/data') })
  expect([readdirSync(outside), readdirSync(within)]).toEqual([['data'], ['locked']])
  expect([within, join(within, 'locked')].map((path) => statSync(path).mode & 0o777)).toEqual([0o750, 0o700])
})
