import { expect, test } from 'vitest'
import { alertsOf, call, coin, shop, stranger, token, transferLog, wallet, word } from '../../../testing/small-chain.ts'
import type { TransactionLog } from '../../read/transactions/transaction.ts'

const [thief, other] = [stranger('5'), stranger('8')]
const user = (index: number) => `0x${`${11 + index}a7`.repeat(10)}`
const use = (from: string, ...logs: TransactionLog[]) => ({ from, to: shop, input: '0x12345678', logs, after: 600 })
const deposit = (from: string, amount: number, asset = token) => transferLog(asset, from, shop, amount)
const payout = (to: string, amount: number) => transferLog(token, shop, to, amount)
const deposits = [0, 1, 2].map((index) => use(user(index), deposit(user(index), 1_000)))

/** Returns the kind and severity of the alert that the last transaction raises. */
function lastAlert(...sent: Parameters<typeof alertsOf>[0]) {
  const alert = alertsOf(sent).find(({ index }) => index === sent.length - 1)
  return alert?.detector.startsWith('model') === false ? `${alert.detector} ${alert.severity}` : undefined
}

test('all payouts of one transaction count together, less what the contract gets back', () => {
  const reentered = Array.from({ length: 9 }, () => payout(thief, 300))
  expect(lastAlert(...deposits, use(thief, deposit(thief, 300), ...reentered))).toBe('drained-contract high')
  expect(lastAlert(...deposits, use(thief, deposit(thief, 2_700), ...reentered))).toBeUndefined()
  expect(lastAlert(...deposits, use(thief, payout(thief, 2_900), deposit(thief, 2_901)))).toBeUndefined()
})

test('unequal payouts to one address add up', () => {
  const parts = [1_200, 500, 700].map((amount) => use(thief, payout(thief, amount)))
  expect(lastAlert(...deposits, ...parts.slice(0, 2))).toBeUndefined()
  expect(lastAlert(...deposits, ...parts)).toBe('drained-contract high')
})

test('a negligible amount of another token does not pay for a whole balance', () => {
  const pool = [...deposits, use(user(0), deposit(user(0), 1e9, other))]
  const trade = (paid: number) => use(thief, deposit(thief, paid, other), payout(thief, 2_900))
  expect(lastAlert(...pool, trade(1))).toBe('drained-contract high')
  expect(lastAlert(...pool, trade(1e9))).toBeUndefined()
})

test('a theft by the constructor of a new contract is found', () => {
  expect(lastAlert(...deposits, { ...use(thief, payout(other, 2_900)), to: null })).toBe('drained-contract high')
})

test('a bridge with few payouts and no known deposits has no usual amount', () => {
  const paid = (count: number) => Array.from({ length: count }, (_, at) => use(wallet, payout(user(at), 100 + 7 * at)))
  expect(lastAlert(...paid(4), use(wallet, payout(thief, 5_000)))).toBeUndefined()
  expect(lastAlert(...paid(12), use(wallet, payout(thief, 5_000)))).toBe('drained-contract critical')
})

test('money that leaves a contract within a day after its program changed is critical', () => {
  const upgraded = '0xbc7cd75a20ee27fd9adebab32041f755214dbc6bffa90cc0225b39da2e5c2d3b'
  const upgrade = { ...use(wallet, { address: shop, topics: [upgraded, `0x${word(other)}`], data: '0x' }), to: other }
  // The recipient is neither the caller nor new.
  const known = { from: thief, to: wallet, wei: coin }
  const empty = use(stranger('6'), payout(thief, 2_900))
  expect(lastAlert(known, ...deposits, upgrade, empty)).toBe('drained-contract critical')
  expect(lastAlert(known, ...deposits, upgrade, use(stranger('6'), payout(thief, 500)))).toBeUndefined()
  expect(lastAlert(known, ...deposits, upgrade, { ...empty, after: 2 * 86_400 })).toBeUndefined()
  expect(lastAlert(known, upgrade, ...deposits, empty)).toBeUndefined()
})

test('a stranger who replaces the program of a contract and uses it has taken it over; its team has not', () => {
  const paidIn = [0, 1, 2].map((index) => ({ from: user(index), to: shop, wei: coin + BigInt(index * 7e15) }))
  const upgrade = { from: thief, to: shop, input: call('3659cfe6', other), after: 600 }
  const withdraw = { ...upgrade, input: '0x3ccfd60b' }
  expect(lastAlert(...paidIn, upgrade)).toBeUndefined()
  expect(lastAlert(...paidIn, upgrade, withdraw)).toBe('contract-takeover high')
  expect(lastAlert(...paidIn, withdraw, upgrade, withdraw)).toBeUndefined()
})

test('a wallet contract with one payer is drained if all its coins go to an address that it never paid', () => {
  const execute = (to: string, coins: number) => ({
    ...use(wallet, { address: shop, topics: [], data: '0x' }),
    input: call('6a761202', to, coins * 1e18, 320, 0, 0, 0, 0, 0, 0, 480),
  })
  const before = [{ from: user(0), to: shop, wei: 500n * coin }, execute(user(1), 3)]
  expect(lastAlert(...before, execute(thief, 490))).toBe('drained-contract medium')
  expect(lastAlert(...before, execute(thief, 100))).toBeUndefined()
  expect(lastAlert(...before, execute(thief, 0.125), execute(thief, 490))).toBeUndefined()
})

test('a call that creates far more tokens than ever moved is found without its logs', () => {
  const transfers = Array.from({ length: 12 }, (_, index) => ({
    from: user(index),
    to: token,
    input: call('a9059cbb', user(index + 20), 1_000 + index),
  }))
  const mint = (amount: number) => ({ from: thief, to: token, input: call('40c10f19', thief, amount), after: 3_600 })
  expect(lastAlert(...transfers, mint(1e7))).toBe('excess-mint high')
  expect(lastAlert(...transfers, mint(5_000))).toBeUndefined()
})

test('a theft of tokens from ten wallets is critical', () => {
  const theft = (victims: number) => {
    const wallets = Array.from({ length: victims }, (_, index) => user(index))
    const approvals = wallets.map((from) => ({ from, to: token, input: call('095ea7b3', thief, 1e9) }))
    return lastAlert(...approvals, use(thief, ...wallets.map((from) => transferLog(token, from, thief, 700))))
  }
  expect([theft(3), theft(10)]).toEqual(['token-drain high', 'token-drain critical'])
})

test('a treasury with one payer is drained through a program; a beneficiary who claims tokens is no thief', () => {
  const send = (from: string, to: string, amount: number) => ({
    ...use(from, transferLog(token, from, to, amount)),
    to: token,
  })
  const trades = Array.from({ length: 10 }, (_, index) => send(user(index), user(index + 20), 1_000 + index))
  const before = [send(wallet, shop, 1e6), ...trades]
  expect(lastAlert(...before, { ...use(thief, payout(other, 1e6)), to: other })).toBe('drained-contract high')
  expect(lastAlert(...before, use(thief, payout(thief, 1e6)))).toBeUndefined()
})
