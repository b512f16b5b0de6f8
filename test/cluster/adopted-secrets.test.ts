import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'

function writeManifests({ directory }: CommandPlace, version: string, field = 'data') {
  const encode = field === 'data' ? btoa : String
  const objects = [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { version } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'logins' },
      [field]: { USER: encode('app'), API_KEY: encode(`key ${version}`) },
    },
  ]
  writeFileSync(join(directory, 'app.yaml'), objects.map((object) => JSON.stringify(object)).join('\n---\n'))
}

test('a rollback names the keys of Secrets that go back, and --keep-secrets keeps their values', async () => {
  await using place = await CommandPlace.make({
    stack: { components: { app: { kind: 'manifests', path: 'app.yaml' } } },
  })
  writeManifests(place, 'one')
  const read = (object: string, key: string) => kubectl(place.namespace, 'get', object, '-o', `jsonpath={.data.${key}}`)
  const state = async () => [await read('configmap/settings', 'version'), atob(await read('secret/logins', 'API_KEY'))]
  await place.ends(0, 'deploy')
  writeManifests(place, 'two')
  await place.ends(0, 'deploy')

  await place.ends(0, 'rollback', '1', '--keep-secrets')
  expect(await state()).toEqual(['one', 'key two'])
  expect((await place.ends(0, 'rollback', '1')).stderr).toContain(
    'Secret logins gets the values of release 1 again: API_KEY.',
  )
  expect(await state()).toEqual(['one', 'key one'])
})

test.each([
  [[], 'data'],
  [['--keep-secrets', '--force-conflicts'], 'data'],
  [[], 'stringData'],
])('a rollback with %j keeps a value that kubectl has set instead of one in %s', async (flags, field) => {
  await using place = await CommandPlace.make({
    stack: { components: { app: { kind: 'manifests', path: 'app.yaml' } } },
  })
  const read = (object: string, key: string) => kubectl(place.namespace, 'get', object, '-o', `jsonpath={.data.${key}}`)
  const state = async () => [await read('configmap/settings', 'version'), atob(await read('secret/logins', 'API_KEY'))]
  for (const version of ['one', 'two']) {
    writeManifests(place, version, field)
    await place.ends(0, 'deploy')
  }
  await kubectl(place.namespace, 'patch', 'secret/logins', '-p', '{"stringData":{"API_KEY":"rotated"}}')

  const { stderr } = await place.ends(0, 'rollback', '1', ...flags)
  expect(stderr).toContain('Secret logins keeps the values that were set outside Windlass: API_KEY.')
  expect(stderr).not.toMatch(/reverts secrets|gets the values/)
  expect(await state()).toEqual(['one', 'rotated'])
  await place.ends(0, 'rollback', '2', ...flags)
  expect(await state()).toEqual(['two', 'rotated'])
})

test.each(['data', 'stringData'])(
  'a failed deploy is undone to the value that kubectl had set in %s',
  async (field) => {
    await using place = await CommandPlace.make({
      stack: { components: { app: { kind: 'manifests', path: 'app.yaml' } } },
    })
    writeManifests(place, 'one', field)
    await place.ends(0, 'deploy')
    await kubectl(place.namespace, 'patch', 'secret/logins', '-p', '{"stringData":{"API_KEY":"key two"}}')
    writeManifests(place, 'two', field)
    const containers = [{ name: 'fail', image: 'debian:bookworm-slim', command: ['false'] }]
    const spec = { backoffLimit: 0, template: { spec: { restartPolicy: 'Never', containers } } }
    const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'fail' }, spec }
    appendFileSync(join(place.directory, 'app.yaml'), `\n---\n${JSON.stringify(job)}`)

    await place.ends(3, 'deploy')
    const key = await kubectl(place.namespace, 'get', 'secret/logins', '-o', 'jsonpath={.data.API_KEY}')
    expect(atob(key)).toBe('key two')
  },
)

test('production refuses a new placeholder by its key, and warns of one that runs', async () => {
  await using place = await CommandPlace.make({
    stack: { components: { app: { kind: 'manifests', path: 'app.yaml' } } },
    tier: 'production',
  })
  const write = (version: string) => {
    const stringData = { NODE_KEY: 'change-me-node-key', UNUSED: '', VERSION: version }
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys' }, stringData }
    writeFileSync(join(place.directory, 'app.yaml'), JSON.stringify(secret))
  }
  const refusal = 'The Secret keys would get a placeholder under NODE_KEY.'
  write('one')
  expect((await place.ends(1, 'preflight', '--mirror', '*=http://127.0.0.1:1')).stdout).toContain(refusal)
  const { stderr } = await place.ends(1, 'deploy')
  expect(stderr).toContain(refusal)
  expect(stderr).not.toMatch(/UNUSED|change-me/)
  expect(await place.names('/api/v1', 'secrets')).not.toContain('keys')

  await place.ends(0, 'deploy', '--accept-placeholders')
  write('two')
  const warned = await place.ends(0, 'deploy', '--strict')
  expect(warned.stdout + warned.stderr).toContain('The Secret keys already has a placeholder under NODE_KEY.')
  write('')
  expect((await place.ends(1, 'deploy')).stderr).toContain('would get an empty value under VERSION.')
})
