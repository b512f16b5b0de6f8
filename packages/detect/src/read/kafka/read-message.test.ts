import { expect, test } from 'vitest'
import { rpcBlock } from '../../../testing/rpc-blocks.ts'
import { transactionMessages } from '../../../testing/transaction-messages.ts'
import { readMessage } from './read-message.ts'

const [message] = await transactionMessages()
const timestamp = 1_771_324_799_500n
const read = (value: unknown) => readMessage({ value: Buffer.from(JSON.stringify(value)), timestamp })

test('reads the eight fields of a transaction, with exact amounts', () => {
  const value = (2n ** 255n + 1n).toString()
  expect(read({ ...message, value })).toMatchObject({
    kind: 'transaction',
    subjects: [{ transaction: { hash: message?.hash, valueWei: 2n ** 255n + 1n, blockNumber: 24476000n } }],
  })
})

test('reads optional fields and ignores unknown ones', () => {
  const known = read({ ...message, nonce: '7', baseFeePerGas: '0x10', colour: 'red' })
  expect(known).toMatchObject({ subjects: [{ transaction: { nonce: 7n }, baseFeePerGasWei: 16n }] })
  expect(known).not.toHaveProperty('subjects.0.transaction.colour')
})

test.each([
  ['1.5e+18', 1_500_000_000_000_000_000n],
  ['1e21', 10n ** 21n],
  ['1234567890123456789', 1_234_567_890_123_456_789n],
])('reads the amount %s from its text', (text, valueWei) => {
  const value = Buffer.from(JSON.stringify({ ...message, value: 'AMOUNT' }).replace('"AMOUNT"', text))
  expect(readMessage({ value, timestamp })).toMatchObject({ subjects: [{ transaction: { valueWei } }] })
})

test.each<[string, object, RegExp]>([
  ['a missing field', { gas: undefined }, /^gas: /],
  ['a fraction of a wei', { value: 1.5 }, /^value: /],
  ['a negative amount', { gasPrice: '-1' }, /^gasPrice: /],
  ['an invalid address', { from: '0x12' }, /^from: expected an address/],
])('names the invalid field: %s', (_, change, problem) => {
  expect(read({ ...message, ...change })).toEqual({ kind: 'invalid', problem: expect.stringMatching(problem) })
})

test.each<[string, Buffer | undefined]>([
  ['no value', undefined],
  ['bytes that are not text', Buffer.of(0xff, 0xfe)],
  ['a truncated object', Buffer.from('{"hash":')],
  ['an array', Buffer.from('[]')],
])('rejects a message with %s', (_, value) => {
  expect(readMessage({ value, timestamp })).toEqual({ kind: 'invalid', problem: expect.any(String) })
})

test.each([
  ['a time in nanoseconds', { block_timestamp: 'LONG' }, { kind: 'transaction' }],
  ['a type that names an entity', { transaction_type: 'transaction' }, { kind: 'invalid' }],
])('reads a message of ethereum-etl with %s like the schema', (_, change, content) => {
  const { from, timestamp: _timestamp, ...rest } = { ...message }
  const text = JSON.stringify({ ...rest, from_address: from, block_timestamp: 1_683_029_999, ...change })
  const value = Buffer.from(text.replace('"LONG"', '1683029999000000000'))
  expect(readMessage({ value, timestamp })).toMatchObject(content)
})

test('reads messages of ethereum-etl with exact amounts', () => {
  const text = `{"type": "transaction", "hash": "${message?.hash}", "nonce": 93, "transaction_index": 1,
    "from_address": "${message?.from}", "to_address": null, "value": 7400000000000000001, "gas": 180817,
    "gas_price": 80969370967, "input": "0x3593", "block_timestamp": 1683029999, "block_number": 17173049,
    "max_fee_per_gas": null, "transaction_type": 0, "receipt_status": 1, "item_id": "transaction_1"}`
  expect(readMessage({ value: Buffer.from(text), timestamp })).toEqual({
    kind: 'transaction',
    corrections: [],
    subjects: [
      {
        index: 1,
        transaction: {
          hash: message?.hash,
          from: message?.from,
          to: null,
          valueWei: 7_400_000_000_000_000_001n,
          gas: 180_817n,
          gasPriceWei: 80_969_370_967n,
          blockNumber: 17_173_049n,
          timestampSeconds: 1_683_029_999n,
          type: 0,
          nonce: 93n,
          input: '0x3593',
        },
      },
    ],
  })
  expect(read({ type: 'token_transfer', from_address: message?.from })).toEqual({
    kind: 'other',
    entity: 'token_transfer',
  })
})

test.each<[string, (transaction: unknown) => unknown]>([
  ['Kafka Connect', (payload) => ({ schema: { type: 'struct' }, payload })],
  ['Debezium', (after) => ({ schema: {}, payload: { before: null, after, op: 'c' } })],
  ['CloudEvents', (data) => ({ specversion: '1.0', id: '1', type: 'transaction.mined', data })],
  [
    'a subscription',
    (result) => ({ jsonrpc: '2.0', method: 'eth_subscription', params: { subscription: '0x1', result } }),
  ],
])('unwraps the envelope of %s', (_, wrap) => {
  expect(read(wrap(message))).toMatchObject({
    kind: 'transaction',
    subjects: [{ transaction: { hash: message?.hash } }],
  })
})

test('rejects a whole list if one of its transactions is invalid', () => {
  const other = { ...message, hash: `0x${'5'.repeat(64)}` }
  expect(read([message, { result: other }])).toMatchObject({
    subjects: [{ transaction: { hash: message?.hash } }, { transaction: { hash: other.hash } }],
  })
  expect(read([message, { ...other, gas: 'much' }])).toEqual({
    kind: 'invalid',
    problem: expect.stringMatching(/^item 1: gas: /),
  })
})

test.each<[string, object]>([
  ['block', { number: '0x1', parentHash: `0x${'1'.repeat(64)}`, transactions: [] }],
  ['receipt', { from: message?.from, cumulativeGasUsed: '0x5208', logs: [] }],
])('skips a %s as a node returns it', (entity, json) => {
  expect(read(json)).toEqual({ kind: 'other', entity })
})

test('reads a pending transaction and uses the timestamp of its message', () => {
  const { blockNumber, timestamp, ...pending } = { ...message, blockHash: null, transactionIndex: null, nonce: '0x1' }
  expect(read({ jsonrpc: '2.0', id: 1, result: { ...pending, blockNumber: null } })).toMatchObject({
    kind: 'transaction',
    subjects: [{ transaction: { blockNumber: null, timestampSeconds: 1_771_324_799n, nonce: 1n } }],
  })
})

test('reads a whole block and computes features that need the other transactions of the block', () => {
  const block = rpcBlock({ height: 7, parentHash: `0x${'0'.repeat(64)}`, transactions: 6 })
  const content = read({ jsonrpc: '2.0', id: 1, result: block })
  expect(content).toMatchObject({ kind: 'transaction', subjects: Array(6).fill({ blockHash: block.hash }) })
  expect(content).toMatchObject({ subjects: { 0: { sentInBlock: 2 } } })
  const broken = { ...block, transactions: [{ ...block.transactions[0], value: 'all' }] }
  expect(read(broken)).toEqual({ kind: 'invalid', problem: expect.stringContaining('transaction 0, value') })
})
