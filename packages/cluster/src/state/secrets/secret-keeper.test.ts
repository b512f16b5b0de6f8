import type { Rendered, Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { MemoryApi } from '../../../testing/memory-api.ts'
import type { SecretPlaces } from './resolve-secrets.ts'
import { SecretKeeper, secretDigest } from './secret-keeper.ts'

const signal = new AbortController().signal
const path = '/api/v1/namespaces/xai/secrets'

const secret: Resource = {
  ...{ id: 'v1/Secret/api-secrets', component: 'api', phase: 'core', needs: [], digest: 'a' },
  body: {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: 'api-secrets',
      annotations: { 'windlass.dev/secret-sources': '{"key":"env API_KEY","cert":"file /cert"}' },
    },
    type: 'Opaque',
    stringData: { key: 'REPLACE_ME from env API_KEY', cert: 'REPLACE_ME from file /cert' },
  },
}
const rendered: Rendered = { resources: [secret], workloads: [] }

function places(values: { readonly key?: string | undefined; readonly cert?: string } = {}): SecretPlaces {
  const { key = 'opensesame', cert = 'certificate' } = values
  return {
    environment: { ...('key' in values && values.key === undefined ? {} : { API_KEY: key }) },
    readFile: async () => new TextEncoder().encode(cert),
  }
}

function keeperOf(api: MemoryApi): SecretKeeper {
  return new SecretKeeper({ connection: api.connect(), namespace: 'xai', stack: 'xai' })
}

/** Deploys a release with these values; returns its Secret. */
async function deploy(keeper: SecretKeeper, values?: Parameters<typeof places>[0]): Promise<Resource> {
  const prepared = await keeper.prepare(rendered, { places: places(values), missing: 'refuse', signal })
  const [resource] = prepared.resources
  if (resource === undefined) throw new Error('a release keeps its resources')
  await keeper.write(resource, signal)
  return resource
}

const secretNames = (api: MemoryApi) => [...api.objects.values()].map(({ metadata }) => metadata.name)

test('values are found, and written under the name that the release uses', async () => {
  const api = new MemoryApi()
  const { id, body } = await deploy(keeperOf(api))
  expect(JSON.stringify(body)).not.toContain('opensesame')
  const [stored] = [...api.objects.values()]
  expect(id).toBe(`v1/Secret/${stored?.metadata.name}`)
  expect(stored).toMatchObject({
    immutable: true,
    type: 'Opaque',
    data: { key: btoa('opensesame'), cert: btoa('certificate') },
  })
})

test('all missing values are reported at once, with secret, key and source, and nothing is written', async () => {
  const api = new MemoryApi()
  const given = places({ key: undefined, cert: ' \n' })
  await expect(keeperOf(api).prepare(rendered, { places: given, missing: 'refuse', signal })).rejects.toMatchObject({
    code: 'CLUSTER_SECRET_UNRESOLVED',
    message: [
      'Some secrets have no value.',
      'secret api-secrets, key key: the variable API_KEY is not set',
      'secret api-secrets, key cert: the file /cert cannot be read, or is empty',
    ].join('\n'),
  })
  expect(api.objects.size).toBe(0)
})

test('a change from elsewhere may keep the current values', async () => {
  const api = new MemoryApi()
  const keeper = keeperOf(api)
  const { id } = await deploy(keeper)
  const keep = (given: SecretPlaces) => keeperOf(api).prepare(rendered, { places: given, missing: 'keep', signal })
  expect((await keep(places({ key: undefined }))).resources[0]?.id).toBe(id)
  const another = keeperOf(new MemoryApi())
  await expect(
    another.prepare(rendered, { places: places({ key: undefined }), missing: 'keep', signal }),
  ).rejects.toThrow('API_KEY')
})

test('a matching value is live only if the Secret in use has it under the same key', async () => {
  const api = new MemoryApi()
  await deploy(keeperOf(api), { key: 'changeme' })
  const keeper = keeperOf(api)
  const given = places({ key: 'changeme', cert: 'changeme' })
  const { resources } = await keeper.prepare(rendered, { places: given, missing: 'refuse', signal })
  expect(await keeper.findKeys({ resources, matches: (value) => value === 'changeme', signal })).toEqual([
    { holder: 'api', key: 'key', source: 'the variable API_KEY', isLive: true },
    { holder: 'api', key: 'cert', source: 'the file /cert', isLive: false },
  ])
})

