import { once } from 'node:events'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { beforeEach, expect, test } from 'vitest'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const host = 'index.example.test'

const headHeight = 'Math.floor(Date.now() / 1000)'

const nodeProgram = `
http.createServer((request, response) => response.end(JSON.stringify({ height: ${headHeight}, hash: request.url })))
  .listen(process.env.WINDLASS_RPC_PORT, '127.0.0.1')`

/** Listens at once, but is unready and has no rows for INDEX_MS, or until the file INDEXED exists. For LAG_MS, it is behind. */
const indexerProgram = `
const { WINDLASS_HTTP_PORT: port, STATUS = 200, INDEX_MS = 1500, INDEXED, VERSION, SCHEMA, LAG_MS = 0, BUSY = '' } = process.env
const startedMs = Date.now()
let refusals = 0
let queries = 0
http.createServer(async (request, response) => {
  const query = (await request.toArray()).join('')
  const isIndexed = INDEXED ? fs.existsSync(INDEXED) : Date.now() - startedMs > INDEX_MS
  if (request.url === '/ready') return response.writeHead(isIndexed ? 200 : 503).end()
  if (query) queries++
  if (queries > process.env.EXITS_AFTER) process.exit(1)
  if (queries > process.env.FAILS_AFTER) return response.writeHead(500).end()
  // Once a successor has been queried, a few queries for the height fail.
  if (request.url === '/height' && BUSY && VERSION === 'b') fs.writeFileSync(BUSY, '')
  if (request.url === '/height' && BUSY && VERSION === 'a') {
    await timers.promises.setTimeout(500)
    if (fs.existsSync(BUSY) && refusals++ < 2) return response.writeHead(503).end()
  }
  if (query && fs.existsSync(process.env.DROPPED ?? '')) return response.writeHead(500).end()
  const isBehind = Date.now() - startedMs < LAG_MS || fs.existsSync(process.env.STUCK ?? '')
  if (request.url === '/height') return response.end(JSON.stringify({ height: isBehind ? 10 : ${headHeight} }))
  response.writeHead(Number(STATUS)).end(isIndexed && !isBehind ? [query, VERSION, SCHEMA].join(' ') : 'empty')
}).listen(port, '127.0.0.1')`

function indexerAt(place: Place, { clients = 1 } = {}) {
  const { rpc, api, trafficMetrics } = place.ports
  const query = async () => {
    const sent = request({ host: '127.0.0.1', port: api, method: 'POST', headers: { host }, agent: false })
    const [response] = await once(sent.end('rows'), 'response')
    return `${response.statusCode} ${(await response.toArray()).join('')}`
  }
  return {
    query,
    write(env: object, settings: object = { replace: 'side-by-side' }, others: object = {}) {
      const indexer = {
        kind: 'service',
        run: [process.execPath, '-e', indexerProgram],
        ports: { http: rpc },
        healthPath: '/ready',
        env: { SCHEMA: '$(WINDLASS_BUILD_ID)', ...env },
        ...settings,
      }
      const listen = { address: '127.0.0.1', http: api, https: trafficMetrics }
      const entry = { kind: 'ingress', host, listen, routes: [{ component: 'indexer', port: 'http' }] }
      place.write('windlass.yaml', JSON.stringify({ name: 'index', components: { indexer, entry, ...others } }))
    },
    /** Runs a command, and returns its result with the distinct responses that a client has got meanwhile. */
    async during(...words: string[]) {
      const responses = new Set<string>()
      let isDone = false
      const ended = place.run(words).finally(() => {
        isDone = true
      })
      for (; !isDone; await delay(50))
        for (const response of await Promise.all(Array.from({ length: clients }, query))) responses.add(response)
      return { ...(await ended), responses: [...responses.add(await query())] }
    },
  }
}

const rowsOf = (version: string) => expect.stringMatching(new RegExp(`^200 rows ${version} `))

beforeEach((context) => needsProgram(context, 'caddy'))

test('edits, a typo and a rollback fail no request, and each build keeps its id', async () => {
  await using place = await Place.make()
  const { write, during, query } = indexerAt(place)
  write({ VERSION: 'a' }, {})
  await place.done(['up', '--detach'])
  write({ VERSION: 'b' }, {})
  expect((await place.run(['plan'])).stdout).toContain('`replace: side-by-side`')

  write({ VERSION: 'b' })
  expect((await place.run(['plan'])).stdout).not.toMatch(/will be down|may fail/)
  expect(await during('deploy', '--strict')).toMatchObject({ exitCode: 0, responses: [rowsOf('a'), rowsOf('b')] })
  const second = await query()
  expect(second).toMatch(/ [0-9a-f]{12}$/)
  expect(JSON.parse((await place.done(['deploy', '--json'])).stdout).state).toBe('unchanged')

  write({ VERSION: 'typo', STATUS: '500' })
  const typo = await during('deploy', '--json')
  expect(typo).toMatchObject({ exitCode: 3, responses: [second] })
  expect(JSON.parse(typo.stdout).verdict.left).toBe('rolled-back')

  write({ VERSION: 'c' })
  expect(await during('deploy', '--strict')).toMatchObject({ exitCode: 0, responses: [second, rowsOf('c')] })
  expect(await query()).not.toContain(second.slice(-12))
  expect(await during('rollback', '--strict')).toMatchObject({ exitCode: 0, responses: [rowsOf('c'), second] })
  const restartPlan = await place.done(['restart', 'indexer', '--dry-run'])
  expect(restartPlan.stdout + restartPlan.stderr).toContain('is unavailable while it restarts')
  await place.done(['restart', 'indexer'])
  expect(await query()).toBe(second)
  await place.done(['health'])

  await place.done(['stop', 'indexer'])
  write({ VERSION: 'd' }, {})
  await place.done(['deploy'])
  expect(await query()).toBe('502 ')
  await place.done(['start', 'indexer'])
  expect(await query()).toEqual(rowsOf('d'))
})

