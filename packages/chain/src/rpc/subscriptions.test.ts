import { bytesToHex } from '@ethereumjs/util'
import { expect, test } from 'vitest'
import { extend, openTestLedger, transfer } from '../../testing/test-ledger.ts'
import { createTestRpc } from '../../testing/test-rpc.ts'
import { TransactionPool } from '../pool/transaction-pool.ts'

test('a client receives the receipts of selected transactions, or of all', async () => {
  await using ledger = await openTestLedger()
  await using pool = new TransactionPool({ ledger, maxTransactions: 10 })
  const rpc = createTestRpc({ ledger, pool })
  const events = new Map<string, unknown[]>()
  const client = {
    client: 'test',
    notify(message: string) {
      const { params } = JSON.parse(message)
      events.set(params.subscription, [...(events.get(params.subscription) ?? []), params.result])
      return true
    },
  }
  const subscribe = async (...options: unknown[]): Promise<string> => {
    const request = { jsonrpc: '2.0', id: 1, method: 'eth_subscribe', params: ['transactionReceipts', ...options] }
    return JSON.parse(String(await rpc.read(JSON.stringify(request)).answer(client))).result
  }
  const transactions = [0n, 1n].map((nonce) => transfer(ledger, { from: 0, nonce }))
  const hashes = transactions.map((transaction) => bytesToHex(transaction.hash()))
  const [all, second] = [await subscribe(), await subscribe({ transactionHashes: hashes.slice(1) })]
  await extend(ledger, ledger.genesis, { transactions })
  await extend(ledger, ledger.head)
  await expect.poll(() => events.size).toBe(2)
  expect(events.get(all)).toMatchObject([hashes.map((transactionHash) => ({ transactionHash, status: '0x1' }))])
  expect(events.get(second)).toMatchObject([[{ transactionHash: hashes[1], transactionIndex: '0x1' }]])
})

test('a client with many filters makes room for others, but gets no more itself', async () => {
  await using ledger = await openTestLedger()
  await using pool = new TransactionPool({ ledger, maxTransactions: 10 })
  const rpc = createTestRpc({ ledger, pool })
  const request = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_newBlockFilter' })
  const create = async (client: string) => JSON.parse(String(await rpc.read(request).answer({ client })))
  for (let count = 0; count < 1_000; count++) await create('busy')
  expect(await create('busy')).toMatchObject({ error: { code: -32005 } })
  expect(await create('other')).toMatchObject({ result: expect.stringMatching(/^0x/) })
})
