import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { apiServer } from './harness/api-server.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { postgres } from './harness/postgres.ts'

const psql = ['psql', '-h', '/tmp', '-U', 'postgres']

describe('the rows of a database', () => {
  let place: CommandPlace

  const sql = async (statement: string) =>
    (await kubectl(place.namespace, 'exec', 'tested-db-0', '--', ...psql, '-Atc', statement)).trim()
  const rows = () => sql("select count(*) || ' ' || sum(i) from orders")

  beforeAll(async () => {
    const db = {
      ...postgres,
      backup: {
        method: 'snapshot',
        image: 'backup-tools:1',
        check: [...psql, '-c', 'select 1/count(*) from orders'],
        copies: {
          to: 'claim:vault/shop',
          password: { from: 'literal', value: 'for-tests', test: true },
          image: 'backup-tools:1',
        },
      },
    }
    place = await CommandPlace.make({ stack: { components: { db } } })
    await place.ends(0, 'deploy')
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    const metadata = { name: 'vault', namespace: place.namespace }
    await apiServer().create({ object: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec } })
    await sql('create table orders as select i from generate_series(1, 1000) i')
    await place.ends(0, 'backup')
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  test.each(['snapshot', 'copy'])('return from a %s, and `--undo` returns to the later ones', async (from) => {
    await sql('delete from orders where i > 10')
    await place.ends(0, 'restore', 'db', '--from', from, '--yes')
    expect(await rows()).toBe('1000 500500')
    await place.ends(0, 'restore', 'db', '--undo')
    expect(await rows()).toBe('10 55')
  })

  test('are proven by a drill, which leaves nothing behind', async () => {
    const { drills } = await place.json<{ drills: readonly object[] }>('drill', 'db')
    expect(drills).toMatchObject([{ component: 'db', isProven: true }])
    expect((await apiServer().get(`/api/v1/namespaces/${place.namespace}-drill`)).status).toBe(404)
  })
})
