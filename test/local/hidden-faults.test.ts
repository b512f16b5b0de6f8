import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { Place } from '../support/harness/place.ts'

function describe(place: Place, components: object): void {
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
}

const listen = (place: Place) => `require('http').createServer((_, reply) => reply.end()).listen(${place.ports.api})`

test('a program that is killed behind a wrapper is not verified', async () => {
  await using place = await Place.make()
  const run = ['sh', '-c', '"$@"; echo ended', 'sh', 'node', '-e', `process.on('SIGTERM', () => {}); ${listen(place)}`]
  describe(place, { api: { kind: 'service', run, ports: { http: place.ports.api }, pod: { drainSeconds: 1 } } })
  await place.done(['up', '--detach'])
  expect(await outcomeOf(place, ['stop', 'api', '--strict'])).toEqual([1, expect.stringContaining('was killed')])
})

test('a job waits for its service even with --wait=false', async () => {
  await using place = await Place.make()
  const slowly = ['node', '-e', `setTimeout(() => ${listen(place)}, 2000)`]
  const smoke = [
    'node',
    '-e',
    `fetch('http://127.0.0.1:${place.ports.api}').then(() => 'reached', () => 'missed').then(console.log)`,
  ]
  describe(place, {
    api: { kind: 'service', run: slowly, ports: { http: place.ports.api } },
    smoke: { kind: 'job', run: smoke, after: ['api'] },
  })
  await place.done(['deploy', '--wait=false'])
  expect((await place.done(['logs', 'smoke'])).stdout).toContain('reached')
})

test('a failed release that stays fails verify at once, and quotes no value of .env', async () => {
  await using place = await Place.make()
  place.write('.env', 'RPC=https://example.org/v2/key-of-the-provider\n')
  place.write('api.cjs', listen(place))
  describe(place, { api: { kind: 'service', run: ['node', 'api.cjs'], ports: { http: place.ports.api } } })
  await place.done(['up', '--detach'])
  place.write(
    'api.cjs',
    "process.loadEnvFile(); console.log('Error: no answer from', process.env.RPC); process.exit(1)",
  )
  const [, report] = await outcomeOf(place, ['deploy', '--no-rollback'])
  expect(report).toContain('no answer from ***')
  expect(report).not.toContain('key-of-the-provider')
  expect(await outcomeOf(place, ['verify'])).toEqual([
    1,
    expect.stringContaining('release 2 has failed and was not rolled back'),
  ])
})

test('the answer to a probe is quoted without its secret, also where the quote ends', async () => {
  await using place = await Place.make()
  place.write('token', 'correct-horse-battery')
  const program = `const token = require('fs').readFileSync(process.env.TOKEN_FILE)
    require('http').createServer((_, reply) => reply.writeHead(503).end('login '.padStart(187, '.') + token)).listen(${place.ports.api})`
  const secrets = { token: { from: 'file', path: 'token' } }
  describe(place, {
    api: { kind: 'service', run: ['node', '-e', program], ports: { http: place.ports.api }, healthPath: '/', secrets },
  })
  await place.done(['deploy', '--wait=false'])
  await expect.poll(async () => (await place.run(['status', '--json'])).stdout).toContain('login ***')
})

test('a plan says that the backup before a migration would fail', async () => {
  await using place = await Place.make()
  place.write('password', 'for-tests')
  const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
  const backup = { method: 'copy', before: ['true'], copies }
  const db = { kind: 'database', run: ['node', '-e', listen(place)], ports: { sql: place.ports.api }, backup }
  const watcher = { kind: 'watcher', ports: { api: place.ports.rpc } }
  describe(place, { db, watcher })
  await place.done(['up', '--detach'])
  symlinkSync(join(place.directory, 'password'), join(place.home, 'data/db-0/rows'))
  describe(place, { db, watcher, migrate: { kind: 'job', run: ['true'], needs: ['db'] } })
  expect((await outcomeOf(place, ['plan']))[1]).toMatch(/That backup would fail: \S+rows is a link to/)
})
