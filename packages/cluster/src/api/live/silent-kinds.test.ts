import { expect, test } from 'vitest'
import { answers, opened } from '../../../testing/api-server.ts'
import { SilentKinds } from './silent-kinds.ts'

const { signal } = new AbortController()
const monitor = {
  apiVersion: 'monitoring.example.com/v1',
  kind: 'Monitor',
  plural: 'monitors',
  namespaced: true,
  hasStatus: true,
}

const definition = (status: unknown, whole: object = {}) =>
  answers(200, {
    spec: { versions: [{ name: 'v1', schema: { openAPIV3Schema: { properties: { status }, ...whole } } }] },
  })
const preserved = { 'x-kubernetes-preserve-unknown-fields': true }

test.each([
  ['conditions are reported', definition({ properties: { conditions: {} } }), false],
  ['each parent reports conditions', definition({ properties: { parents: {} } }), false],
  ['only other fields are reported', definition({ properties: { bindings: {} } }), true],
  ['any field may be reported', definition(preserved), false],
  ['the definition has no schema', definition({}, preserved), false],
  ['the definition cannot be read', answers(403, {}), false],
])('if %s', async (_what, answer, silent) => {
  await using to = await opened([answer])
  expect(await new SilentKinds(to.connection).has(monitor, signal)).toBe(silent)
})

test('a definition is read once', async () => {
  await using to = await opened([definition({ properties: { conditions: {} } })])
  const kinds = new SilentKinds(to.connection)
  await Promise.all([kinds.has(monitor, signal), kinds.has(monitor, signal)])
  await kinds.has(monitor, signal)
  expect(to.server.received.map(({ url }) => url)).toEqual([
    '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/monitors.monitoring.example.com',
  ])
})

test('a built-in kind is not requested', async () => {
  await using to = await opened([])
  const kinds = new SilentKinds(to.connection)
  expect(await kinds.has({ ...monitor, hasStatus: false }, signal)).toBe(true)
  expect(await kinds.has({ ...monitor, apiVersion: 'v1', kind: 'ConfigMap' }, signal)).toBe(false)
  expect(await kinds.has({ ...monitor, apiVersion: 'apps/v1', kind: 'Deployment' }, signal)).toBe(false)
  expect(to.server.received).toEqual([])
})

test.each([
  ['a webhook converts from the only stored version', 'Webhook', ['v2'], 'monitoring.example.com/v2'],
  ['no webhook converts', 'None', ['v2'], undefined],
  ['its own version is stored', 'Webhook', ['v1'], undefined],
  ['several versions are stored', 'Webhook', ['v2', 'v1'], undefined],
  ['the stored version is not served', 'Webhook', ['v3'], undefined],
])('the version to observe a kind in, if %s', async (_what, strategy, storedVersions, expected) => {
  const versions = ['v1', 'v2', 'v3'].map((name) => ({ name, served: name !== 'v3' }))
  await using to = await opened([
    answers(200, { spec: { conversion: { strategy }, versions }, status: { storedVersions } }),
  ])
  expect(await new SilentKinds(to.connection).storedAs(monitor, signal)).toBe(expected)
})
