import * as ContractAddress from 'ox/ContractAddress'
import { expect, test } from 'vitest'
import { hashOf } from '../../../testing/rpc-blocks.ts'
import { alertsOf, coin, shop, stranger, token, transferLog, wallet } from '../../../testing/small-chain.ts'
import { withSentCount } from '../score-batch.ts'

const thief = stranger('5')
const usdc = '0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48'
const someone = (name: string) => hashOf(name).slice(0, 42)
const createdWith = (nonce: bigint) => ContractAddress.fromCreate({ from: thief as `0x${string}`, nonce }).toLowerCase()
const thefts = (...sent: Parameters<typeof alertsOf>[0]) =>
  alertsOf(sent).filter(({ severity }) => severity === 'high' || severity === 'critical')
const taking = (loot: string, program: string, nonce: bigint) => ({
  from: thief,
  to: program,
  nonce,
  input: '0x12345678',
  logs: [transferLog(loot, shop, program, 5e10), transferLog(loot, program, thief, 5e10)],
})

test('loot without a price counts if the sender created the contract that takes it', () => {
  for (const nonce of [0n, 2n]) expect(thefts(taking(token, createdWith(nonce), 3n))).toHaveLength(1)
  expect(thefts(taking(token, stranger('6'), 3n))).toEqual([])
})

test('a busy sender is suspect only with a contract that it has just created', () => {
  expect(thefts(taking(usdc, createdWith(999n), 1_000n))).toHaveLength(1)
  expect(thefts(taking(usdc, createdWith(5n), 1_000n))).toEqual([])
})

test('a second theft by the same thief raises an alert for each further token', () => {
  const again = { from: thief, to: shop, input: '0x12345678', logs: [transferLog(token, shop, thief, 1e20)], after: 60 }
  expect(thefts(taking(usdc, stranger('6'), 3n), again, again).map(({ index }) => index)).toEqual([0, 1])
  expect(thefts(again)).toEqual([])
})

/** A wallet gets 100 coins, pays one to each of some customers, and then the rest to the thief. */
function emptiedAfter(payouts: number, firstNonce: number) {
  const pay = (to: string, coins: number, index: number) => {
    return { from: wallet, to, wei: BigInt(coins) * coin, nonce: BigInt(firstNonce + index), after: 60 }
  }
  return thefts(
    { from: shop, to: wallet, wei: 100n * coin },
    ...Array.from({ length: payouts }, (_, index) => pay(someone(`customer ${index}`), 1, index)),
    pay(thief, 99 - payouts, payouts),
  )
}

test.each([
  [12, 0],
  [12, 50_000],
  [70, 50_000],
])('a hot wallet that is emptied after %i payouts from nonce %i on is a theft', (payouts, firstNonce) => {
  expect(emptiedAfter(payouts, firstNonce)).toMatchObject([{ detector: 'drained-wallet' }])
})

test('only the word of a node makes an address new', () => {
  const outcome = { alert: emptiedAfter(12, 0)[0], assumedNew: { address: thief, harm: 0 } }
  expect([undefined, 0, 7].map((sent) => withSentCount(outcome, sent).alert)).toMatchObject([
    { severity: 'high', explanation: expect.stringContaining('no known history') },
    { severity: 'high', explanation: expect.stringContaining('a new address') },
    { severity: 'medium', explanation: expect.stringContaining('an address in use') },
  ])
})

test('the loss of a victim counts if the contract of a throwaway address hides the loot', () => {
  const [program, pool] = [createdWith(0n), stranger('7')]
  const logs = [transferLog(usdc, shop, pool, 5e10), transferLog(token, pool, stranger('8'), 1)]
  expect(thefts({ ...taking(usdc, program, 3n), logs })).toMatchObject([
    { explanation: expect.stringContaining('its net loss') },
  ])
  expect(thefts({ ...taking(usdc, program, 50n), logs })).toEqual([])
})

test('without a nonce, the profit of a known sender is a theft only through a contract of the sender, or from a wallet', () => {
  const through = (program: string) => ({ ...taking(usdc, program, 0n), nonce: null })
  const earlier = { from: thief, to: wallet, wei: coin, nonce: null }
  expect(thefts(earlier, through(createdWith(0n)))).toHaveLength(1)
  expect(thefts(earlier, through(stranger('6')))).toEqual([])
  expect(thefts(earlier, { from: shop, to: wallet, wei: coin }, through(stranger('6')))).toHaveLength(1)
})

test('a large payout of a wallet of which little was seen is a theft only if the node shows it emptied', () => {
  const pay = (to: string, usd: number, index: number) => {
    const logs = [transferLog(usdc, wallet, to, usd * 1e6)]
    return { from: wallet, to: usdc, input: '0xa9059cbb', logs, nonce: BigInt(50_000 + index), after: 60 }
  }
  const usual = Array.from({ length: 30 }, (_, index) => pay(someone(`customer ${index}`), 1_000, index))
  const large = pay(thief, 500_000, usual.length)
  const holding = (usd: number) => ({ ...large, balances: new Map([[`${wallet} ${usdc}`, usd * 1e6]]) })
  expect([large, holding(1e8), holding(510_000)].map((last) => thefts(...usual, last).length)).toEqual([0, 0, 1])
})
