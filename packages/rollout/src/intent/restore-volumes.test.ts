import { expect, test } from 'vitest'
import { watchServing } from '../../testing/serving-watch.ts'
import { claim, type RegionCommand, regionRelease, SimulatedRegions } from '../../testing/simulated-regions.ts'
import { stackOf } from '../../testing/simulated-release.ts'
import { change } from '../change/change.ts'
import { withLock } from '../records/with-lock.ts'
import { actionIntent } from './action-intent.ts'
import { planDrills } from './drill-intent.ts'

/** Row 1 is backed up; row 2 was written later. */
async function backedUp() {
  const regions = await SimulatedRegions.deployed()
  const { storage } = regions.worlds.eu
  storage.write(claim, 1)
  await regions.run((command) => command.backUp('eu'))
  await regions.pause(10_000)
  storage.write(claim, 2)
  const kept = () => [...storage.claims.keys()].map((name) => storage.rowsOf(name).join()).toSorted()
  return { regions, storage, kept }
}

const restore = (command: RegionCommand) => command.restore('eu')
const undo = (command: RegionCommand) => command.restore('eu', { mode: 'undo' })
const deploy = (command: RegionCommand) => command.deploy('eu', true)

test('a restore that is killed at any call is finished by the next one, and no deploy starts empty meanwhile', async () => {
  let refusals = 0
  for (let killAt = 0; ; killAt++) {
    const { regions, storage, kept } = await backedUp()
    if ((await regions.run(restore, killAt)) !== 'killed') break
    const isRefused = (await regions.run(deploy)) instanceof Error
    if (isRefused) refusals++
    if (isRefused || storage.rowsOf(claim).length === 2) await regions.run(restore)
    await regions.pause(10_000)
    expect([storage.rowsOf(claim), kept(), regions.writers()], `call ${killAt}`).toEqual([[1], ['1', '1,2'], ['eu']])
  }
  expect(refusals).toBeGreaterThan(8)
})

test('a restore that is killed at any call can be undone', async () => {
  for (let killAt = 0; ; killAt++) {
    const { regions, storage } = await backedUp()
    if ((await regions.run(restore, killAt)) !== 'killed') break
    await regions.run(undo)
    expect(await regions.run(deploy), `call ${killAt}`).not.toBeInstanceOf(Error)
    expect(storage.rowsOf(claim), `call ${killAt}`).toEqual([1, 2])
  }
})

test('an undo keeps what was written after the restore, also if it is killed at any call', async () => {
  for (let killAt = 0, isKilled = true; isKilled; killAt++) {
    const { regions, storage, kept } = await backedUp()
    await regions.run(restore)
    storage.write(claim, 3)
    isKilled = (await regions.run(undo, killAt)) === 'killed'
    await regions.run(undo)
    expect([storage.rowsOf(claim), kept()], `call ${killAt}`).toEqual([
      [1, 2],
      ['1,2', '1,3'],
    ])
  }
})

test('a replicated cache is restored only as a whole', async () => {
  const { regions } = await backedUp()
  const restoreOf = (name: string, kind: string, mode: 'restore' | 'beside' = 'restore') => {
    const release = {
      rendered: regionRelease(true),
      description: stackOf({ n: kind === 'cache' ? { kind } : { kind, image: 'n', ports: { sql: 5432 } } }),
      isApplied: true,
    }
    return regions.run((command) => command.restore('eu', { release, name, mode, isDryRun: true }))
  }
  expect(await restoreOf('n-1', 'cache')).toMatchObject({ code: 'ROLLOUT_RESTORE_PARTIAL' })
  expect(await restoreOf('n', 'cache')).not.toBeInstanceOf(Error)
  expect(await restoreOf('n-1', 'cache', 'beside')).not.toBeInstanceOf(Error)
  expect(await restoreOf('n-1', 'database')).not.toBeInstanceOf(Error)
})

/** Deletes the claim whose name has this part, with its volume. */
function deleteClaim(storage: SimulatedRegions['worlds']['eu']['storage'], part: string) {
  for (const [name, volume] of storage.claims)
    if (name.includes(part)) {
      storage.claims.delete(name)
      storage.volumes.delete(volume)
    }
}

test('an undo is refused once the replaced volume is deleted, and blocks no deploy', async () => {
  const { regions, storage } = await backedUp()
  await regions.run(restore)
  deleteClaim(storage, '-replaced-')
  expect(await regions.run(undo)).toMatchObject({ code: 'CLUSTER_NO_RESTORE' })
  expect(await regions.run(deploy)).not.toBeInstanceOf(Error)
  expect(storage.rowsOf(claim)).toEqual([1])
})

