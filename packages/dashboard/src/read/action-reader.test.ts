import { type Action, actionRecordName } from '@windlass/rollout/action-history'
import type { Target } from '@windlass/target/target'
import { expect, test } from 'vitest'
import { ActionReader } from './action-reader.ts'

const { signal } = new AbortController()
const backUp = (id: string): Action['operations'][number] => ({
  id,
  kind: 'back-up',
  component: id,
  resource: id,
  phase: 'core',
  after: [],
  reason: id,
  difference: [],
  safety: 'reversible',
})
const running: Action = {
  ...{ version: 2, number: 1, status: 'running', what: 'backup', by: 'sam', createdAtMs: 1_000 },
  operations: ['a', 'b', 'c'].map(backUp),
}
const journal = [
  { stage: 'action', operation: 'a', startedAtMs: 1_000, finishedAtMs: 2_000 },
  { stage: 'action', operation: 'b', startedAtMs: 2_000 },
]

function readerOf(action: Action, holder: string | undefined) {
  const stored = new Map<string, unknown>([
    [actionRecordName('record', 1), action],
    [actionRecordName('journal', 1), journal],
  ])
  const reads: string[] = []
  const records: Pick<Target['records'], 'list' | 'read'> = {
    list: async ({ prefix }) => [...stored.keys()].filter((name) => name.startsWith(prefix)),
    read: async ({ name }) => reads.push(name) && stored.get(name),
  }
  const lock = { inspect: async () => holder && { holder } }
  return { reader: new ActionReader({ records, lock } as unknown as Target), reads }
}

test.each([
  { holder: 'sam', status: 'running', states: ['done', 'running', 'waiting'] },
  { holder: undefined, status: 'interrupted', states: ['done', 'stopped', 'stopped'] },
  { holder: 'a later deploy', status: 'interrupted', states: ['done', 'stopped', 'stopped'] },
])('an unfinished action is $status while $holder has the lock', async ({ holder, status, states }) => {
  const rows = await readerOf(running, holder).reader.read(signal)
  expect(rows).toMatchObject([{ status, steps: states.map((state) => ({ state })) }])
})

test('an action that has ended is read once', async () => {
  const { reader, reads } = readerOf({ ...running, status: 'done', finishedAtMs: 4_000 }, undefined)
  const first = await reader.read(signal)
  reads.length = 0
  expect(await reader.read(signal)).toEqual(first)
  expect(first).toMatchObject([{ status: 'done', tookMs: 3_000 }])
  expect(reads).toEqual([])
})
