import { expect, test } from 'vitest'
import { checkStack } from '../load/load-stack.ts'

const database = { kind: 'database', image: 'postgres:17', ports: { sql: 5432 } }
const copies = { to: 'rest:https://backups.example.org/', password: { from: 'env', variable: 'PASSWORD' } }

async function errorsOf(settings: object, { component = database as object, target = 'local' as unknown } = {}) {
  const components = {
    db: { ...component, backup: { method: 'copy', copies, ...settings } },
    watcher: { kind: 'watcher' },
  }
  const text = JSON.stringify({ name: 'shop', components, environments: { test: { target } } })
  const { problems } = await checkStack({ path: 'stack.yaml', readFile: async () => text, environment: 'test' })
  return problems.filter(({ severity }) => severity === 'error').map(({ message }) => message)
}

test.each([
  [{ preset: 'postgres' }, []],
  [{ dump: ['save'], load: ['read'], offlineLoad: true }, []],
  [{ dump: ['save'] }, ['needs `load`']],
  [{ load: ['read'] }, ['needs `dump`']],
  [{ preset: 'postgres', load: ['read'] }, ['a preset has its own commands']],
  [{ preset: 'postgres', stop: true }, ['a dump needs the running database']],
])('a backup with %j has the errors %j', async (settings, errors) => {
  expect(await errorsOf(settings)).toEqual(errors)
})

test('a cluster and a chain refuse a dump', async () => {
  const target = { kubernetes: { context: 'test', namespace: 'test' } }
  expect(await errorsOf({ preset: 'mongodb' }, { target })).toContain('dumps are for one machine')
  expect(await errorsOf({ preset: 'mongodb' }, { component: { kind: 'chain' } })).toContain(
    'is for databases, not for the nodes of a chain',
  )
})

test.each([
  [{ replicas: 2, signs: false }, false],
  [{ replicas: 1, signs: false }, true],
  [{ replicas: 2 }, true],
])('a backup that stops one node of CometBFT with %j is refused: %s', async (nodes, isRefused) => {
  const component = { kind: 'chain', client: 'custom', facts: 'cometbft', run: ['./start'], ...nodes }
  expect(await errorsOf({}, { component })).toEqual(isRefused ? [expect.stringContaining('would stop a node')] : [])
})
