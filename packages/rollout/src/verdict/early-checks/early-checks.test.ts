import { CodedError } from '@windlass/errors/coded-error'
import type { CallOptions } from '@windlass/interfaces/caller'
import { runsForVariable } from '@windlass/interfaces/process-environment'
import type { Workload } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { stackOf, workload } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { breakingMigrationOf } from '../../records/breaking-migration.ts'
import { rollbackDestination } from '../../records/rollback-destination.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'

const needsEarlierData = expect.stringContaining('a rollback needs the earlier data too')

interface Call {
  readonly version: number
  /** The version of the migration that has run last. */
  readonly schema: number
  /** The time since the first request to this version. */
  readonly ageMs: number
  /** The version of the database that runs now. */
  readonly database: number | undefined
  readonly path: string
}

interface Edit {
  readonly version: number
  readonly schema?: number
  /** Adds a database of this version, which the migration needs. */
  readonly database?: number
  readonly path?: string
  readonly headers?: object
  /** Interrupts the deploy when this component has passed a gate. */
  readonly interruptedAfter?: string
  readonly settings?: object
  /** Adds a worker that starts after the API. */
  readonly worker?: 'good' | 'crash'
}

/** Deploys three replicas of an API that has a check, after a migration job if the edit has a `schema`. */
async function checkedApi(statusOf: (call: Call) => number | 'hangs', first: Edit = { version: 1 }) {
  const simulation = simulate()
  const { target, world, clock } = simulation
  const versionsOf = (name: string) =>
    world.processes().flatMap((one) => (one.name.startsWith(name) ? one.body.version : []))
  const firstCallMs = new Map<number, number>()
  const seen = { schema: 0, mostNewReplicas: 0 }
  world.changes.on('change', () => {
    seen.schema = Math.max(seen.schema, ...versionsOf('migrate'))
    seen.mostNewReplicas = Math.max(seen.mostNewReplicas, versionsOf('api').filter((version) => version > 1).length)
  })
  const { call } = target
  target.call = async (options: CallOptions) => {
    const response = await call(options)
    const { path } = options.request
    const [version = 0] = versionsOf(`api-${options.replica}`)
    const [database] = versionsOf('db')
    if (!path.startsWith('/items')) return response
    firstCallMs.set(version, firstCallMs.get(version) ?? clock.nowMs())
    const ageMs = clock.nowMs() - (firstCallMs.get(version) ?? 0)
    const status = statusOf({ version, database, schema: seen.schema, ageMs, path })
    if (status === 'hangs') await clock.sleep({ ms: 3_600_000, signal: options.signal })
    return { status: Number(status), body: '' }
  }
  const deploy = ({
    version,
    schema,
    database,
    path = '/items',
    headers,
    interruptedAfter,
    settings,
    worker,
  }: Edit) => {
    const body = { ...goodBody, replicas: 1, version: schema ?? 0, [runsForVariable]: `api@${version}` }
    const stores =
      database === undefined
        ? []
        : [simulatedResource({ id: 'sim/db', body: { ...goodBody, replicas: 1, version: database } })]
    const jobs =
      schema === undefined ? [] : [simulatedResource({ id: 'sim/migrate', body, needs: stores.map(({ id }) => id) })]
    const api = simulatedResource({
      id: 'sim/api',
      body: { ...goodBody, replicas: 3, version },
      needs: jobs.map(({ id }) => id),
    })
    const workers = (worker ? [worker] : []).map((behaviour) =>
      simulatedResource({ id: 'sim/worker', body: { ...goodBody, replicas: 1, version, behaviour }, needs: [api.id] }),
    )
    const workloads: Workload[] = [
      ...[...stores, ...workers].map((one) => workload(one, 1)),
      ...jobs.map((job): Workload => ({ ...workload(job, 1), rolling: { kind: 'once', withinMs: 60_000 }, gates: [] })),
      { ...workload(api, 3), rolling: { kind: 'in-turn' } },
    ]
    const description = stackOf({
      ...(schema !== undefined && {
        migrate: { kind: 'job', image: 'app', before: worker ? ['api', 'worker'] : ['api'], migrates: true },
      }),
      ...(worker && { worker: { kind: 'service', image: 'app' } }),
      api: { kind: 'service', image: 'app', ports: { api: 8080 }, checks: [{ get: path, headers }], ...settings },
    })
    const interruption = new AbortController()
    const emit = (event: RolloutEvent) => {
      const hasPassed = event.type === 'operation-finished' && event.kind === 'gate'
      if (hasPassed && event.component === interruptedAfter) interruption.abort()
    }
    return simulation.deploy(
      { resources: [...stores, ...jobs, api, ...workers], workloads },
      { description, emit, signal: interruption.signal, observe: { defaultMs: 5_000 } },
    )
  }
  await deploy(first)
  return { deploy, seen, target, releases: simulation.releases, versions: () => versionsOf('api').toSorted() }
}

