import { appendFileSync, mkdtempSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { ensureHome, type Home, homeAt } from '../files/home.ts'
import { beginRun, logPathOf, rotateBySize } from './log-files.ts'
import { appendMark, marksOfRange, presentMark, timesPathOf } from './log-times.ts'
import { LogCursor, readLogs } from './read-logs.ts'
import { recordTimes } from './record-times.ts'
import { filesOfRun, lastTimedLines } from './tail-log.ts'

const replica = 'api-0'
const noonMs = Date.parse('2026-03-01T12:00:00Z')
let home: Home
let log: string

beforeEach(() => {
  home = homeAt(mkdtempSync(join(tmpdir(), 'windlass-log-times-')))
  ensureHome(home)
  log = logPathOf(home, replica)
})
afterEach(() => rmSync(home.root, { recursive: true, force: true }))

function writeAt(second: number, text: string): void {
  appendFileSync(log, text)
  utimesSync(log, 0, noonMs / 1_000 + second)
}

function recordAt(second: number, text: string): void {
  writeAt(second, text)
  appendMark(log, { ...presentMark(log), isLate: false })
}

const shown = (files = [log]) =>
  lastTimedLines(files, 100).map(
    ({ text, timeMs, isTimeEstimated }) => `${isTimeEstimated ? '~' : ''}${(timeMs - noonMs) / 1_000} ${text}`,
  )

test('a line has the time at which it was completed, and `sinceMs` goes by that', async ({ signal }) => {
  recordAt(1, 'one\ntw')
  recordAt(2, 'o\n2020-01-01T00:00:00Z three\n')
  recordAt(3, 'four')
  expect(shown()).toEqual(['1 one', '2 two', '2 2020-01-01T00:00:00Z three', '3 four'])
  const since = (sinceMs: number) =>
    Array.fromAsync(readLogs(home, { component: 'api', tailLines: 9, follow: false, sinceMs, signal }))
  expect(await since(noonMs + 2_000)).toHaveLength(3)
  expect(await since(noonMs + 2_001)).toHaveLength(1)
})

test('`sinceMs` reaches into the runs before a restart', async ({ signal }) => {
  recordAt(1, 'one\n')
  recordAt(2, 'two')
  beginRun(home, replica, 1)
  recordAt(3, 'three\n')
  const lines = readLogs(home, { component: 'api', tailLines: 9, follow: false, sinceMs: noonMs + 2_000, signal })
  expect(await Array.fromAsync(lines, ({ text }) => text)).toEqual(['two', 'three'])
})

test('times stay with their lines through a rotation and a new run', () => {
  const long = 'ä'.repeat(3_000)
  recordAt(1, 'one\n')
  recordAt(2, `${long}\n`)
  recordAt(3, 'three\n')
  rotateBySize(home, replica, 1, 0)
  recordAt(4, 'four\n')
  const run = beginRun(home, replica, 1)
  recordAt(5, 'five\n')
  expect(shown(filesOfRun(home, replica, run, true))).toEqual(['1 one', `2 ${long}`, '3 three', '4 four'])
  expect(shown()).toEqual(['5 five'])
})

test('lines that were written while no supervisor ran are estimated, and the next supervisor records again', async () => {
  recordAt(1, 'one\n')
  writeAt(2, 'two\n')
  writeAt(3, 'three\n')
  const ended = Promise.withResolvers<void>()
  const recording = recordTimes(log, ended.promise, false)
  await expect.poll(() => marksOfRange(log, 0, 100)).toHaveLength(2)
  writeAt(4, 'four\nfive\n')
  await expect.poll(() => marksOfRange(log, 0, 100)).toHaveLength(3)
  ended.resolve()
  await recording
  expect(shown()).toEqual(['1 one', '~3 two', '3 three', '4 four', '4 five'])
})

test('a log without recorded times goes by those in its lines', () => {
  writeAt(9, 'banner\n2026-03-01T12:00:02Z ready\n{"time":7}\nlast\n')
  expect(shown()).toEqual(['~2 banner', '2 2026-03-01T12:00:02Z ready', '~9 {"time":7}', '9 last'])
})

test('format 1 is read, also after a full disk has left half a mark', () => {
  writeAt(1, 'one\n')
  writeFileSync(timesPathOf(log), 'windlass log times 1           \n4 1772366401000                \n8 17')
  recordAt(2, 'two\n')
  recordAt(3, 'three\n')
  expect(shown()).toEqual(['1 one', '2 two', '3 three'])
})

test('a log that the user has emptied gets new times', () => {
  recordAt(1, 'a long line\n')
  truncateSync(log)
  recordAt(2, 'two\n')
  expect(shown()).toEqual(['2 two'])
})

test('a line that a run leaves unfinished keeps its time, and is not joined to the next run', () => {
  const cursor = new LogCursor({ home, replica, from: 'start' })
  recordAt(1, 'loading')
  expect([...cursor.read()]).toEqual([])
  beginRun(home, replica, 1)
  recordAt(2, 'started\n')
  expect([...cursor.read()]).toEqual([
    { text: 'loading', timeMs: noonMs + 1_000 },
    { text: 'started', timeMs: noonMs + 2_000 },
  ])
})
