import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { freePort } from '@windlass/interfaces/testing/free-ports'
import type { SuiteContext } from '@windlass/target/conformance-context'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { fixtureResource } from '../testing/fixture-resource.ts'
import { type LocalPlace, makeLocalPlace, untilTrue } from '../testing/local-place.ts'
import { logPartsOf, logPathOf } from './logs/log-files.ts'
import { readSetStatus } from './state/set-status.ts'

let place: LocalPlace
let suite: SuiteContext

beforeAll(async () => {
  place = await makeLocalPlace()
  suite = place.suite
})
afterAll(() => place[Symbol.asyncDispose]())

const pidOf = (instance: string | undefined): number => Number(instance?.split(' ')[0])

test('a killed process is restarted, and its status says why during the delay', async () => {
  const resource = await fixtureResource({ component: 'killed' })
  await suite.run(resource)
  const [instance] = await suite.instances(resource, [0])
  const backOff = suite.until(resource, ({ readiness }) => readiness.reason === 'BackOff')
  process.kill(pidOf(instance), 'SIGKILL')
  expect((await backOff).readiness.detail).toMatch(/killed-0: was killed by SIGKILL.*started revision a/s)
  await suite.until(resource, ({ replicas, readiness }) => readiness.state === 'ready' && replicas[0]?.restarts === 1)
})

test('a process that stops answering its live probe is restarted', async () => {
  const quick = place.another({
    probing: { startingIntervalMs: 20, readyIntervalMs: 20, timeoutMs: 100, failedLiveProbes: 3 },
  })
  const resource = await fixtureResource({ component: 'hangs' })
  await quick.apply({ resource, replicas: 'all', signal: suite.signal() })
  await suite.ready(resource)
  await suite.post(resource, 0, '/stop-living', '')
  const { replicas } = await suite.until(resource, (seen) => seen.replicas[0]?.restarts === 1)
  expect(replicas[0]?.readiness.detail).toMatch(/its live probe failed 3 times in a row.*no response within 100 ms/s)
  await suite.ready(resource)
})

test('a slow process is progressing until it answers, and is not restarted', async () => {
  const resource = await fixtureResource({ component: 'slow', config: { listenAfterMs: 400 } })
  await suite.apply(resource)
  const starting = await suite.until(resource, ({ readiness }) => readiness.detail.includes('connection refused'))
  expect(starting.readiness).toMatchObject({ state: 'progressing', reason: 'Starting' })
  const ready = await suite.ready(resource)
  expect(ready.replicas[0]?.restarts).toBe(0)
})

test('a process that does not stop is killed after its grace period', async () => {
  const resource = await fixtureResource({
    component: 'stubborn',
    config: { ignoreSigterm: true },
    set: { stopGraceMs: 150 },
  })
  await suite.run(resource)
  const draining = suite.until(resource, ({ readiness }) => readiness.reason === 'Draining')
  await place.target.remove({ id: resource.id, volumes: 'keep', signal: suite.signal() })
  expect((await draining).readiness.detail).toContain('0.15 s')
  expect(await suite.observed(resource)).toBeUndefined()
})

test('a job that exits with 0 has completed, and is not run again', async () => {
  const program = join(place.home.root, 'job.ts')
  writeFileSync(program, 'process.stdout.write("did it\\n")')
  const restart = { policy: 'on-failure', budget: 0, windowMs: 60_000 } as const
  const job = await fixtureResource({ component: 'job', set: { program, restart } })
  await suite.apply(job)
  const seen = await suite.ready(job)
  expect(seen.replicas[0]?.readiness.reason).toBe('Completed')
  const unmoved = await fixtureResource({ component: 'job', set: { program, restart, stopGraceMs: 1 } })
  await suite.apply(unmoved)
  expect(await suite.ready(unmoved)).toMatchObject({ replicas: [{ restarts: 0 }] })
  expect(await suite.logs(job, { tailLines: 10 })).toEqual(['did it'])
})

