import { utimesSync, writeFileSync } from 'node:fs'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { desiredReplica, temporaryHome, writeSet } from '../../../testing/stored-home.ts'
import { fileOfName } from '../../files/home.ts'
import { identifyProcess } from '../../processes/process-identity.ts'
import { bootCheckFile } from '../../state/boot-check-record.ts'
import type { ReplicaStatus, SetStatus } from '../../state/set-status.ts'
import { isStopped, recordStop } from '../../state/stops.ts'
import type { RunnerContext, SetFacts } from '../runner-context.ts'
import { guardVotes, unattendedStarts } from './vote-guard.ts'

const says = (state: string) => `console.log('{"state":"${state}"}');`

/** Sets up a signer whose check is this script. */
function signer(script: string, sets = ['processes/node']) {
  const home = temporaryHome()
  const wanted = desiredReplica(home)
  const set = writeSet(home, [wanted, { ...desiredReplica(home, 'other'), name: 'node-1' }])
  const entry = join(home.root, 'check.cjs')
  writeFileSync(entry, script)
  writeFileSync(
    join(home.secrets, bootCheckFile),
    JSON.stringify({ version: 1, entry, sets, variables: { URL: 'witness' } }),
  )
  const answers: Record<string, unknown>[] = []
  const log: RunnerContext['log'] = (_, fields) => void answers.push({ ...fields })
  const context = { home, log, unattended: new Set<string>() } as RunnerContext
  const onHold = vi.fn()
  const start = (status: object = { run: 0, exits: [] }) =>
    guardVotes(context, { set: { id: set.id } as SetFacts, wanted, status: status as ReplicaStatus, onHold })
  return { home, set, context, answers, onHold, start }
}

function freezeTime(): number {
  vi.setSystemTime(Date.now())
  onTestFinished(() => void vi.useRealTimers())
  return Date.now()
}

test.each([
  ['with a line break', says('yes')],
  ['as in 0.3.0', `process.stdout.write('{"state":"yes"}')`],
])('a foreign vote that is reported %s holds the signer once', async (_, script) => {
  const { home, start, onHold } = signer(script)
  for (let round = 0; round < 2; round++) expect(await start()).toMatchObject({ finding: { reason: 'StoppedByUser' } })
  expect([isStopped(home, 'node-0'), onHold.mock.calls.length]).toEqual([true, 1])
})

test.each([
  [says('no'), [{ state: 'no', isLate: false }]],
  ['process.exit(3)', [{ state: 'unknown', reason: 'the check has ended with 3' }]],
  ['console.log("nonsense")', [{ state: 'unknown', reason: expect.stringContaining('JSON') }]],
  ['', []],
])('the signer starts after the check `%s`', async (script, logged) => {
  const { start, answers } = signer(script)
  expect(await start()).toBeUndefined()
  expect(answers).toMatchObject(logged)
})

test('a set that does not vote is not checked', async () => {
  const { home, start, answers } = signer(says('yes'), [])
  expect(await start()).toBeUndefined()
  writeFileSync(join(home.secrets, bootCheckFile), '')
  expect([await start(), answers]).toEqual([undefined, []])
})

test.each([false, true])('a late witness stops the signer unless it was replaced: %s', async (isReplaced) => {
  const { home, start, answers } = signer(says('unknown') + says('yes'))
  if (isReplaced) writeSet(home, [desiredReplica(home, 'second')])
  await start()
  await expect.poll(() => answers.at(-1)).toEqual({ replica: 'node-0', state: 'yes', isLate: true })
  expect(isStopped(home, 'node-0')).toBe(!isReplaced)
})

test('the check is told by when the last process had certainly ended', async () => {
  const { context, start, answers } = signer(`const [, , , name, ms, when] = process.argv
    console.log(JSON.stringify({ name, endedAtMs: Number(ms), when, url: process.env.URL }))`)
  const nowMs = freezeTime()
  const toldAt = async (when: string, run: number, ...endsMs: number[]) => {
    if (when === 'boot') context.unattended.add('node-0')
    await start({ run, exits: endsMs.map((endedAtMs, index) => ({ run: index + 1, endedAtMs })) })
    expect(answers.at(-1)).toMatchObject({ name: 'node-0', when, url: 'witness' })
    return answers.at(-1)?.['endedAtMs']
  }
  expect(await toldAt('boot', 0)).toBe(nowMs)
  expect(await toldAt('boot', 2, nowMs - 1)).toBe(nowMs - 1)
  const latestBootMs = nowMs - uptime() * 1_000
  const bootMs = await toldAt('boot', 1)
  expect(bootMs).toBeLessThanOrEqual(latestBootMs)
  expect(bootMs).toBeGreaterThanOrEqual(nowMs - uptime() * 1_000)
  expect(await toldAt('start', 3, 10, 20, 30)).toBe(30)
  expect(await toldAt('start', 2, 10)).toBe(nowMs)
})

test('a start is unattended unless a command has just asked for it, or the replica runs or is stopped', () => {
  const { home, set } = signer('')
  const nowMs = freezeTime()
  const writtenBefore = (ms: number) => utimesSync(join(home.desired, fileOfName(set.id)), 0, new Date(nowMs - ms))
  const statusWith = (process: unknown) => ({ generation: 1, replicas: [{ name: 'node-0', process }] }) as SetStatus
  writtenBefore(5_000)
  expect(unattendedStarts(home, set, undefined)).toEqual([])
  expect(unattendedStarts(home, set, statusWith(null))).toEqual(['node-0', 'node-1'])
  expect(unattendedStarts(home, set, statusWith(identifyProcess(process.pid)))).toEqual(['node-1'])
  writtenBefore(31_000)
  recordStop(home, 'node-1')
  expect(unattendedStarts(home, set, undefined)).toEqual(['node-0'])
})

test('a failure to hold the signer after a late answer is logged', async () => {
  const { start, answers, onHold } = signer(says('unknown') + says('yes'))
  onHold.mockImplementation(() => {
    throw new Error('the disk is full')
  })
  await start()
  await expect.poll(() => answers.at(-1)).toMatchObject({ replica: 'node-0', error: { message: 'the disk is full' } })
})