test('the old version serves after a deploy has given up, and the next one continues', async () => {
  await using place = await Place.make()
  const { write, during } = indexerAt(place)
  write({ VERSION: 'a' })
  await place.done(['up', '--detach'])
  write({ VERSION: 'b', INDEXED: join(place.directory, '.indexed') })
  expect(await during('deploy', '--no-rollback', '--timeout', '5')).toMatchObject({
    exitCode: 1,
    responses: [rowsOf('a')],
  })
  place.write('.indexed', '')
  expect(await during('deploy', '--strict')).toMatchObject({ exitCode: 0, responses: [rowsOf('a'), rowsOf('b')] })

  const file = join(place.home, 'data', 'indexer-1', 'rows.db')
  writeFileSync(file, 'rows')
  write({ VERSION: 'c' })
  expect(await place.run(['deploy'])).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('has files in its data'),
  })
  expect(existsSync(file)).toBe(true)
})

test('without the setting, a replica that has never been ready gets no clients', async () => {
  await using place = await Place.make()
  const { write, during } = indexerAt(place)
  write({ VERSION: 'a' }, {})
  await place.done(['up', '--detach'])
  write({ VERSION: 'b', INDEX_MS: '7000' }, {})
  expect(await during('deploy')).toMatchObject({ exitCode: 0, responses: [rowsOf('a'), '502 ', rowsOf('b')] })
})

test('clients are held back before the stop signal, and return to a program that keeps listening', async () => {
  await using place = await Place.make()
  const { write, during } = indexerAt(place)
  const lingering = `
let state = 'running'
process.on('SIGTERM', () => { state = fs.existsSync(process.env.GATE) ? 'held back' : 'not held back' })
http.createServer(({ method }, response) => {
  const isLast = method === 'POST' && state !== 'running'
  response.end(state, () => isLast && process.exit())
}).listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')`
  const gate = join(place.home, 'status', `port-${place.ports.rpc}.starting`)
  write({ GATE: gate }, { run: [process.execPath, '-e', lingering] })
  await place.done(['up', '--detach'])
  write({ VERSION: 'b' }, {})
  expect((await during('deploy')).responses).toContain('200 held back')
})

function followerAt(place: Place) {
  const { write, during, query } = indexerAt(place)
  const node = {
    kind: 'chain',
    client: 'custom',
    facts: { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } },
    run: [process.execPath, '-e', nodeProgram],
    replicas: 1,
    blockSeconds: 1,
    signs: false,
    ports: { rpc: place.ports.metrics, p2p: place.ports.p2p },
  }
  const edit = (env: object, stallSeconds = 60) => {
    const follows = { chain: 'node', port: 'http', get: '/height', height: 'height', maxLagBlocks: 5, stallSeconds }
    write(
      { INDEX_MS: '0', BUSY: join(place.directory, '.windlass-busy'), ...env },
      { replace: 'side-by-side', follows },
      { node },
    )
  }
  return { edit, during, query }
}

test('a follower that is ready too early gets the routes only at the height of the old version', async () => {
  await using place = await Place.make()
  const { edit, during, query } = followerAt(place)
  edit({ VERSION: 'a', LAG_MS: '6000' })
  await place.done(['up', '--detach'])
  await expect.poll(query, { timeout: 30_000 }).toEqual(rowsOf('a'))
  edit({ VERSION: 'b', LAG_MS: '6000' })
  expect(await during('deploy')).toMatchObject({ exitCode: 0, responses: [rowsOf('a'), rowsOf('b')] })
  expect(await during('rollback')).toMatchObject({ exitCode: 0, responses: [rowsOf('b'), rowsOf('a')] })

  edit({ VERSION: 'stuck', LAG_MS: 'Infinity' }, 5)
  const stuck = await during('deploy', '--json')
  expect(stuck).toMatchObject({ exitCode: 3, responses: [rowsOf('a')] })
  expect(stuck.stdout).toContain('while the old indexer-0 serves at height')
})

