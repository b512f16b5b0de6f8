import { once } from 'node:events'
import { readdirSync, readlinkSync, rmSync, watch } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import fc from 'fast-check'
import { expect, type TestContext, test } from 'vitest'
import { testSeed } from '../../packages/interfaces/testing/generated-inputs.ts'
import { defaultProbing } from '../../packages/local/src/state/desired-set.ts'
import { watchHealth } from '../../packages/local/src/supervisor/watch-health.ts'
import { backupIn, requirePrograms } from '../support/harness/backed-up-place.ts'
import { replicaProcesses, supervisorProcess } from '../support/harness/home-processes.ts'
import { Place } from '../support/harness/place.ts'
import { programProject, serverAnswering } from '../support/harness/program-project.ts'
import { SmallDisk } from '../support/harness/small-disk.ts'

/** This version logs more for each request than a pipe holds, and ends if that fails. */
const loggingServer = (version: string, setup = '') =>
  serverAnswering(
    `(log(), '${version}')`,
    `const log = () => fs.writeSync(1, 'request '.repeat(10_000) + '\\n')\n${setup}`,
  )

/** Starts a service on a small disk. */
async function startOnSmallDisk(context: TestContext, { hasBackups = false } = {}) {
  const disk = new SmallDisk(context, 24)
  const place = await Place.make({ environment: { WINDLASS_OBSERVE_SECONDS: '0' } }, disk.path)
  context.onTestFinished(async () => {
    using _ = disk
    disk.free()
    await place[Symbol.asyncDispose]()
  })
  const project = programProject(place)
  const { windlass } = project
  const done = async (line: string) => expect(await windlass(line), line).toMatch(/^0 /)
  const backup = hasBackups ? backupIn(place, { stop: true }) : undefined
  const watcher = hasBackups ? { kind: 'watcher', ports: { api: place.ports.metrics } } : undefined
  project.describe({ pod: { drainSeconds: 1 }, backup }, { watcher })
  place.write('api/main.js', loggingServer('one'))
  await done('up --detach')
  return { disk, place, windlass, done, answer: () => project.get().catch(() => 'no answer') }
}

/** Lists the processes that read the output of a program. */
function relaysOf(pid: number | undefined): number[] {
  const pipe = readlinkSync(`/proc/${pid}/fd/1`)
  const reads = (other: string) => {
    try {
      return readlinkSync(`/proc/${other}/fd/0`) === pipe
    } catch {
      return false
    }
  }
  return readdirSync('/proc').filter(reads).map(Number)
}

function kill(...pids: readonly (number | undefined)[]): void {
  for (const pid of pids) process.kill(pid ?? Number.NaN, 'SIGKILL')
}

test('on a full disk, a program that logs serves on, whatever else is killed, and the commands work', async (context) => {
  const { disk, place, windlass, done, answer } = await startOnSmallDisk(context)
  const program = () => replicaProcesses(place.home)['api-0']
  const expectServing = async () => {
    for (let request = 0; request < 30; request++) expect(await answer()).toBe('one')
  }
  const first = program()
  disk.fill()
  await expectServing()
  kill(supervisorProcess(place.home))
  await expectServing()
  await done('up --detach')
  kill(...relaysOf(first))
  await expectServing()
  kill(supervisorProcess(place.home), ...relaysOf(first))
  const waiting = answer()
  await done('up --detach')
  expect(await waiting).toBe('one')
  await expectServing()
  expect(program()).toBe(first)

  kill(first)
  await expect.poll(() => windlass('status')).toMatch(/api +running .* 1 +http/)
  await expectServing()
  disk.fillInodes()
  await done('stop api')
  expect(await answer()).toBe('no answer')
  await done('start api')
  disk.free()
  await expectServing()
  await expect.poll(() => windlass('logs api --tail 1')).toContain('request request')
  disk.fill()
  await done('down --yes')
  expect(await answer()).toBe('no answer')
})

const floods = {
  log: `setInterval(() => console.error('it has failed again\\n'.repeat(5_000)))`,
  data: `const flood = () => {
    try { fs.appendFileSync(process.env.WINDLASS_DATA_DIR + '/flood', Buffer.alloc(2 ** 20)) } catch {}
    setImmediate(flood)
  }
  flood()`,
}

test.for(['log', 'data'] as const)(
  'a release whose %s fills the disk is stopped and rolled back',
  async (kind, context) => {
    const { disk, place, windlass, answer } = await startOnSmallDisk(context)
    disk.fill(8 * 2 ** 20)
    place.write('api/main.js', loggingServer('two', floods[kind]))
    expect(await windlass('deploy --observe 8')).toMatch(/^3 .*(it has|its log would have) filled the disk/s)
    expect(await answer()).toBe('one')
    if (kind === 'log') expect(disk.freeBytes).toBeGreaterThan(6 * 2 ** 20)
  },
)

