import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { expectWholeIndex, indexerScript } from '../support/harness/indexer-script.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { onceRecovered, postgres, psql, resources } from './harness/stacks/postgres.ts'
import { unscheduled } from './harness/stacks/unscheduled.ts'

const existing = (name: string) => ({ from: 'existing', name, key: 'value' })
const db = {
  ...postgres,
  secrets: { 'admin-password': existing('admin') },
  backup: { ...unscheduled, method: 'snapshot', image: 'backup-tools:1' },
}
const client = {
  image: 'postgres:15',
  needs: ['db'],
  resources,
  env: { PGHOST: 'tested-db', PGUSER: 'postgres', PGCONNECT_TIMEOUT: '5' },
  secrets: { login: existing('login') },
  secretEnv: { PGPASSWORD: 'login' },
}
const indexer = { ...client, kind: 'service', replicas: 1, pod: { command: ['sh', '-c', indexerScript] } }
const report = { ...client, kind: 'job', schedule: '0 0 1 1 *', pod: { command: ['true'] } }

describe('a restore of a database with clients', { tags: 'rare' }, () => {
  let place: CommandPlace

  const query = async (sql: string) =>
    Number(await kubectl(place.namespace, 'exec', 'tested-db-0', '--', ...onceRecovered, ...psql, sql))

  beforeAll(async () => {
    place = await CommandPlace.make({ stack: { components: { db, indexer, report } } })
    await kubectl(place.namespace, 'create', 'namespace', place.namespace)
    for (const name of ['admin', 'login'])
      await kubectl(place.namespace, 'create', 'secret', 'generic', name, '--from-literal=value=for-tests')
    await place.ends(0, 'deploy')
    await expectWholeIndex(query)
    await place.ends(0, 'backup')
    await expectWholeIndex(query)
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  test('restarts them, as does its undo, and leaves no gap in an index', async () => {
    await kubectl(place.namespace, 'label', 'secret', 'admin', 'team=shop')
    for (const flag of ['--yes', '--undo']) {
      const { stdout } = await place.ends(0, 'restore', 'db', flag)
      expect(stdout).toMatch(/restarted with this data: (?=.*indexer).*report/)
      expect(stdout).not.toContain('changed since')
      await expectWholeIndex(query)
    }
    expect(await kubectl(place.namespace, 'get', 'cronjobs', '-o', 'jsonpath={..suspend}')).not.toContain('true')
    const { breaks } = await place.json<{ breaks: readonly object[] }>('backup', 'list')
    expect(breaks).toMatchObject([{ kind: 'restore' }, { kind: 'undo' }])
  })

  test('is not verified if others have changed its Secret, or that of a client', async () => {
    await kubectl(place.namespace, 'patch', 'secret', 'admin', 'login', '-p', '{"stringData":{"value":"rotated"}}')
    expect((await place.ends(0, 'restore', 'db', '--yes')).stdout).toMatch(
      /not verified: .*admin-password, login of indexer, login of report changed since/,
    )
  })
})