const firstPid = (place: Place) =>
  JSON.parse(place.read('home/status/processes%2Findexer.json')).replicas[0].process.pid

test('the old follower outlasts a long catch-up, and a rollback that cannot wait for one is not verified', async () => {
  await using place = await Place.make()
  const { edit, during } = followerAt(place)
  edit({ VERSION: 'a' })
  await place.done(['deploy'])
  const before = firstPid(place)
  edit({ VERSION: 'loud', NODE_OPTIONS: '--require=missing-module' })
  expect((await place.run(['deploy'])).stdout).toContain('missing-module')
  edit({ VERSION: 'silent', LAG_MS: '12000', EXITS_AFTER: '20' })
  const crashed = await during('deploy', '--observe', '10')
  expect(crashed).toMatchObject({ exitCode: 3, stdout: expect.not.stringContaining('missing-module') })
  expect(firstPid(place)).toBe(before)

  const stuck = join(place.directory, 'stuck.tmp')
  edit({ VERSION: 'c', STUCK: stuck })
  await place.done(['deploy'])
  edit({ VERSION: 'd' })
  await place.done(['deploy'])
  writeFileSync(stuck, '')
  expect((await place.run(['rollback'])).stdout).toContain('got its clients at height 10')
})

test('clients return to the old version as soon as the new one fails under their requests', async () => {
  await using place = await Place.make()
  const { write, query } = indexerAt(place)
  write({ VERSION: 'a' })
  await place.done(['deploy'])
  const before = firstPid(place)
  write({ VERSION: 'b', FAILS_AFTER: '3' })
  const deploy = place.start(['deploy', '--observe', '10'])
  await expect.poll(query, { timeout: 120_000 }).toBe('500 ')
  await deploy.line(/while the old indexer-0 passes; waiting/)
  expect(await query()).toEqual(rowsOf('a'))
  expect(await deploy.ended).toMatchObject({ exitCode: 3 })
  expect(firstPid(place)).toBe(before)
})

const desiredState = 'desired/processes%2Findexer.json'

test.for(
  [
    [desiredState],
    ['records/release-000002.json'],
    [desiredState, 'records/release-000001.json', 'records/release-000002.json'],
  ].map((files) => ({ files })),
)('with damage to $files, a stuck follower does not replace the good one', async ({ files }) => {
  await using place = await Place.make()
  const { edit, during } = followerAt(place)
  for (const VERSION of ['a', 'b']) {
    edit({ VERSION, INDEX_MS: '1500' })
    await place.done(['deploy'])
  }
  const before = firstPid(place)
  for (const file of files) place.write(`home/${file}`, '')
  edit({ VERSION: 'stuck', LAG_MS: 'Infinity' }, 5)
  expect(await during('deploy')).toMatchObject({ exitCode: 3, responses: [rowsOf('b')] })
  place.write(`home/${desiredState}`, '')
  edit({ VERSION: 'b', INDEX_MS: '1500' })
  await place.done(['deploy'])
  expect(firstPid(place)).toBe(before)
})

test('with damage to the desired state and its spare, only the running version is deployed', async () => {
  await using place = await Place.make()
  const { write, during } = indexerAt(place)
  write({ VERSION: 'a' })
  await place.done(['deploy'])
  // The spare goes first, or the supervisor may repair the record from it.
  rmSync(join(place.home, 'secrets/spares'), { recursive: true })
  place.write(`home/${desiredState}`, '')
  write({ VERSION: 'b' })
  const stderr = expect.stringContaining('LOCAL_NOT_SIDE_BY_SIDE')
  expect(await during('deploy')).toMatchObject({ exitCode: 1, stderr, responses: [rowsOf('a')] })
  write({ VERSION: 'a' })
  await place.done(['deploy'])
  write({ VERSION: 'b' })
  expect(await during('deploy')).toMatchObject({ exitCode: 0, responses: [rowsOf('a'), rowsOf('b')] })
})

test.for(['a side-by-side version', 'a migration alone'])(
  '%s that fails only real clients is noticed',
  async (cause) => {
    await using place = await Place.make()
    // Two rounds of these clients are enough to fail a release, so the request rate does not matter.
    const { write, during, query } = indexerAt(place, { clients: 10 })
    const dropped = join(place.directory, '.dropped-table')
    const migration = (...run: string[]) => ({ migrate: { kind: 'job', run, before: ['indexer'], migrates: true } })
    const isMigration = cause === 'a migration alone'
    write({ DROPPED: dropped }, undefined, isMigration ? migration('true') : {})
    await place.done(['up', '--detach'])
    for (let count = 0; count < 100; count++) await query()
    if (isMigration) write({ DROPPED: dropped }, undefined, migration('touch', dropped))
    else write({ DROPPED: place.directory })
    const { verdict } = JSON.parse((await during('deploy', '--json', '--observe', '5')).stdout)
    expect(verdict).toMatchObject({ outcome: 'failed', unverified: [{ kind: 'client-errors' }] })
  },
)
