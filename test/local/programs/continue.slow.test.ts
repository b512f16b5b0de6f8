import { existsSync, mkdirSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { processesIn, replicaProcesses, supervisorProcess } from '../../support/harness/home-processes.ts'
import { Place } from '../../support/harness/place.ts'

let place: Place
beforeEach(async () => {
  place = await Place.make()
  return () => place[Symbol.asyncDispose]()
})

const describeStack = (components: object) => place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
const inPlace = (name: string) => join(place.directory, name)
const shell = (script: string) => ['sh', '-c', script]
const idle = ['sleep', '9999']

test('after down, a finished job stays finished while its data exists, and one failure removes nothing else', async () => {
  describeStack({
    keeper: { kind: 'database', run: idle, ports: {} },
    contracts: { kind: 'job', run: shell('echo ran >> runs.txt'), needs: ['keeper'] },
    side: { kind: 'service', run: shell('test ! -e broken.log && exec sleep 9999') },
  })
  await place.done(['up', '--detach'])
  await place.done(['down', '--yes'])
  place.write('broken.log', '')
  const failed = await place.run(['up', '--detach'])
  expect([failed.exitCode, failed.stdout]).toEqual([1, expect.stringContaining('What has started keeps running')])
  expect(Object.keys(replicaProcesses(place.home))).toEqual(['keeper-0'])
  rmSync(inPlace('broken.log'))
  await place.done(['up', '--detach'])
  expect(place.read('runs.txt')).toBe('ran\n')

  await place.done(['down', '--yes'])
  rmSync(join(place.home, 'data/keeper-0'), { recursive: true })
  await place.done(['up', '--detach'])
  expect(place.read('runs.txt')).toBe('ran\nran\n')
})

test('after a power loss, a service starts only when what it needs is ready', async () => {
  const listen = `setTimeout(() => require('node:net').createServer().listen(${place.ports.api}), 1500)`
  const call = `require('node:net').connect(${place.ports.api}).on('error', () => require('node:fs').writeFileSync('early.log', ''))`
  describeStack({
    db: { kind: 'service', run: [process.execPath, '-e', listen], ports: { sql: place.ports.api } },
    api: { kind: 'service', run: [process.execPath, '-e', call], needs: ['db'] },
  })
  await place.done(['up', '--detach'])
  await place.cutPower()
  expect((await place.run(['diagnose'])).stdout).toContain('as at a reboot')
  await place.done(['up', '--detach'])
  expect(existsSync(inPlace('early.log'))).toBe(false)
})

test('every process of a replica gets the signal and the time to drain, also one that has left its group', async () => {
  const worker = `process.on('SIGTERM', () => setTimeout(() => process.exit(require('node:fs').appendFileSync('saved.log', 'x')), 300))
    require('node:fs').appendFileSync('ready.log', 'x'); setInterval(() => {}, 1000)`
  place.write('worker.cjs', worker)
  place.write(
    'parent.cjs',
    `for (const detached of [false, true]) require('node:child_process').spawn(process.execPath, ['worker.cjs'], { detached })`,
  )
  describeStack({ bot: { kind: 'service', run: [process.execPath, 'parent.cjs'], pod: { drainSeconds: 100 } } })
  await place.done(['up', '--detach'])
  await expect.poll(() => existsSync(inPlace('ready.log')) && place.read('ready.log')).toBe('xx')
  const supervisor = supervisorProcess(place.home)
  await place.done(['down', '--yes'])
  expect(processesIn(place.directory).filter((pid) => pid !== supervisor)).toEqual([])
  expect(place.read('saved.log')).toBe(process.platform === 'linux' ? 'xx' : 'x')
})

test.each([
  [['./crlf.sh'], 'line ends of Windows'],
  [['./plain.txt'], 'chmod +x'],
  [['sleep 100'], '[sleep, 100]'],
  [
    [process.execPath, '-e', "(function deep(n) { if (n) deep(n - 1); throw new Error('the cause') })(20)"],
    'Error: the cause',
  ],
])('a program %j that does not start is explained', async (run, cause) => {
  writeFileSync(inPlace('crlf.sh'), '#!/bin/sh\r\nsleep 9\r\n', { mode: 0o755 })
  place.write('plain.txt', '')
  describeStack({ api: { kind: 'service', run } })
  const { stdout, stderr } = await place.run(['up', '--detach'])
  expect(stdout + stderr).toContain(cause)
})

test('variables are replaced in env, and the log of a failed first deploy stays readable', async () => {
  describeStack({
    api: { kind: 'service', run: idle },
    show: { kind: 'job', run: shell('printenv A; exit 1'), env: { A: '$(B)!', B: 'of $(WINDLASS_NAME)' }, retries: 0 },
  })
  expect((await place.run(['up', '--detach'])).exitCode).toBe(3)
  expect((await place.done(['logs', 'show'])).stdout).toMatch(/^show-0 \| \S+ of show-0!\n$/)
})

test('up --watch follows content, not times, and neither data nor a missing stack file', async () => {
  const server = (answer: string) => `require('node:http').createServer((_, reply) => {
    require('node:fs').appendFileSync('visits.txt', 'x'); reply.end('${answer}') }).listen(${place.ports.api})`
  const answer = async () => (await fetch(`http://127.0.0.1:${place.ports.api}`)).text()
  place.write('server.cjs', server('first'))
  place.write('visits.txt', '')
  describeStack({
    api: { kind: 'service', run: [process.execPath, 'server.cjs', 'visits.txt'], ports: { http: place.ports.api } },
  })
  const up = place.start(['up', '--watch'])
  await up.line(/^healthy: release 1/)
  await answer()
  const inAnHour = new Date(Date.now() + 3_600_000)
  utimesSync(inPlace('server.cjs'), inAnHour, inAnHour)
  mkdirSync(inPlace('node_modules'))
  renameSync(inPlace('windlass.yaml'), inPlace('node_modules/windlass.yaml'))
  place.write('node_modules/edited.cjs', server('second'))
  await answer()
  renameSync(inPlace('node_modules/windlass.yaml'), inPlace('windlass.yaml'))
  utimesSync(inPlace('node_modules/edited.cjs'), 1, 1)
  renameSync(inPlace('node_modules/edited.cjs'), inPlace('server.cjs'))
  await up.line(/^healthy: release 2/)
  expect(await answer()).toBe('second')
  await place.done(['down', '--yes'])
  await up.ended
  expect(JSON.parse((await place.done(['history', '--json'])).stdout).releases).toHaveLength(3)
  expect(place.read('visits.txt')).toBe('xxx')
})
