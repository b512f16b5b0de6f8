import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { expect, type TestContext, test } from 'vitest'
import { forkingChain, forkingNode } from '../support/chains/forking-node.ts'
import { Place } from '../support/harness/place.ts'

function requireProgram({ skip }: TestContext, program: string, version: RegExp): void {
  const { stdout } = spawnSync(program, ['version'], { encoding: 'utf8' })
  if (!version.test(stdout ?? '')) skip(`${program} is not installed in a version that matches ${version}`)
}

/** Keeps rows in a file of its data directory. */
const store = `
const { appendFileSync, readFileSync } = require('fs')
const file = process.env.WINDLASS_DATA_DIR + '/rows'
appendFileSync(file, '')
require('http').createServer(({ url }, reply) => {
  if (url !== '/') appendFileSync(file, url.slice(1))
  reply.end(readFileSync(file))
}).listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')
`

function chainAt({ ports: { p2p, rpc, metrics } }: Place) {
  const consensus = {
    blockTimeSeconds: 0.5,
    initialDifficultyHexDigits: 2,
    minimumDifficultyHexDigits: 1,
    developmentAccounts: 2,
  }
  const config = { mining: { maxHashesPerSecond: 500 } }
  return { kind: 'chain', replicas: 1, ports: { p2p, rpc, ws: rpc + 1, metrics }, observeBlocks: 1, consensus, config }
}

test('with a watcher, data is copied, proven and restored, a restore is undone, and a job waits for its schedule', async (context) => {
  requireProgram(context, 'restic', /restic (0\.(1[7-9]|[2-9]\d)|[1-9])/)
  if (spawnSync('unshare', ['--user', '--map-root-user', '--net', '--mount', 'true']).status !== 0)
    context.skip('a drill needs namespaces')
  await using place = await Place.make()
  const { api, trafficMetrics } = place.ports
  const backup = {
    method: 'copy',
    copies: { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } },
  }
  const check = ['sh', '-c', 'grep -q a "$WINDLASS_DATA_DIR/rows"']
  const components = {
    node: { ...chainAt(place), backup },
    store: {
      kind: 'database',
      run: [process.execPath, 'store.cjs'],
      ports: { http: api },
      backup: { ...backup, stop: true, check },
    },
    yearly: { kind: 'job', run: ['sh', '-c', 'echo >>"$WINDLASS_DATA_DIR/runs"'], schedule: '0 0 29 2 *' },
    watcher: { kind: 'watcher', ports: { api: trafficMetrics }, notify: [] },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
  place.write('store.cjs', store)
  place.write('password', 'first-password\n')
  const rows = async (added = '') =>
    (await fetch(`http://127.0.0.1:${api}/${added}`, { headers: { connection: 'close' } })).text()
  await place.done(['up', '--detach'])
  expect((await place.done(['status', '--json'])).stdout).toMatch(/runs next at \d{4}-02-29/)
  await rows('a')
  await place.done(['backup'])
  await rows('b')
  const { stdout } = await place.done(['drill'])
  expect(stdout).toMatch(/store: .*its check passes.*node: .*has the hash of the live chain/s)

  await place.done(['restore', 'store', '--yes'])
  expect(await rows('c')).toBe('ac')
  await place.done(['restore', 'store', '--undo'])
  expect(await rows()).toBe('ab')
  const kept = readdirSync(join(place.home, 'data')).filter((name) => name.startsWith('store-0-'))
  expect(kept.map((name) => place.read(`home/data/${name}/rows`))).toEqual(['ac'])

  const [data, elsewhere] = [join(place.home, 'data/store-0'), join(place.home, 'elsewhere')]
  renameSync(data, elsewhere)
  symlinkSync(elsewhere, data)
  const refused = await place.run(['restore', 'store', '--yes'])
  expect(refused.stdout + refused.stderr).toContain('cannot be exchanged')
  await place.done(['deploy'])

  rmSync(data)
  await rows().catch(() => undefined)
  await expect.poll(async () => (await place.run(['health'])).stdout).toContain('data directory is gone')
  await place.done(['restore', 'store-0', '--yes'])

  const unmounted = join(place.directory, 'unmounted')
  renameSync(backup.copies.to, unmounted)
  const listed = await place.run(['backup', 'list'])
  expect([listed.exitCode, listed.stdout + listed.stderr]).toEqual([1, expect.stringContaining('and is gone')])
  renameSync(unmounted, backup.copies.to)

  place.write('password', 'mistyped')
  expect((await place.run(['deploy'])).stderr).toContain('WINDLASS_COPIES_CLOSED')
  place.write('password', 'first-password')

  const first = await place.node(0).getBlock({ blockNumber: 1n })
  await place.done(['down', '--yes'])
  rmSync(place.home, { recursive: true })
  await place.done(['restore'])
  await place.done(['up', '--detach'])
  expect([await rows(), (await place.node(0).getBlock({ blockNumber: 1n })).hash]).toEqual(['a', first.hash])
  expect((await place.run(['health'])).stdout).toContain('note: yearly has not run since it was changed')
  await place.done(['restart', 'yearly'])
  await expect.poll(() => place.read('home/data/yearly-0/runs')).toBe('\n')
  expect((await place.run(['health'])).stdout).not.toContain('yearly has not run')
})

