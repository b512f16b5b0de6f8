import { spawnSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { ordersCheck, shopClient, shopProgram } from '../support/fixtures/shop-site.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const host = 'shop.example.test'

function shopAt(place: Place, others: object = {}) {
  const { rpc, api, trafficMetrics } = place.ports
  const run = [process.execPath, '-e', shopProgram]
  const listen = { address: '127.0.0.1', http: api, https: trafficMetrics }
  return {
    client: shopClient(`http://127.0.0.1:${api}`, host),
    json: async (...words: string[]) => JSON.parse((await place.run([...words, '--json'])).stdout),
    write(changes: object = {}) {
      const web = { kind: 'service', run, ports: { http: rpc }, healthPath: '/ready', ...changes }
      const entry = { kind: 'ingress', host, listen, routes: [{ component: 'web', port: 'http' }] }
      place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { web, entry, ...others } }))
    },
  }
}

beforeEach((context) => needsProgram(context, 'caddy'))

test('the result and the history agree with a client, and a lasting 502 is rolled back', async () => {
  await using place = await Place.make()
  const { client, json, write } = shopAt(place)
  write({ replicas: 2 })
  await place.done(['up', '--detach'])
  const restart = await client.during(() => place.done(['restart', 'web', '--strict']))
  expect(restart).toMatchObject({
    downSeconds: 0,
    result: { stdout: expect.stringMatching(/^0 of \d+ test requests/m) },
  })

  write({ replicas: 2, replace: 'together', env: { STATUS: '502' } })
  const { result, downSeconds } = await client.during(() => json('deploy'))
  expect(result.verdict).toMatchObject({ left: 'rolled-back', cause: { component: 'web' } })
  expect(await client.status()).toBe(200)
  const [{ seconds }] = result.verdict.testRequests.outages
  expect(seconds / downSeconds).toBeCloseTo(1, 0)
  const { stdout } = await place.done(['history'])
  expect(stdout).toContain(`${host}/ was down for ${seconds} s`)
  expect(stdout).toMatch(/restart web.*\n\s+0 of \d+ test requests failed/)
})

test('an outage is verified only if the plan announces it', async () => {
  await using place = await Place.make()
  const { json, write } = shopAt(place)
  write({ replicas: 2 })
  await place.done(['up', '--detach'])
  write({ replicas: 2, env: { GAP_MS: '12000' } })
  expect(await json('deploy')).toMatchObject({ outcome: 'not-verified', unverified: [{ kind: 'outage' }] })

  write({ replicas: 2, replace: 'together', env: { GAP_MS: '6000' } })
  expect((await place.run(['plan'])).stdout).toContain(`Requests to ${host}/ may fail`)
  expect((await place.done(['deploy', '--strict'])).stdout).toContain('was down for')
})

test('a check restarts nothing, guards the next release, and leaves no secret or body behind', async () => {
  await using place = await Place.make()
  const { json, write } = shopAt(place, { setup: { kind: 'job', run: ['true'], before: ['web'], migrates: false } })
  write({ healthPath: undefined })
  await place.done(['up', '--detach'])
  expect((await json('go-live')).recommendations).toEqual([expect.stringContaining('nor a check: web')])

  place.write('token', 'sesame\n')
  write({ healthPath: undefined, checks: [ordersCheck] })
  expect(await json('deploy')).toMatchObject({ outcome: 'verified' })
  expect(
    (await json('history', '2')).release.operations.filter(({ kind }: { kind: string }) => kind !== 'gate'),
  ).toEqual([])
  expect((await json('go-live')).recommendations).toEqual([])

  write({ checks: [ordersCheck], env: { ORDERS: '0' } })
  const what = expect.stringContaining('the field orders is not 3')
  expect((await json('deploy')).verdict).toMatchObject({ left: 'rolled-back', cause: { what } })
  expect(spawnSync('grep', ['-rlE', 'sesame|confidential', place.home], { encoding: 'utf8' }).stdout).toBe('')

  rmSync(join(place.directory, 'token'))
  expect((await place.done(['verify', '--strict'])).stdout).toContain('/orders was skipped')
})

