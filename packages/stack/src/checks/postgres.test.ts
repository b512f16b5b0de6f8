import { expect, test } from 'vitest'
import { checkStack } from '../load/load-stack.ts'

async function check({ db = {}, api = {}, target = 'local' as unknown }) {
  const components = {
    db: { kind: 'database', preset: 'postgres', ...db },
    api: { kind: 'service', image: 'example.org/api:1', needs: ['db'], ...api },
    watcher: { kind: 'watcher', enabled: 'backup' in db },
  }
  const text = JSON.stringify({ name: 'shop', components, environments: { test: { target } } })
  return checkStack({ path: 'stack.yaml', readFile: async () => text, environment: 'test' })
}

test('the preset needs no other setting', async () => {
  const { problems, stacks } = await check({})
  expect(problems).toEqual([])
  expect(stacks[0]?.components['db']).toMatchObject({ ports: { sql: 15432 }, stopSignal: 'SIGINT' })
})

test.each([
  [{}, 'postgres'],
  [{ stop: true }, undefined],
  [{ dump: ['save'], load: ['read'] }, undefined],
])('a backup with %j has the preset %s', async (settings, preset) => {
  const copies = { to: '/copies', password: { from: 'env', variable: 'PASSWORD' } }
  const { problems, stacks } = await check({ db: { backup: { method: 'copy', copies, ...settings } } })
  expect(problems).toEqual([])
  expect(Object(stacks[0]?.components['db']).backup.preset).toBe(preset)
})

test.each([
  ['db.replicas', { db: { replicas: 2 } }],
  ['db.ports', { db: { ports: { sql: 5432, other: 5433 } } }],
  ['db.secrets.postgres-password', { db: { secrets: { 'postgres-password': { from: 'env', variable: 'A' } } } }],
  ['db.preset', { target: { kubernetes: { context: 'test', namespace: 'test' } } }],
  ['api.env.DB_PASSWORD', { api: { env: { DB_PASSWORD: 'own' } } }],
  ['api.secretEnv.DB_PASSWORD', { api: { secretEnv: { DB_PASSWORD: { from: 'env' } } } }],
  ['api.secrets.db-password', { api: { secrets: { 'db-password': { from: 'env', variable: 'A' } } } }],
])('%s is refused', async (path, settings) => {
  const { problems } = await check(settings)
  expect(problems.filter(({ severity }) => severity === 'error')).toMatchObject([{ path: `components.${path}` }])
})
