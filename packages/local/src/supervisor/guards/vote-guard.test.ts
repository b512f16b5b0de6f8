import { utimesSync, writeFileSync } from 'node:fs'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { desiredReplica, temporaryHome, writeSet } from '../../../testing/stored-home.ts'
import { fileOfName } from '../../files/home.ts'
import { identifyProcess } from '../../processes/process-identity.ts'
import { bootCheckFile } from '../../state/boot-check-record.ts'
import type { ReplicaStatus, SetStatus } from '../../state/set-status.ts'
import { forgetStop, isStopped, recordStop } from '../../state/stops.ts'
import { endedReplicas, idleReplicas, isJustWritten } from '../idle-replicas.ts'
import type { RunnerContext, SetFacts } from '../runner-context.ts'
import { PowerCutGuard } from './power-cut-guard.ts'
import { guardVotes } from './vote-guard.ts'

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
  const powerCut = new PowerCutGuard(home, log)
  onTestFinished(() => powerCut[Symbol.dispose]())
  const context = { home, log, powerCut } as RunnerContext
  const onHold = vi.fn()
  const start = (status: object = { run: 0, exits: [] }) =>
    guardVotes(context, { set: { id: set.id } as SetFacts, wanted, status: status as ReplicaStatus, onHold })
  const obstacle = (status: object = { run: 0, exits: [] }) =>
    powerCut.findObstacle({ set, wanted, status: status as ReplicaStatus })?.finding
  return { home, set, powerCut, answers, onHold, start, obstacle }
}

function freezeTime(): number {
  vi.setSystemTime(Date.now())
  onTestFinished(() => void vi.useRealTimers())
  return Date.now()
}

