import { expect, test } from 'vitest'
import { cliqueGenesis, cliqueSigners } from '../../../testing/clique-chain.ts'
import { temporaryDirectory } from '../../../testing/start-test-node.ts'
import { createTestRpc } from '../../../testing/test-rpc.ts'
import { openLedger } from '../../ledger/open-ledger.ts'
import { TransactionPool } from '../../pool/transaction-pool.ts'

/** Simulates blocks on a chain with these forks. */
async function simulate(forks: Readonly<Record<string, unknown>>, blockStateCalls: readonly object[]) {
  await using directory = await temporaryDirectory()
  const genesis = cliqueGenesis({ signers: cliqueSigners(1), timestampSeconds: 1, config: forks })
  const options = { dataDir: directory.path, genesisText: JSON.stringify(genesis), clock: Date.now }
  await using ledger = await openLedger(options)
  await using pool = new TransactionPool({ ledger, maxTransactions: 10 })
  const request = { jsonrpc: '2.0', id: 1, method: 'eth_simulateV1', params: [{ blockStateCalls }] }
  return JSON.parse(String(await createTestRpc({ ledger, pool }).read(JSON.stringify(request)).answer()))
}

test('simulated blocks without fees pass the fork that begins them', async () => {
  expect(await simulate({ londonBlock: 2 }, [{}, {}, {}])).toMatchObject({
    result: [
      expect.not.objectContaining({ baseFeePerGas: expect.anything() }),
      ...Array(2).fill({ baseFeePerGas: '0x0' }),
    ],
  })
})

test('a simulated block charges the blob fee even if the call offers none', async () => {
  const from = `0x${'a1'.repeat(20)}`
  const to = `0x${'c0'.repeat(20)}`
  // The contract returns the balance of the sender. A blob uses 0x20000 gas at 1 wei.
  const stateOverrides = { [from]: { balance: '0x30000' }, [to]: { code: '0x33315f5260205ff3' } }
  const calls = [{ from, to, blobVersionedHashes: [`0x01${'00'.repeat(31)}`] }]
  expect(await simulate({ shanghaiTime: 0, cancunTime: 0 }, [{ stateOverrides, calls }])).toMatchObject({
    result: [{ calls: [{ returnData: `0x${'10000'.padStart(64, '0')}` }] }],
  })
})
