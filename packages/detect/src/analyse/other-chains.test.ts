import { expect, test } from 'vitest'
import { hashOf, rpcBlock } from '../../testing/rpc-blocks.ts'
import {
  alertsOf,
  coin,
  shop,
  smallPipeline,
  stranger,
  subjectsOfChain,
  transferLog,
  wallet,
} from '../../testing/small-chain.ts'
import { readBlock } from '../read/transactions/read-block.ts'
import { readTransaction } from '../read/transactions/read-transaction.ts'
import { transactionOf } from '../read/transactions/transaction-json.ts'
import { loadWatches } from './monitors/watches.ts'

const [thief, program] = [stranger('5'), stranger('6')]
const usdtOfBnbChain = '0x55d398326f99059ff775485246999027b3197955'
const logs = [transferLog(usdtOfBnbChain, shop, program, 5e22), transferLog(usdtOfBnbChain, program, thief, 5e22)]
const theft = { from: thief, to: program, input: '0x12345678', logs }

test('the chain ID chooses the prices, and `assets` take precedence', () => {
  const onBnbChain = [{ ...theft, chainId: 56 }]
  expect(alertsOf(onBnbChain)).toMatchObject([{ severity: 'high', amounts: [{ amount: '50000', name: 'USDT' }] }])
  expect(alertsOf([{ ...theft, chainId: 31_337 }])).toEqual([])
  expect(alertsOf(onBnbChain, { tokens: [{ address: usdtOfBnbChain, name: 'X', decimals: 18, usd: 0 }] })).toEqual([])
})

test.each([
  ['token', usdtOfBnbChain, ['token']],
  ['router', program, ['router']],
  ['bystander', wallet, undefined],
])('a theft from a pool concerns a monitored %s, at the same severity', async (name, address, own) => {
  const [alert] = alertsOf([{ ...theft, chainId: 56 }], { watches: await loadWatches([{ name, address }]) })
  expect([alert?.severity, alert?.own]).toEqual(['high', own])
})

test.each([
  [100, {}, []],
  [100, { tokens: [{ address: `0x${'0'.repeat(40)}`, name: 'xDAI', decimals: 18, usd: 1 }] }, []],
  [100, { isStackChain: () => true }, ['30,000 dollars']],
  [1337, {}, ['30,000 dollars']],
])('the coin of the chain %i with %j counts as %j', (chainId, options, expected) => {
  const ownAddresses = [{ name: 'treasury', address: wallet }]
  const alerts = alertsOf([{ from: wallet, to: thief, wei: 12n * coin, chainId }], { ...options, ownAddresses })
  expect(alerts.flatMap(({ explanation }) => /30,000 dollars/.exec(explanation) ?? [])).toEqual(expected)
})

test('an export of one wallet gets no forecasts, whether it skips blocks or names none', () => {
  const payments = Array.from({ length: 400 }, (_, index) => ({
    from: wallet,
    to: shop,
    wei: coin,
    after: index % 40 ? 400 : 70_000,
  }))
  const forecastsOf = (source: { isFinal: boolean; step: number; isBlockAssumed?: boolean }) => {
    const { isFinal, step, isBlockAssumed } = source
    const pipeline = smallPipeline({ isFinal })
    pipeline.analyze(
      subjectsOfChain(payments).map(({ transaction }, index) => ({
        transaction: { ...transaction, blockNumber: BigInt(1 + step * index), isBlockAssumed },
      })),
    )
    return pipeline.forecasts
  }
  expect(forecastsOf({ isFinal: true, step: 5 })).toEqual([])
  expect(forecastsOf({ isFinal: true, step: 1, isBlockAssumed: true })).toEqual([])
  // A quiet chain gets them, from its node and from a file with every block.
  expect(forecastsOf({ isFinal: false, step: 5 })).not.toEqual([])
  expect(forecastsOf({ isFinal: true, step: 1 })).not.toEqual([])
})

test.each([
  [{ chainId: '0x38' }, 56],
  [{ chain_id: 56 }, 56],
  [{ chainId: 'bsc' }, undefined],
  [{ chainIds: 56 }, undefined],
])('a message with %j has the chain ID %s', (fields, chainId) => {
  const [json] = rpcBlock({ height: 1, parentHash: hashOf('parent') }).transactions
  const read = readTransaction({ ...json, ...fields }, { what: 'the message', seenAtSeconds: 1 })
  expect(read.kind === 'transaction' && transactionOf(read.transaction).chainId).toBe(chainId)
})

test('a deposit of a rollup needs no price and no nonce', () => {
  const json = rpcBlock({ height: 1, parentHash: hashOf('parent') })
  json.transactions = json.transactions.map((one) => ({ ...one, type: '0x7e', gasPrice: undefined, nonce: null }))
  expect(readBlock({ json, origin: 'the block' }).transactions).toMatchObject([{ type: 0x7e, gasPriceWei: 0n }])
})

test('the bookkeeping of a rollup is no attack, but a call that a user deposits can be one', () => {
  expect(alertsOf([{ ...theft, chainId: 56, type: 0x6a }])).toEqual([])
  expect(alertsOf([{ ...theft, chainId: 56, type: 0x7e }])).toHaveLength(1)
})

test('the coin logs of EIP-7708 count as coins, and once', async () => {
  const paid = (from: string, to: string, wei: number) => [transferLog(`0x${'f'.repeat(39)}e`, from, to, wei)]
  const deposit = { from: wallet, to: shop, wei: 10n * coin, logs: paid(wallet, shop, 1e19) }
  const drain = { from: thief, to: shop, input: '0x12345678', logs: paid(shop, thief, 9e18), after: 12 }
  const traced = { ...drain, internalTransfers: [{ from: shop, to: thief, value: 9n * coin }] }
  const watches = await loadWatches([{ name: 'vault', address: shop }])
  for (const last of [drain, traced])
    expect(alertsOf([deposit, last], { watches }).at(-1)).toMatchObject({
      explanation: expect.stringContaining('lost 9 ETH, 90 %'),
      amounts: [{ amount: '9', token: null }],
    })
})
