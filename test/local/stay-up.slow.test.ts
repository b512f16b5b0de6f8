import { expect, test } from 'vitest'
import { goPanic, lateFaults, lateServer } from '../support/harness/late-faults.ts'
import { Place } from '../support/harness/place.ts'

test('a program is verified only after it has stayed up', async () => {
  await using place = await Place.make()
  const api = {
    kind: 'service',
    run: ['node', 'api.cjs'],
    ports: { http: place.ports.api },
    healthPath: '/',
    pod: { drainSeconds: 1 },
  }
  const environments = { local: { target: 'local', timeouts: { observeSeconds: 40 } } }
  place.write('windlass.yaml', JSON.stringify({ name: 'late', components: { api }, environments }))
  place.write('api.cjs', lateServer(''))
  const first = await place.done(['up', '--detach', '--verbose'])
  expect(first.stdout).toContain('whether everything stays up.\nRelease 1 is ready')
  expect(first.stdout).toMatch(
    /^not verified: a first deploy does not wait .* 40 s; run `windlass --home \S+ verify`$/m,
  )
  expect((await place.done(['history', '--verbose'])).stdout).toContain('not verified: a first deploy')
  expect((await place.run(['deploy', '--strict'])).exitCode).toBe(1)
  const verified = await place.done(['verify', '--strict', '--observe', '1', '--json'])
  expect(JSON.parse(verified.stdout)).toMatchObject({ outcome: 'verified', unverified: [] })
  expect((await place.done(['history', '--verbose'])).stdout).not.toContain('not verified')

  place.write('api.cjs', lateServer(lateFaults.crash))
  const crashed = await place.run(['deploy'])
  expect([crashed.exitCode, crashed.stdout]).toEqual([3, expect.stringContaining('the first poll failed')])

  place.write('api.cjs', lateServer(lateFaults.hang))
  const hung = await place.run(['deploy', '--json'])
  expect([hung.exitCode, JSON.parse(hung.stdout).outcome]).toEqual([3, 'failed'])

  place.write('api.cjs', lateServer('').replace('process.exit(0)', '{}'))
  await place.done(['deploy', '--observe', '0'])
  expect((await place.done(['restart', '--observe', '0'])).stdout).toContain('not verified: api-0 did not stop')
  const stopped = await place.run(['stop', 'api', '--strict'])
  expect([stopped.exitCode, stopped.stdout]).toEqual([1, expect.stringContaining('not verified: api-0 did not stop')])
  expect(JSON.parse((await place.done(['start', 'api', '--observe', '1', '--json'])).stdout).outcome).toBe('verified')
})

test('a panic is shown although a long dump of goroutines follows it', async () => {
  await using place = await Place.make()
  const api = { kind: 'service', run: ['node', 'api.cjs'], ports: { http: place.ports.api }, healthPath: '/' }
  place.write('windlass.yaml', JSON.stringify({ name: 'late', components: { api } }))
  place.write('api.cjs', lateServer(goPanic))
  expect((await place.run(['up', '--detach', '--observe', '120'])).stdout).toContain('panic: no such store')
})
