import type { ReleaseSummary } from '@windlass/rollout/history'
import { expect, test } from 'vitest'
import { clustersToRollBack, jointHistoryLines } from './joint-history.ts'

/** Each command is `what` and the status that it left in each cluster that it reached. */
function historiesOf(...commands: readonly (readonly [string, Readonly<Record<string, string>>])[]) {
  const histories = new Map(['eu', 'us', 'ap'].map((name) => [name, [] as ReleaseSummary[]]))
  let createdAtMs = 0
  for (const [index, [what, statuses]] of commands.entries())
    for (const [name, status] of Object.entries(statuses)) {
      const releases = histories.get(name) ?? []
      createdAtMs += 1_000
      releases.push({
        number: releases.length + 1,
        status,
        kind: what.split(' ')[0],
        what,
        by: `process ${index}`,
        createdAtMs,
      } as ReleaseSummary)
    }
  return histories
}

const everywhere = { eu: 'deployed', us: 'deployed', ap: 'deployed' }
const first = ['deploy', everywhere] as const

test('has one row for each command, whatever numbers the clusters gave it', () => {
  const histories = historiesOf(
    first,
    ['set replicas', { us: 'deployed' }],
    ['deploy', { eu: 'deployed', us: 'rolled-back' }],
  )
  expect(jointHistoryLines(histories).map((line) => line.split(/ {2,}/).slice(0, 3))).toEqual([
    ['eu', 'us', 'ap'],
    ['1 deployed', '1 deployed', '1 deployed'],
    ['-', '2 deployed', '-'],
    ['2 deployed', '3 rolled-back', '-'],
  ])
})

test.each([
  ['a deploy to all', [first, first], ['eu', 'us', 'ap']],
  ['a deploy that failed in the second', [first, first, ['deploy', { eu: 'deployed', us: 'rolled-back' }]], ['eu']],
  ['a deploy that was killed in the second', [first, ['deploy', { eu: 'deployed', us: 'interrupted' }]], ['eu', 'us']],
  ['a deploy that failed in the first', [first, first, ['deploy', { eu: 'rolled-back' }]], ['eu', 'us', 'ap']],
  ['a rollback that ended after the first', [first, first, ['rollback to 1', { eu: 'deployed' }]], ['us', 'ap']],
  ['a whole rollback', [first, first, ['rollback to 1', everywhere]], ['eu', 'us', 'ap']],
] as const)('a rollback after %s', (_, commands, clusters) => {
  expect(clustersToRollBack(historiesOf(...commands), undefined)).toEqual(clusters)
})

test('a rollback to a number is refused if the clusters mean different releases by it', () => {
  const histories = historiesOf(first, ['set replicas', { us: 'deployed' }], first, first)
  expect(clustersToRollBack(histories, 1)).toEqual(['eu', 'us', 'ap'])
  expect(() => clustersToRollBack(histories, 2)).toThrow('Release 2 is not the same one in all clusters.')
})