test('a signer is not rolled back for its route, and the watcher pages until it works again', async () => {
  using receiver = await messageReceiver()
  await using place = await Place.make()
  place.write('hook', receiver.url)
  const notify = [{ kind: 'webhook', url: { from: 'file', path: 'hook' } }]
  const watcher = { kind: 'watcher', notify, afterSeconds: 5, ports: { api: place.ports.metrics } }
  const { client, json, write } = shopAt(place, { watcher })
  write({ signs: true })
  await place.done(['up', '--detach'])
  write({ signs: true, env: { STATUS: '500', STATUS_FILE: join(place.directory, 'status') } })
  expect(await json('deploy')).toMatchObject({
    outcome: 'failed',
    verdict: { whyKept: 'it has changed the signer web' },
  })
  expect(await client.status()).toBe(500)
  await expect.poll(receiver.incidents).toMatchObject([{ severity: 'critical', title: expect.stringContaining('500') }])
  expect((await place.run(['health'])).exitCode).toBe(2)
  expect((await place.done(['status'])).stdout).toMatch(/^alarm: .*500/m)
  expect((await place.done(['history'])).stdout).toContain('deployed, FAILED')
  expect((await place.run(['deploy'])).exitCode).toBe(1)

  place.write('status', '200')
  await place.done(['verify', '--strict'])
  await place.done(['health'])
})

test('a regression does not take a database back to its old program', async () => {
  await using place = await Place.make()
  const statusFile = join(place.directory, '.status')
  const shopWith = (status: number) => {
    const program = `fs.writeFileSync('${statusFile}', '${status}'); net.createServer().listen(process.env.WINDLASS_SQL_PORT, '127.0.0.1')`
    const store = { kind: 'database', run: [process.execPath, '-e', program], ports: { sql: place.ports.rpc + 1 } }
    const shop = shopAt(place, { store })
    shop.write({ needs: ['store'], env: { STATUS_FILE: statusFile } })
    return shop
  }
  shopWith(200)
  await place.done(['up', '--detach'])
  const { client, json } = shopWith(500)
  expect((await json('deploy')).verdict).toMatchObject({
    outcome: 'failed',
    whyKept: expect.stringContaining('it has changed the image of store'),
  })
  expect(await client.status()).toBe(500)
  expect((await json('health')).state).toBe('unhealthy')
})

test('a 500 behind a redirect is rolled back, and its good twin is verified', async () => {
  await using place = await Place.make()
  const { json, write } = shopAt(place)
  write({ env: { LANDING: '/de' } })
  await place.done(['up', '--detach'])
  write({ env: { LANDING: '/en' } })
  expect((await place.done(['deploy', '--strict'])).stdout).toMatch(/\d+ of \d+ test requests failed/)
  write({ env: { LANDING: '/en', BROKEN_PATH: '/en' } })
  expect((await json('deploy')).verdict).toMatchObject({ left: 'rolled-back', cause: { component: 'web' } })
})

test('errors that only real clients get fail a release, which stays, and page', async () => {
  using receiver = await messageReceiver()
  await using place = await Place.make()
  place.write('hook', receiver.url)
  const notify = [{ kind: 'webhook', url: { from: 'file', path: 'hook' } }]
  const watcher = { kind: 'watcher', notify, afterSeconds: 5, ports: { api: place.ports.metrics } }
  const { json, write } = shopAt(place, { watcher })
  const path = '/cart?session=private'
  const customer = shopClient(`http://127.0.0.1:${place.ports.api}${path}`, host)
  const deploy = async (env: object) => {
    for (let count = 0; count < 100; count++) await customer.status()
    write({ env })
    return (await customer.during(() => json('deploy', '--observe', '5'))).result.verdict
  }
  write()
  await place.done(['up', '--detach'])
  const clients = [{ backend: 'web', before: { failed: 0 }, after: { failed: 0 } }]
  expect(await deploy({ ORDERS: '4' })).toMatchObject({ outcome: 'verified', testRequests: { clients } })
  expect(spawnSync('grep', ['-rl', 'session=', join(place.home, 'data')], { encoding: 'utf8' }).stdout).toBe('')

  const what = expect.stringMatching(/clients of web got 5xx in 100 % of \d+ responses, and in 0 % of/)
  expect(await deploy({ BROKEN_PATH: path })).toMatchObject({ outcome: 'failed', unverified: [{ what }] })
  await expect.poll(receiver.incidents).toMatchObject([{ severity: 'critical', title: expect.stringContaining('5xx') }])
  expect(await deploy({})).toMatchObject({ outcome: 'verified' })
})

