import { bytesToHex, hexToBytes } from '@ethereumjs/util'
import { expect, test } from 'vitest'
import { contractCall, extend, openTestLedger, transfer } from '../../testing/test-ledger.ts'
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

test('a filter takes a block with more than 10,000 logs, and is removed only if more follow before a poll', async () => {
  await using ledger = await openTestLedger()
  await using pool = new TransactionPool({ ledger, maxTransactions: 10 })
  const rpc = createTestRpc({ ledger, pool })
  const call = async (method: string, ...params: unknown[]) => {
    const request = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
    return JSON.parse(String(await rpc.read(request).answer({ client: 'test' })))
  }
  const [polled, forgotten] = [await call('eth_newFilter', {}), await call('eth_newFilter', {})]
  // Code of a contract creation that counts down from 10,001, with an empty log in each round.
  const data = hexToBytes('0x6127115b60006000a0600190038060035700')
  for (const nonce of [0n, 1n]) {
    const creation = contractCall(ledger, { nonce, data, gasLimit: 5_000_000n })
    await extend(ledger, ledger.head, { transactions: [creation] })
    await expect.poll(async () => (await call('eth_getFilterChanges', polled.result)).result?.length).toBe(10_001)
  }
  await expect
    .poll(() => call('eth_getFilterLogs', forgotten.result))
    .toMatchObject({ error: { message: 'filter not found' } })
})
