import type { RecordStore } from '@windlass/target/record-store'
import { expect, test } from 'vitest'
import { backupsFor, retryWarnings } from './release-backups.ts'

test('a rollback gets the last backup before the first migration after its release', async () => {
  // The first deploy after release 3 failed, and was repeated later.
  const taken = [
    [1, 10],
    [3, 30],
    [3, 35],
    [5, 50],
  ]
  const backups = taken.map(([release, atMs]) => ({ component: 'db', release, sinceMs: atMs, atMs }))
  const records = { read: async () => ({ version: 1, backups }) } as unknown as RecordStore
  const timesFor = async (release: number) =>
    (await backupsFor(release, records, new AbortController().signal)).map(({ atMs }) => atMs)
  expect(await Promise.all([1, 2, 3, 5, 6].map(timesFor))).toEqual([[10], [35], [35], [50], []])
  const warningsFor = async (release: number) =>
    retryWarnings(await backupsFor(release, records, new AbortController().signal))
  expect(await Promise.all([1, 3].map(warningsFor))).toEqual([
    [],
    [expect.stringContaining('--at 1970-01-01T00:00:00.030Z')],
  ])
})

test('a failed release that only repeated its migration casts no doubt on a later backup', async () => {
  const backupAt = (atMs: number) => ({ component: 'db', release: 3, sinceMs: atMs, atMs })
  const backups = [{ ...backupAt(30), precedesRepeat: true }, backupAt(35)]
  const records = { read: async () => ({ version: 1, backups }) } as unknown as RecordStore
  expect(await backupsFor(3, records, new AbortController().signal)).toMatchObject([{ atMs: 35, firstAtMs: 35 }])
})