test('a route to a node is tested with JSON-RPC, and works once it strips its prefix', async () => {
  await using place = await Place.make()
  const { rpc, api, p2p, metrics, trafficMetrics } = place.ports
  const write = (stripPrefix: boolean) => {
    const node = { kind: 'chain', replicas: 1, ports: { rpc, p2p, metrics } }
    const routes = [{ path: '/rpc', component: 'node', port: 'rpc', stripPrefix }]
    const entry = { kind: 'ingress', host, listen: { address: '127.0.0.1', http: api, https: trafficMetrics }, routes }
    place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { node, entry } }))
  }
  write(false)
  expect((await place.run(['plan'])).stdout).toContain(`The route ${host}/rpc cannot work`)
  expect((await place.done(['up', '--detach'])).stdout).toContain('/rpc only answers 404')
  write(true)
  const { plan, verdict } = JSON.parse((await place.done(['deploy', '--strict', '--json'])).stdout)
  expect(JSON.stringify(plan.warnings)).not.toContain('cannot work')
  expect(verdict.testRequests.untested).toBeUndefined()
  expect(verdict.testRequests.total).toBeGreaterThan(0)
})

test('a route to the WebSocket port of a node is tested with a handshake', async () => {
  await using place = await Place.make()
  const { rpc, api, p2p, metrics, trafficMetrics } = place.ports
  const node = { kind: 'chain', replicas: 1, ports: { rpc, ws: rpc + 1, p2p, metrics } }
  const routes = [{ path: '/ws', component: 'node', port: 'ws' }]
  const entry = { kind: 'ingress', host, listen: { address: '127.0.0.1', http: api, https: trafficMetrics }, routes }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { node, entry } }))
  const { verdict } = JSON.parse((await place.done(['up', '--detach', '--json'])).stdout)
  expect(verdict.testRequests).toEqual({ total: 1, failed: 0, isPartial: true, outages: [], notes: [] })
})

test('the check of a published port runs throughout a change', async () => {
  await using place = await Place.make()
  const { json, write } = shopAt(place, { entry: undefined })
  write({ checks: [{ get: '/' }] })
  await place.done(['up', '--detach'])
  write({ checks: [{ get: '/' }], env: { GAP_MS: '6000' } })
  const testRequests = { outages: [{ route: '/ of web' }], notes: [] }
  expect((await json('deploy', '--observe', '10')).verdict).toMatchObject({ outcome: 'verified', testRequests })
})

test('an API with a migration job survives a typo without a failed request', async () => {
  await using place = await Place.make()
  const shopWith = (schema: number, env: object) => {
    const shop = shopAt(place, {
      migrate: { kind: 'job', run: ['echo', `${schema}`], before: ['web'], migrates: true },
    })
    shop.write({ replicas: 2, env })
    return shop
  }
  shopWith(1, {})
  await place.done(['up', '--detach'])
  const { client, json } = shopWith(2, { STATUS: '500' })
  expect(await client.during(() => json('deploy'))).toMatchObject({
    failedRequests: 0,
    result: { verdict: { left: 'rolled-back', stays: [{ component: 'migrate' }], testRequests: { failed: 0 } } },
  })
  shopWith(2, { ORDERS: '4' })
  expect(await client.during(() => json('deploy'))).toMatchObject({
    failedRequests: 0,
    result: { outcome: 'verified' },
  })
})

