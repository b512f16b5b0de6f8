import { describe, expect, test } from 'vitest'
import { alertsOf, call, coin, smallPipeline, subjectsOfChain, transferLog, word } from '../../testing/small-chain.ts'
import { move, ran, safe, Treasury, thief, usd, zero } from '../../testing/treasury.ts'
import { addressFrom, usdc } from '../../testing/wallet-chain.ts'

const [hot, router, spam] = ['hot', 'router', 'spam'].map(addressFrom) as [string, string, string]
const approval = (spender: string, amount: number, token = usd) => ({
  ...move(safe, spender, amount, token),
  topics: [
    '0x8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925',
    `0x${word(safe)}`,
    `0x${word(spender)}`,
  ],
})
const ownAddresses = [
  { name: 'treasury', address: safe },
  { name: 'hot wallet', address: hot },
]

describe('an approval', () => {
  const rulesOf = async (logs: readonly ReturnType<typeof move>[][], options = {}) =>
    (await new Treasury({ ownAddresses, ...options }).pages(logs.map((one) => ({ logs: one })))).map(
      (page) => page?.detector,
    )

  test('pages when it first exceeds the limit for its spender, whatever smaller ones preceded it', async () => {
    const approvals = [1, 10_000, 2 ** 200, 0, 50_000].map((amount) => [approval(router, amount)])
    expect(await rulesOf([...approvals, [approval(thief, 10_001)], [approval(hot, 1e9)]])).toEqual([
      ...[undefined, undefined, 'large-approval', undefined, undefined],
      ...['large-approval', undefined],
    ])
  })

  test('is not hidden by a payment of dust in its batch', async () => {
    expect(await rulesOf([[move(safe, thief, 1), approval(thief, 1e9)]])).toEqual(['large-approval'])
  })

  test('does not page if a stranger forges it, or spends a part of an earlier one', async () => {
    const steps = [[approval(thief, 1e9, spam)], [approval(router, 1e9), move(safe, hot, 5)]]
    const pages = await new Treasury({
      ownAddresses: [{ name: 'treasury', address: [safe, hot], dailyLimit: 0 }],
    }).pages(steps.map((logs) => ({ logs, sender: thief })))
    expect(pages).toEqual([undefined, undefined])
  })

  test('of an export makes its spender known', async () => {
    const treasury = new Treasury()
    treasury.pipeline.seed(treasury.execute({ logs: [approval(router, 1e9)] }), false)
    expect(await treasury.pages([{ logs: [approval(router, 1e9)] }])).toEqual([undefined])
  })
})

test("a Safe's payment to a look-alike pages", async () => {
  const lookAlike = `${hot.slice(0, 6)}${'5'.repeat(32)}${hot.slice(-4)}`
  const pages = await new Treasury({ ownAddresses }).pages([
    { logs: [move(safe, hot, 50_000)] },
    { logs: [move(safe, lookAlike, 0)], sender: thief },
    { logs: [move(safe, lookAlike, 8_000)] },
    { logs: [move(safe, hot, 50_000)] },
  ])
  expect(pages.map((page) => page?.detector)).toEqual([undefined, undefined, 'poisoned-payment', undefined])
})

test('an unused token without a name never pages, even if its maker sends the Safe coins, and is named as not judged', async () => {
  const received = { ...ran(safe), topics: ['0x3d0ce9bfc3ed7d6862dbb28b2dea94561fe714a1b4d019aa8af39730d1ad7c3d'] }
  const treasury = new Treasury({ dailyLimit: 0, balances: { [spam]: 100_000 } })
  const steps = [[], [received]].map((more) => ({ logs: [move(safe, thief, 50_000, spam), ...more], sender: thief }))
  expect(await treasury.pages(steps)).toEqual([undefined, undefined])
  expect(treasury.pipeline.wallets.unjudged.note).toContain(spam)
})

test.each([
  [[], 'this assumes the default price of 2,500 dollars for one ETH'],
  [[{ address: zero, name: 'ETH', decimals: 18, usd: 2_600 }], undefined],
])('an alert names a price only if it is a default one (%#)', (tokens, text) => {
  const purchase = { from: hot, to: router, input: '0x12345678', logs: [transferLog(usdc, hot, router, 120_000e6)] }
  const internalTransfers = [{ from: router, to: hot, value: 30n * coin }]
  const [alert] = alertsOf([{ ...purchase, internalTransfers }], { ownAddresses, tokens })
  expect(alert?.detector).toBe('unusual-outflow')
  expect(alert?.explanation.match(/this assumes.*ETH/)?.[0]).toBe(text)
})

test.each([
  ['address zero', call('a9059cbb', zero, 5), undefined, 'unspendable-transfer'],
  ['its own contract', call('a9059cbb', usdc, 5), undefined, 'unspendable-transfer'],
  ['a customer, less a fee that is burnt', call('a9059cbb', router, 5), [zero, router], undefined],
  ['address zero in a redemption', '0x12345678', [zero], undefined],
])('the prediction for a transfer of a token to %s', (_, input, recipients, detector) => {
  const logs = recipients?.map((to) => transferLog(usdc, hot, to, 2))
  const pipeline = smallPipeline({ ownAddresses })
  const [alert] = subjectsOfChain([{ from: hot, to: usdc, input, logs }]).map((one) => pipeline.preview(one).alert)
  expect(alert).toEqual(detector && expect.objectContaining({ detector, severity: 'critical' }))
})