test('a failed resource is retried when it is applied again', async () => {
  const program = join(place.home.root, 'late.ts')
  const resource = await fixtureResource({ component: 'late', set: { program } })
  await suite.apply(resource)
  const failed = await suite.until(resource, ({ readiness }) => readiness.state === 'failed')
  expect(failed.readiness).toMatchObject({ reason: 'ProgramMissing', detail: expect.stringContaining(program) })
  writeFileSync(program, 'setInterval(() => {}, 1000)\nprocess.stdout.write("here now\\n")')
  await suite.apply(resource)
  await suite.until(resource, ({ replicas }) => replicas[0]?.readiness.detail.includes('connection refused') === true)
  rmSync(program)
})

test('a replica that cannot be started fails its replacement, with the reason', async () => {
  const resource = await fixtureResource({ component: 'replaced' })
  await suite.run(resource)
  const program = join(place.home.root, 'nowhere.ts')
  await suite.apply(await fixtureResource({ component: 'replaced', revision: 'b', set: { program } }), 'hold')
  await expect(
    place.target.replaceReplica({ id: resource.id, ordinal: 0, signal: suite.signal() }),
  ).rejects.toMatchObject({ code: 'LOCAL_REPLICA_NOT_STARTED', message: expect.stringContaining(program) })
})

test('a port in use is reported with the process that uses it, and used as soon as it is free', async () => {
  const resource = await fixtureResource({ component: 'taken' })
  const port = portOf(resource)
  const holder = createServer().listen(port, '127.0.0.1')
  await once(holder, 'listening')
  await suite.apply(resource)
  const { readiness } = await suite.until(resource, (seen) => seen.readiness.state === 'failed')
  expect(readiness.reason).toBe('PortTaken')
  expect(readiness.detail).toContain(`Port ${port} (http) is in use by process ${process.pid}: `)
  expect(readiness.detail).toMatch(/: \S*node.*another port/)
  holder.close()
  await once(holder, 'close')
  await suite.apply(resource)
  await suite.ready(resource)
})

test('a process that cannot be started is retried until it starts', async () => {
  const resource = await fixtureResource({ component: 'blocked' })
  const inTheWay = join(place.home.data, 'blocked-0')
  mkdirSync(place.home.data, { recursive: true })
  writeFileSync(inTheWay, 'no directory')
  await suite.apply(resource)
  const { readiness } = await suite.until(resource, (seen) => seen.readiness.state === 'failed')
  expect(readiness).toMatchObject({ reason: 'StartFailed', detail: expect.stringContaining('EEXIST') })
  rmSync(inTheWay)
  await suite.ready(resource)
})

test('a port in use by another replica of the release is reported with that replica', async () => {
  const first = await fixtureResource({ component: 'first' })
  await suite.run(first)
  const ports = { http: portOf(first), other: await freePort() }
  const replicas = [{ name: 'second-0', ordinal: 0, ports, environment: {} }]
  await suite.apply(await fixtureResource({ component: 'second', set: { replicas } }))
  const second = await fixtureResource({ component: 'second' })
  const { readiness } = await suite.until(second, (seen) => seen.readiness.state === 'failed')
  expect(readiness.detail).toContain('is in use by first-0 of this release')
})

test('a port held by a child of a dead replica is freed', async () => {
  const resource = await fixtureResource({ component: 'parent' })
  const port = portOf(resource)
  const program = join(place.home.root, 'parent.ts')
  const child = `require('net').createServer().listen(${port}, '127.0.0.1', () => console.log('child listens'))`
  writeFileSync(
    program,
    `import('node:child_process').then((m) => m.spawn(process.execPath, ['-e', \`${child}\`], { stdio: 'inherit' }))`,
  )
  await suite.apply(await fixtureResource({ component: 'parent', set: { program, probes: {} } }))
  for await (const { text } of place.target.logs({
    component: 'parent',
    tailLines: 10,
    follow: true,
    signal: suite.signal(),
  })) {
    if (text === 'child listens') break
  }
  const pid = Number(
    (await place.target.evidence({ component: 'parent', signal: suite.signal() }))['status.json']?.match(
      /"pid": (\d+)/,
    )?.[1],
  )
  process.kill(pid, 'SIGKILL')
  await suite.run(resource)
})

