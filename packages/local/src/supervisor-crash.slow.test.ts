import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import { makeLocalPlace, untilTrue } from '../testing/local-place.ts'
import { dataDirectoryOf, dataDirectoryVariable } from './files/home.ts'
import { sizeOf } from './logs/file-ranges.ts'
import { logPathOf } from './logs/log-files.ts'
import { marksOfRange } from './logs/log-times.ts'

const pidOf = (instance: string | undefined): number => Number(instance?.split(' ')[0])

test('processes keep running if the supervisor is killed, and an observation reports that it is gone', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep({ replicas: 2 })
  const before = await suite.instances(resource, [0, 1])
  await place.killSupervisor()
  expect(await suite.instances(resource, [0, 1])).toEqual(before)

  process.kill(pidOf(before[1]), 'SIGKILL')
  const observed = await suite.until(resource, ({ replicas }) => replicas[1]?.readiness.reason === 'Stopped')
  expect(observed.readiness.state).toBe('failed')
  expect(observed.replicas.map(({ readiness }) => readiness)).toEqual([
    expect.objectContaining({ state: 'ready', reason: 'Unsupervised' }),
    expect.objectContaining({ state: 'failed', reason: 'Stopped' }),
  ])
  const { warnings } = await place.target.observe({ signal: suite.signal() })
  expect(warnings).toEqual([expect.stringContaining('supervisor is not running')])
})

test('a program loses no line while its supervisor is dead, and the next one records times again', async () => {
  await using place = await makeLocalPlace()
  const { suite, home, target } = place
  const resource = await suite.keep()
  const { component } = resource
  const log = logPathOf(home, `${component}-0`)
  const say = (text: string) => suite.post(resource, 0, '/say', text)
  const untilRecorded = () => untilTrue(() => marksOfRange(log, 0, sizeOf(log)).at(-1)?.endBytes === sizeOf(log))
  await say('before')
  await untilRecorded()
  await place.killSupervisor()
  await say('unwatched')
  await say('last unwatched')
  await place.another().apply({ resource: await suite.resource(), replicas: 'all', signal: suite.signal() })
  await untilRecorded()
  await say('after')
  await untilRecorded()
  const lines = await Array.fromAsync(target.logs({ component, tailLines: 4, follow: false, signal: suite.signal() }))
  expect(lines.map(({ text }) => text)).toEqual(['before', 'unwatched', 'last unwatched', 'after'])
  expect(lines.filter(({ isTimeEstimated }) => isTimeEstimated)).toMatchObject([{ text: 'unwatched' }])
})

test('a watch notices that the supervisor was killed', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep()
  await place.killSupervisor()
  const unsupervised = await suite.until(resource, ({ replicas }) => replicas[0]?.readiness.reason === 'Unsupervised')
  expect(unsupervised.readiness.state).toBe('ready')
})

test('the next apply starts a supervisor, which adopts the running processes and restarts nothing', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep({ replicas: 2 })
  const before = await suite.instances(resource, [0, 1])
  await place.killSupervisor()

  const other = await suite.resource()
  await place.another().apply({ resource: other, replicas: 'all', signal: suite.signal() })
  const seen = await suite.ready(resource)
  expect(await suite.instances(resource, [0, 1])).toEqual(before)
  expect(seen.replicas.map(({ restarts }) => restarts)).toEqual([0, 0])
  await suite.run(await suite.changed(resource, { replicas: 2, revision: 'b' }))
  expect(await suite.revisions(resource, [0, 1])).toEqual(['b', 'b'])
})

test('a process that died without a supervisor is started by the next one, and has not crashed', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep({ replicas: 2 })
  const before = await suite.instances(resource, [0, 1])
  await place.killSupervisor()
  process.kill(pidOf(before[0]), 'SIGKILL')
  await suite.until(resource, ({ replicas }) => replicas[0]?.readiness.reason === 'Stopped')
  await place.target.supervise({ signal: suite.signal() })
  const { replicas } = await suite.ready(resource)
  expect(replicas[0]).toMatchObject({ restarts: 0, lastEnd: { atMs: expect.any(Number) } })
  const after = await suite.instances(resource, [0, 1])
  expect(after[0]).not.toBe(before[0])
  expect(after[1]).toBe(before[1])
})

test('an unrecorded process is stopped before its replacement starts', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.resource()
  // The state after a supervisor was killed between starting and recording a process.
  const directory = dataDirectoryOf(place.home, resource.id, 0)
  mkdirSync(directory, { recursive: true })
  const stray = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], {
    detached: true,
    stdio: 'ignore',
    env: { [dataDirectoryVariable]: directory },
  })
  const exited = once(stray, 'exit')
  await suite.run(resource)
  expect(await exited).toEqual([null, 'SIGTERM'])
})
