import { expect, test } from 'vitest'
import { loadStack } from '../load/load-stack.ts'

const cluster = { kubernetes: { context: 'test', namespace: 'test' } }
const copies = { to: 'rest:https://backups.example.org/', password: { from: 'env', variable: 'PASSWORD' } }
const database = { kind: 'database', image: 'postgres:17', ports: { sql: 5432 } }
const copied = (settings: object = {}) => ({ ...database, backup: { method: 'copy', copies, ...settings } })

async function errorsOf(components: object, environment: object, isOperated = false) {
  const text = JSON.stringify({ name: 'shop', components, environments: { test: environment } })
  const loaded = await loadStack({ path: 'stack.yaml', readFile: async () => text, environment: 'test', isOperated })
  return loaded.ok ? [] : loaded.problems.map(({ path, message }) => `${path}: ${message}`)
}

test('on one machine, a backup needs a watcher unless the environment goes without it', async () => {
  const db = copied({ stop: true })
  expect(await errorsOf({ db }, { target: 'local' })).toEqual([
    'components.db.backup: needs a watcher, which takes the backups on one machine',
  ])
  expect(await errorsOf({ db, watcher: { kind: 'watcher', enabled: false } }, { target: 'local' })).toHaveLength(1)
  expect(await errorsOf({ db, watcher: { kind: 'watcher' } }, { target: 'local' })).toEqual([])
  expect(await errorsOf({ db }, { target: 'local', overrides: { components: { db: { backup: null } } } })).toEqual([])
})

test.each([['local'], [cluster]])('on the target %j, a copy of a running database needs `before`', async (target) => {
  const watcher = { kind: 'watcher', enabled: target === 'local' }
  const errorsWith = (settings: object) => errorsOf({ db: copied(settings), watcher }, { target })
  expect(await errorsWith({})).toEqual([expect.stringMatching(/^components.db.backup: .*they are written/)])
  expect(await errorsWith({ before: ['lock'], after: ['unlock'] })).toEqual([])
  expect(await errorsWith({ before: [] })).toEqual([])
})

test('a stack that already runs with such a backup can still be operated', async () => {
  expect(await errorsOf({ db: copied({ stop: true }) }, { target: 'local' }, true)).toEqual([])
  expect(await errorsOf({ db: copied() }, { target: cluster }, true)).toEqual([])
})