test('a killed restore whose new volume is deleted can be finished or undone', async () => {
  for (let killAt = 0; ; killAt++) {
    const { regions, storage, kept } = await backedUp()
    if ((await regions.run(restore, killAt)) !== 'killed') break
    deleteClaim(storage, '-restored-')
    await regions.run(restore)
    await regions.run(undo)
    expect(await regions.run(deploy), `call ${killAt}`).not.toBeInstanceOf(Error)
    expect(storage.rowsOf(claim), `call ${killAt}`).toContain(1)
    expect(kept(), `call ${killAt}`).toContain('1,2')
  }
})

test('the undo of one replica leaves the others alone', async () => {
  const { regions } = await backedUp()
  await regions.run((command) => command.backUp('eu', 'n'))
  await regions.run((command) => command.restore('eu', { name: 'n-0' }))
  const refusal = await regions.run((command) => command.restore('eu', { name: 'n-1', mode: 'undo' }))
  expect(refusal).toMatchObject({ code: 'CLUSTER_NO_RESTORE', message: expect.stringContaining('was of n-0,') })
})

test('only the replica without a backup is named', async () => {
  const { regions, storage } = await backedUp()
  await regions.run((command) => command.backUp('eu', 'n'))
  storage.snapshots.pop()
  const refusal = await regions.run((command) => command.restore('eu', { name: 'n', from: 'snapshot' }))
  expect(refusal).toMatchObject({ message: expect.stringMatching(/backup of data-n-\d\. /) })
})

test('a node without a backup gets an empty volume and keeps its old one, wherever the restore is killed', async () => {
  const claims = ['data-n-0', 'data-n-1', 'data-n-2']
  const filesOf = () => ({ own: ['*.key'], votes: [], isListed: true })
  const chain = { name: 'n', from: 'snapshot', filesOf, acceptQuorumLoss: true } as const
  for (let killAt = 0, isKilled = true; isKilled; killAt++) {
    const { regions, storage } = await backedUp()
    for (const name of claims) storage.write(name, 1)
    await regions.run((command) => command.backUp('eu', 'n'))
    storage.snapshots.pop()
    for (const name of claims) storage.write(name, 2)
    const rows = () => claims.map((name) => storage.rowsOf(name).join())
    isKilled = (await regions.run((command) => command.restore('eu', chain), killAt)) === 'killed'
    const { state } = (regions.worlds.eu.records.get('restore-of-n') ?? {}) as { state?: string }
    if (state !== 'restored') await regions.run((command) => command.restore('eu', chain))
    expect(rows(), `call ${killAt}`).toEqual(['1', '1', ''])
    await regions.run((command) => command.restore('eu', { ...chain, from: undefined, mode: 'undo' }))
    expect(rows(), `call ${killAt}`).toEqual(['1,2', '1,2', '1,2'])
  }
})

test('the newest backup wins, wherever it is; of two with one time the snapshot', async () => {
  const { regions, storage } = await backedUp()
  expect(await regions.run(restore)).toMatchObject({ restores: [{ restore: { volumes: [{ from: 'snapshot' }] } }] })
  regions.destination.copies.push({ claim, from: 'copy', id: 'elsewhere', atMs: regions.clock.nowMs(), rows: [1, 7] })
  await regions.run(restore)
  expect(storage.rowsOf(claim)).toEqual([1, 7])
})

test('copies that cannot be listed are not taken for none', async () => {
  const { regions, storage } = await backedUp()
  regions.destination.isReachable = false
  expect(await regions.run(restore)).toMatchObject({ hint: expect.stringContaining('--from snapshot') })
  await regions.run((command) => command.restore('eu', { from: 'snapshot' }))
  expect(storage.rowsOf(claim)).toEqual([1])
})

test('a time before the first backup is answered with the oldest one', async () => {
  const { regions, storage } = await backedUp()
  const oldest = new Date(storage.snapshots[0]?.atMs ?? 0).toISOString()
  const refusal = await regions.run((command) => command.restore('eu', { atMs: 1 }))
  expect(refusal).toMatchObject({
    code: 'CLUSTER_NO_BACKUP',
    hint: expect.stringContaining(`The oldest is of ${oldest}`),
  })
})

