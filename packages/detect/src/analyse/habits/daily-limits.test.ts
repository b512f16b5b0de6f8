import { expect, test } from 'vitest'
import { gov, move, safe, Treasury } from '../../../testing/treasury.ts'
import { addressFrom } from '../../../testing/wallet-chain.ts'

test('the status names only the lowest of the limits that a token without a price gets from its balance', async () => {
  const treasury = new Treasury({ balances: { [gov]: 1e7 } })
  await treasury.analyze({ logs: [move(safe, addressFrom('grantee'), 1, gov)] })
  const { timestampSeconds } = treasury.execute({ logs: [] })
  expect(treasury.pipeline.limitsAt(Number(timestampSeconds), undefined)[0]?.limits).toEqual([
    { amount: 10_000, unit: 'dollars', origin: 'floor' },
    { amount: expect.closeTo(100_000, 0), unit: 'GOV', origin: 'floor' },
  ])
})