const hasTypo = ({ version }: Call) => (version === 2 ? 500 : 200)
const kept = (reason: string) => ({
  state: 'deployed',
  verdict: { outcome: 'failed', whyKept: expect.stringContaining(reason) },
})

test('a version that answers 500 gets one replica, and is rolled back', async () => {
  const { deploy, seen, versions } = await checkedApi(hasTypo)
  const what = expect.stringMatching(/new replica api-2, .* answers 500 .* old api-0 passes/)
  expect(await deploy({ version: 2 })).toMatchObject({ state: 'rolled-back', verdict: { cause: { what } } })
  expect([seen.mostNewReplicas, versions()]).toEqual([1, [1, 1, 1]])
})

test.each([
  ['fails another request for good', (version: number, isMigrated: boolean) => version === 2 || !isMigrated, [2, 2, 2]],
  ['keeps working', () => true, [1, 1, 1]],
])('a version with a broken page, whose predecessor %s once it has started', async (_, passes, versions) => {
  let isMigrated = false
  const statusOf = ({ version, path }: Call) => {
    isMigrated ||= version === 2
    return (path === '/items/about' ? version === 1 : passes(version, isMigrated)) ? 200 : 500
  }
  const settings = { checks: [{ get: '/items' }, { get: '/items/about' }] }
  const api = await checkedApi(statusOf, { version: 1, settings })
  const outcome = versions[0] === 2 ? kept('the old version of api now fails /items') : { state: 'rolled-back' }
  const result = await api.deploy({ version: 2, settings })
  expect(result).toMatchObject(outcome)
  expect(JSON.stringify(Object(result).verdict.next)).not.toContain('rollback')
  expect(api.versions()).toEqual(versions)
})

test('a first replica that cannot be reached for a while does not pass untested', async () => {
  const { deploy, seen } = await checkedApi((call) => {
    if (call.version === 2 && call.ageMs < 10_000)
      throw new CodedError('CLUSTER_FORWARD_FAILED', 'no tunnel', { hint: '' })
    return hasTypo(call)
  })
  expect(await deploy({ version: 2 })).toMatchObject({ state: 'rolled-back' })
  expect(seen.mostNewReplicas).toBe(1)
})

test('a first replica that fails its check with 503 is not left serving', async () => {
  const { deploy, versions } = await checkedApi(({ version }) => (version === 2 ? 503 : 200))
  expect(await deploy({ version: 2 })).toMatchObject({ state: 'rolled-back' })
  expect(versions()).toEqual([1, 1, 1])
})

test.each([
  [1_000, []],
  [25_000, [{ kind: 'outage', what: expect.stringMatching(/api-2 failed .* for 2\d s while it was ready/) }]],
])('a version that warms up for %i ms is waited for, and its errors are reported', async (warmUpMs, unverified) => {
  const { deploy } = await checkedApi(({ version, ageMs }) => (version === 2 && ageMs < warmUpMs ? 500 : 200))
  const testRequests = { failed: expect.toSatisfy((failed) => failed > 0) }
  expect(await deploy({ version: 2 })).toMatchObject({ state: 'deployed', verdict: { unverified, testRequests } })
})

test('a check that the old replicas fail too stops nothing', async () => {
  const { deploy, versions } = await checkedApi(() => 500)
  expect(await deploy({ version: 2 })).toMatchObject({ verdict: { outcome: 'not-verified' } })
  expect(versions()).toEqual([2, 2, 2])
})

test('an edited check that the old version passes still guards the first replica', async () => {
  const { deploy, seen } = await checkedApi(hasTypo)
  expect(await deploy({ version: 2, headers: { accept: 'text/plain' } })).toMatchObject({ state: 'rolled-back' })
  expect(seen.mostNewReplicas).toBe(1)
})

test('a check of a new path is judged at the end', async () => {
  const { deploy, seen } = await checkedApi(hasTypo)
  expect(await deploy({ version: 2, path: '/items/new' })).toMatchObject({ state: 'rolled-back' })
  expect(seen.mostNewReplicas).toBe(3)
})

