import { appendFile, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { anomaly } from '../../testing/anomaly.ts'
import { hashOf as hashOfText } from '../../testing/rpc-blocks.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { ScoreFiles } from './score-files.ts'

const hashOf = (id: number) => hashOfText(`${id}`)

function scored(id: number, atMs: number) {
  const { transaction, ...rest } = anomaly(id, atMs)
  return { ...rest, transaction: { ...transaction, hash: hashOf(id) } }
}

async function findIn(log: ScoreFiles, id: number) {
  return (await log.find(new Set([hashOf(id)]))).get(hashOf(id))
}

const dayMs = 24 * 60 * 60 * 1000

test('finds the latest score of a transaction until its file expires', async () => {
  await using directory = await temporaryDirectory()
  let nowMs = Date.UTC(2026, 0, 1)
  const open = () => new ScoreFiles({ directory: directory.path, days: 7, now: () => nowMs })
  const log = open()
  await log.add([scored(1, 1), scored(12, 1)])
  await log.add([scored(1, 2)])
  await writeFile(join(directory.path, '2025-01-01.jsonl'), '{"notes": "of a user"}')
  nowMs += 7 * dayMs
  await log.add([scored(3, nowMs)])
  expect(await findIn(open(), 1)).toMatchObject({ hash: hashOf(1), scoredAtMs: 2 })
  nowMs += dayMs
  await log.add([scored(4, nowMs)])
  expect(await findIn(log, 1)).toBeUndefined()
  expect(await readdir(directory.path)).toEqual([
    '2025-01-01.jsonl',
    '2026-01-08.index',
    '2026-01-08.jsonl',
    '2026-01-09.index',
    '2026-01-09.jsonl',
  ])
})

test('finds scores before and after a line that a crash truncated', async () => {
  await using directory = await temporaryDirectory()
  const open = () => new ScoreFiles({ directory: directory.path, days: 7, now: () => 0 })
  await open().add([scored(1, 1)])
  const file = join(directory.path, '1970-01-01.jsonl')
  const line = (await readFile(file, 'utf8')).trim()
  await appendFile(file, `\n${line.slice(0, -10)}`)
  await open().add([scored(2, 2)])
  expect(await findIn(open(), 1)).toMatchObject({ hash: hashOf(1), scoredAtMs: 1 })
  expect(await findIn(open(), 2)).toMatchObject({ hash: hashOf(2), scoredAtMs: 2 })
})

test('finds scores that a crash left out of the index', async () => {
  await using directory = await temporaryDirectory()
  const open = () => new ScoreFiles({ directory: directory.path, days: 7, now: () => 0 })
  await open().add([scored(1, 1), scored(2, 1)])
  await truncate(join(directory.path, '1970-01-01.index'), 20)
  await open().add([scored(3, 1)])
  for (const id of [1, 2, 3]) expect(await findIn(open(), id)).toMatchObject({ hash: hashOf(id) })
})

test('finds scores in a file of an earlier version, which has no index', async () => {
  await using directory = await temporaryDirectory()
  const open = () => new ScoreFiles({ directory: directory.path, days: 7, now: () => 0 })
  const ids = Array.from({ length: 9_000 }, (_, index) => index + 1)
  await open().add(ids.map((id) => scored(id, 1)))
  await rm(join(directory.path, '1970-01-01.index'))
  for (const id of [1, 5_000, 9_000]) expect(await findIn(open(), id)).toMatchObject({ scoredAtMs: 1 })
  await rm(join(directory.path, '1970-01-01.index'))
  await open().add([scored(9_001, 2)])
  for (const id of [2, 9_001]) expect(await findIn(open(), id)).toMatchObject({ hash: hashOf(id) })
  await rm(join(directory.path, '1970-01-01.index'))
  await using nextDay = new ScoreFiles({ directory: directory.path, days: 7, now: () => dayMs })
  await nextDay.add([scored(9_002, 3)])
  await nextDay[Symbol.asyncDispose]()
  expect(await readdir(directory.path)).toContain('1970-01-01.index')
})

test('finds the latest scores of several transactions in the files of several days', async () => {
  await using directory = await temporaryDirectory()
  let nowMs = Date.UTC(2026, 0, 1)
  await using log = new ScoreFiles({ directory: directory.path, days: 7, now: () => nowMs })
  await log.add([scored(1, 1), scored(2, 1), scored(3, 1)])
  nowMs += dayMs
  await log.add([scored(2, 2)])
  const found = await log.find(new Set([1, 2, 4].map(hashOf)))
  expect([1, 2, 3, 4].map((id) => found.get(hashOf(id))?.scoredAtMs)).toEqual([1, 2, undefined, undefined])
})
