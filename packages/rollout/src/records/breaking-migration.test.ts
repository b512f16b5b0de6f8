import type { Target } from '@windlass/target/target'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { stackOf, workload } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { writeBreaks } from '../store/data-breaks.ts'
import { breakingMigrationOf } from './breaking-migration.ts'
import type { Release } from './release.ts'

const databases = ['orders', 'users']
const resource = (name: string) => simulatedResource({ id: `sim/${name}`, body: goodBody })
const jobs = databases.map((name) => resource(`migrate-${name}`))
const rendered = {
  resources: [...databases.map(resource), ...jobs],
  workloads: jobs.map((job) => ({ ...workload(job, 1), rolling: { kind: 'once', withinMs: 1 } as const })),
}
const components = databases.flatMap((name) => [
  [name, { kind: 'database', image: 'postgres', ports: { sql: 5432 } }],
  [`migrate-${name}`, { kind: 'job', image: 'app', needs: [name], migrates: true }],
])

test.each([
  { migrated: databases, restored: ['orders'], isRefused: true },
  { migrated: databases, restored: databases, isRefused: false },
  { migrated: ['orders'], restored: ['orders'], isRefused: false },
  { migrated: ['orders'], restored: ['users'], isRefused: true },
])(
  'without a record of the migrations, a rollback needs a restore of all migrated databases: %j',
  async ({ migrated, restored, isRefused }) => {
    const volumes = { backedUp: () => databases.map((component) => ({ component })) }
    const target = { ...simulate().target, volumes } as unknown as Target
    const context = { target, rendered, signal: new AbortController().signal, report: () => undefined }
    for (const component of restored)
      await writeBreaks({ ...context, component }, [{ claim: component, kind: 'restore', atMs: 3_000, dataMs: 1_000 }])
    const breaking = {
      number: 2,
      createdAtMs: 2_000,
      hasBreakingMigration: true,
      rendered,
      description: stackOf(Object.fromEntries(components)),
      operations: migrated.map((name) => ({ kind: 'apply', resource: `sim/migrate-${name}` })),
    } as unknown as Release
    const found = await breakingMigrationOf(context, { ...breaking, number: 1 }, [breaking])
    expect(found !== undefined).toBe(isRefused)
  },
)
