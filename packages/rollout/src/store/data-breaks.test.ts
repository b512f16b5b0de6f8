import type { DataBreak, FoundBackup } from '@windlass/target/volumes'
import { expect, test } from 'vitest'
import { breakWarning, isRestoredFromBefore } from './data-breaks.ts'

const copyAt = (atMs: number): FoundBackup => ({ claim: 'db-0', from: 'copy', id: `${atMs}`, atMs, sizeBytes: atMs })
const at = (atMs: number, kind: DataBreak['kind'], dataMs?: number): DataBreak => ({
  claim: 'db-0',
  kind,
  atMs,
  dataMs,
})

test.each([
  ['the first start', [at(5, 'empty')], undefined],
  ['a restore', [at(25, 'restore', 10)], undefined],
  ['a start on empty data', [at(15, 'empty')], '10'],
  ['a restore that was undone later', [at(25, 'restore', 10), at(35, 'undo', 24)], '20'],
  ['an undo', [at(15, 'restore', 10), at(25, 'undo', 14)], undefined],
  ['a restore of the lost data', [at(15, 'empty'), at(25, 'restore', 10)], undefined],
  ['a restore of the empty data', [at(15, 'empty'), at(25, 'restore', 20)], '10'],
])('a copy that follows %s names an earlier one only if that may hold more', (_, breaks, earlierMs) => {
  const warning = breakWarning(copyAt(30), { found: [30, 20, 10].map(copyAt), breaks, replica: 'db-0' })
  expect(warning?.replace(/.*--at \S+\.0(\d+)Z.*/, '$1')).toBe(earlierMs)
})

test('a loss is repaired only while the data goes back to a backup from before it', () => {
  const lossMs = 10
  const good = { claim: 'db-0', kind: 'restore', atMs: 20, dataMs: 5 } as const
  const ofEmptyData = { ...good, atMs: 30, dataMs: 15 }
  const undo = { ...good, kind: 'undo', atMs: 40, dataMs: 29 } as const
  const histories = [[], [good], [good, ofEmptyData], [good, ofEmptyData, undo], [good, { ...undo, dataMs: 19 }]]
  expect(histories.map((breaks) => isRestoredFromBefore(lossMs, breaks))).toEqual([false, true, false, true, false])
})
