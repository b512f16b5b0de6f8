import { expect, test } from 'vitest'
import { CheckedStack } from '../../../testing/checked-stack.ts'
import { removeRelease } from '../../intent/release/remove-release.ts'

const original = { id: 'a', majorVersion: '16', hasStorage: true, directory: '/data' }

const container = { name: 'db', image: 'postgres', volumeMounts: [{ name: 'data', mountPath: '/data' }] }
const statefulSet = {
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: { template: { spec: { containers: [container] } }, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
}

/** Deploys a database. `identities` holds what each of its versions finds on its disk. */
async function deployDatabase() {
  const stack = new CheckedStack()
  const identities = new Map([[1, original]])
  const version = () => stack.simulation.world.processes().find(({ name }) => name === 'db-0')?.body.version ?? 0
  stack.extendTarget({ databaseIdentity: async () => identities.get(version()) })
  const deployNext = () =>
    stack
      .edit('sim/db', {
        body: statefulSet,
        settings: { kind: 'database', image: 'postgres', ports: { sql: 5432 } },
      })
      .deploy()
  await deployNext()
  stack.simulation.world.storage.volumeOf('data-db-0')
  const down = (volumes: 'keep' | 'delete') => removeRelease({ ...stack.context, environment: 'test', volumes })
  return { stack, identities, version, deployNext, down }
}

test.for([
  { majorVersion: '16', running: 1 },
  { majorVersion: '17', running: 2 },
])('other data of version $majorVersion fails, and leaves release $running', async ({ majorVersion, running }) => {
  const { identities, version, deployNext } = await deployDatabase()
  identities.set(2, { ...original, id: 'b', majorVersion })
  const verdict = await deployNext()
  expect(verdict).toMatchObject({ outcome: 'failed', cause: { what: expect.stringContaining('another database') } })
  expect(version()).toBe(running)
})

test('after a major upgrade, the first advice is the flag, with which the deploy passes', async () => {
  const { stack, identities, deployNext } = await deployDatabase()
  identities.set(2, { ...original, id: 'b', majorVersion: '17' })
  const command = { name: 'deploy', arguments: ['--accept-new-data'] }
  expect(await deployNext()).toMatchObject({ next: [{ command, purpose: expect.stringContaining('pg_upgrade') }] })
  expect(await stack.deploy({ consents: new Set(['new-data']) })).toMatchObject({ outcome: 'verified' })
})

test.for([
  { removals: ['keep'], outcome: 'not-verified' },
  { removals: ['delete'], outcome: 'verified' },
  { removals: ['keep', 'delete'], outcome: 'verified' },
] as const)('a new database is $outcome after removals that $removals volumes', async ({ removals, outcome }) => {
  const { stack, identities, down } = await deployDatabase()
  for (const volumes of removals) await down(volumes)
  identities.set(1, { ...original, id: 'b' })
  expect(await stack.deploy()).toMatchObject({ outcome })
})

test('a database whose claim was deleted after `down` starts only with a consent', async () => {
  const { stack, down } = await deployDatabase()
  await down('keep')
  stack.simulation.world.storage.claims.delete('data-db-0')
  await expect(stack.deploy()).rejects.toMatchObject({ code: 'ROLLOUT_DATA_MISSING' })
  expect(await stack.deploy({ consents: new Set(['new-data']) })).toMatchObject({ outcome: 'verified' })
})

test('a database that was replaced while it was stopped stays unverified until a user has checked it', async () => {
  const { stack, identities } = await deployDatabase()
  await stack.run('stop db')
  identities.set(1, { ...original, id: 'b' })
  for (const command of ['start db', 'verify', 'deploy'])
    expect(await stack.run(command)).toMatchObject({ unverified: [{ kind: 'other-database' }] })
  expect(await stack.run('verify --checked db')).toMatchObject({ outcome: 'verified' })
})