test('a release that fills the disk later is rolled back while it takes every free block', async (context) => {
  const { disk, place, done, answer } = await startOnSmallDisk(context)
  place.write('api/main.js', loggingServer('two', `process.on('SIGUSR2', () => { ${floods.data} })`))
  await done('deploy')
  process.kill(replicaProcesses(place.home)['api-0'] ?? Number.NaN, 'SIGUSR2')
  await expect.poll(() => disk.freeBytes).toBe(0)
  await done('rollback --yes')
  expect(await answer()).toBe('one')
})

test('a log that grows steadily never takes the last space, and fails its release, also one that ran before', async (context) => {
  const { disk, place, windlass, done, answer } = await startOnSmallDisk(context)
  const flood = `setInterval(() => console.error('retry\\n'.repeat(10_000)), 20)`
  place.write('api/main.js', loggingServer('two', flood))
  await done('deploy')
  await done('rollback --yes')
  disk.fill(8 * 2 ** 20)
  let leastBytes = disk.freeBytes
  const meter = setInterval(() => {
    leastBytes = Math.min(leastBytes, disk.freeBytes)
  }, 10)
  const output = await windlass('deploy --observe 12').finally(() => clearInterval(meter))
  expect(output).toMatch(/^3 .*its log would have filled the disk/s)
  expect(leastBytes).toBeGreaterThan(2 ** 20)
  expect(await answer()).toBe('one')
})

function spendReserve(place: Place, keptPieces = 0): void {
  const reserve = join(place.home, 'supervisor/.reserve')
  for (const piece of readdirSync(reserve).slice(keptPieces)) rmSync(join(reserve, piece))
}

test.for([
  { command: 'stop api', lacks: 'inodes', recovery: ['start api'] },
  { command: 'down --yes', lacks: 'bytes', recovery: ['down --yes', 'up --detach'] },
])('$command ends the programs without a reserve and without $lacks', async ({ command, lacks, recovery }, context) => {
  const { disk, place, windlass, done, answer } = await startOnSmallDisk(context)
  expect(await answer()).toBe('one')
  spendReserve(place)
  disk.fill()
  if (lacks === 'inodes') disk.fillInodes()
  expect(await windlass(command)).toMatch(/^0 .*stopped api-0.*the history does not record/s)
  expect(await answer()).toBe('no answer')
  disk.free()
  await expect.poll(() => place.read('home/status/processes%2Fapi.json')).toContain('StoppedByUser')
  expect(await answer()).toBe('no answer')
  for (const line of recovery) await done(line)
  expect(await answer()).toBe('one')
})

test('a deploy leaves the rest of the reserve to a rollback', async (context) => {
  const { disk, place, windlass, done, answer } = await startOnSmallDisk(context)
  place.write('api/main.js', loggingServer('two'))
  await done('deploy')
  spendReserve(place, 64)
  disk.fill()
  place.write('api/main.js', loggingServer('three'))
  expect(await windlass('deploy')).toMatch(/^1 .*the disk is full.*kept for/s)
  await done('rollback --yes')
  expect(await answer()).toBe('one')
})

test('a rollback without a reserve takes the space of the oldest logs', async (context) => {
  const { disk, place, windlass, done, answer } = await startOnSmallDisk(context)
  for (let request = 0; request < 10; request++) await answer()
  place.write('api/main.js', loggingServer('two'))
  await done('deploy')
  spendReserve(place)
  disk.fill()
  expect(await windlass('rollback --yes')).toMatch(/^0 .*the oldest logs were deleted/s)
  expect(await answer()).toBe('one')
})

test('on a full disk, `up`, `status` and `logs` name the disk as the cause of a crash', async (context) => {
  const { disk, place, windlass, done } = await startOnSmallDisk(context)
  const { rpc, p2p, metrics } = place.ports
  const consensus = { blockTimeSeconds: 1, initialDifficultyHexDigits: 1 }
  const node = { kind: 'chain', replicas: 1, ports: { rpc, p2p, ws: rpc + 1, metrics }, consensus }
  programProject(place).describe({ pod: { drainSeconds: 1 } }, { node })
  await done('deploy')
  await done('down --yes')
  disk.fill()
  const output = await windlass('up --detach')
  expect(output).toMatch(/node-0 crashes on a full disk.*the disk is full: free some space/s)
  const status = await windlass('status')
  expect(status).toContain('node-0 crashes on a full disk')
  expect(output + status).not.toMatch(/resync|printed nothing|--previous/)
  expect(await windlass('logs node')).toContain('is full, so new log lines are lost')
})

