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
