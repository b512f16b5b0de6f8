import { expect, test } from 'vitest'
import { hashOf } from '../../../testing/rpc-blocks.ts'
import { State } from '../../store/state.ts'
import { parseAddress } from './address.ts'
import { chainEventOf } from './chain-event.ts'
import { History } from './history.ts'

test('an address that imitates the last 12 digits of another one has its own history', () => {
  const history = new History(new State(), 8, 16)
  const [payer, imitator] = ['a', 'b'].map((digit) => `0x${digit.repeat(28)}${'7'.repeat(12)}`) as [string, string]
  const payment = {
    ...{ hash: hashOf('payment'), from: payer, to: `0x${'1'.repeat(40)}`, valueWei: 10n ** 18n },
    ...{ gas: 21_000n, gasPriceWei: 10n ** 9n, blockNumber: 1n, timestampSeconds: 1n },
  }
  history.add(chainEventOf({ transaction: payment }))
  const sentBy = (address: string) => history.accountOf(parseAddress(address)).sent
  expect([payer, imitator, payer].map(sentBy)).toEqual([1, 0, 1])
})

test('a full memory forgets addresses that only received before a wallet that paid', () => {
  const history = new History(new State(), 8, 16)
  const addressOf = (index: number) => `0x${String(index).repeat(40)}`
  const pay = (from: number, to: number, timestampSeconds: bigint) => {
    const between = { hash: hashOf(`payment ${to}`), from: addressOf(from), to: addressOf(to), valueWei: 10n ** 18n }
    const transaction = { ...between, gas: 21_000n, gasPriceWei: 10n ** 9n, blockNumber: 1n, timestampSeconds }
    history.add(chainEventOf({ transaction }))
  }
  pay(1, 2, 1n)
  for (let to = 2; to <= 9; to++) pay(3, to, BigInt(10 * to))
  expect([1, 2].map((index) => history.accountOf(parseAddress(addressOf(index))).firstSeenAt)).toEqual([1, 0])
})
