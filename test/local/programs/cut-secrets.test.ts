import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'

const api = { kind: 'service', run: ['sleep', '600'], files: [], secretEnv: { TOKEN: { from: 'env' } } }

test('a new secret that a # cuts short is refused, and one that is in use stays', async () => {
  await using place = await Place.make()
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { api } }))
  place.write('.env', 'TOKEN=k7#Qw9zLp2\n')
  const { exitCode, stderr } = await place.run(['up', '--detach'])
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/TOKEN.*WINDLASS_SECRET_CUT/s)])
  expect(stderr).not.toMatch(/k7|Qw9z/)

  place.write('.env', "TOKEN='k7'\nUNUSED=a#b\n")
  await place.done(['up', '--detach'])
  place.write('.env', 'TOKEN=k7#Qw9zLp2\n')
  await place.done(['deploy'])
  await place.done(['down', '--yes'])
  await place.done(['up', '--detach'])

  place.write('.env', 'TOKEN=m8#Qw9zLp2\n')
  expect((await place.run(['deploy'])).stderr).toContain('WINDLASS_SECRET_CUT')
})
