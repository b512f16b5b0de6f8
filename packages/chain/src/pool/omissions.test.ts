import { expect, test } from 'vitest'
import { extend, genesisSeconds, openTestLedger, transfer } from '../../testing/test-ledger.ts'
import { TransactionPool } from './transaction-pool.ts'

const genesisMs = Number(genesisSeconds) * 1_000

test.each([
  { name: 'an executable transaction', blocks: 3 },
  { name: 'one after a missing nonce', fields: { nonce: 1n } },
  { name: 'one below the base fee', fields: { tipWei: 1n, maxFeeWei: 10n } },
  { name: 'one that busy blocks leave out', otherGas: 16_000_000n },
  { name: 'one that is newer than the blocks', arrivalMs: 60_000 },
])('$name is omitted from $blocks blocks', async ({ blocks, fields, otherGas = 21_000n, arrivalMs = 0 }) => {
  await using ledger = await openTestLedger()
  await using pool = new TransactionPool({ ledger, maxTransactions: 10, clock: () => genesisMs + arrivalMs })
  expect(await pool.add(transfer(ledger, { from: 0, nonce: 0n, ...fields }))).toEqual({ state: 'added' })
  for (const nonce of [0n, 1n, 2n])
    await extend(ledger, ledger.head, { transactions: [transfer(ledger, { from: 1, nonce, gasLimit: otherGas })] })
  expect(pool.mostOmitted()?.blocks).toBe(blocks)
})

test('a transaction after a missing nonce is announced again only while it is young', async () => {
  await using ledger = await openTestLedger()
  let nowMs = 0
  await using pool = new TransactionPool({ ledger, maxTransactions: 10, clock: () => nowMs })
  for (const nonce of [0n, 2n]) await pool.add(transfer(ledger, { from: 0, nonce }))
  const noncesAt = (ms: number) => {
    nowMs = ms
    return pool.pendingFor(2_000).map(({ nonce }) => nonce)
  }
  expect([0, 2_000, 3_600_000].map(noncesAt)).toEqual([[], [0n, 2n], [0n]])
})