test('a release that may not be undone replaces no further replica, also in its retry', async () => {
  const settings = { migrates: true }
  const { deploy, versions } = await checkedApi(hasTypo, { version: 1, settings })
  const failed = {
    state: 'failed',
    verdict: { left: 'partial', mustStay: true, next: [{ command: { name: 'rollback' } }] },
  }
  expect(await deploy({ version: 2, settings })).toMatchObject(failed)
  expect(await deploy({ version: 2, settings })).toMatchObject(failed)
  expect(versions()).toEqual([1, 1, 2])
  expect(await deploy({ version: 3, settings })).toMatchObject({ verdict: { outcome: 'verified' } })
})

test('a release returns to old replicas that have passed on the migrated data, and says that the migration stays', async () => {
  const { deploy } = await checkedApi(hasTypo, { version: 1, schema: 1 })
  const verdict = { stays: [{ kind: 'migration', component: 'migrate' }] }
  expect(await deploy({ version: 2, schema: 2 })).toMatchObject({ state: 'rolled-back', verdict })
})

test.each([
  [200, { state: 'deployed', verdict: { unverified: [{ kind: 'outage' }] } }],
  [500, kept('the old version fails on the data')],
])('if the old replicas fail on the migrated data, a release that answers %i goes forward', async (status, result) => {
  const statusOf = ({ version, schema }: Call) => (version === 2 ? status : schema === 1 ? 200 : 500)
  const { deploy, versions } = await checkedApi(statusOf, { version: 1, schema: 1 })
  expect(await deploy({ version: 2, schema: 2 })).toMatchObject(result)
  expect(versions()).toEqual([2, 2, 2])
})

test.each([
  [500, [needsEarlierData]],
  ['hangs', []],
] as const)('only errors record that the old version fails on migrated data: %s', async (response, remarks) => {
  const statusOf = ({ version, schema }: Call) => (version === 1 && schema === 2 ? response : 200)
  const { deploy } = await checkedApi(statusOf, { version: 1, schema: 1 })
  expect(await deploy({ version: 2, schema: 2 })).toMatchObject({ state: 'deployed', remarks })
})

test.each([
  [2, kept('no check has shown that the old version works')],
  [1, { state: 'rolled-back' }],
])(
  'without a check of the old version, only a repeated migration allows a rollback (schema %i)',
  async (schema, result) => {
    const { deploy } = await checkedApi(hasTypo, { version: 1, schema: 1, settings: { checks: undefined } })
    expect(await deploy({ version: 2, schema })).toMatchObject(result)
  },
)

test('a rollback to a version that has failed on the migrated data is never advised', async () => {
  const api = await checkedApi(({ schema }) => (schema === 1 ? 200 : 500), { version: 1, schema: 1 })
  expect(await api.deploy({ version: 2, schema: 2 })).toMatchObject({ verdict: { next: [{ kind: 'person' }] } })
  const releases = await api.releases()
  const context = { target: api.target, signal: new AbortController().signal }
  expect(await breakingMigrationOf(context, rollbackDestination({ releases }), releases)).toMatchObject({
    release: 2,
  })
})

test.each([
  [1, 1],
  [2, 'migrate may have migrated data since then'],
])(
  'a rollback skips a broken release by itself only if that has merely repeated its migration (schema %i)',
  async (schema, result) => {
    const api = await checkedApi(() => 200, { version: 1, schema: 1 })
    for (const version of [2, 3]) await api.deploy({ version, schema })
    const failedChecks = [{ name: '/items of api', what: 'it answers 503', isInherited: false }]
    const releases = (await api.releases()).map((release) =>
      release.number === 2 ? { ...release, failedChecks } : release,
    )
    const choose = () => rollbackDestination({ releases }).number
    if (typeof result === 'string') expect(choose).toThrow(result)
    else expect(choose()).toBe(result)
  },
)

test.each([
  [2, [expect.objectContaining({ kind: 'untested-version', subject: 'worker' })]],
  [1, []],
])(
  'a rollback names the workers that nothing has tested on the data of a changed migration (schema %i)',
  async (schema, unverified) => {
    const { deploy } = await checkedApi(hasTypo, { version: 1, schema: 1, worker: 'good' })
    const result = await deploy({ version: 2, schema, worker: 'good' })
    expect(result).toMatchObject({ state: 'rolled-back', verdict: { unverified } })
  },
)

test('an automatic rollback across a migration also names a service without a check', async () => {
  const settings = { checks: [] }
  const { deploy } = await checkedApi(() => 200, { version: 1, schema: 1, worker: 'good', settings })
  const unverified = expect.arrayContaining([expect.objectContaining({ kind: 'untested-version', subject: 'api' })])
  const result = await deploy({ version: 2, schema: 2, worker: 'crash', settings })
  expect(result).toMatchObject({ state: 'rolled-back', verdict: { unverified } })
  const withCheck = await deploy({ version: 1, schema: 1, worker: 'good' })
  expect(withCheck).toMatchObject({ state: 'deployed', verdict: { unverified: [{ subject: 'worker' }] } })
})

