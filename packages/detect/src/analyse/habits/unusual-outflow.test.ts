import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { describe, expect, test } from 'vitest'
import { alertsOf, call, coin, token } from '../../../testing/small-chain.ts'
import { addressFrom } from '../../../testing/wallet-chain.ts'
import { seededRandom } from '../../models/random.ts'

type Chain = Parameters<typeof alertsOf>[0]

const unpriced = addressFrom('token without a price')
const settings = {
  alertsPerDay: 50,
  accounts: 8_192,
  ownAddresses: ['hot', 'cold', 'fresh'].map((name) => ({ name, address: addressFrom(name) })),
  tokens: [
    { address: token, name: 'USDX', decimals: 0, usd: 1 },
    { address: unpriced, name: 'EXT', decimals: 0 },
  ],
}
const pay = (from: string, to: string, amount: number, after = 12) => ({
  from: addressFrom(from),
  to: token,
  input: call('a9059cbb', addressFrom(to), amount),
  after,
})
const split = (from: string, parts: number, amount: number) =>
  Array.from({ length: parts }, (_, part) => pay(from, `thief ${part}`, amount))

/** Returns withdrawals with a log-normal size: a median of 300 dollars, and at most 20,000. */
function withdrawals(from: string, count: number, seed: number, after = 12): Chain {
  const random = seededRandom({ seed, stream: 0 })
  return Array.from({ length: count }, (_, index) => {
    const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random())
    return pay(from, `customer ${seed} ${index}`, Math.min(20_000, Math.ceil(300 * Math.exp(1.4 * normal))), after)
  })
}

const month = Array.from({ length: 30 }, (_, day) => [
  pay('treasury', 'hot', 500_000),
  pay('hot', 'market maker', 150_000),
  pay('hot', 'cold', 200_000),
  ...withdrawals('hot', 24, day, 3_600),
]).flat()

/** Returns the positions of those later transactions that page. */
function pages(past: Chain, later: Chain): number[] {
  return alertsOf([...past, ...later], settings)
    .filter(({ index, severity, own }) => index >= past.length && own !== undefined && isAtLeast(severity, 'high'))
    .map(({ index }) => index - past.length)
}

describe('without a history', () => {
  const funded = [pay('treasury', 'cold', 800_000), pay('treasury', 'fresh', 20_000)]

  test.each<[string, Chain, number[]]>([
    ['each large theft', [pay('cold', 'thief', 500_000), pay('cold', 'other thief', 100_000)], [0, 1]],
    ['most of a small balance', [pay('fresh', 'thief', 19_000)], [0]],
    ['coins of an unknown balance', [{ from: addressFrom('cold'), to: addressFrom('thief'), wei: 99n * coin }], [0]],
    ['tokens without a price', [{ ...pay('cold', 'thief', 2_900_000), to: unpriced }], [0]],
    ['a split theft', split('cold', 60, 10_000), [24, 49]],
  ])('%s pages', (_, later, expected) => {
    expect(pages(funded, later)).toEqual(expected)
  })

  test.each<[string, Chain]>([
    ['a refill', [pay('cold', 'hot', 800_000)]],
    ['a first day of withdrawals', [pay('cold', 'hot', 500_000), ...withdrawals('hot', 100, 99)]],
    ['a small payment of tokens without a price', [{ ...pay('hot', 'customer', 300), to: unpriced }]],
  ])('%s does not page', (_, later) => {
    expect(pages(funded, later)).toEqual([])
  })
})

describe('after a month', () => {
  test.each([
    [60, 15_000],
    [200, 2_600],
  ])('%i thefts of %i dollars page before half is gone, and whenever the total doubles', (parts, amount) => {
    const found = pages(month, split('hot', parts, amount))
    expect(found[0]).toBeLessThan(parts / 2)
    expect([2, 3]).toContain(found.length)
  })

  test.each([12, 200_000])('a large withdrawal hides no smaller theft %i seconds later', (after) => {
    const later = [pay('hot', 'vip', 300_000), pay('hot', 'customer', 5_000), pay('hot', 'thief', 150_000, after)]
    expect(pages(month, later)).toEqual([0, 2])
  })

  test.each([
    [450_000, [1]],
    [20_000, []],
  ])('%i dollars for a customer who once got 5,000 page at %j', (amount, expected) => {
    expect(pages(month, [pay('hot', 'customer', 5_000), pay('hot', 'customer', amount, 180_000)])).toEqual(expected)
  })

  test('a new wallet takes over the business without a page, until it is robbed', () => {
    const business = [pay('hot', 'fresh', 2e6), pay('fresh', 'market maker', 150_000), ...withdrawals('fresh', 10, 99)]
    expect(pages(month, [...business, pay('fresh', 'thief', 200_000)])).toEqual([business.length])
  })

  test('a day with four times the business does not page', () => {
    expect(pages(month, [...withdrawals('hot', 96, 99), pay('hot', 'market maker', 600_000)])).toEqual([])
  })

  test('the daily withdrawals are no fan-out', () => {
    const fanOuts = alertsOf(month, settings).filter(({ detector }) => detector === 'fan-out')
    expect(fanOuts.filter(({ index }) => index > month.length / 10)).toEqual([])
  })
})