test('a database that `up` has left out for its lost data is restored, and starts with the next `up`', async (context) => {
  requireProgram(context, 'restic', /restic (0\.(1[7-9]|[2-9]\d)|[1-9])/)
  await using place = await Place.make()
  const { api, trafficMetrics } = place.ports
  const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
  const backup = { method: 'copy', copies, stop: true }
  const components = {
    store: { kind: 'database', run: [process.execPath, 'store.cjs'], ports: { http: api }, backup },
    watcher: { kind: 'watcher', ports: { api: trafficMetrics }, notify: [] },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
  place.write('store.cjs', store)
  place.write('password', 'first-password\n')
  await place.done(['up', '--detach'])
  place.write('home/data/store-0/rows', 'a')
  await place.done(['backup'])
  await place.done(['down', '--yes'])
  rmSync(join(place.home, 'data/store-0'), { recursive: true })

  expect((await place.run(['up', '--detach'])).exitCode).toBe(1)
  expect((await place.done(['restore', 'store', '--yes'])).stdout).toContain('deploy the stack now')
  await place.done(['up', '--detach'])
  expect(await (await fetch(`http://127.0.0.1:${api}/`)).text()).toBe('a')
})

test('a node behind an ingress answers under its host, and signs for no account', async (context) => {
  requireProgram(context, 'caddy', /2\.\d+/)
  await using place = await Place.make()
  const entry = { kind: 'ingress', host: 'rpc.example.test', listen: { address: '127.0.0.1', http: place.ports.api } }
  const components = { node: chainAt(place), entry: { ...entry, routes: [{ component: 'node', port: 'rpc' }] } }
  place.write('windlass.yaml', JSON.stringify({ name: 'rpc', components }))
  await place.done(['up', '--detach'])
  const call = (host: string) =>
    new Promise((resolve, reject) => {
      const options = {
        host: '127.0.0.1',
        port: place.ports.api,
        method: 'POST',
        headers: { host, 'content-type': 'application/json' },
        agent: false,
      }
      request(options, async (reply) => resolve([reply.statusCode, (await Array.fromAsync(reply)).join('')]))
        .on('error', reject)
        .end(JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_accounts' }))
    })
  expect(await call('rpc.example.test')).toEqual([200, expect.stringContaining('"result":[]')])
  expect(await call('other.example.test')).toEqual([404, ''])
})

test('an ingress passes over a forked node while the watcher runs, and a sticky one over a stopped node', async (context) => {
  requireProgram(context, 'caddy', /2\.\d+/)
  await using place = await Place.make()
  const { rpc, api, metrics } = place.ports
  const entry = {
    kind: 'ingress',
    listen: { address: '127.0.0.1', http: api },
    routes: [{ component: 'node', port: 'rpc' }],
  }
  const run = [process.execPath, '-e', forkingNode]
  const components = {
    node: { ...forkingChain, run, ports: { rpc } },
    even: { ...entry, host: 'even.test' },
    sticky: { ...entry, host: 'sticky.test', balancing: 'sticky' },
    watcher: { kind: 'watcher', ports: { api: metrics } },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'rpc', components }))
  await place.done(['up', '--detach'])
  const ask = async (host: string) => {
    const [reply] = await once(
      request({ host: '127.0.0.1', port: api, headers: { host }, agent: false }).end(),
      'response',
    )
    return JSON.parse((await Array.fromAsync(reply)).join('')).node as string
  }
  const serving = async () => [...new Set(await Promise.all([...Array(9)].map(() => ask('even.test'))))].sort().join('')
  await expect.poll(serving).toBe('012')
  place.write('home/data/node-1/fork', '')
  await expect.poll(serving).toBe('02')
  await place.done(['stop', 'watcher'])
  expect(await serving()).toBe('012')

  const first = await ask('sticky.test')
  // The forked node does not count, so the chain has no other node to spare.
  await place.done(['stop', `node-${first}`, '--accept-quorum-loss'])
  expect(await ask('sticky.test')).not.toBe(first)
})
