import { expect, test } from 'vitest'
import { loadStack } from './load-stack.ts'

const load = (settings: string, rest = '') =>
  loadStack({
    path: '/shop/stack.yaml',
    readFile: async () =>
      `name: shop\ncomponents:\n  api:\n    kind: service\n    run: [api]\n    ${settings}\n${rest}`,
  })

async function apiOf(settings: string, rest?: string) {
  const loaded = await load(settings, rest)
  return loaded.ok ? loaded.stack.components['api'] : expect.fail(JSON.stringify(loaded.problems))
}

test('a source under secretEnv loads like a declared secret, which released versions can read', async () => {
  const short =
    'secretEnv: { API_KEY: { from: env }, PHRASE: { from: env, variable: SEED }, KEY: { from: file, path: key } }'
  const long = `secretEnv: { API_KEY: env-api-key, PHRASE: env-phrase, KEY: env-key }
    secrets:
      env-api-key: { from: env, variable: API_KEY }
      env-phrase: { from: env, variable: SEED }
      env-key: { from: file, path: key }`
  expect(await apiOf(short)).toEqual(await apiOf(long))
})

test('it replaces neither a declared secret nor that of a similar variable', async () => {
  const api = await apiOf(`secrets: { env-key: { from: env, variable: OWN } }
    secretEnv: { A: env-key, KEY: { from: env }, key: { from: env } }`)
  expect(api).toMatchObject({
    secretEnv: { A: 'env-key', KEY: 'env-key-2', key: 'env-key-3' },
    secrets: { 'env-key': { variable: 'OWN' }, 'env-key-2': { variable: 'KEY' }, 'env-key-3': { variable: 'key' } },
  })
})

test('an environment overrides the source', async () => {
  const overrides = '{ components: { api: { secretEnv: { KEY: { from: file, path: key } } } } }'
  const api = await apiOf(
    'secretEnv: { KEY: { from: env } }',
    `environments: { local: { target: local, overrides: ${overrides} } }`,
  )
  expect(api).toMatchObject({ secrets: { 'env-key': { from: 'file', path: '/shop/key' } } })
})

test.each([
  ['{ from: file }', 'KEY.path', 'is missing'],
  ['{ from: existing, name: keys, key: api }', 'KEY.from', 'refers to a secret in a cluster'],
  ['Hunter2', 'KEY', 'expected the name of a secret'],
])('the mistake in %s is reported where it was written', async (source, path, message) => {
  expect(await load(`secretEnv: { KEY: ${source} }`)).toMatchObject({
    problems: [{ line: 6, path: `components.api.secretEnv.${path}`, message: expect.stringContaining(message) }],
  })
})