test('a change without effect on the process restarts nothing, and the replica counts as updated', async () => {
  await suite.run(await fixtureResource({ component: 'unmoved' }))
  const resource = await fixtureResource({ component: 'unmoved', set: { stopGraceMs: 1_500 } })
  const before = await suite.instances(resource, [0])
  await suite.apply(resource, 'hold')
  await suite.ready(resource)
  expect(await suite.instances(resource, [0])).toEqual(before)
})

test('a log that grows too large is rotated while the process runs, and can be followed', async () => {
  const talker = await fixtureResource({ component: 'talker' })
  const small = place.another({ maxLogBytes: 500 })
  await small.apply({ resource: talker, replicas: 'all', signal: suite.signal() })
  await suite.ready(talker)
  const long = 'x'.repeat(600)
  const follow = { component: 'talker', tailLines: 1, follow: true, signal: suite.signal() }
  const lines: string[] = []
  for await (const { text } of place.target.logs(follow)) {
    lines.push(text)
    if (text === 'started revision a') await suite.post(talker, 0, '/say', long)
    if (text === long) {
      await untilTrue(() => logPartsOf(place.home, 'talker-0').length > 0)
      await suite.post(talker, 0, '/say', 'after')
    }
    if (text === 'after') break
  }
  expect(lines).toEqual(['started revision a', long, 'after'])
  expect(await suite.logs(talker, { tailLines: 10 })).toEqual(lines)
})

function portOf(resource: { body: unknown }): number {
  const body = resource.body as { replicas: { ports: { http: number } }[] }
  return body.replicas[0]?.ports.http ?? 0
}

test('a stop signal applies without a restart, also under the next supervisor', async () => {
  await using own = await makeLocalPlace()
  const wanted = { component: 'db', config: { ignoreSigterm: true } }
  const before = await fixtureResource(wanted)
  await own.suite.run(before)
  const instances = await own.suite.instances(before, [0])
  const resource = await fixtureResource({ ...wanted, set: { stopSignal: 'SIGINT' } })
  await own.suite.run(resource)
  expect(await own.suite.instances(resource, [0])).toEqual(instances)
  await own.killSupervisor()
  await own.target.remove({ id: resource.id, volumes: 'keep', signal: own.suite.signal() })
  expect(readFileSync(logPathOf(own.home, 'db-0'), 'utf8')).toBe('started revision a\ninterrupted\n')
})

test('a crashed service is tried again with a new budget when what it needs is back', async () => {
  const needed = await fixtureResource({ component: 'needed' })
  const worker = { ...(await fixtureResource({ component: 'worker', behaviour: 'crashes' })), needs: [needed.id] }
  const other = await fixtureResource({ component: 'unrelated', behaviour: 'crashes' })
  const statusOf = (id: string) => readSetStatus(place.home, id)?.replicas[0]
  await suite.run(needed)
  for (const resource of [worker, other]) {
    await suite.apply(resource)
    await suite.until(resource, ({ readiness }) => readiness.reason === 'CrashLoop')
  }
  process.kill(pidOf((await suite.instances(needed, [0]))[0]), 'SIGKILL')
  // After a rest that has run out, there is only one attempt, and then a rest of 120 s.
  await expect
    .poll(() => statusOf(worker.id))
    .toMatchObject({ run: 4, readiness: { detail: expect.stringContaining('tried again in 60 s') } })
  expect(statusOf(other.id)?.run).toBe(2)
})
