import { expect, test } from 'vitest'
import { simulate } from '../../testing/simulation.ts'
import { backupsFor, newerDataNote, recordBackup, recordEarlierBackup } from './release-backups.ts'

type Listed = readonly { readonly atMs: number; readonly problem?: string }[]

const db = (release: number) => ({ component: 'db', release, isRetry: false })

/** Simulates the copies of a database with two replicas. `held` has the times of those that are exempt from `keep`. */
function database() {
  const {
    world,
    target: { records },
  } = simulate()
  const interruption = new AbortController()
  const { signal } = interruption
  const copies: Listed[number][] = []
  const held = new Set<number>()
  const reports: string[] = []
  const volumes = {
    listBackups: async (query: { from: string; isApplied: boolean }) =>
      query.from === 'copy' && query.isApplied ? copies : [],
    async setHeld({ backups, isHeld }: { backups: Listed; isHeld: boolean }) {
      // Without the ID of a copy, restic would tag all of them.
      expect(backups).not.toEqual([])
      for (const { atMs } of backups) held[isHeld ? 'add' : 'delete'](atMs)
    },
  }
  const request = { component: 'db', report: (text: string) => reports.push(text), signal }
  const backedUp = { places: ['copy'], replicas: ['db-0', 'db-1'] }
  const place = { volumes, records, backedUp, request } as unknown as Parameters<typeof recordBackup>[0]
  const backUp = (owner: ReturnType<typeof db>, atMs: number, isRetry = false) => {
    copies.unshift({ atMs: atMs + 1 }, { atMs })
    world.records.set(`release-${String(owner.release).padStart(6, '0')}`, {})
    return recordBackup(place, { ...owner, isRetry })
  }
  const suited = (release: number) => backupsFor(release, records, signal)
  return { world, place, volumes, copies, held, reports, interruption, backUp, suited }
}

test('the newest usable copy of each replica is held', async () => {
  const { place, copies, held, suited } = database()
  expect([await recordBackup(place, db(1)), await suited(1)]).toEqual([undefined, []])
  copies.push({ atMs: 40, problem: 'the dump is empty' }, { atMs: 30 }, { atMs: 20 }, { atMs: 10 })
  expect(await recordBackup(place, db(1))).toEqual({ component: 'db', release: 1, sinceMs: 20, atMs: 30, isHeld: true })
  expect([...held]).toEqual([30, 20])
  expect((await suited(1)).map(newerDataNote)).toEqual([expect.stringMatching(/of db .* 1970-01-01T00:00:00.030Z.$/)])
})

test('a hold ends only when its release has left the history, and only for its own component', async () => {
  const { world, held, backUp, suited } = database()
  await backUp({ ...db(1), component: 'cache' }, 5)
  for (const release of [1, 2]) await backUp(db(release), release * 10)
  world.records.delete('release-000001')
  await backUp(db(3), 30)
  expect(held).toEqual(new Set([5, 6, 20, 21, 30, 31]))
  expect(await suited(1)).toMatchObject([
    { component: 'db', firstAtMs: 11, isHeld: false },
    { component: 'cache', firstAtMs: 6, isHeld: true },
  ])
})

test('the hold of a copy that is gone ends without touching another', async () => {
  const { world, copies, reports, backUp, suited } = database()
  await backUp(db(1), 10)
  copies.length = 0
  world.records.delete('release-000001')
  await backUp(db(2), 20)
  expect([reports, await suited(1)]).toMatchObject([[], [{ isHeld: false }]])
})

test('a retry keeps the backup of the first attempt', async () => {
  const { backUp } = database()
  await backUp(db(1), 10)
  expect(await backUp(db(2), 20, true)).toMatchObject({ sinceMs: 20 })
  expect(await backUp(db(2), 30, true)).toBeUndefined()
  expect(await backUp(db(2), 40)).toMatchObject({ sinceMs: 40 })
})

test('a refused hold is reported, and the record keeps the held backups and the last 50', async () => {
  const { volumes, reports, backUp, suited } = database()
  await backUp(db(1), 10)
  volumes.setHeld = () => Promise.reject(new Error('read-only'))
  for (let release = 2; release <= 52; release++) await backUp(db(release), release * 10)
  expect(reports[0]).toMatch(/^`keep` deletes this backup of db .*: read-only$/)
  expect([await suited(1), await suited(2)]).toMatchObject([[{ release: 1 }], [{ release: 3 }]])
})

test('an earlier backup serves only if it was taken under the running release, to the second', async () => {
  const { place, copies, held, reports } = database()
  copies.push({ atMs: 6_000 }, { atMs: 5_000 })
  await recordEarlierBackup(place, db(1), 6_001)
  expect([held.size, reports]).toEqual([0, []])
  await recordEarlierBackup(place, db(1), 6_000)
  expect([held.size, reports]).toEqual([2, [expect.stringContaining('its backup of 1970-01-01T00:00:06.000Z')]])
})

test('backups that cannot be listed fail no release, but an interruption ends it', async () => {
  const { place, volumes, reports, interruption } = database()
  volumes.listBackups = () => Promise.reject(new Error('no route'))
  await recordEarlierBackup(place, db(1), 0)
  expect(reports).toEqual([expect.stringMatching(/cannot be listed.*: no route$/)])
  interruption.abort(new Error('interrupted'))
  await expect(recordEarlierBackup(place, db(1), 0)).rejects.toThrow('interrupted')
})