test('after a damaged backup or `--beside`, the restore before can still be undone', async () => {
  const { regions, storage, kept } = await backedUp()
  await regions.run(restore)
  await regions.run((command) => command.restore('eu', { mode: 'beside' }))
  regions.destination.copies.push({ claim, from: 'copy', id: 'bad', atMs: regions.clock.nowMs(), rows: undefined })
  expect(await regions.run(restore)).toMatchObject({ result: { state: 'failed' } })
  await regions.run(undo)
  expect([storage.rowsOf(claim), kept()]).toEqual([
    [1, 2],
    ['1', '1', '1,2'],
  ])
})

test('a dry run writes nothing, and needs no copies', async () => {
  const { regions, kept } = await backedUp()
  const before = [kept(), [...regions.worlds.eu.records]]
  regions.destination.isReachable = false
  const planned = await regions.run((command) => command.restore('eu', { isDryRun: true }))
  const plan = { operations: [{ kind: 'fill-volumes' }, { kind: 'exchange-volumes' }], warnings: [expect.any(String)] }
  expect(planned).toMatchObject({ result: { state: 'planned', plan } })
  expect([kept(), [...regions.worlds.eu.records]]).toEqual(before)
})

test('a node is not restored if that loses the quorum, but the dead one is', async () => {
  const { regions } = await backedUp()
  await regions.run((command) => command.backUp('eu', 'n'))
  regions.worlds.eu.breakReplica('sim/n', 0)
  const lapses = watchServing(regions.worlds.eu, (id) => (id === 'sim/n' ? 2 : undefined))
  expect(await regions.run((command) => command.restore('eu', { name: 'n-1' }))).toMatchObject({
    code: 'ROLLOUT_QUORUM',
  })
  expect(await regions.run((command) => command.restore('eu', { name: 'n-0' }))).toMatchObject({
    result: { state: 'done' },
  })
  expect(lapses).toEqual([])
})

test('a restore that was recorded without a version, and cut short in its exchange, is finished', async () => {
  const { regions, storage } = await backedUp()
  storage.write(`${claim}-restored-mk1`, 1)
  const [restored, replaced] = [storage.volumeOf(`${claim}-restored-mk1`), storage.volumeOf(claim)]
  const volumes = [{ claim, from: 'snapshot', id: 'data-db-0-x7k2p', atMs: 1, size: '1Gi', restored, replaced }]
  regions.worlds.eu.records.set('restore-of-db', {
    id: 'mk1',
    startedAtMs: 2,
    state: 'filled',
    isDeployed: true,
    volumes,
  })
  regions.worlds.eu.remove('sim/db')
  storage.claims.delete(claim)
  expect(await regions.run(deploy)).toMatchObject({ code: 'ROLLOUT_RESTORE_OPEN' })
  await regions.run(restore)
  await regions.pause(10_000)
  expect([storage.rowsOf(claim), storage.rowsOf(`${claim}-replaced-mk1`), regions.writers()]).toEqual([
    [1],
    [1, 2],
    ['eu'],
  ])
})

test('a drill runs while the release is locked, records its result, and leaves no volume', async () => {
  const { regions, kept } = await backedUp()
  const rendered = regionRelease(true)
  await regions.run((command) => {
    const context = command.context('eu')
    const { volumes } = context.target
    const objectives = { allowedTookMs: 60_000, allowedLostMs: 60_000, isIdle: false }
    const drills = volumes.backedUp(rendered).map((backedUp) => ({ backedUp, ...objectives }))
    const wanted = { what: 'drill', lock: volumes.drillLock, plan: () => planDrills(rendered, drills) }
    return withLock({ ...context, task: () => change(context, actionIntent(wanted)) })
  })
  const { records } = regions.worlds.eu
  expect(records.get('drilled-db')).toMatchObject({ isProven: true, from: 'copy', detail: '1 rows' })
  expect(records.get('drilled-n')).toMatchObject({ isProven: false, isRestored: false })
  expect(kept()).toEqual(['1,2'])
})

test('an action that completes with a finding is recorded as failed', async () => {
  const { regions } = await backedUp()
  const rendered = regionRelease(true)
  await regions.run((command) => {
    const context = command.context('eu')
    const objectives = { allowedTookMs: 60_000, allowedLostMs: 60_000, isIdle: false }
    const drills = context.target.volumes.backedUp(rendered).map((backedUp) => ({ backedUp, ...objectives }))
    const finding = async () => 'n is not proven'
    return change(context, actionIntent({ what: 'drill', plan: () => planDrills(rendered, drills), finding }))
  })
  const failed = expect.objectContaining({ what: 'drill', status: 'failed', paragraph: 'n is not proven' })
  expect([...regions.worlds.eu.records.values()]).toContainEqual(failed)
})
