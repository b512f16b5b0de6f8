import { expect, test } from 'vitest'
import {
  addressFrom,
  custodian,
  hotWallet,
  monthEndSeconds,
  type SentTransaction,
  usdcTransfer,
  walletMonth,
} from '../../../testing/wallet-chain.ts'
import { paymentScore, unusualScore } from '../../models/payment-score.ts'
import { subjectOf } from '../../read/features/feature-subject.ts'
import { transactionJsonSchema } from '../../read/transactions/transaction-json.ts'
import { State } from '../../store/state.ts'
import { parseAddress } from '../history/address.ts'
import { describePayments, type PaymentSettings } from './describe-payments.ts'
import { Habits } from './habits.ts'

const month = walletMonth(900)
const thief = addressFrom('thief')
const pay = (to: string, dollars: number, days = 0) =>
  usdcTransfer({ to, dollars, timestamp: monthEndSeconds + days * 86_400 })

/** Returns which of some transactions are unusual after a past. */
function unusualAmong(later: readonly SentTransaction[], past = month, settings: PaymentSettings = {}): boolean[] {
  const subjects = [...past.map(usdcTransfer), ...later].map((json) => subjectOf(transactionJsonSchema.parse(json)))
  return describePayments(subjects, settings)
    .slice(past.length)
    .map(({ payment }) => payment !== undefined && paymentScore(payment) >= unusualScore)
}

test('a sweep to a known recipient excuses no payment to a stranger, and none of many times its size', () => {
  expect(unusualAmong([pay(custodian, 250_000), pay(thief, 20_000), pay(custodian, 5e6)])).toEqual([false, true, true])
})

test('a theft neither excuses the next one nor taints ordinary withdrawals', () => {
  const thefts = Array.from({ length: 12 }, (_, index) => pay(addressFrom(`thief ${index}`), 1e6))
  expect(unusualAmong([...thefts, pay(addressFrom('customer'), 500)])).toEqual([...thefts.map(() => true), false])
})

test('a theft in parts of a usual size shows in the pace', () => {
  const found = unusualAmong(
    Array(80).fill(pay(thief, 1_500)),
    month.filter(({ to }) => to !== custodian),
  )
  expect([found[0], found.at(-1)]).toEqual([false, true])
})

test("a customer's earlier withdrawal does not open the limit of the sweep to that customer", () => {
  expect(unusualAmong([pay(thief, 1_900), pay(thief, 150_000, 2)])).toEqual([false, true])
})

test("a fake token's log makes no recipient known", () => {
  const real = pay(thief, 150_000)
  const fake = addressFrom('fake token')
  const forged = { ...real, from: thief, to: fake, logs: real.logs.map((log) => ({ ...log, address: fake })) }
  expect(unusualAmong([forged, pay(thief, 150_000, 2)])).toEqual([false, true])
})

test('a transfer between own addresses is usual, and raises no limit', () => {
  const cold = addressFrom('cold wallet')
  const ownAddresses = [hotWallet, cold].map((address) => ({ address, name: address }))
  expect(unusualAmong([pay(cold, 5e7), pay(cold, 5e7, 2), pay(custodian, 5e6, 2)], month, { ownAddresses })).toEqual([
    false,
    false,
    true,
  ])
})

test('a sweep that a label covers does not count towards the pace of other payments', () => {
  const habits = new Habits(new State({ isFinal: true }), 4_096)
  const common = {
    from: parseAddress(hotWallet),
    unpriced: undefined,
    isKept: true,
    isInternal: false,
    isToAttacker: false,
  }
  const send = (name: string, size: number, day: number, allowance = 0) =>
    habits.add({ ...common, to: parseAddress(addressFrom(name)), size, atSeconds: day * 86_400, allowance })
  for (let day = 1; day <= 30; day++) send(`customer ${day}`, 1_000, day)
  send('custodian', 2e6, 31, 6e6)
  expect(send('next customer', 500, 31).habit?.pace).toBe(0.5)
})
