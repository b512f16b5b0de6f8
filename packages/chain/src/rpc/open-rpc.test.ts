import { afterAll, beforeAll, expect, test } from 'vitest'
import { z } from 'zod'
import { openTestLedger } from '../../testing/test-ledger.ts'
import { createTestRpc } from '../../testing/test-rpc.ts'
import { TransactionPool } from '../pool/transaction-pool.ts'
import type { JsonRpc } from './server/json-rpc.ts'

const disposables = new AsyncDisposableStack()
let rpc: JsonRpc
beforeAll(async () => {
  const ledger = disposables.use(await openTestLedger())
  const pool = disposables.use(new TransactionPool({ ledger, maxTransactions: 10 }))
  rpc = createTestRpc({ ledger, pool })
})
afterAll(() => disposables.disposeAsync())

const documentSchema = z.object({
  methods: z.array(z.object({ name: z.string(), params: z.array(z.object({ required: z.boolean() })) })),
})

test('docs/openrpc.json matches the methods of the node', async () => {
  const answer = await rpc.read('{"jsonrpc":"2.0","id":1,"method":"rpc.discover"}').answer()
  const { result } = z.object({ result: z.unknown() }).parse(JSON.parse(String(answer)))
  const { methods } = documentSchema.parse(result)
  expect(methods.find(({ name }) => name === 'eth_getBalance')?.params).toMatchObject([
    { required: true },
    { required: false },
  ])
  await expect(`${JSON.stringify(result, null, 2)}\n`).toMatchFileSnapshot('../../../../docs/openrpc.json')
})
