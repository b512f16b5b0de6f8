import { expect, test } from 'vitest'
import { valueAt } from '../path.ts'
import { describeProblem } from '../problem.ts'
import { loadStack } from './load-stack.ts'

const target = { kubernetes: { context: 'c', namespace: 'shop' } }
const web = { kind: 'service', build: 'web', ports: { http: 80 } }

function load(components: object, settings: object, rest: object = {}, environment = 'production') {
  const text = JSON.stringify({
    name: 'shop',
    components,
    environments: { production: { target, ...settings } },
    ...rest,
  })
  return loadStack({ path: '/shop/windlass.yaml', readFile: async () => text, environment })
}

async function stackOf(...given: Parameters<typeof load>) {
  const loaded = await load(...given)
  if (!loaded.ok) throw new Error(loaded.problems.map(describeProblem).join('\n'))
  return loaded.stack
}

test.each([
  ['localhost:5001', { push: 'localhost:5001', pull: 'localhost:5001', hasTls: false }],
  ['http://10.0.0.5:5000/a', { push: '10.0.0.5:5000/a', pull: '10.0.0.5:5000/a', hasTls: false }],
  ['localhost.example.com/a', { push: 'localhost.example.com/a', pull: 'localhost.example.com/a', hasTls: true }],
  [
    { push: '127.0.0.1:5001', pull: 'k3d-registry:5000' },
    { push: '127.0.0.1:5001', pull: 'k3d-registry:5000', hasTls: false },
  ],
])('the registry %j', async (registry, read) => {
  expect((await stackOf({ web }, { registry })).builds?.registry).toEqual(read)
})

test('a name without a host, which Docker Hub would answer for, is no registry', async () => {
  await expect(stackOf({ web }, { registry: 'team' })).rejects.toThrow('environments.production.registry')
})

test('a cluster has its own registry, or that of its environment, or that of ci', async () => {
  const clusters = { eu: { registry: 'eu.example.com' }, us: {} }
  const pushed = async (settings: object, place: string) =>
    (await stackOf({ web }, { clusters, ...settings }, { ci: { registry: 'localhost:5001' } }, place)).builds?.registry
      .push
  expect(await pushed({ registry: 'all.example.com' }, 'production/eu')).toBe('eu.example.com')
  expect(await pushed({ registry: 'all.example.com' }, 'production/us')).toBe('all.example.com')
  expect(await pushed({}, 'production/us')).toBe('localhost:5001')
})

test('nothing is built for a component that names its image', async () => {
  const image = `example.org/web@sha256:${'a'.repeat(64)}`
  const settings = { registry: 'localhost:5001', images: { 'builtin:chain': image } }
  expect(await stackOf({ web: { ...web, image }, node: { kind: 'chain' } }, settings)).not.toHaveProperty('builds')
})

test('backups get a built image wherever there is a registry', async () => {
  const db = { ...web, storage: { size: '1Gi' }, backup: { method: 'snapshot' } }
  const imageIn = async (settings: object) => {
    const { components } = await stackOf({ db }, { tier: 'test', ...settings }, { ci: { registry: 'localhost:5001' } })
    return valueAt(components, ['db', 'backup', 'image'])
  }
  expect(await imageIn({ registry: 'localhost:5002' })).toBe('localhost:5002/windlass-kubectl:unbuilt')
  expect(await imageIn({})).toBe('localhost:5001/windlass-kubectl:unbuilt')
  const { components } = await stackOf({ db: { ...db, build: undefined, image: 'db:1' } }, { tier: 'test' })
  expect(valueAt(components, ['db', 'backup', 'image'])).toBe('alpine/k8s:1.34.2')
  expect(await imageIn({ registry: 'localhost:5002', images: { 'alpine/*': 'example.org/*' } })).toBe(
    'example.org/k8s:1.34.2',
  )
})

test('the secret files of other environments are known too', async () => {
  const secrets = { token: { from: 'file', path: 'web/token' } }
  const local = { target: 'local', overrides: { components: { web: { secrets: { token: { path: 'web/other' } } } } } }
  const environments = { production: { target, registry: 'localhost:5001' }, local }
  const { builds } = await stackOf({ web: { ...web, secrets } }, {}, { environments })
  expect(builds?.secretFiles).toEqual(['/shop/web/token', '/shop/web/other'])
})

test.each([
  [web, 'Write `registry: '],
  [{ kind: 'chain' }, 'Write `registry: '],
  [{ kind: 'service', run: ['node', 'api.js'] }, 'add `build: DIRECTORY`'],
])('without an image and a registry, %j says what to write', async (it, remedy) => {
  await expect(stackOf({ it }, {})).rejects.toThrow(remedy)
})