test('a migration is not blamed for an old version that failed before it', async () => {
  let brokenVersion = 0
  const { deploy } = await checkedApi(({ version }) => (version === brokenVersion ? 500 : 200), {
    version: 1,
    schema: 1,
  })
  brokenVersion = 1
  expect(await deploy({ version: 2, schema: 2 })).toMatchObject({ remarks: [], verdict: { outcome: 'verified' } })
})

test.each([
  ['database', []],
  ['schema', [needsEarlierData]],
] as const)(
  'if a release changes both database and schema, the old version fails for the %s',
  async (cause, remarks) => {
    const statusOf = (call: Call) => (call.version === call[cause] ? 200 : 500)
    const { deploy } = await checkedApi(statusOf, { version: 1, schema: 1, database: 1 })
    expect(await deploy({ version: 2, schema: 2, database: 2 })).toMatchObject({ state: 'deployed', remarks })
  },
)

test('a migration that breaks the old version is recorded although the release edits the check', async () => {
  const { deploy } = await checkedApi(({ version, schema }) => (version === schema ? 200 : 500), {
    version: 1,
    schema: 1,
  })
  expect(await deploy({ version: 2, schema: 2, path: '/items/new' })).toMatchObject({
    remarks: [needsEarlierData],
  })
})

test.each([
  [1, []],
  [2, [needsEarlierData]],
])('after an unfinished release, only the old replicas show whether schema %i breaks them', async (schema, remarks) => {
  const settings = { migrates: true }
  const statusOf = (call: Call) => (call.version === 1 && call.schema === 2 ? 500 : hasTypo(call))
  const { deploy, versions } = await checkedApi(statusOf, { version: 1, schema: 1, settings })
  await deploy({ version: 2, schema: 1, settings })
  expect(versions()).toEqual([1, 1, 2])
  expect(await deploy({ version: 3, schema, settings })).toMatchObject({ state: 'deployed', remarks })
})

test('a deploy that resumes after its migration tests the first replica, and rolls back', async () => {
  const { deploy, seen } = await checkedApi(hasTypo, { version: 1, schema: 1 })
  expect(await deploy({ version: 2, schema: 2, interruptedAfter: 'migrate' })).toMatchObject({ state: 'interrupted' })
  expect(await deploy({ version: 2, schema: 2 })).toMatchObject({ state: 'rolled-back' })
  expect(seen.mostNewReplicas).toBe(1)
})

test('a deploy that resumes after its migration records that the old version fails', async () => {
  const { deploy } = await checkedApi(({ version, schema }) => (version === schema ? 200 : 500), {
    version: 1,
    schema: 1,
  })
  expect(await deploy({ version: 2, schema: 2, interruptedAfter: 'migrate' })).toMatchObject({ state: 'interrupted' })
  expect(await deploy({ version: 2, schema: 2 })).toMatchObject({ remarks: [needsEarlierData] })
})

test('a migration that an interrupted deploy had only planned is not blamed for its new database', async () => {
  const statusOf = ({ version, database }: Call) => (version === database ? 200 : 500)
  const { deploy } = await checkedApi(statusOf, { version: 1, schema: 1, database: 1 })
  const edit = { version: 2, schema: 2, database: 2 }
  expect(await deploy({ ...edit, interruptedAfter: 'db' })).toMatchObject({ state: 'interrupted' })
  expect(await deploy(edit)).toMatchObject({ state: 'deployed', remarks: [] })
})

test('a crashing worker rolls the release back, unless the old API fails on the migrated data', async () => {
  const statusOf = ({ version, schema }: Call) => (version === 1 && schema === 3 ? 500 : 200)
  const { deploy, versions } = await checkedApi(statusOf, { version: 1, schema: 1, worker: 'good' })
  expect(await deploy({ version: 2, schema: 2, worker: 'crash' })).toMatchObject({ state: 'rolled-back' })
  const failed = await deploy({ version: 3, schema: 3, worker: 'crash' })
  expect(failed).toMatchObject({ state: 'failed', verdict: { next: [{ kind: 'person' }] } })
  expect(await deploy({ version: 3, schema: 3, worker: 'crash' })).toMatchObject({ state: 'failed' })
  expect(versions()).toEqual([3, 3, 3])
  expect(await deploy({ version: 4, schema: 3, worker: 'good' })).toMatchObject({ verdict: { outcome: 'verified' } })
})
