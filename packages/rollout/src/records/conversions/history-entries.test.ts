import { digestOf } from '@windlass/target/canonical-json'
import { expect, test } from 'vitest'
import { stackOf } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { readActions } from '../action-history.ts'
import { readHistory, writeRelease } from '../history.ts'
import { paragraphOf } from '../paragraph-of.ts'
import { verified } from '../verdict-schema.ts'
import { verdictOf } from '../verdicts.ts'

const common = { number: 1, by: 'a test', createdAtMs: 7, operations: [] }
const rendered = { resources: [], workloads: [] }
const deployed = { ...common, status: 'deployed', intent: { kind: 'deploy' }, environment: 'test', rendered }

/** Reads a release of format 11 beside these other records. */
async function converted(fields: object, others: Record<string, unknown> = {}) {
  const { world, target } = simulate()
  for (const [name, value] of Object.entries(others)) world.records.set(name, value)
  world.records.set('release-000001', { ...deployed, description: null, ...fields })
  const stored = { records: target.records, signal: new AbortController().signal }
  const { releases, damaged } = await readHistory(stored)
  const [release] = releases
  if (release === undefined) throw damaged[0]?.error
  return { release, stored, world }
}

const verdictRecord = (status: string, paragraph: string, verdict: object) => ({
  verdicts: { version: 1, verdicts: [{ digest: digestOf([1, status, 7, paragraph]), verdict }] },
})

test('the facts in a paragraph become fields, from which the same paragraph is printed', async () => {
  const paragraph = [
    'failed check `/items of api`: it answers 503',
    'still failing check `/orders`: it answers 500',
    'The Service old is still being deleted.',
    'The previous version fails on the data that this release has migrated, so a rollback needs the earlier data too.',
    'not verified: db-1 is stopped, and has not run the change; run `windlass start db`',
  ].join('\n')
  const { release } = await converted({ paragraph })
  expect(release).toMatchObject({
    paragraph: 'The Service old is still being deleted.',
    hasBreakingMigration: true,
    failedChecks: [
      { name: '/items of api', what: 'it answers 503', isInherited: false },
      { name: '/orders', isInherited: true },
    ],
  })
  expect(verdictOf(release)).toMatchObject({
    outcome: 'failed',
    unverified: [{ kind: 'stopped-replica', replica: 'db-1', command: 'windlass start db' }],
  })
  expect(paragraphOf(release)).toBe(paragraph)
})

const keptBy040 =
  ', but the release was not rolled back, because migrate may have migrated data. Correct it, or use `windlass rollback` if that is safe'

test.each([
  [`http://shop.test/ answers 500 instead of 200${keptBy040}`, ['http://shop.test/']],
  [`/items of api fails its check: it answers 500 instead of 2xx${keptBy040}`, ['/items of api']],
  [`the entry answers http://shop.test/ with its own error 502${keptBy040}`, ['http://shop.test/']],
  ['http://shop.test/ answers 500 instead of 200, and it did not work before this release either', []],
  ['http://shop.test/ was down for 14 s, which the plan did not announce', []],
])('a release of 0.4.0 that has recorded "%s" has failed %j', async (what, names) => {
  const { release } = await converted({ paragraph: `not verified: ${what}; run \`windlass verify\`` })
  expect(release.failedChecks?.map(({ name }) => name)).toEqual(names)
})

test('a release takes over the records beside it, and needs them no more once it is written again', async () => {
  const what = 'ConfigMap settings has changed since the start of api-0, api-1'
  const check = { what, command: 'windlass restart api', kind: 'unread-settings' }
  const paragraph = 'The Service old is still being deleted.'
  const commit = { hash: 'a', subject: 'Sell hats', hasEdits: false }
  const failedChecks = [{ name: '/items', what: 'it answers 503', isInherited: true }]
  const others = {
    ...verdictRecord('deployed', paragraph, { ...verified, outcome: 'not-verified', unverified: [check] }),
    'details-of-releases': { version: 1, releases: [{ number: 1, createdAtMs: 7, details: { commit } }] },
    'facts-of-releases': { version: 1, releases: [{ number: 1, createdAtMs: 7, failedChecks }] },
  }
  const { release, stored, world } = await converted({ paragraph }, others)
  expect(release).toMatchObject({
    verdict: { unverified: [{ pods: ['api-0', 'api-1'] }] },
    details: { commit },
    failedChecks,
  })
  await writeRelease({ ...stored, release })
  for (const name of Object.keys(others)) world.records.delete(name)
  expect((await readHistory(stored)).releases).toEqual([release])
})

