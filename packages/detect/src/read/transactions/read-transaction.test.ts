import fc from 'fast-check'
import { expect, test } from 'vitest'
import { readPlainTransaction } from './read-plain-transaction.ts'
import { readTransaction } from './read-transaction.ts'
import { transactionJsonSchema } from './transaction-json.ts'

const address = `0x${'aB'.repeat(20)}`
const plain = {
  hash: `0x${'1'.repeat(64)}`,
  from: address,
  to: address,
  value: '1000000000000000000',
  gas: '21000',
  gasPrice: '0x77359400',
  blockNumber: 24_476_010,
  timestamp: 1_771_324_775,
}
const read = (change: object) => readTransaction({ ...plain, ...change }, { what: 'it', seenAtSeconds: 7 })

test('the fast path gives the same results as the schema and accepts nothing that the schema rejects', () => {
  const amount = fc.oneof(
    fc.bigInt({ min: -1n, max: 2n ** 257n }).map(String),
    fc.bigInt({ min: 0n, max: 2n ** 70n }).map((value) => `0x${value.toString(16)}`),
    fc.double(),
    fc.integer(),
    fc.constantFrom(null, '', ' 1', '0x', '1e3', true),
  )
  const text = fc.constantFrom(address, plain.hash, '0x', '0x123', '0xAB', `${address} `, null, 5)
  const list = fc.constantFrom([], [plain.hash], [{ address, storageKeys: [plain.hash] }], null, {})
  const fields = fc.record(
    {
      ...{ hash: text, from: text, to: text, input: text },
      ...{ value: amount, gas: amount, gasPrice: amount, blockNumber: amount, timestamp: amount },
      ...{ type: amount, nonce: amount, maxFeePerGas: amount, maxPriorityFeePerGas: amount, baseFeePerGas: amount },
      ...{ accessList: list, blobVersionedHashes: list, authorizationList: list },
    },
    { requiredKeys: [] },
  )
  let accepted = 0
  fc.assert(
    fc.property(fields, fc.integer({ min: 1, max: 3 }), (change, count) => {
      const json = { ...plain, ...Object.fromEntries(Object.entries(change).slice(0, count)) }
      const transaction = readPlainTransaction(json)
      if (transaction === undefined) return
      accepted++
      expect(transaction).toEqual(transactionJsonSchema.parse(json))
    }),
    { numRuns: 2000 },
  )
  expect(accepted).toBeGreaterThan(20)
})

test.each([
  ['milliseconds', 1_771_324_775_123],
  ['microseconds', '1771324775123456'],
  ['nanoseconds', '1771324775123456789'],
])('converts a timestamp in %s to seconds and reports the correction', (unit, timestamp) => {
  expect(read({ timestamp })).toMatchObject({
    kind: 'transaction',
    transaction: { timestamp: 1_771_324_775n },
    corrections: [`timestamp: ${timestamp} was read as ${unit}`],
  })
})

test('reads an ISO time', () => {
  expect(read({ timestamp: '2026-02-17 10:39:35 UTC' })).toMatchObject({ transaction: { timestamp: 1_771_324_775n } })
})

test.each([
  ['without a zone, as UTC', '2026-02-17 10:39:35.000', ['timestamp: 2026-02-17 10:39:35.000 was read as UTC']],
  ['with a short offset', '2026-02-17T11:39:35+01', []],
])('reads a time %s', (_, timestamp, corrections) => {
  expect(read({ timestamp })).toMatchObject({ transaction: { timestamp: 1_771_324_775n }, corrections })
})

test.each<[string, object, object]>([
  ['names of types', { type: 'DynamicFee' }, { type: 2n }],
  [
    'whole numbers with a fraction',
    { type: '2.0', nonce: '7.0', value: '1000000000000000001.0' },
    { type: 2n, nonce: 7n, value: 10n ** 18n + 1n },
  ],
  ['a list in JSON', { accessList: '[]' }, { accessList: [] }],
  [
    'a list with commas',
    { blobVersionedHashes: `${plain.hash},${plain.hash}` },
    { blobVersionedHashes: [plain.hash, plain.hash] },
  ],
  ['the logs of a receipt', { receipt: { logs: [{ address, topics: [], data: '0x' }] } }, { logs: [{ data: '0x' }] }],
])('reads %s in the format of exporters', (_, change, transaction) => {
  expect(read(change)).toMatchObject({ kind: 'transaction', transaction })
})

test('an empty recipient means a contract creation only if the contract address is present', () => {
  expect(read({ to: '', contractAddress: address })).toMatchObject({ transaction: { to: null } })
  expect(read({ to: '' })).toMatchObject({ kind: 'invalid' })
})

test('treats null as an unknown value', () => {
  const unknown = { nonce: null, input: null, maxFeePerGas: null, accessList: null, baseFeePerGas: null }
  expect(read(unknown)).toEqual(read({}))
})

test('reads the field names of web3 libraries', () => {
  const { gas, ...rest } = plain
  const ethers = { ...rest, gasLimit: gas, data: '0xabcd', chainId: 1, index: 4, signature: {}, wait: null }
  expect(readTransaction(ethers, { what: 'it', seenAtSeconds: 7 })).toMatchObject({
    transaction: { gas: 21_000n, input: '0xabcd' },
  })
})

test.each<[string, object, RegExp]>([
  ['a gas limit that no block has', { gas: `${2n ** 255n}` }, /^gas: a number below 2\^63$/],
  ['an impossible nonce', { nonce: `${2n ** 64n}` }, /^nonce: a number below 2\^63$/],
  ['a misspelt optional field', { maxFeePerGass: '1' }, /^maxFeePerGass: unknown field; did you mean maxFeePerGas\?$/],
  ['two swapped letters', { nocne: '1' }, /^nocne: .* nonce\?$/],
  ['a misspelt required field', { gas: undefined, gsa: '1' }, /^gsa: .* gas\?/],
  ['a time after the year 5138 in any unit', { timestamp: '9'.repeat(25) }, /^timestamp: a Unix time in seconds$/],
])('rejects %s', (_, change, problem) => {
  expect(read(change)).toEqual({ kind: 'invalid', problem: expect.stringMatching(problem) })
})

test('ignores unknown fields with other names', () => {
  for (const key of ['colour', 'source', 'types_of_user', 'blockhash', 'l1Fee'])
    expect(read({ [key]: 1 })).toEqual(read({}))
})

test('a message may use the names and dates of a table, and the usual names take precedence', () => {
  const [hash, from, to] = [`0x${'1'.repeat(64)}`, `0x${'2'.repeat(40)}`, `0x${'3'.repeat(40)}`]
  const message = {
    txn_hash: hash,
    sender: from,
    recipient: from,
    to_address: to,
    block_height: 7,
    datetime: '21 Mar 2025',
  }
  expect(
    readTransaction({ ...message, value: 1, gas: 1, gasPrice: 1 }, { what: 'the message', seenAtSeconds: 0 }),
  ).toMatchObject({
    transaction: { hash, from, to, blockNumber: 7n, timestamp: 1_742_515_200n },
  })
})
