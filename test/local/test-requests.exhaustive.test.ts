import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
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

  write({ replicas: 2, env: { STATUS: '502' } })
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
  expect(await json('deploy')).toMatchObject({ unverified: [{ what: expect.stringContaining('the signer web') }] })
  expect(await client.status()).toBe(500)
  await expect.poll(receiver.incidents).toMatchObject([{ severity: 'critical', title: expect.stringContaining('500') }])
  expect((await place.run(['health'])).exitCode).toBe(2)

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
    outcome: 'not-verified',
    unverified: [{ what: expect.stringContaining('it has changed the image of store') }],
  })
  expect(await client.status()).toBe(500)
  expect((await json('health')).state).toBe('unhealthy')
})
