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
import { call, stranger, token, transferLog, shop as vault } from '../../../../testing/small-chain.ts'
import type { TransactionLog } from '../../../read/transactions/transaction.ts'
import { parseAddress } from '../../history/address.ts'
import { execTransaction } from '../../history/calls.ts'
import { partyIn } from '../../history/ledger.ts'
import { inspectLoss } from './contract-theft.ts'

const dai = '0x6b175474e89094c44da98b954eedeac495271d0f'
const [zero, caller, fresh, router] = [stranger('0'), stranger('5'), stranger('6'), stranger('8')]
const [throwaway, bot] = [{ nonce: 2n }, { nonce: 5_000n }]

const use = (...logs: TransactionLog[]) => ({
  from: caller,
  to: vault,
  nonce: 90n,
  logs,
  input: '0x12345678',
  after: 12,
})
const useBy = (from: string, ...logs: TransactionLog[]) => ({ ...use(...logs), from })
const pay = (to: string, usd: number) => use(dollars(vault, to, usd))
const deposits = times(4, (index) => useBy(customer(index), dollars(customer(index), vault, 5e5)))
const payouts = (to: (index: number) => string) =>
  times(10, (index) => useBy(to(index), dollars(vault, to(index), 100)))
const drain = pay(caller, 2e6)
const theft = [...deposits, drain]
const withPayouts = [...deposits, ...payouts((index) => customer(10 + index))]
const owner = customer(0)
const ownersDeposit = useBy(owner, dollars(owner, vault, 2e6))
const ownersVault = [ownersDeposit, useBy(owner, dollars(vault, owner, 100))]
const market = times(10, (index) => useBy(customer(index), dollars(customer(index), router, 100)))
const reported = (asset: string, units: number) => ({ balances: new Map([[`${vault} ${asset}`, units]]) })
const strangePurchase = use(dollars(vault, caller, 2e6), transferLog(token, caller, vault, 1e20))
const investment = use(dollars(vault, fresh, 2e6), dollars(fresh, router, 2e6), transferLog(token, zero, fresh, 1e20))
const tokenDeposits = times(4, (index) => useBy(customer(index), transferLog(token, customer(index), vault, 1e6)))

function lossOfVault(chain: Chain) {
  return lastEvidence((event, surroundings) => {
    const party = partyIn(event.ledger, parseAddress(vault))
    const change = party?.changes.find(({ amount }) => amount < 0)
    return party && change && inspectLoss(party, change, event, surroundings)
  }, chain)
}

test.each<Contrast>([
  ['a withdrawal of a part', [...deposits, pay(caller, 1e6)], theft],
  ['a payout to an address in use', [...deposits, pay(owner, 2e6)], [...deposits, pay(fresh, 2e6)]],
  ['a burn', [...deposits, pay(zero, 2e6)], theft],
  ['a payment of a wallet', [...deposits, { from: vault, to: owner }, drain], theft],
  [
    'the use of an approval',
    [...deposits, { ...drain, to: usdc, input: call('23b872dd', vault, caller, 2e12) }],
    [...deposits, { ...drain, to: router }],
  ],
  [
    'the first observed payment of a treasury',
    [...market.map((one) => ({ ...one, to: router })), { ...pay(fresh, 2e6), ...reported(usdc, 2e12) }],
    [...market, { ...pay(fresh, 2e6), ...reported(usdc, 2e12) }],
  ],
  [
    'a large payout that an exchange sends to a customer',
    [...withPayouts, { ...pay(fresh, 1e5), ...bot }],
    [...withPayouts, { ...pay(caller, 1e5), ...bot }],
  ],
  ['a bot that empties a pool', [...deposits, { ...drain, ...bot }], theft],
  ['a move between the contracts of a protocol', [...ownersVault, { ...drain, to: router }], [...ownersVault, drain]],
  ['a contract with one user that is emptied', [ownersDeposit, drain], [...ownersVault, drain]],
  [
    'a vesting contract that pays the rest to its beneficiary',
    [ownersDeposit, pay(caller, 100), drain],
    [...ownersVault, drain],
  ],
  [
    'an unusually large payment by the only owner',
    [ownersDeposit, ...payouts(() => owner), pay(fresh, 1e5)],
    [...withPayouts, pay(fresh, 1e5)],
  ],
  ['a swap', [...deposits, use(dollars(vault, caller, 2e6), transferLog(dai, router, vault, 2e24))], theft],
  [
    'a redemption of shares',
    [...deposits, use(dollars(vault, caller, 2e6), transferLog(token, caller, zero, 1e20))],
    theft,
  ],
  ['a loan', [...deposits, use(dollars(vault, caller, 2e6), transferLog(token, zero, caller, 2e12))], theft],
  [
    'a withdrawal by the largest depositor',
    [...deposits, use(dollars(caller, vault, 8e6)), pay(caller, 8e6)],
    [...deposits, useBy(owner, dollars(owner, vault, 8e6)), pay(caller, 8e6)],
  ],
  [
    'a sale of an unknown token by a trader with a past',
    [...deposits, strangePurchase],
    [...deposits, { ...strangePurchase, ...throwaway }],
  ],
  [
    "a keeper's investment through a strategy",
    [...deposits, { ...investment, to: fresh, nonce: 200n }],
    [...deposits, { ...investment, to: fresh }],
  ],
  [
    'the last claim of an airdrop',
    [...tokenDeposits, { ...use(transferLog(token, vault, caller, 1e5)), ...reported(token, 1e5) }],
    [...deposits, { ...pay(caller, 1e5), ...reported(usdc, 1e11) }],
  ],
])('%s is no theft from a contract', (_, ordinary, stolen) => {
  expect(lossOfVault(ordinary)).toBeUndefined()
  expect(lossOfVault(stolen)).toBeDefined()
})

test('owners who empty their Safe raise a suspicion only, unless a new address sends it', () => {
  const signed = { ...drain, input: execTransaction }
  const harms = [signed, { ...signed, ...throwaway }, drain].map((last) => lossOfVault([...deposits, last])?.harm)
  expect(harms).toEqual([1, 2, 3])
})

test('a bridge that pays out all of a minor token wakes no person', () => {
  const major = useBy(owner, transferLog(dai, owner, vault, 1e26))
  expect(lossOfVault([major, ...theft])?.harm).toBe(2)
  expect(lossOfVault([major, ...withPayouts, drain])?.harm).toBe(1)
  expect(lossOfVault([...withPayouts, drain])?.harm).toBe(3)
})

test('a withdrawal of a quarter is a raid only from a throwaway address, and wakes no person', () => {
  const large = times(4, (index) => useBy(customer(index), dollars(customer(index), vault, 2e6)))
  expect(lossOfVault([...large, drain])).toBeUndefined()
  expect(lossOfVault([...large, { ...drain, ...throwaway }])?.harm).toBe(2)
})
