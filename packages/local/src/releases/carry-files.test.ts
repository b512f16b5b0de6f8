import { existsSync, globSync, lstatSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, test } from 'vitest'
import { ReleaseStory } from '../../testing/release-story.ts'
import { recordStartRules } from '../state/start-rules.ts'

async function running(...first: Parameters<ReleaseStory['build']>): Promise<ReleaseStory> {
  const story = new ReleaseStory()
  story.start(await story.build(...first))
  return story
}

function keptTexts({ home }: ReleaseStory): readonly string[] {
  const files = globSync(join(home.programs, 'kept/**/*')).filter((path) => lstatSync(path).isFile())
  return files.map((path) => readFileSync(path, 'utf8'))
}

const carried = ['public/generated/1.json', 'dist/a', 'tmp/a', 'cache/a', '.data/a', 'uploads/a.log', 'my-journal']
const exempt = ['out.log', 'log/a.log.1', 'tmp/pids/server.pid', 'app.lock', 'lib/__pycache__/a.pyc', '.next/a']

test('only caches, logs, locks, pid files and dismissed paths stay behind', async () => {
  const story = await running()
  const all = [...carried, ...exempt, 'node_modules/a', 'target/CACHEDIR.TAG', 'target/a', 'thumbnails/a']
  story.write(1, Object.fromEntries(all.map((name) => [name, 'x'])))
  story.replace(await story.build({}, { files: ['!thumbnails'] }))
  expect(all.filter((name) => story.read(2, name))).toEqual(carried)
})

test('empty directories and links arrive, and a link follows its target', async () => {
  const story = await running()
  mkdirSync(story.path(1, 'inbox'))
  story.write(1, { 'storage/a': 'x' })
  symlinkSync(story.path(1, 'storage'), story.path(1, 'public'))
  story.replace(await story.build())
  await story.prune()
  expect([existsSync(story.path(2, 'inbox')), story.read(2, 'public/a')]).toEqual([true, 'x'])
})

test('`keepsFiles: false` carries nothing, and leaves each release its own files', async () => {
  const story = await running()
  story.write(1, { upload: 'x' })
  recordStartRules(story.home, { [story.id]: { leavesFiles: true } })
  story.replace(await story.build())
  expect([story.read(1, 'upload'), story.read(2, 'upload')]).toEqual(['x', undefined])
})

test('a file that is written again with the content of its build does not replace that of the next build', async () => {
  const story = await running({ 'dist/page': 'one' })
  rmSync(story.path(1, 'dist'), { recursive: true })
  story.write(1, { 'dist/page': 'one' })
  story.replace(await story.build({ 'dist/page': 'two' }))
  expect(story.read(2, 'dist/page')).toBe('two')
})

test('a rollback gets changed data, but keeps its own code', async () => {
  const story = await running({ 'rows.json': 'old seed', 'lib.js': 'good', 'other.js': 'good' })
  story.replace(await story.build({ 'rows.json': 'new seed', 'lib.js': 'good', 'other.js': 'good' }))
  story.write(2, { 'rows.json': 'rows', 'lib.js': 'broken' })
  rmSync(story.path(2, 'other.js'))
  story.replace(1)
  expect(['rows.json', 'lib.js', 'other.js'].map((name) => story.read(1, name))).toEqual(['rows', 'good', 'good'])
})

test('a rollback prefers the present files to those that were left in its release, and keeps both', async () => {
  const story = new ReleaseStory()
  story.write(await story.build(), { counter: 'outdated', photo: 'left behind' })
  story.start(await story.build())
  story.write(2, { counter: 'present' })
  story.replace(1)
  expect([story.read(1, 'counter'), story.read(1, 'photo')]).toEqual(['present', 'left behind'])
  expect(keptTexts(story)).toEqual(['outdated'])
})

test('if two releases create the same file, they agree on one version, and the other is kept', async () => {
  const story = await running()
  story.start(await story.build(), 'api-1')
  story.write(1, { orders: 'one' })
  story.write(2, { orders: 'two' })
  story.exchange()
  expect(story.read(1, 'orders')).toBe(story.read(2, 'orders'))
  expect([story.read(2, 'orders'), ...keptTexts(story)].toSorted()).toEqual(['one', 'two'])
})

test('two releases work on one SQLite database, which moves once both have ended', async () => {
  const story = await running()
  const open = (release: number) => new DatabaseSync(story.path(release, 'orders'))
  const first = open(1)
  first.exec('pragma journal_mode = wal; create table orders (id); insert into orders values (1)')
  story.start(await story.build(), 'api-1')
  const second = open(2)
  second.exec('insert into orders values (2)')
  first.exec('insert into orders values (3)')
  first.close()
  story.end()
  await story.prune()
  second.exec('insert into orders values (4)')
  second.close()
  story.end('api-1')
  story.start(await story.build())
  await story.prune()
  using third = open(3)
  expect(third.prepare('select group_concat(id) as ids from orders').get()).toEqual({ ids: '1,2,3,4' })
  expect([existsSync(story.path(1)), keptTexts(story)]).toEqual([false, []])
})

test('a database that was deleted through its link stays deleted', async () => {
  const story = await running()
  story.write(1, { 'app.db': 'rows' })
  story.start(await story.build(), 'api-1')
  story.end()
  rmSync(story.path(2, 'app.db'))
  story.end('api-1')
  story.start(1)
  expect(story.read(1, 'app.db')).toBeUndefined()
})

test('newly shared paths get their files and databases, and a rollback sees them too', async () => {
  const story = await running({ 'uploads/.gitkeep': '' })
  story.write(1, { 'uploads/a': 'first', 'app.db': 'rows' })
  story.replace(await story.build({}, { shared: ['uploads', 'app.db'] }))
  story.write(2, { 'uploads/b': 'second' })
  const names = ['uploads/a', 'uploads/b', 'app.db']
  expect(names.map((name) => readFileSync(join(story.checkout, name), 'utf8'))).toEqual(['first', 'second', 'rows'])
  story.replace(1)
  expect(names.map((name) => story.read(1, name))).toEqual(['first', 'second', 'rows'])
})

test('a shared file that is saved by renaming reaches the next release and returns with a rollback', async () => {
  const story = await running({}, { shared: ['db.json'] })
  const save = (release: number, text: string) => {
    story.write(release, { next: text })
    renameSync(story.path(release, 'next'), story.path(release, 'db.json'))
  }
  save(1, 'one')
  story.replace(await story.build({}, { shared: ['db.json'] }))
  expect(story.read(2, 'db.json')).toBe('one')
  save(2, 'two')
  story.replace(1)
  expect([story.read(1, 'db.json'), keptTexts(story)]).toEqual(['two', []])
})
