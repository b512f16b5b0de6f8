import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { registryImage } from './harness/registry-image.ts'

/** Writes to Redis and prints its reply, using only the variables of the component and no Sentinels. */
const write = `
  const socket = require('node:net').connect(process.env.CACHE_PORT, process.env.CACHE_HOST)
  socket.on('error', () => process.exit(1)).on('data', (answer) => process.stdout.write(answer) && process.exit(0))
  socket.write('SET written yes\\r\\n')`

const cache = {
  kind: 'cache',
  replicas: 3,
  image: 'redis:7',
  resources: { requests: { cpu: '10m', memory: '48Mi' }, limits: { cpu: '500m', memory: '128Mi' } },
  storage: { size: '64Mi' },
  config: { maxMemoryMiB: 64 },
  exporter: { image: 'redis:7', command: ['prometheus-redis-exporter'] },
}

test('the plan warns only if the password in a file has changed under a replicated cache', async () => {
  const password = { from: 'file', path: 'password' }
  await using place = await CommandPlace.make({ stack: { components: { cache: { ...cache, password } } } })
  const plan = async () => JSON.stringify(await place.ends(0, 'plan'))
  writeFileSync(join(place.directory, 'password'), 'first-of-this-test')
  await place.ends(0, 'deploy')
  expect(await plan()).not.toContain('cannot follow its master')
  writeFileSync(join(place.directory, 'password'), 'second-of-this-test')
  expect(await plan()).toContain('cannot follow its master')
})

describe('a cache with three replicas', () => {
  let place: CommandPlace

  beforeAll(async () => {
    place = await CommandPlace.make({
      stack: {
        components: {
          cache,
          web: { kind: 'service', image: await registryImage('stand-in'), ports: { http: 8080 }, needs: ['cache'] },
        },
      },
    })
    await place.ends(0, 'deploy')
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  const output = async (...words: string[]) => (await kubectl(place.namespace, ...words)).trim()
  const written = () => output('exec', 'deployment/tested-web', '--', 'node', '--eval', write).catch(() => 'no answer')
  const sentinel = (...words: string[]) =>
    output(
      ...['exec', 'tested-cache-1', '--container', 'sentinel', '--'],
      ...['redis-cli', '-p', '26379', 'sentinel', ...words, 'windlass'],
    )
  const master = () => sentinel('get-master-addr-by-name')

  test('accepts writes at its master, also after a failover', async () => {
    expect(await Promise.all(Array.from({ length: 6 }, written))).toEqual(Array(6).fill('+OK'))
    expect(await master()).toMatch(/^tested-cache-0\./)
    // A Sentinel asks the master for its replicas every 10 s, and refuses a failover until it knows one.
    await expect.poll(() => sentinel('failover')).toBe('OK')
    await expect.poll(master).not.toMatch(/^tested-cache-0\./)
    await expect.poll(() => Promise.all(Array.from({ length: 6 }, written))).toEqual(Array(6).fill('+OK'))
  })
})
