import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { copiesIn } from '../../packages/cluster/src/backups/find-backups.ts'
import { apiServer } from './harness/api-server.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { lookingOnly } from './harness/looking-only.ts'
import { onceRecovered, postgres } from './harness/stacks/postgres.ts'
import { mirror } from './harness/stacks/two-regions.ts'
import { unscheduled } from './harness/stacks/unscheduled.ts'

const psql = ['psql', '-h', '/tmp', '-U', 'postgres']

const db = {
  ...postgres,
  backup: {
    ...unscheduled,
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

describe('the rows of a database', () => {
  let place: CommandPlace

  const sql = async (statement: string) =>
    (await kubectl(place.namespace, 'exec', 'tested-db-0', '--', ...onceRecovered, ...psql, '-Atc', statement)).trim()
  const rows = () => sql("select count(*) || ' ' || sum(i) from orders")

  beforeAll(async () => {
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
    const { stdout } = await place.ends(0, 'restore', 'db', '--undo')
    expect(await rows()).toBe('10 55')
    const [, kept] = /what was written to them: (\S+)/.exec(stdout) ?? []
    expect(await place.names('/api/v1', 'persistentvolumeclaims')).toContain(kept)
  })

  test('stay through a restart, which the history lists', async () => {
    const uid = async () =>
      (await place.objects('/api/v1', 'pods')).find(({ metadata }) => metadata.name === 'tested-db-0')?.metadata.uid
    const before = [await uid(), await rows()]
    expect(await place.json('restart', 'db-0')).toMatchObject({ restarted: ['tested-db-0'] })
    expect(await uid()).not.toBe(before[0])
    expect(await rows()).toBe(before[1])
    const { releases, actions } = await place.json<Record<string, readonly object[]>>('history')
    expect([releases?.length, actions?.at(-1)]).toMatchObject([1, { what: 'restart db-0', status: 'done' }])
  })

  test('are left alone by commands that only look, with and without a release', async () => {
    using looking = await lookingOnly()
    await using lost = await CommandPlace.make({ stack: { components: { db } } })
    const dryRuns = ['deploy', 'restart', 'restore', 'drill'].map((command) => [command, '--dry-run'])
    const run = (where: CommandPlace, words: readonly string[]) =>
      where.start(words, { environment: looking.environment }).ended
    const reports = [['plan'], ['history'], ['history', '--action', '1'], ['logs', 'db']]
    for (const words of [...dryRuns, ...reports])
      expect(await run(place, words), words.join(' ')).toMatchObject({ exitCode: 0 })
    // These cannot reach the pods this way, and report that.
    for (const command of ['status', 'health', 'diagnose', 'capacity', 'go-live']) await run(place, [command])
    // These find nothing to do, or refuse, but only after they have looked.
    const others = [
      ['preflight', ...mirror],
      ['rollback', '--dry-run'],
      ['scale', 'db', '2', '--dry-run'],
      ['restore', '--undo', '--dry-run'],
    ]
    for (const words of others)
      expect((await run(place, words)).stderr, words.join(' ')).not.toContain('unknown option')
    expect(await run(lost, ['restore', '--dry-run'])).toMatchObject({ exitCode: 0 })
    expect(looking.writes).toEqual([])
  })

  test('are proven by a drill, which leaves nothing behind', async () => {
    const { drills } = await place.json<{ drills: readonly object[] }>('drill', 'db')
    expect(drills).toMatchObject([{ component: 'db', isProven: true }])
    expect((await apiServer().get(`/api/v1/namespaces/${place.namespace}-drill`)).status).toBe(404)
  })

  test('from before the restores are spared by the retention of the next backup', async () => {
    await place.ends(0, 'backup')
    const template = JSON.parse(
      await kubectl(place.namespace, 'get', 'podtemplate', 'tested-db-backup-copy', '-o', 'jsonpath={.template}'),
    )
    const spec = {
      ...template.spec,
      containers: [{ ...template.spec.containers[0], args: ['list'] }],
      volumes: template.spec.volumes.map((one: { name: string }) => (one.name === 'data' ? { name: 'data' } : one)),
    }
    const metadata = { name: 'listing', namespace: place.namespace }
    await apiServer().create({ object: { apiVersion: 'v1', kind: 'Pod', metadata, spec } })
    const spared = async () =>
      copiesIn(await kubectl(place.namespace, 'logs', 'listing'))?.map(({ tags }) => tags.includes('before-break'))
    await expect.poll(spared).toEqual([true, false])
  })
})
