import { expect, test } from 'vitest'
import { State } from '../store/state.ts'
import { AlertBudget } from './alert-budget.ts'

const alertsPerDay = 50
const perSecond = 10

/** Counts the alerts on a chain where a new address attacks every two minutes. */
function alertsWithin({ hours, suspicion }: { readonly hours: number; readonly suspicion: number }): number {
  const budget = new AlertBudget({ state: new State(), alertsPerDay })
  let alerts = 0
  let attacks = 0
  for (let index = 0; index < hours * 3_600 * perSecond; index++) {
    const isAttack = index % (120 * perSecond) === 10
    if (isAttack) attacks++
    const { isAlert } = budget.decide({
      suspicion: isAttack ? suspicion : (index % 97) / 97,
      rank: isAttack ? attacks : undefined,
      isReported: () => false,
      atSeconds: 1_700_000_000 + Math.floor(index / perSecond),
    })
    if (isAlert) alerts++
  }
  return alerts
}

test('frequent attacks stay within the budget from the first hours on', () => {
  const alerts = alertsWithin({ hours: 12, suspicion: 3 })
  expect(alerts).toBeGreaterThan(15)
  expect(alerts).toBeLessThanOrEqual(30)
})

test('in the first minutes, weak evidence raises only one alert, strong evidence several', () => {
  const attacks = (suspicion: number) => {
    const budget = new AlertBudget({ state: new State(), alertsPerDay })
    return [0, 10, 20, 30].map((second) => {
      const { isAlert } = budget.decide({
        suspicion,
        rank: 1,
        isReported: () => false,
        atSeconds: 1_700_000_000 + second,
      })
      return isAlert
    })
  }
  expect(attacks(2.5)).toEqual([true, false, false, false])
  expect(attacks(5)).toEqual([true, true, true, true])
})

test('the most suspicious of few transactions is an anomaly only if it is rare itself', () => {
  const isAlert = (oneIn: number) => {
    const budget = new AlertBudget({ state: new State(), alertsPerDay })
    const decide = (suspicion: number, index: number) =>
      budget.decide({ suspicion, rank: undefined, isReported: () => false, atSeconds: 1_700_000_000 + 180 * index })
    for (let index = 0; index < 60; index++) decide(0.3, index)
    return decide(Math.log10(oneIn), 60).isAlert
  }
  expect([25, 60].map(isAlert)).toEqual([false, true])
})

test('thefts displace attacks that are routine, but not rare ones', () => {
  const budget = new AlertBudget({ state: new State(), alertsPerDay })
  const isAlert = (evidence: { harm?: number; isRoutine?: boolean }) =>
    budget.decide({ suspicion: 6, rank: 1, isReported: () => false, atSeconds: 1_700_000_000, ...evidence }).isAlert
  for (let theft = 0; theft < 100; theft++) expect(isAlert({ harm: 2 })).toBe(true)
  expect([isAlert({ isRoutine: true }), isAlert({})]).toEqual([false, true])
})

test('the more of the budget is overdrawn, the stronger evidence of routine attacks must be', () => {
  const budget = new AlertBudget({ state: new State(), alertsPerDay })
  const isAlert = (rank: number, second: number, isRoutine = true) => {
    const atSeconds = 1_700_000_000 + second
    return budget.decide({ suspicion: 6, rank, isRoutine, isReported: () => false, atSeconds }).isAlert
  }
  for (let second = 0; second <= 3_600; second += 600) isAlert(1_000, second)
  expect([1, 2, 3, 4].map((rank) => isAlert(rank, 3_600))).toEqual([true, true, true, false])
  for (let other = 0; other < 12; other++) isAlert(1, 3_600)
  expect([3, 2, 1].map((rank) => isAlert(rank, 3_600))).toEqual([false, false, true])
  expect(isAlert(3, 3_600, false)).toBe(true)
})

test('on a busy chain, more matches of a rare kind are accepted', () => {
  const isTwelfthAccepted = (transactionsPerMinute: number) => {
    const budget = new AlertBudget({ state: new State(), alertsPerDay })
    const decide = (second: number, rank?: number) =>
      budget.decide({ suspicion: 0, rank, isReported: () => false, atSeconds: 1_700_000_000 + second })
    for (let index = 0; index < 180 * transactionsPerMinute; index++) decide((60 * index) / transactionsPerMinute)
    return decide(180 * 60, 12).isAlert
  }
  expect([30, 240].map(isTwelfthAccepted)).toEqual([false, true])
})
