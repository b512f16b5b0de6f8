import { expect, test } from 'vitest'
import { BatchCommits } from './batch-commits.ts'

test('without a disk, reading goes on until memory is full, and then pauses and names the disk', async () => {
  const state = { isDiskFull: true, isOutboxFull: false, committed: [] as number[] }
  const commits = new BatchCommits({
    scorer: { isFull: false, storeAnomalies: async () => {} },
    analysis: { isSaveDue: () => true, save: async () => {} },
    async beforeCommit() {
      if (state.isDiskFull) throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
    },
    isOutboxFull: () => state.isOutboxFull,
    onFailure: () => {},
    now: () => 7,
    signal: new AbortController().signal,
  })
  const add = (height: number) =>
    commits.add({
      subjects: [],
      dropped: [],
      position: { height },
      commit: async () => void state.committed.push(height),
    })
  await add(1)
  expect([commits.diskFault, commits.pause]).toEqual(["the detector's disk is full", undefined])

  state.isOutboxFull = true
  const waiting = add(2)
  const reason = "reading pauses until results can be stored: the detector's disk is full"
  await expect.poll(() => commits.pause).toEqual({ sinceMs: 7, reason })
  state.isDiskFull = false
  await waiting
  expect([state.committed, commits.diskFault, commits.pause]).toEqual([[2], undefined, undefined])
})
