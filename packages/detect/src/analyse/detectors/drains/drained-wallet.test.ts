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
import { shop, stranger, transferLog, wallet } from '../../../../testing/small-chain.ts'
import type { TransactionLog } from '../../../read/transactions/transaction.ts'
import { drainedWallet } from './drained-wallet.ts'

type Sent = Chain[number]

const [fresh, second, employer] = [stranger('5'), stranger('6'), stranger('8')]
const daySeconds = 86_400
const nonceOfExchange = 5_000

const weiOf = (coins: number) => BigInt(Math.round(coins * 1e6)) * 10n ** 12n
const pay = (to: string, coins: number, after = 7_200): Sent => ({ from: wallet, to, wei: weiOf(coins), after })
const receive = (coins: number, from = employer): Sent => ({ from, to: wallet, wei: weiOf(coins) })
const traffic = (coins: number) => times(300, () => ({ from: customer(90), to: customer(91), wei: weiOf(coins) }))
const move = (from: string, ...logs: TransactionLog[]): Sent => ({
  from,
  to: usdc,
  input: '0x12345678',
  logs,
  after: 600,
})
const inUse: Sent = { from: fresh, to: shop, wei: 1n }

/** Gives the transactions of the wallet consecutive nonces, or none. */
function numbered(chain: Chain, first: number | null): Chain {
  let sent = 0
  return chain.map((one) =>
    one.from === wallet ? { ...one, nonce: first === null ? null : BigInt(first + sent++) } : one,
  )
}

const ofPerson = (...chain: Sent[]) => numbered(chain, 5)
const ofExchange = (...chain: Sent[]) => numbered(chain, nonceOfExchange)
const evidenceOf = (chain: Chain, own?: string) => lastEvidence(drainedWallet.inspect, chain, own)

const savings = [...traffic(0.1), receive(100)]
const usual = pay(shop, 1, 2 * daySeconds)
const drain = pay(fresh, 95)
const coinTheft = ofPerson(...savings, usual, drain)
const hotWallet = [receive(1_000), ...times(25, (index) => pay(customer(index), 1, 60))]

const tokenSavings = [move(employer, dollars(employer, wallet, 2e5)), move(wallet, dollars(wallet, shop, 100))]
const tokenDrain = move(wallet, dollars(wallet, fresh, 1.9e5))
const tokenTheft = ofPerson(...tokenSavings, tokenDrain)
const holdings = times(3, (index) => move(employer, transferLog(customer(index), employer, wallet, 1_000)))
const send = (index: number, units: number) => move(wallet, transferLog(customer(index), wallet, fresh, units))