test('the same API survives the typo if its deploy is interrupted during the migration', async () => {
  await using place = await Place.make()
  const shopWith = (script: string, env: object) => {
    const shop = shopAt(place, { migrate: { kind: 'job', run: ['sh', '-c', script], before: ['web'], migrates: true } })
    shop.write({ replicas: 2, env })
    return shop
  }
  shopWith('true', {})
  await place.done(['up', '--detach'])
  const { client, json } = shopWith('echo started >start.log; until test -e end.log; do sleep 0.1; done', {
    STATUS: '500',
  })
  const interrupted = place.start(['deploy'])
  await expect.poll(() => place.read('start.log'), { timeout: 60_000 }).toContain('started')
  interrupted.signal('SIGINT')
  await interrupted.ended
  place.write('end.log', '')
  await expect
    .poll(() => place.read('home/status/processes%2Fmigrate.json'), { timeout: 60_000 })
    .toContain('Completed')
  expect(await client.during(() => json('deploy'))).toMatchObject({
    failedRequests: 0,
    result: { verdict: { left: 'rolled-back' } },
  })
})

test('a service without a route that answers 500 behind a green probe is rolled back, and one that answers 404 is named', async () => {
  await using place = await Place.make()
  const { json, write } = shopAt(place, { entry: undefined })
  write()
  await place.done(['up', '--detach'])
  write({ env: { STATUS: '500' } })
  const cause = { component: 'web', what: expect.stringContaining('/ of web answers 500 instead of 200') }
  expect((await json('deploy')).verdict).toMatchObject({ left: 'rolled-back', cause })
  write({ env: { STATUS: '404' } })
  expect((await place.done(['deploy', '--strict'])).stdout).toContain('no test request has passed for web')
})

test('a start is not verified while the proxy that has the check is dead, unless that was stopped on purpose', async () => {
  await using place = await Place.make()
  const marker = join(place.directory, '.no-upstream')
  const exits = `const end = () => fs.existsSync('${marker}') && process.exit(1); end(); setInterval(end, 100);`
  const run = [process.execPath, '-e', `{ const fs = require('node:fs'); ${exits} }${shopProgram}`]
  const proxy = { kind: 'service', run, ports: { http: place.ports.api }, talksTo: ['web'], checks: [{ get: '/' }] }
  const { json, write } = shopAt(place, { entry: undefined, proxy })
  write()
  await place.done(['up', '--detach'])
  await place.done(['stop', 'web'])
  place.write('.no-upstream', '')
  await expect.poll(async () => (await place.run(['status'])).stdout).toMatch(/proxy.*(exit|crash)/)

  const unverified = [{ kind: 'unserved', subject: 'proxy', what: 'proxy is down, so nothing serves / of proxy' }]
  expect(await json('start', 'web')).toMatchObject({ outcome: 'not-verified', unverified })
  await place.done(['stop', 'proxy'])
  expect(await json('restart', 'web')).toMatchObject({ outcome: 'verified' })
})

test.each([
  ['side-by-side', 'answers 404', ''],
  ['together', 'comes as HTML', 'try_files {path} /index.html'],
])(
  'a frontend with a wrong base path is rolled back if it is replaced %s, and its script %s',
  async (replace, why, fallback) => {
    await using place = await Place.make()
    const { json, write } = shopAt(place)
    const build = (version: number, base: string) => {
      const site = join(place.directory, `.site-${version}`)
      mkdirSync(join(site, 'assets'), { recursive: true })
      writeFileSync(
        join(site, 'index.html'),
        `<!doctype html><script type="module" src="${base}assets/${version}.js"></script>`,
      )
      writeFileSync(join(site, 'assets', `${version}.js`), 'start()')
      const lines = [
        '{',
        'admin off',
        '}',
        ':{$WINDLASS_HTTP_PORT}',
        'bind 127.0.0.1',
        `root * ${site}`,
        fallback,
        'file_server',
      ]
      writeFileSync(join(site, 'Caddyfile'), lines.join('\n'))
      write({
        run: ['caddy', 'run', '--config', join(site, 'Caddyfile')],
        healthPath: '/',
        replace,
        env: { XDG_CONFIG_HOME: site, XDG_DATA_HOME: site },
      })
    }
    build(1, '/')
    await place.done(['up', '--detach'])
    build(2, '/')
    expect(await json('deploy')).toMatchObject({ outcome: 'verified' })
    build(3, '/app/')
    const what = expect.stringContaining(`needs the script /app/assets/3.js, which ${why}`)
    expect((await json('deploy')).verdict).toMatchObject({ left: 'rolled-back', cause: { what } })
  },
)
