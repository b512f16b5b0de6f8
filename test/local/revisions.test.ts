import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

const server = `
process.loadEnvFile()
const { KEY, GREETING, PATH, WINDLASS_HTTP_PORT } = process.env
if (KEY === 'revoked') process.exit(1)
require('http').createServer((_, reply) => reply.end(JSON.stringify({ KEY, GREETING, PATH }))).listen(WINDLASS_HTTP_PORT)
`
const countRun = 'printf x >> $WINDLASS_DATA_DIR/runs'
let place: Place

const served = async () => (await fetch(`http://127.0.0.1:${place.ports.api}`)).json()
const runsOf = (job: string) => readFileSync(join(place.home, 'data', `${job}-0`, 'runs'), 'utf8').length
const withNode = (name: string) => ({ environment: { PATH: `${join(place.directory, name)}:${process.env['PATH']}` } })

beforeAll(async () => {
  place = await Place.make()
  const secrets = { key: { from: 'file', path: 'key.txt' } }
  const components = {
    api: {
      kind: 'service',
      run: ['node', 'api.cjs'],
      directory: 'api',
      ports: { http: place.ports.api },
      secrets,
      secretEnv: { KEY: 'key' },
    },
    migrate: { kind: 'job', run: ['sh', '-c', countRun], before: ['api'] },
    contracts: {
      kind: 'job',
      run: ['sh', '-c', `${countRun}; echo address=1 > $WINDLASS_OUTPUTS_FILE`],
      outputs: ['address'],
      after: ['api'],
      secrets,
    },
  }
  for (const name of ['api', 'old', 'new']) mkdirSync(join(place.directory, name))
  for (const name of ['old', 'new']) symlinkSync(process.execPath, join(place.directory, name, 'node'))
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
  place.write('api/api.cjs', server)
  place.write('api/.gitignore', '.env')
  place.write('api/.env', 'GREETING=hello')
  place.write('key.txt', 'first')
  await place.done(['deploy'], withNode('old'))
})
afterAll(() => place[Symbol.asyncDispose]())

test('changed code runs the migration, but no job with outputs, and keeps the interpreter', async () => {
  place.write('api/api.cjs', `${server}\n// changed`)
  const { stdout, stderr } = await place.done(['deploy'], withNode('new'))
  expect(stdout + stderr).toMatch(/api keeps \S+old\/node, although your PATH has \S+new\/node/)
  expect(await served()).toMatchObject({ PATH: expect.stringMatching(/^[^:]+\/old:/) })
  expect([runsOf('migrate'), runsOf('contracts')]).toEqual([2, 1])
})

test('a rotated secret is deployed, and one that fails is rolled back', async () => {
  place.write('key.txt', 'second')
  await place.done(['deploy'])
  expect([await served(), runsOf('migrate')]).toMatchObject([{ KEY: 'second' }, 3])
  place.write('key.txt', 'revoked')
  expect((await place.run(['deploy'])).exitCode).toBe(3)
  expect([await served(), runsOf('contracts')]).toMatchObject([{ KEY: 'second' }, 1])
  place.write('key.txt', 'second')
})

test('an ignored .env arrives with a deploy and not with a restart, and its hash is not shown', async () => {
  place.write('api/.env', 'GREETING=welcome')
  await place.done(['restart', 'api'])
  expect(await served()).toMatchObject({ GREETING: 'hello' })
  const { stdout } = await place.run(['plan', '--json'])
  expect(stdout).toContain('file .env')
  expect(stdout).not.toContain(createHash('sha256').update('GREETING=welcome').digest('hex').slice(0, 8))
  await place.done(['deploy'])
  expect(await served()).toMatchObject({ GREETING: 'welcome' })
})

test('an interpreter that is gone is replaced', async () => {
  rmSync(join(place.directory, 'old'), { recursive: true })
  const { stdout, stderr } = await place.done(['deploy'], withNode('new'))
  expect(stdout + stderr).toMatch(/is gone, so it gets \S+new\/node/)
  expect(await served()).toMatchObject({ PATH: expect.stringMatching(/^[^:]+\/new:/) })
})

test('a migration runs once for a service that waits for the outputs of another job', async () => {
  await using other = await Place.make()
  const components = {
    contracts: { kind: 'job', run: ['sh', '-c', 'echo address=1 > $WINDLASS_OUTPUTS_FILE'], outputs: ['address'] },
    migrate: { kind: 'job', run: ['sh', '-c', countRun], before: ['bot'] },
    bot: { kind: 'service', run: ['sleep', '600'], env: { TOKEN: '$(contracts.address)' } },
  }
  other.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
  await other.done(['deploy'])
  expect(other.read('home/data/migrate-0/runs')).toBe('x')
})
