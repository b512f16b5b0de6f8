import { expect, test } from 'vitest'
import { State } from '../../store/state.ts'
import { Incidents } from './incidents.ts'
import { Reports } from './reports.ts'

const address = (tail: number) => ({ head: 7, tail })
const atSeconds = 1_700_000_000

test('evidence of a kind is ranked by strength, with one place for each address', () => {
  const incidents = new Incidents({ state: new State() })
  const rankOf = (tail: number, suspicion: number) =>
    incidents.add({ actor: address(tail), kind: 3, suspicion, atSeconds }).rank
  expect([rankOf(1, 3), rankOf(2, 3), rankOf(3, 3)]).toEqual([1, 2, 3])
  expect([rankOf(4, 8), rankOf(4, 8.1), rankOf(4, 9)]).toEqual([1, 1, 1])
  expect(rankOf(5, 8)).toBe(2)
  expect(incidents.add({ actor: address(5), kind: 4, suspicion: 2, atSeconds })).toEqual({
    rank: 1,
    conclusiveRank: 1,
    addresses: 1,
    isRoutine: false,
  })
})

test('each alert of a routine kind lowers the rank of later evidence', () => {
  const ranksAfter = (weakMatches: number) => {
    const incidents = new Incidents({ state: new State() })
    for (let tail = 10; tail < 10 + weakMatches; tail++)
      incidents.add({ actor: address(tail), kind: 3, suspicion: 3, atSeconds })
    return [4, 6, 8].map((suspicion) => {
      const { rank } = incidents.add({ actor: address(suspicion), kind: 3, suspicion, atSeconds })
      incidents.addAlert(3)
      return rank
    })
  }
  expect(ranksAfter(0)).toEqual([1, 1, 1])
  expect(ranksAfter(10)).toEqual([1, 2, 3])
})

test('an address raises no other alert of the same kind for two days, and none of any kind for an hour, unless it does more damage', () => {
  const reports = new Reports({ state: new State(), name: 'reports' })
  reports.add({ actor: address(1), kind: 3, harm: 1, atSeconds })
  const isReported = (kind: number, after: number, tail = 1, harm = 1) =>
    reports.includes({ actor: address(tail), kind, harm, atSeconds: atSeconds + after })
  expect([0, 3_599, 3_600].map((after) => isReported(4, after))).toEqual([true, true, false])
  expect([3_600, 172_799, 172_800].map((after) => isReported(3, after))).toEqual([true, true, false])
  expect(isReported(3, 0, 2)).toBe(false)
  expect([0, 1, 2].map((harm) => isReported(3, 0, 1, harm))).toEqual([true, true, false])
})

test('less damage never lowers a rank, and old evidence ceases to', () => {
  const incidents = new Incidents({ state: new State() })
  const rankOf = (tail: number, harm: number, days = 0) =>
    incidents.add({ actor: address(tail), kind: 3, suspicion: 4, harm, atSeconds: atSeconds + days * 86_400 }).rank
  for (let tail = 10; tail < 50; tail++) rankOf(tail, 1)
  expect([rankOf(1, 1), rankOf(2, 2), rankOf(3, 1, 1), rankOf(4, 1, 10)]).toEqual([41, 1, 22, 1])
})
