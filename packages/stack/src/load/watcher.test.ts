import { expect, test } from 'vitest'
import { loadStack } from './load-stack.ts'

const ports = { p2p: 9544, rpc: 9545, ws: 9546, metrics: 9547 }

function load(watcher: object, others: object = {}) {
  const components = {
    node: { kind: 'chain', replicas: 3 },
    theirs: { kind: 'chain', client: 'custom', facts: 'evm', run: ['geth'], replicas: 1, ports },
    api: { kind: 'service', run: ['api'], ports: { http: 7000 } },
    watcher: { kind: 'watcher', ...watcher },
    ...others,
  }
  return loadStack({ path: '/stack.json', readFile: async () => JSON.stringify({ name: 'shop', components }) })
}

test('a watcher may restart the nodes of a chain that does not sign', async () => {
  expect(await load({ repairs: { restart: ['node'] } })).toMatchObject({ ok: true })
})

test.each([
  [{ repairs: { restart: ['theirs'] } }, 'repairs.restart[0]', 'signs'],
  [{ repairs: { revert: ['theirs'] } }, 'repairs.revert[0]', 'signs'],
  [{ repairs: { restart: ['api'] } }, 'repairs.restart[0]', 'is not a chain'],
  [{ repairs: { revert: ['watcher'] } }, 'repairs.revert[0]', 'cannot refer to itself'],
  [{ repairs: { revert: ['ap'] } }, 'repairs.revert[0]', 'there is no component'],
  [{ alerts: [{ component: 'api' }] }, 'alerts[0].component', 'is no detector'],
])('refuses the watcher %j at its key', async (watcher, key, message) => {
  const problem = { path: `components.watcher.${key}`, message: expect.stringContaining(message) }
  expect(await load(watcher)).toMatchObject({ ok: false, problems: [problem] })
})

test('refuses a second watcher', async () => {
  const problem = { path: 'components.second.kind', message: '`watcher` already watches this stack' }
  expect(await load({}, { second: { kind: 'watcher', ports: { api: 9390 } } })).toMatchObject({ problems: [problem] })
})

test.each([true, false])('warns of `upgrades` in a cluster if something signs: %s', async (signs) => {
  const chain = { kind: 'chain', client: 'custom', facts: 'cometbft', image: 'example.org/node:1', replicas: 1 }
  const components = {
    sentry: { ...chain, signs: false },
    validator: { ...chain, signs },
    watcher: { kind: 'watcher', image: 'example.org/watcher:1', upgrades: ['sentry'] },
  }
  const environments = { test: { target: { kubernetes: { context: 'test', namespace: 'shop' } }, tier: 'test' } }
  const readFile = async () => JSON.stringify({ name: 'shop', components, environments })
  const loaded = await loadStack({ path: '/stack.json', readFile, environment: 'test' })
  expect(loaded.ok ? [] : loaded.problems).toEqual([])
  expect(JSON.stringify(loaded).includes('can reach the keys of `validator`')).toBe(signs)
})