test('the records of a lost history with the same numbers count for nothing', async () => {
  const { release } = await converted(
    { createdAtMs: 8 },
    {
      ...verdictRecord('deployed', '', { ...verified, outcome: 'failed' }),
      'details-of-releases': { version: 1, releases: [{ number: 1, createdAtMs: 7, details: { isFirstPart: true } }] },
    },
  )
  expect([release.verdict, release.details]).toEqual([verified, undefined])
})

test('damage to the records beside a release costs only their details', async () => {
  const { release } = await converted({ status: 'rolled-back' }, { verdicts: 'torn', 'details-of-releases': [] })
  expect(release.verdict).toMatchObject({ outcome: 'failed', left: 'rolled-back' })
})

test('an invalid verdict in a release of this format costs only its details', async () => {
  const { release } = await converted({ format: 12, description: undefined, status: 'rolled-back', verdict: 'torn' })
  expect(verdictOf(release)).toMatchObject({ outcome: 'failed', left: 'rolled-back' })
})

test('a setting that only a later version knows makes a later format, and no damage', async () => {
  const reading = converted({ format: 12, description: { ...stackOf({}), ofLaterVersion: true } })
  await expect(reading).rejects.toMatchObject({ code: 'ROLLOUT_LATER_FORMAT' })
})

test('a release that was recovered from the running state is not verified', async () => {
  const paragraph =
    'There was no record of the running release, so this one was created from the running state. A failed release is rolled back to it.'
  expect((await converted({ paragraph })).release.verdict?.outcome).toBe('not-verified')
})

test('an operation that has created its resource gets that effect', async () => {
  const apply = { kind: 'apply', component: 'api', resource: 'processes/api', phase: 'core', replicas: 'all' }
  const operations = ['api is created', 'api changes'].map((reason) => ({
    ...apply,
    id: reason,
    reason,
    after: [],
    difference: [],
    safety: 'reversible',
  }))
  expect((await converted({ operations })).release.operations.map((one) => Object(one).effect)).toEqual([
    'create',
    undefined,
  ])
})

test.each([
  ['snapshot', { containers: [{ command: ['sh', '/config/take-snapshots'] }] }],
  ['copy', { containers: [{ command: ['sh', '/config/take-copies'] }] }],
  ['archive', { containers: [{ args: ['node', 'backup'] }], volumes: [{ name: 'archive' }] }],
  [undefined, { containers: [{ args: ['pg_dump'] }], volumes: [{ name: 'archive' }] }],
])('the CronJob of a backup gets the method %s from its pod', async (backupMethod, spec) => {
  const body = { spec: { jobTemplate: { spec: { template: { spec } } } } }
  const job = { id: 'batch/v1/CronJob/shop-db-backup', component: 'db', phase: 'core', needs: [], digest: 'a', body }
  const { release } = await converted({ rendered: { resources: [job], workloads: [] } })
  expect(release.rendered.resources).toEqual([{ ...job, backupMethod }])
})

test('an Ethereum node is known to pass its stop signal on', async () => {
  const replica = {
    ordinal: 0,
    name: 'node-0',
    ports: {},
    environment: { WINDLASS_ORDINAL: '0', WINDLASS_ADDRESS: '' },
  }
  const body = { program: 'bash', replicas: [replica] }
  const node = { id: 'processes/node', component: 'node', phase: 'core', needs: [], digest: 'a', body }
  const { release } = await converted({ rendered: { resources: [node], workloads: [] } })
  expect(release.rendered.resources).toEqual([{ ...node, passesSignal: true }])
})

test('an action gets its verdict too', async () => {
  const action = { ...common, version: 1, status: 'done', what: 'restart api' }
  const others = { ...verdictRecord('done', '', { ...verified, notes: ['kept'] }), 'action-record-000001': action }
  const { stored } = await converted({}, others)
  expect(await readActions(stored)).toMatchObject([{ version: 2, verdict: { notes: ['kept'] } }])
})
