import { expect, test } from 'vitest'
import { Place } from './harness/place.ts'

/** Serves well for two seconds after its first request, and then does what `fault` says. */
const server = (fault: string) => `
process.on('SIGTERM', () => process.exit(0))
require('http').createServer((_, reply) => {
  reply.end('well')
  setTimeout(() => { ${fault} }, 2000)
}).listen(process.env.WINDLASS_HTTP_PORT)
`

test('a program is verified only after it has stayed up', async () => {
  await using place = await Place.make()
  const api = {
    kind: 'service',
    run: ['node', 'api.cjs'],
    ports: { http: place.ports.api },
    healthPath: '/',
    pod: { drainSeconds: 1 },
  }
  const environments = { local: { target: 'local', timeouts: { observeSeconds: 120 } } }
  place.write('windlass.yaml', JSON.stringify({ name: 'late', components: { api }, environments }))
  place.write('api.cjs', server(''))
  const first = await place.done(['up', '--detach'])
  expect(first.stdout).toMatch(
    /^not verified: a first deploy does not wait .* 120 s; run `windlass --home \S+ verify`$/m,
  )
  expect((await place.done(['history'])).stdout).toContain('deployed, not verified')
  expect((await place.run(['deploy', '--strict'])).exitCode).toBe(1)
  const verified = await place.done(['verify', '--strict', '--observe', '1', '--json'])
  expect(JSON.parse(verified.stdout)).toMatchObject({ outcome: 'verified', unverified: [] })
  expect((await place.done(['history'])).stdout).not.toContain('not verified')

  place.write('api.cjs', server('throw new Error("the first poll failed")'))
  const crashed = await place.run(['deploy'])
  expect([crashed.exitCode, crashed.stdout]).toEqual([3, expect.stringContaining('the first poll failed')])

  place.write('api.cjs', server('Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'))
  const hung = await place.run(['deploy', '--json'])
  expect([hung.exitCode, JSON.parse(hung.stdout).outcome]).toEqual([3, 'failed'])

  place.write('api.cjs', server('').replace('process.exit(0)', '{}'))
  await place.done(['deploy', '--observe', '0'])
  expect((await place.done(['restart', '--observe', '0'])).stdout).toContain('not verified: api-0 did not stop')
})
