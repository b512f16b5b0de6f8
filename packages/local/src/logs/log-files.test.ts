import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, openSync, rmSync, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { untilTrue } from '../../testing/local-place.ts'
import { ensureHome, type Home, homeAt } from '../files/home.ts'
import { sizeOf } from './file-ranges.ts'
import { beginRun, logPartsOf, logPathOf, rotateBySize } from './log-files.ts'
import { LogCursor } from './read-logs.ts'
import { filesOfRun, lastLines } from './tail-log.ts'

const replica = 'node-0'
let home: Home
let live: string

beforeEach(() => {
  home = homeAt(mkdtempSync(join(tmpdir(), 'windlass-logs-')))
  ensureHome(home)
  live = logPathOf(home, replica)
})
afterEach(() => rmSync(home.root, { recursive: true, force: true }))

const write = (...lines: string[]) => appendFileSync(live, lines.map((line) => `${line}\n`).join(''))
const newLines = (cursor: LogCursor) => [...cursor.read()].map(({ text }) => text)
const tail = (run: number, count: number, previous = false) =>
  lastLines(filesOfRun(home, replica, run, previous), count)

test('a run starts with an empty log, and the log of the previous run is kept', () => {
  const first = beginRun(home, replica, 0)
  write('one', 'two')
  const second = beginRun(home, replica, first)
  write('three')
  expect(tail(second, 10)).toEqual(['three'])
  expect(tail(second, 10, true)).toEqual(['one', 'two'])
})

test('a log that has grown too large is rotated within its run', () => {
  const run = beginRun(home, replica, 0)
  write('one', 'two')
  rotateBySize(home, replica, run, 100)
  expect(logPartsOf(home, replica)).toEqual([])
  rotateBySize(home, replica, run, 4)
  expect(sizeOf(live)).toBe(0)
  write('three')
  expect(tail(run, 2)).toEqual(['two', 'three'])
  expect(tail(run, 10)).toEqual(['one', 'two', 'three'])
})

test.each([
  { runs: 40, bytes: 10, kept: 30 },
  { runs: 6, bytes: 11 * 2 ** 20, kept: 3 },
])('of $runs runs with $bytes bytes, the last $kept are kept', ({ runs, bytes, kept }) => {
  for (let run = 1; run <= runs; run = beginRun(home, replica, run)) write('x'.repeat(bytes))
  expect(
    logPartsOf(home, replica)
      .map(({ run }) => runs - run)
      .toReversed(),
  ).toEqual([...Array(kept).keys()])
})

test('the last lines of a log are found, whatever its length', () => {
  const lines = Array.from({ length: 20_000 }, (_, number) => `line ${number} ${'ä'.repeat(number % 50)}`)
  write(...lines)
  expect(tail(1, 3)).toEqual(lines.slice(-3))
  expect(tail(1, 15_000)).toEqual(lines.slice(-15_000))
  expect(tail(1, 50_000)).toEqual(lines)
})

test('a cursor reads every line once, across rotations and new runs', () => {
  let run = beginRun(home, replica, 0)
  write('before')
  const cursor = new LogCursor({ home, replica, from: 'end' })
  write('one')
  expect(newLines(cursor)).toEqual(['one'])
  write('two')
  rotateBySize(home, replica, run, 0)
  write('three')
  rotateBySize(home, replica, run, 0)
  write('four')
  run = beginRun(home, replica, run)
  write('five')
  expect(newLines(cursor)).toEqual(['two', 'three', 'four', 'five'])
  expect(newLines(cursor)).toEqual([])
})

test('a cursor waits for the end of a line', () => {
  const cursor = new LogCursor({ home, replica, from: 'start' })
  appendFileSync(live, 'half a l')
  expect(newLines(cursor)).toEqual([])
  appendFileSync(live, 'ine\nand ')
  expect(newLines(cursor)).toEqual(['half a line'])
})

test('a process that writes during rotations loses no line on ext4 and XFS, and none is read twice anywhere', async () => {
  const script = `let number = 0
    process.on('SIGTERM', () => process.exit())
    const write = () => { console.log(number++); setImmediate(write) }
    write()`
  const cursor = new LogCursor({ home, replica, from: 'start' })
  const log = openSync(live, 'a')
  using child = spawn(process.execPath, ['-e', script], { stdio: ['ignore', log, log] })
  const batches: string[][] = []
  await untilTrue(() => {
    rotateBySize(home, replica, 1, 10_000)
    batches.push(newLines(cursor))
    return logPartsOf(home, replica).at(-1)?.part === 20
  })
  child.kill()
  await once(child, 'exit')
  const numbers = [...batches.flat(), ...newLines(cursor)].map(Number)
  const cutsBlocks = [0xef53, 0x58465342].includes(statfsSync(live).type)
  const steps = numbers.map((number, index) => number - (numbers[index - 1] ?? -1))
  expect(numbers.length).toBeGreaterThan(10_000)
  expect(steps.filter((step) => (cutsBlocks ? step !== 1 : step < 1))).toEqual([])
})