test.each([
  ['with a line break', says('yes')],
  ['without a line break', `process.stdout.write('{"state":"yes"}')`],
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

const echo = `const [, , , name, ms, when, idleAtMs] = process.argv
  console.log(JSON.stringify({ state: 'no', name, endedAtMs: Number(ms), when, idleAtMs: Number(idleAtMs), url: process.env.URL }))`

test('the check learns by when the last process had certainly ended', async () => {
  const { set, powerCut, start, obstacle, answers } = signer(echo)
  const nowMs = freezeTime()
  const endAt = async (when: string, run: number, ...endsMs: number[]) => {
    const status = { run, exits: endsMs.map((endedAtMs, index) => ({ run: index + 1, endedAtMs })) }
    if (when === 'start') await start(status)
    else {
      powerCut.noteIdle(set, 'node-0')
      await expect.poll(() => obstacle(status)).toBeUndefined()
    }
    expect(answers.at(-1)).toMatchObject({ name: 'node-0', when, url: 'witness' })
    return answers.at(-1)?.['endedAtMs']
  }
  expect(await endAt('start', 3, 10, 20, 30)).toBe(30)
  expect(await endAt('start', 2, 10)).toBe(nowMs)
  expect(await endAt('power-cut', 0)).toBe(nowMs)
  expect(await endAt('power-cut', 2, nowMs - 1)).toBe(nowMs - 1)
  const latestBootMs = Date.now() - uptime() * 1_000
  const bootMs = await endAt('power-cut', 1)
  expect(bootMs).toBeLessThanOrEqual(latestBootMs)
  expect(bootMs).toBeGreaterThanOrEqual(nowMs - uptime() * 1_000)
})

test('a new supervisor finds the replicas that neither run nor are stopped, and whether a command has just asked for them', () => {
  const { home, set } = signer('')
  const nowMs = freezeTime()
  const writtenBefore = (ms: number) => utimesSync(join(home.desired, fileOfName(set.id)), 0, new Date(nowMs - ms))
  const statusWith = (process: unknown) => ({ generation: 1, replicas: [{ name: 'node-0', process }] }) as SetStatus
  const idle = (status?: SetStatus) => idleReplicas(home, set, status).map(({ name }) => name)
  writtenBefore(5_000)
  expect([isJustWritten(home, set, undefined), isJustWritten(home, set, statusWith(null))]).toEqual([true, false])
  expect(idle(statusWith(null))).toEqual(['node-0', 'node-1'])
  expect(idle(statusWith(identifyProcess(process.pid)))).toEqual(['node-1'])
  writtenBefore(31_000)
  recordStop(home, 'node-1')
  expect([isJustWritten(home, set, undefined), idle()]).toEqual([false, ['node-0']])
})

describe('after a power cut', () => {
  const staysAlive = 'process.stdin.resume()'

  function idleSigner(script: string) {
    const found = signer(script)
    found.powerCut.noteIdle(found.set, 'node-0')
    return found
  }

  test.each([
    [says('waiting') + staysAlive, { state: 'progressing', reason: 'KeyCheck', detail: '' }],
    [says('unwitnessed') + staysAlive, { state: 'failed', reason: 'NoWitness' }],
    [says('waiting'), { state: 'failed', detail: expect.stringContaining('without an answer') }],
    ['process.exit(3)', { state: 'failed', detail: expect.stringContaining('`windlass restart node-0`') }],
  ])('the signer stays idle after the check `%s`', async (script, finding) => {
    const { home, obstacle } = idleSigner(script)
    expect(obstacle()).toMatchObject({ reason: 'KeyCheck' })
    await expect.poll(obstacle).toMatchObject(finding)
    expect(isStopped(home, 'node-0')).toBe(false)
  })

  test.each(['no', 'excused'])('the answer %s lets it start for a minute', async (state) => {
    const { powerCut, obstacle } = idleSigner(says('unwitnessed') + says(state))
    await expect.poll(obstacle).toBeUndefined()
    expect(powerCut.idleAtMs('node-0') !== undefined).toBe(state === 'no')
    vi.setSystemTime(freezeTime() + 61_000)
    expect(obstacle()).toMatchObject({ reason: 'KeyCheck' })
  })

  test('a foreign vote stops it, and `start` begins a new check', async () => {
    const { home, set, powerCut, obstacle } = idleSigner(says('yes'))
    await expect.poll(() => obstacle() && isStopped(home, 'node-0')).toBe(true)
    powerCut.follow([set])
    forgetStop(home, 'node-0')
    expect(obstacle()).toMatchObject({ reason: 'KeyCheck' })
  })

  test('the guard outlasts a removal and its supervisor, and ends with a start', () => {
    const { home, set, powerCut } = idleSigner(staysAlive)
    powerCut.follow([{ ...set, generation: set.generation + 1, replicas: [] }])
    const isGuardedByNextSupervisor = () => {
      using next = new PowerCutGuard(home, () => undefined)
      next.follow([set])
      const status = { run: 0, exits: [] } as unknown as ReplicaStatus
      return next.findObstacle({ set, wanted: desiredReplica(home), status }) !== undefined
    }
    expect([isGuardedByNextSupervisor(), isGuardedByNextSupervisor()]).toEqual([true, true])
    powerCut.noteStart('node-0')
    expect(isGuardedByNextSupervisor()).toBe(false)
  })

  test('the last status shows which replicas it has hit, whatever a command has asked for since', () => {
    const running = identifyProcess(process.pid)
    const replicas = [
      { name: 'adopted', process: running, readiness: { reason: 'Ready' } },
      { name: 'hit', process: { ...running, pid: 2 ** 30 }, readiness: { reason: 'Ready' } },
      { name: 'crashed', process: null, readiness: { reason: 'BackOff' } },
      { name: 'stopped', process: null, readiness: { reason: 'StoppedByUser' } },
    ]
    expect(endedReplicas({ replicas } as unknown as SetStatus)).toEqual(['hit', 'crashed'])
  })

  test('a change of its set begins a new check', async () => {
    const { set, powerCut, obstacle } = idleSigner(says('unwitnessed') + staysAlive)
    await expect.poll(obstacle).toMatchObject({ reason: 'NoWitness' })
    powerCut.follow([set])
    expect(obstacle()).toMatchObject({ reason: 'NoWitness' })
    powerCut.follow([{ ...set, generation: set.generation + 1 }])
    expect(obstacle()).toMatchObject({ reason: 'KeyCheck' })
  })
})

test('a failure to hold the signer after a late answer is logged', async () => {
  const { start, answers, onHold } = signer(says('unknown') + says('yes'))
  onHold.mockImplementation(() => {
    throw new Error('the disk is full')
  })
  await start()
  await expect.poll(() => answers.at(-1)).toMatchObject({ replica: 'node-0', error: { message: 'the disk is full' } })
})