test('a failing probe restarts a process only once the disk has room', async (context) => {
  using disk = new SmallDisk(context, 4)
  disk.fill()
  let probes = 0
  await using server = createServer((_, response) => {
    if (++probes === 40) disk.free()
    response.writeHead(probes <= 2 ? 200 : 503).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const reason = await watchHealth({
    care: {
      probes: { live: { port: 'http', path: '/' } },
      probing: { ...defaultProbing, readyIntervalMs: 1, startingIntervalMs: 1, failedLiveProbes: 3 },
      restart: { policy: 'always', budget: 3, windowMs: 60_000 },
    },
    ports: { http: (server.address() as AddressInfo).port },
    directories: [disk.path],
    signal: context.signal,
    onFinding: () => undefined,
  })
  expect(reason).toContain('failed 3 times')
  expect(probes).toBeGreaterThan(40)
})

test('a release is not blamed for a disk that something else fills', async (context) => {
  const { disk, place, answer } = await startOnSmallDisk(context)
  place.write('api/main.js', loggingServer('two'))
  const deploy = place.start(['deploy', '--observe', '6'])
  await expect.poll(answer, { interval: 500 }).toBe('two')
  disk.fill()
  expect(await deploy.ended).toMatchObject({ exitCode: 0 })
})

/** Counts the changes of the records, of which a command makes dozens. At that number, the disk runs out of bytes or inodes. */
const moment = fc.record({ afterChanges: fc.integer({ min: 1, max: 60 }), lacks: fc.constantFrom('bytes', 'inodes') })

test('the disk fills at any moment of a deploy, a rollback or a backup', async (context) => {
  requirePrograms(context)
  const { disk, place, windlass, done, answer } = await startOnSmallDisk(context, { hasBackups: true })
  place.write('home/data/api-0/rows', 'precious')
  const moments = fc.sample(moment, { seed: testSeed(), numRuns: 9, unbiased: true })
  for (const [round, { afterChanges, lacks }] of moments.entries()) {
    const command = ['deploy', 'rollback --yes', 'backup'][round % 3] ?? ''
    const story = `${command} without ${lacks} after ${afterChanges} changes`
    if (command === 'deploy') place.write('api/main.js', loggingServer(`version ${round}`))
    const before = await answer()
    const fill = () => (lacks === 'bytes' ? disk.fill() : disk.fillInodes())
    let changes = 0
    const watchers = ['lease', 'records', 'desired', 'status'].map((name) =>
      watch(join(place.home, name), () => ++changes >= afterChanges && fill()),
    )
    const output = await windlass(command)
    for (const watcher of watchers) watcher.close()
    fill()

    // A rollback must work. The others need room for code or copies, and may fail if they say why and leave all as it was.
    const isDone = output.startsWith('0 ')
    if (!isDone)
      expect(output, story).toMatch(command.startsWith('rollback') ? /^0 / : /disk is full|no space left|MiB free/i)
    const isReplaced = isDone && command !== 'backup'
    if (command === 'deploy' && !isDone) {
      await expect.poll(answer, { message: story }).toBe(before)
      disk.free()
      await done('deploy')
    }
    const expected = command === 'deploy' ? `version ${round}` : 'one'
    if (isReplaced) expect(await answer(), story).toBe(expected)
    else await expect.poll(answer, { message: story }).toBe(expected)
    await expect.poll(() => windlass('status'), { message: story }).toMatch(/api +running/)
    disk.free()
  }
  await done('backup')
})

test('a signer starts on a full disk only while the reserve can store its guard', async (context) => {
  const { disk, place, windlass, done } = await startOnSmallDisk(context)
  const program = `require('http').createServer((request, response) => {
    response.end(JSON.stringify({ height: Math.floor(Date.now() / 1000), hash: request.url }))
  }).listen(process.env.WINDLASS_RPC_PORT, '127.0.0.1')`
  const node = {
    kind: 'chain',
    client: 'custom',
    facts: { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } },
    run: ['node', '-e', program],
    replicas: 1,
    blockSeconds: 1,
    ports: { rpc: place.ports.rpc, p2p: place.ports.p2p },
    signs: true,
    lastVote: 'vote',
  }
  programProject(place).describe({ pod: { drainSeconds: 1 } }, { node })
  await done('deploy')
  const starts = () => place.read('home/logs/supervisor.log').match(/"started","replica":"node-0"/g)?.length
  const answer = () =>
    programProject(place)
      .get('/', place.ports.rpc)
      .catch(() => 'no answer')

  // Three pieces are enough to report the state, but too few for a signer.
  spendReserve(place, 3)
  disk.fill()
  kill(replicaProcesses(place.home)['node-0'])
  await expect.poll(() => windlass('status')).toContain('the guard of its key cannot be stored')
  expect([await answer(), starts()]).toEqual(['no answer', 1])
  disk.free()
  await expect.poll(answer).toContain('height')
})
