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

describe('a wallet that has paid at most 5,000 dollars', () => {
  const nextDay = 26 * 3_600
  const past = Array.from({ length: 480 }, (_, hour) => pay('hot', `customer ${hour}`, 500 * (1 + (hour % 10)), 3_600))
  const daily = (to: string, amounts: number[]) => amounts.map((amount) => pay('hot', to, amount, nextDay))
  const payCoins = (to: string, wei: bigint) => ({ from: addressFrom('hot'), to: addressFrom(to), wei, after: 600 })

  test.each([
    [
      [400_000, 1e6, 400_000, 400_000, 30_000],
      [0, 1, 2, 3, 4],
    ],
    [
      [9_000, 25_000, 70_000, 600_000, 5e6],
      [2, 3, 4],
    ],
    [
      [5_000, 5_000, 5_000, 45_000, 400_000, 3.5e6],
      [4, 5],
    ],
  ])('daily payments of %j to one address page at %j', (amounts, expected) => {
    expect(pages(past, daily('thief', amounts))).toEqual(expected)
  })

  test('payments just below the limit do not multiply it by five', () => {
    const thefts = [24_000, 24_000, 24_000, 60_000].map((amount, day) => pay('hot', `thief ${day}`, amount, nextDay))
    expect(pages(past, thefts)).toEqual([3])
  })

  test('a partner whose business grows by a tenth a day does not page', () => {
    const amounts = Array.from({ length: 40 }, (_, day) => Math.round(9_000 * 1.1 ** day))
    expect(pages(past, daily('partner', amounts))).toEqual([])
  })

  test('its limits apply to a new wallet, but not to a cold one, even after a test payment', () => {
    const later = [pay('fresh', 'customer', 20_000), pay('cold', 'thief', 10), pay('cold', 'thief', 20_000)]
    expect(pages([pay('cold', 'hot', 2e6), ...past], later)).toEqual([2])
  })

  test('coins page for a stranger, but neither for the next customer nor for the custodian of its tokens', () => {
    const usual = Array.from({ length: 300 }, (_, index) => payCoins(`customer ${index}`, coin))
    const before = [...daily('custodian', Array(10).fill(250_000)), ...past, ...usual]
    expect(pages(before, [payCoins('thief', 160n * coin), payCoins('customer', coin / 3n)])).toEqual([0])
    expect(pages(before, [payCoins('custodian', 100n * coin)])).toEqual([])
  })

  test("an address that only ends like a customer's pages only after a poisoning transfer", () => {
    const original = addressFrom('customer 100')
    const similar = `${original.slice(0, 3)}${'0'.repeat(34)}${original.slice(-5)}`
    const payment = { ...pay('hot', 'customer', 3_000), input: call('a9059cbb', similar, 3_000) }
    expect(pages(past, [payment])).toEqual([])
    expect(pages([...past, { from: similar, to: addressFrom('hot'), wei: 1n }], [payment])).toEqual([0])
  })
})
