import { describe, expect, test } from 'vitest'
import { SimulatedApp } from '../../testing/simulated-app.ts'
import { healthOf } from '../findings/health.ts'
import { verifyRelease } from '../intent/release/verify-release.ts'
import { readMigrations } from '../records/breaking-migration.ts'
import { failedChecksOf, isBroken } from '../records/failed-checks.ts'
import { recordName } from '../records/release.ts'
import { rollbackDestination } from '../records/rollback-destination.ts'
import { commandOf } from '../store/command.ts'
import { releaseEvent } from '../watch/release-event.ts'
import { openChecksIn } from './open-checks/shown-checks.ts'
import { overviewOf } from './overview.ts'

const deploy = commandOf('deploy')
const refused = 'ROLLOUT_MIGRATED_DATA'

describe('that the old version fails on the migrated data', () => {
  test('outlasts an automatic rollback and the pruning of its release, and protects the next working version', async () => {
    const app = await SimulatedApp.start({ fault: 'API crashes', migration: 'breaking' })
    const purpose = expect.stringMatching(/^restore the backup, which loses everything written to db since 1970-/)
    expect(await app.type(deploy)).toMatchObject({ state: 'rolled-back', verdict: { next: [{ purpose }] } })
    await app.type(deploy)
    app.simulation.world.records.delete(recordName('release', 2))
    app.file = { ...app.file, version: 3, fault: 'worker crashes' }
    expect(await app.type(deploy)).toMatchObject({ state: 'failed', verdict: { mustStay: true } })
    expect([app.hasWorkingApi, await app.rollbackRefusal()]).toEqual([true, refused])
  })

  test('also holds for a release that has returned to that version, until it passes the same requests', async () => {
    const app = await SimulatedApp.start({ fault: 'none', migration: 'breaking' })
    await app.type(deploy)
    const accepted = { ...commandOf('rollback', 1), consents: ['migrated-data' as const] }
    expect(await app.type(accepted)).toMatchObject({
      verdict: { outcome: 'failed', next: [{ command: { arguments: ['2'] } }] },
    })
    await expect(app.type(commandOf('rollback', 3))).rejects.toMatchObject({ code: refused })
    await verifyRelease(app.context())
    expect(await app.rollbackRefusal()).toBe(refused)
    app.isReverted = true
    await verifyRelease(app.context())
    expect(await app.rollbackRefusal()).toBeUndefined()
  })

  test('ends with a restore, also after a kill', async () => {
    const app = await SimulatedApp.start({ fault: 'none', migration: 'breaking' })
    await app.type(deploy, { by: 'kill', at: 'the updated API' })
    expect(await app.type(commandOf('rollback', 1, '--restore'))).toMatchObject({ verdict: { outcome: 'verified' } })
    expect([app.hasWorkingApi, await app.rollbackRefusal()]).toEqual([true, undefined])
  })

  test.each(['Ctrl-C', 'kill'] as const)('is written for the commands of 0.5.0 too, after %s', async (by) => {
    const app = await SimulatedApp.start({ fault: 'none', migration: 'breaking' })
    await app.type(deploy, { by, at: 'the updated API' })
    await app.type(deploy)
    expect((await app.simulation.releases())[1]?.hasBreakingMigration).toBe(true)
    app.simulation.world.records.delete('facts-of-releases')
    expect(await app.rollbackRefusal()).toBe(refused)
  })
})

test('a migration is on record only once it has started', async () => {
  const seen = new Set<string>()
  for (let at = 0; !seen.has('started'); at++) {
    const app = await SimulatedApp.start({ fault: 'none', migration: 'compatible' })
    await app.type(deploy, { by: 'Ctrl-C', at })
    const releases = await app.simulation.releases()
    const isRecorded = (await readMigrations(app.context(), releases)).some(({ release }) => release === 2)
    const hasRun = app.simulation.world.storage.rowsOf('data-db-0').includes(2)
    expect(isRecorded, `step ${at}`).toBe(hasRun)
    if (releases.length === 2) seen.add(hasRun ? 'started' : 'planned')
  }
  expect([...seen]).toEqual(['planned', 'started'])
})

test('a failed check is read from the record, whatever the paragraph says', async () => {
  const app = await SimulatedApp.start({ fault: 'API answers 503 later', migration: 'none' })
  await app.type(deploy)
  Object(app.simulation.world.records.get(recordName('release', 2))).paragraph = 'Reworded.'
  const [, release] = await app.simulation.releases()
  expect(failedChecksOf(release)).toMatchObject([{ name: 'http://shop.test/items', component: 'api' }])
})

test.each([
  ['indexer stalls', 'indexer-0 runs 2'],
  ['API answers 503 later', 'api-0 runs 2'],
] as const)('if the %s, the verdict has its log and the backup, and a receiver gets no log', async (fault, line) => {
  const app = await SimulatedApp.start({ fault, migration: 'breaking' })
  const end = await app.type(deploy)
  if (end === 'killed') throw new Error('Nothing interrupts this deploy.')
  expect(end.verdict.logLines).toEqual([line])
  const { text } = releaseEvent(end.release, { windlass: String }, end.verdict)
  expect(text).toContain('db was backed up before the migration')
  expect(text).not.toContain(line)
})

describe('errors of real clients', () => {
  async function failingApp(share = 1) {
    const app = await SimulatedApp.start({ fault: 'clients get errors', migration: 'none' })
    app.clientErrorShare = share
    const health = async () => (await healthOf({ ...app.context(), readChecks: openChecksIn })).state
    return { app, health, end: await app.type(deploy) }
  }

  test('below half of the responses leave a release healthy', async () => {
    const { end, health } = await failingApp(0.4)
    expect([end, await health()]).toMatchObject([{ verdict: { outcome: 'not-verified' } }, 'healthy'])
  })

  test('fail a release and its retry, but a rollback does not skip it', async () => {
    const { app, end, health } = await failingApp()
    const verdict = { outcome: 'failed', next: [{ command: { name: 'rollback', arguments: ['1'] } }] }
    expect([end, await health()]).toMatchObject([{ state: 'deployed', verdict }, 'degraded'])
    expect(await app.type(deploy)).toMatchObject({ state: 'unchanged', verdict })
    expect(await verifyRelease(app.context())).toMatchObject({ verdict: { outcome: 'failed' } })
    app.file = { ...app.file, version: 3 }
    expect([await app.type(deploy), await health()]).toMatchObject([{ verdict: { outcome: 'verified' } }, 'healthy'])
    const releases = await app.simulation.releases()
    expect([releases.some(isBroken), rollbackDestination({ releases }).number]).toEqual([false, 2])
  })

  test.each(['recovery', 'confirmation'])('stop failing it after their %s', async (end) => {
    const { app, health } = await failingApp()
    if (end === 'recovery') app.clientErrorShare = 0
    else await verifyRelease({ ...app.context(), checked: ['api'] })
    await app.simulation.pause()
    expect(await health()).toBe('healthy')
    expect((await overviewOf(app.context())).verdict).toMatchObject({ outcome: 'verified', next: [] })
    expect(await verifyRelease(app.context())).toMatchObject({ verdict: { outcome: 'verified' } })
  })
})
