import { expect, test } from 'vitest'
import {
  type Chain,
  type Contrast,
  customer,
  dollars,
  lastEvidence,
  times,
  usdc,
} from '../../../../testing/last-evidence.ts'
import { call, coin, shop, stranger, token, transferLog, wallet } from '../../../../testing/small-chain.ts'
import type { TransactionLog } from '../../../read/transactions/transaction.ts'
import { tokenDrain } from './token-drain.ts'

const [zero, spender, fresh, program] = [stranger('0'), stranger('5'), stranger('6'), stranger('8')]

const approve = (approved: string) => ({ from: wallet, to: usdc, input: call('095ea7b3', approved, 1e12) })
const use = (...logs: TransactionLog[]) => ({ from: spender, to: program, input: '0x12345678', logs, after: 60 })
const activity = (from: string) => ({ from, to: shop, wei: coin })
const loss = dollars(wallet, shop, 5_000)
const approved = approve(program)
const theft = [approved, use(loss)]
const permitted = use(dollars(wallet, spender, 5_000))
const relayed = (wallets: number, to: (index: number) => string) =>
  times(wallets, (index) => [activity(customer(index)), use(dollars(customer(index), to(index), 5_000))]).flat()
const unused = (index: number) => customer(10 + index)
const evidenceOf = (chain: Chain, own?: string) => lastEvidence(tokenDrain.inspect, chain, own)
const subscription = [approved, { from: wallet, to: spender, wei: coin }, use(loss)]

test.each<Contrast>([
  ['a payment by the owner', [approved, { ...use(loss), from: wallet }], theft],
  [
    'a transfer from an export that does not name its sender',
    [approved, { ...use(loss), isSenderAssumed: true }],
    theft,
  ],
  ['a sweep by an exchange', [approved, { ...use(loss), nonce: 5_000n }], theft],
  ['a burn by a bridge', [approved, use(dollars(wallet, zero, 5_000))], theft],
  ['a trade', [approved, use(loss, transferLog(token, shop, wallet, 1e9))], theft],
  ['a route through the owner', [approved, use(dollars(fresh, wallet, 5_000), loss)], theft],
  ['a debit by an address that the owner has paid before', subscription, theft],
  [
    'a transfer by a contract with many users',
    [...times(25, (index) => ({ ...use(), from: customer(index) })), ...theft],
    theft,
  ],
  ['a payment by the called contract', [approve(spender), { ...use(loss), to: wallet }], [approve(spender), use(loss)]],
  ['a withdrawal from a contract', [permitted], [activity(wallet), permitted]],
  ['a purchase for coins', [activity(wallet), { ...permitted, wei: coin }], [activity(wallet), permitted]],
  ['a relayed payment of two wallets', relayed(2, unused), relayed(3, unused)],
  ['a relayed payment of three wallets to a shop', [activity(fresh), ...relayed(3, () => fresh)], relayed(3, unused)],
])('%s drains no tokens', (_, ordinary, stolen) => {
  expect(evidenceOf(ordinary)).toBeUndefined()
  expect(evidenceOf(stolen)).toBeDefined()
})

test("an acquaintance may not send the user's tokens to a stranger", () => {
  expect(evidenceOf(subscription, wallet)).toBeDefined()
})

test("a relayer's payments to new addresses are a nuisance at most", () => {
  expect(evidenceOf(relayed(3, unused))?.harm).toBe(0)
})