test('a Secret is kept for rollbacks while a record refers to it', async () => {
  const api = new MemoryApi()
  const keeper = keeperOf(api)
  const old = await deploy(keeper)
  const next = await deploy(keeper, { key: 'another' })
  expect(next.id).not.toBe(old.id)
  expect(await keeper.keep(old.id, signal)).toBe(true)
  const [kept, running] = [...api.objects.values()]
  expect(kept?.metadata.labels).toEqual({ 'windlass.dev/kept-for': 'xai' })
  expect(running?.metadata.labels).toEqual({ 'windlass.dev/stack': 'xai' })

  const history: unknown[] = [{ resources: [old] }, { resources: [next] }]
  const records = {
    list: async () => history.map((_, index) => String(index)),
    read: async ({ name }: { name: string }) => history[Number(name)],
  }
  await keeper.discard(records, signal)
  expect(secretNames(api)).toHaveLength(2)

  // The rollback runs in another command, which never saw the values.
  await keeperOf(api).write(old, signal)
  expect(api.objects.get(`${path}/${old.id.split('/').at(-1)}`)?.metadata.labels).toEqual({
    'windlass.dev/stack': 'xai',
  })

  await keeper.keep(old.id, signal)
  history.shift()
  await keeper.discard(records, signal)
  expect(secretNames(api)).toEqual([next.id.split('/').at(-1)])
  await expect(keeperOf(api).write(old, signal)).rejects.toMatchObject({ code: 'CLUSTER_SECRET_GONE' })
})

test('other objects are not kept', async () => {
  const api = new MemoryApi()
  api.objects.set(`${path}/plain`, { metadata: { name: 'plain', uid: 'a', resourceVersion: '1' } })
  const keeper = keeperOf(api)
  expect(await keeper.keep('v1/Secret/plain', signal)).toBe(false)
  expect(await keeper.keep('v1/ConfigMap/plain', signal)).toBe(false)
  expect(await keeper.keep('v1/Secret/gone', signal)).toBe(false)
})

const bytes = (text: string) => new TextEncoder().encode(text)

test("the digest depends on the contents, the keys and the Secret's name", async () => {
  const digests = await Promise.all([
    secretDigest('xai/api', { a: bytes('1'), b: bytes('2') }),
    secretDigest('xai/api', { a: bytes('1'), b: bytes('3') }),
    secretDigest('xai/api', { a: bytes('12'), b: bytes('') }),
    secretDigest('xai/api', { a: bytes('1'), c: bytes('2') }),
    secretDigest('xai/web', { a: bytes('1'), b: bytes('2') }),
  ])
  expect(new Set(digests).size).toBe(digests.length)
  for (const digest of digests) expect(digest).toMatch(/^[0-9a-f]{10}$/)
})

test('the digest does not depend on the order of keys', async () => {
  const digest = await secretDigest('xai/api', { a: bytes('1'), b: bytes('2') })
  expect(await secretDigest('xai/api', { b: bytes('2'), a: bytes('1') })).toBe(digest)
})

test('a generated value is chosen once, and can be read back', async () => {
  const api = new MemoryApi()
  const annotations = { 'windlass.dev/secret-sources': '{"key":"generated"}' }
  const body = { ...Object(secret.body), metadata: { name: 'api-secrets', annotations }, stringData: { key: '' } }
  const deployGenerated = async () => {
    const keeper = keeperOf(api)
    const generated = { resources: [{ ...secret, body }], workloads: [] }
    const { resources } = await keeper.prepare(generated, { places: places(), missing: 'refuse', signal })
    for (const resource of resources) await keeper.write(resource, signal)
    return { resources, value: await keeperOf(api).runningValue('api-secrets', 'key', signal) }
  }
  const first = await deployGenerated()
  expect(first.value).toMatch(/^[0-9a-f]{48}$/)
  expect(JSON.stringify(first.resources)).not.toContain(first.value)
  expect(await deployGenerated()).toEqual(first)
})