test.each<Contrast>([
  ['a payment to an address in use', ofPerson(inUse, ...savings, usual, drain), coinTheft],
  ['a deposit into a contract', ofPerson(...savings, usual, { ...drain, input: '0x12345678' }), coinTheft],
  ['a payment of half the savings', ofPerson(...savings, usual, pay(fresh, 50)), coinTheft],
  [
    'a payment of four times the largest',
    ofPerson(...savings, pay(shop, 20, 2 * daySeconds), pay(fresh, 79)),
    ofPerson(...savings, pay(shop, 15, 2 * daySeconds), pay(fresh, 79)),
  ],
  [
    'an amount that is common on its chain',
    ofPerson(...traffic(500), receive(100), pay(shop, 5, 2 * daySeconds), drain),
    ofPerson(...savings, pay(shop, 5, 2 * daySeconds), drain),
  ],
  ['a second payment to a recipient of a usual amount', ofPerson(...savings, usual, pay(fresh, 1), drain), coinTheft],
  ['a sweep after a test payment', ofPerson(...savings, pay(shop, 0.000_1, 2 * daySeconds), drain), coinTheft],
  [
    'a sweep right after the first use of a deposit address',
    numbered([...savings, usual, pay(fresh, 95, 60)], 0),
    numbered([...savings, usual, drain], 0),
  ],
  ['passing on a payment', ofPerson(...traffic(0.1), receive(2), usual, receive(95), drain), coinTheft],
  [
    'passing on what a new address has collected',
    ofPerson(...traffic(0.1), ...times(10, (index) => receive(10, customer(index))), pay(shop, 1), drain),
    ofPerson(...traffic(0.1), ...times(10, (index) => receive(10, customer(index))), usual, drain),
  ],
  ['a payout of an exchange of which little was seen', ofExchange(...savings, usual, drain), coinTheft],
  [
    'a payout of a hot wallet of five times the largest',
    ofExchange(...traffic(0.1), ...hotWallet, pay(fresh, 5)),
    ofExchange(...traffic(0.1), ...hotWallet, pay(fresh, 50)),
  ],
  [
    'a large payout of a hot wallet that is common on its chain',
    ofExchange(...traffic(500), ...hotWallet, pay(fresh, 50)),
    ofExchange(...traffic(500), ...hotWallet, pay(fresh, 900)),
  ],
  [
    'the next payout of a hot wallet after a large one',
    ofExchange(...traffic(0.1), ...hotWallet, pay(fresh, 500), pay(second, 1, 60)),
    ofExchange(...traffic(0.1), ...hotWallet, pay(fresh, 500), pay(second, 400, 60)),
  ],
  ['a payment of tokens to an address in use', ofPerson(inUse, ...tokenSavings, tokenDrain), tokenTheft],
  [
    'a sale of all units of a token',
    ofPerson(...tokenSavings, move(wallet, dollars(wallet, fresh, 1.9e5), transferLog(customer(0), fresh, wallet, 5))),
    tokenTheft,
  ],
  [
    'passing on tokens',
    ofPerson(...tokenSavings, move(employer, dollars(employer, wallet, 1e6)), {
      ...move(wallet, dollars(wallet, fresh, 1e6)),
      after: 60,
    }),
    ofPerson(
      ...tokenSavings,
      move(employer, dollars(employer, wallet, 1e6)),
      move(wallet, dollars(wallet, fresh, 1e6)),
    ),
  ],
  [
    'a transfer of tokens of four times the largest',
    ofPerson(...tokenSavings, move(wallet, dollars(wallet, shop, 4e4)), move(wallet, dollars(wallet, fresh, 1.5e5))),
    tokenTheft,
  ],
  ['a payout of tokens by an exchange', ofExchange(...tokenSavings, tokenDrain), tokenTheft],
  [
    'a gift of small parts of three tokens',
    ofPerson(...holdings, usual, ...times(3, (index) => send(index, 10))),
    ofPerson(...holdings, usual, ...times(3, (index) => send(index, 1_000))),
  ],
  [
    'paying one token in instalments',
    ofPerson(usual, ...times(3, () => send(0, 10))),
    ofPerson(usual, ...times(3, (index) => send(index, 10))),
  ],
  [
    'a sweep of two tokens from a deposit address',
    ofPerson(...holdings, send(0, 1_000), send(1, 1_000)),
    ofPerson(...holdings, usual, send(0, 1_000), send(1, 1_000)),
  ],
])('%s does not drain a wallet', (_, ordinary, theft) => {
  expect(evidenceOf(ordinary)).toBeUndefined()
  expect(evidenceOf(theft)).toBeDefined()
})

test("a listed wallet's regular payment to its custodian is no drain, although the custodian looks unused", () => {
  const regular = times(3, () => [pay(fresh, 30), usual]).flat()
  const chain = ofPerson(...savings, ...regular, receive(300), usual, pay(fresh, 250))
  expect(evidenceOf(chain, wallet)).toBeUndefined()
  expect(evidenceOf(chain)).toBeDefined()
})

test('without nonces, a payout that may be that of an exchange is only a suspicion', () => {
  const chain = [...traffic(0.1), usual, pay(fresh, 30)]
  expect(evidenceOf(numbered(chain, null))?.harm).toBe(1)
  expect(evidenceOf(ofPerson(...chain))?.harm).toBe(3)
})

test('one large deposit of tokens at an exchange is only a suspicion, and a second token makes it a theft', () => {
  expect(evidenceOf(tokenTheft)?.harm).toBe(1)
  expect(evidenceOf(ofPerson(...holdings, ...tokenSavings, send(0, 1_000), tokenDrain))?.harm).toBe(2)
})
