import { expect, test } from 'vitest'
import { business, move, safe, Treasury, thief } from '../../../testing/treasury.ts'
import { addressFrom } from '../../../testing/wallet-chain.ts'

const pool = addressFrom('pool')
const cold = addressFrom('cold wallet')

test('shares that one own address has bought stay known when a keeper moves them to another', async () => {
  const ownAddresses = [
    { name: 'treasury', address: safe },
    { name: 'cold', address: cold, dailyLimit: 0 },
  ]
  const [, , page] = await new Treasury({ ownAddresses }).pages([
    { logs: business.deposit(4e5, pool) },
    { logs: [move(safe, cold, 4e5, pool)], sender: addressFrom('keeper') },
    { logs: [move(cold, thief, 4e5, pool)], sender: thief },
  ])
  expect(page?.payments).toMatchObject([{ to: thief, token: pool }])
})
