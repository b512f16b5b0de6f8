import { expect, test } from 'vitest'
import { crashLines, errorLines, logText, logTimeMs } from './log-text.ts'

const line = JSON.stringify({
  level: 'info',
  time: '2026-03-01T12:03:04.512Z',
  name: 'node-0',
  height: 12,
  by: 'a miner',
  msg: 'block imported',
})

test('a JSON line is shown as time, level, message and its other fields', () => {
  expect(logText(line)).toBe('12:03:04.512 info  block imported height=12 by="a miner"')
  expect(logTimeMs(line)).toBe(Date.UTC(2026, 2, 1, 12, 3, 4, 512))
})

test('a line without a level has no gap in its place', () => {
  const { level: _, ...rest } = JSON.parse(line)
  expect(logText(JSON.stringify(rest))).toBe('12:03:04.512 block imported height=12 by="a miner"')
})

test('the message of an error follows that of its line', () => {
  const err = { code: 'DISK_FULL', message: 'No space is left.', hint: 'Free some.', details: { path: '/data' } }
  const failed = { level: 'fatal', time: '2026-03-01T12:03:04.512Z', msg: 'start failed' }
  const before = '12:03:04.512 fatal start failed'
  expect(logText(JSON.stringify({ ...failed, err }))).toBe(
    `${before}: No space is left. code=DISK_FULL hint="Free some."`,
  )
  expect(logText(JSON.stringify({ ...failed, err: 'ENOSPC' }))).toBe(`${before} err=ENOSPC`)
  const { message } = err
  for (const msg of [message, undefined])
    expect(logText(JSON.stringify({ ...failed, msg, err: { message } }))).toBe(`12:03:04.512 fatal ${message}`)
})

test.each(['listening on 8080', '{ not JSON', '{"height":12}'])('any other line is not changed: %s', (text) => {
  expect(logText(text)).toBe(text)
  expect(logTimeMs(text)).toBeUndefined()
})

test('the reason of a panic is shown instead of its last frames', () => {
  const frames = Array.from({ length: 30 }, (_, line) => `\tmain.go:${line}`)
  expect(crashLines(['started', 'panic: no such store', ...frames])[0]).toBe('panic: no such store')
})

test('the errors of a node leave out repetitions, stack traces and the coming and going of peers', () => {
  const log = [
    '1:01PM ERR disk is full',
    '1:02PM ERR disk is full stack="goroutine 1"',
    '1:03PM ERR EOF module=p2p',
    '1:04PM INF served',
  ]
  expect(errorLines(log)).toEqual(['1:02PM ERR disk is full'])
})

test('a wrong JWT secret is named instead of the errors that follow from it', () => {
  const log = ['warn: Unauthorized: signature is invalid', 'error: Block not in forkChoice']
  expect(errorLines(log)).toEqual([log[0], expect.stringContaining('The JWT secret is wrong')])
})

test("a traceback of Python ends with the program's own frame and the error", () => {
  const own = ['  File "api.py", line 3, in query', '    return run(command)']
  const library = ['  File "/usr/lib/python3.11/subprocess.py", line 571, in run', '    raise CalledProcessError(code)']
  const error = 'subprocess.CalledProcessError: exit status 1'
  expect(crashLines([...own, '           ^^^^^^^^^^^^', ...library, error])).toEqual([...own, error])
})

test.each(["KeyError: 'url'", 'TypeError: db.ping is not a function'])('an exception is an error: %s', (line) => {
  expect(errorLines(['listening', line, '    at health (api.js:3:9)', 'GET /health 500'])).toEqual([line])
})
