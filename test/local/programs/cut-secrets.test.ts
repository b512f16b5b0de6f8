import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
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

test('a new secret that is not valid text is refused with its line, and one that is in use stays', async () => {
  await using place = await Place.make()
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { api } }))
  const saveAsWindows1252 = (text: string) => writeFileSync(join(place.directory, '.env'), text, 'latin1')
  saveAsWindows1252('# für uns\nTOKEN=café\n')
  const { exitCode, stderr } = await place.run(['up', '--detach'])
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/TOKEN \(line 2\).*WINDLASS_SECRET_ENCODING/s)])
  expect(stderr).not.toContain('caf')

  saveAsWindows1252('UNUSED=café\n')
  await place.done(['up', '--detach'], { environment: { TOKEN: 'caf\ufffd' } })
  saveAsWindows1252('TOKEN=café\n')
  await place.done(['deploy', '--env-file', '.env'])
})
