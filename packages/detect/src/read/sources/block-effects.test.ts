import { expect, test } from 'vitest'
import type { ChainBlock } from '../transactions/transaction.ts'
import { lacksTransactions, withLogs, withReceipts, withTraces } from './block-effects.ts'
import { bloomCheck } from './logs-bloom.ts'

const hash = `0x${'1'.repeat(64)}`
const [vault, thief] = [`0x${'a'.repeat(40)}`, `0x${'b'.repeat(40)}`]
const block = { transactions: [{ hash }] } as unknown as ChainBlock

test('a trace gives the coins that contracts paid, without reverted and delegated calls', () => {
  const pay = (value: string, more = {}) => ({ type: 'CALL', from: vault, to: thief, value, ...more })
  const calls = [
    pay('0x1', { type: 'DELEGATECALL', calls: [pay('0x2')] }),
    pay('0x3', { error: 'reverted', calls: [pay('0x4')] }),
    pay('0x0'),
    pay('0x5'),
  ]
  const [transaction] = withTraces(block, [{ result: pay('0x9', { calls }) }])?.transactions ?? []
  expect(transaction?.internalTransfers?.map(({ value }) => value)).toEqual([2n, 5n])
  expect(withTraces(block, [])).toBeUndefined()
})

test('a receipt shows whether a call failed', () => {
  const isFailed = (status: unknown) =>
    withReceipts(block, [{ transactionHash: hash, logs: [], status }], bloomCheck([]))?.transactions[0]?.isFailed
  expect(['0x0', '0x1', undefined].map(isFailed)).toEqual([true, undefined, undefined])
})

test('a receipt without the logs that its own bloom shows is not accepted', () => {
  const receipt = { transactionHash: hash, logs: [], logsBloom: `0x${'7'.padStart(512, '0')}` }
  expect(withReceipts(block, [receipt], bloomCheck([]))).toBeUndefined()
})

test('used gas shows transactions that a block lacks', () => {
  const receipts = (gasUsed: string) => [
    { transactionHash: hash, gasUsed: '0x5208' },
    { transactionHash: '0x2', gasUsed },
  ]
  expect(['0x5208', '0x0'].map((gas) => lacksTransactions(block, receipts(gas)))).toEqual([true, false])
  expect([21_000n, 0n].map((gasUsed) => lacksTransactions({ ...block, transactions: [], gasUsed }, []))).toEqual([
    true,
    false,
  ])
})

const logAt = (logIndex: string, address = vault) => ({
  address,
  topics: [],
  data: '0x',
  logIndex,
  transactionHash: hash,
})
const readReceipt = (logs: unknown[], status = '0x1') =>
  withReceipts(block, [{ transactionHash: hash, logs, status }], bloomCheck([]))?.transactions[0]

test('the indexes of logs show those that are repeated or missing', () => {
  expect(readReceipt([logAt('0x4'), logAt('0x4'), logAt('0x5')])?.logs).toHaveLength(2)
  expect(readReceipt([logAt('0x4'), logAt('0x6')])).toBeUndefined()
  expect(withLogs(block, [logAt('0x1')], bloomCheck([]))).toBeUndefined()
  expect(withLogs(block, [logAt('0x0')], bloomCheck([]))?.transactions[0]?.logs).toHaveLength(1)
})

test('a transaction with logs has not failed, unless the chain has only logged its fee', () => {
  expect(readReceipt([logAt('0x0')], '0x0')?.isFailed).toBeUndefined()
  expect(readReceipt([logAt('0x0', `0x${'1010'.padStart(40, '0')}`)], '0x0')?.isFailed).toBe(true)
})
