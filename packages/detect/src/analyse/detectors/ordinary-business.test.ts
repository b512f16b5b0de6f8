import { describe, expect, test } from 'vitest'
import { alertsOf, call, shop, stranger, token, transferLog, word } from '../../../testing/small-chain.ts'
import { ethereum } from '../../read/transactions/public-chains.ts'
import type { TransactionLog } from '../../read/transactions/transaction.ts'
import { transferTopics } from '../../read/transactions/transfer-topics.ts'
import { loadWatches } from '../monitors/watches.ts'
import { createdDigits } from './own-program.ts'

type Chain = Parameters<typeof alertsOf>[0]

const usdc = '0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48'
const weth = ethereum.coin.wrapper
const [zero, user, account, pool, reserve] = [stranger('0'), stranger('5'), stranger('6'), stranger('8'), stranger('9')]
const customer = (index: number) => `0x${`${1_000 + index}`.repeat(10)}`
const dollars = (from: string, to: string, usd: number) => transferLog(usdc, from, to, usd * 1e6)
const ether = (from: string, to: string, usd: number) => transferLog(weth, from, to, usd * 4e14)
const unwrapped = (usd: number) => ({
  ...ether(shop, zero, usd),
  topics: [transferTopics.withdrawal, `0x${word(shop)}`],
})
const executed = { address: account, topics: [`0x${word('0x1')}`], data: '0x' }
const createdAt = (nonce: number) => `0x${createdDigits(user, nonce)}`
const use = (to: string, nonce: bigint, ...logs: TransactionLog[]) => ({
  from: user,
  to,
  nonce,
  logs,
  input: '0x12345678',
  after: 3_600,
})
const deposits = (asset: typeof dollars) =>
  [0, 1, 2, 3].map((index) => ({ ...use(shop, 1n, asset(customer(index), shop, 5e5)), from: customer(index) }))
const loanOf = (borrower: string, debtToken = token) => [
  transferLog(debtToken, zero, borrower, 2e12),
  dollars(shop, borrower, 2e6),
  executed,
]
const payout = (index: number, usd: number) => ({
  from: shop,
  to: usdc,
  nonce: 3_000_000n + BigInt(index),
  input: call('a9059cbb', customer(index), usd * 1e6),
  after: 120,
})
const exchange = (usd: number) => [
  use(usdc, 1n, dollars(user, shop, usd)),
  ...Array.from({ length: 25 }, (_, index) => payout(index, 100)),
  payout(25, 0.9 * usd),
]
const bot = createdAt(4_999)
const guessed = [...deposits(ether), use(shop, 90n, unwrapped(2e6))]

function thefts(chain: Chain, options?: Parameters<typeof alertsOf>[1]) {
  return alertsOf(chain, options).filter(({ severity }) => severity === 'high' || severity === 'critical')
}

describe.each<[string, Chain]>([
  ['a loan of a contract account', [...deposits(dollars), use(account, 90n, ...loanOf(account))]],
  [
    'a purchase by a contract account',
    [...deposits(dollars), use(account, 90n, ether(account, pool, 2e6), dollars(shop, account, 2e6), executed)],
  ],
  [
    'a sale whose proceeds are unwrapped',
    [...deposits(dollars), use(shop, 90n, dollars(shop, pool, 2e6), ether(reserve, shop, 2e6), unwrapped(2e6))],
  ],
  [
    'a redemption of queued shares',
    [...deposits(dollars), use(shop, 90n, transferLog(token, reserve, zero, 2e18), dollars(shop, user, 2e6))],
  ],
  ['a large payout of an exchange', exchange(5e5)],
  [
    'a liquidation that repays another contract',
    [
      use(
        bot,
        5_000n,
        dollars(pool, bot, 2e6),
        dollars(bot, reserve, 2e6),
        ether(shop, bot, 2.1e6),
        ether(bot, pool, 2e6),
      ),
    ],
  ],
  ['ether that a contract only unwraps', guessed],
  [
    'spam between strangers',
    [use(createdAt(0), 2n, transferLog(token, shop, pool, 1e20), transferLog(token, shop, reserve, 1e20))],
  ],
])('%s', (_, chain) => {
  test('is no theft', () => {
    expect(thefts(chain)).toEqual([])
  })

  test('is not demoted if the loser is an own or a monitored address', async () => {
    const own = { name: 'vault', address: shop }
    expect(thefts(chain, { ownAddresses: [own] })).toMatchObject([{ own: ['vault'] }])
    expect(thefts(chain, { watches: await loadWatches([{ ...own, event: 'Paused()' }]) })).toMatchObject([
      { own: ['vault'] },
    ])
  })
})

test.each<[string, Chain]>([
  ["a debt of the sender's own contract", [...deposits(dollars), use(createdAt(3), 90n, ...loanOf(createdAt(3)))]],
  ["a debt in the sender's own token", [...deposits(dollars), use(account, 90n, ...loanOf(account, createdAt(3)))]],
  [
    'a payment of dust',
    [
      ...deposits(dollars),
      use(account, 90n, transferLog(token, account, zero, 1), dollars(shop, account, 2e6), executed),
    ],
  ],
  [
    'loot that a bot sells and passes on',
    [
      use(
        bot,
        5_000n,
        ether(shop, bot, 2e6),
        ether(bot, pool, 2e6),
        dollars(pool, bot, 2e6),
        dollars(bot, reserve, 2e6),
      ),
    ],
  ],
  ["tokens for a thief's second address", [use(createdAt(0), 2n, transferLog(token, shop, pool, 1e20))]],
  ['the millions of an exchange', exchange(5e6)],
])('it stays a theft with %s', (_, chain) => {
  expect(thefts(chain)).toHaveLength(1)
})

test('an alert names a guessed recipient and an observed balance as such', () => {
  expect(alertsOf(guessed).at(-1)).toMatchObject({
    severity: 'medium',
    explanation: expect.stringMatching(/100 % of its observed balance, by unwrapping; the recipient .* is a guess/),
    addresses: expect.arrayContaining([{ address: user, role: 'guessed recipient' }]),
  })
})

test('a sale for ether through an unknown router is no theft', () => {
  expect(thefts([use(shop, 34n, ether(pool, shop, 3e4), dollars(user, pool, 1.4e4), unwrapped(3e4))])).toEqual([])
})
