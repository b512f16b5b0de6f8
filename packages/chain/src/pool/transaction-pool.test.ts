import { createLegacyTx, type TypedTransaction } from '@ethereumjs/tx'
import { createAddressFromString } from '@ethereumjs/util'
import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { extend, openTestLedger, type TestLedger, transfer } from '../../testing/test-ledger.ts'
import { createChainCommon } from '../consensus/chain-common.ts'
import { developmentAccount } from '../development-account.ts'
import { type PoolAddResult, TransactionPool } from './transaction-pool.ts'

const gwei = 10n ** 9n
const baseFeePerGas = gwei

let ledger: TestLedger
let pool: TransactionPool & AsyncDisposable

beforeEach(async () => {
  ledger = await openTestLedger()
  pool = new TransactionPool({ ledger, maxTransactions: 100 })
})

afterEach(async () => {
  await pool[Symbol.asyncDispose]()
  await ledger[Symbol.asyncDispose]()
})

function send(options: Parameters<typeof transfer>[1]): TypedTransaction {
  return transfer(ledger, options)
}

async function add(options: Parameters<typeof transfer>[1]): Promise<PoolAddResult> {
  return pool.add(send(options))
}

function selected(gasLimit = 30_000_000n): readonly TypedTransaction[] {
  return pool.select({ gasLimit, baseFeePerGas })
}

function addressOf(index: number): Uint8Array {
  return createAddressFromString(developmentAccount(index).address).bytes
}

describe('refuses, with the error message of go-ethereum', () => {
  test.each([
    ['a nonce that is too low', { from: 0, nonce: 0n }, /^nonce too low: next nonce 1, tx nonce 0$/],
    ['a nonce that is too high', { from: 0, nonce: 5000n }, /^nonce too high: next nonce 1, tx nonce 5000$/],
    [
      'too little gas',
      { from: 0, nonce: 1n, gasLimit: 20_999n },
      /^intrinsic gas too low: gas 20999, minimum needed 21000$/,
    ],
    ['a gas limit above that of a block', { from: 0, nonce: 1n, gasLimit: 30_000_001n }, /^exceeds block gas limit$/],
    [
      'a fee below the minimum base fee',
      { from: 0, nonce: 1n, maxFeeWei: 1n, tipWei: 1n },
      /^max fee per gas less than block base fee: maxFeePerGas: 1, baseFee: \d+$/,
    ],
    [
      'a transfer that exceeds the balance',
      { from: 0, nonce: 1n, valueWei: 10n ** 27n },
      /^insufficient funds for gas \* price \+ value: balance \d+, tx cost/,
    ],
  ])('%s', async (_, options, reason) => {
    await extend(ledger, ledger.head, { transactions: [send({ from: 0, nonce: 0n })] })
    expect(await add(options)).toEqual({ state: 'refused', reason: expect.stringMatching(reason) })
    expect(pool.size).toBe(0)
  })

  test('pending transactions that together exceed the balance', async () => {
    const half = 5n * 10n ** 23n
    expect(await add({ from: 0, nonce: 0n, valueWei: half })).toEqual({ state: 'added' })
    expect(await add({ from: 0, nonce: 1n, valueWei: half })).toEqual({
      state: 'refused',
      reason: expect.stringMatching(/^insufficient funds.*queued cost \d+, tx cost \d+, overshot \d+$/),
    })
  })

  test('a transaction for another chain', async () => {
    const transaction = transfer({ common: createChainCommon({ chainId: 5 }) }, { from: 0, nonce: 0n })
    expect(await pool.add(transaction)).toEqual({
      state: 'refused',
      reason: 'invalid chain id for signer: have 5 want 1337',
    })
  })

  test('an invalid signature', async () => {
    const forged = createLegacyTx(
      { gasPrice: gwei, gasLimit: 60_000n, v: 2709n, r: 1n, s: 2n ** 255n },
      { common: ledger.common },
    )
    expect(await pool.add(forged)).toEqual({ state: 'refused', reason: expect.stringContaining('invalid sender') })
  })

  test('a replacement whose fee is less than 10% higher', async () => {
    await add({ from: 0, nonce: 0n, tipWei: 100n, maxFeeWei: 2n * gwei })
    const cheap = { from: 0, nonce: 0n, tipWei: 109n, maxFeeWei: 3n * gwei }
    expect(await add(cheap)).toEqual({ state: 'refused', reason: 'replacement transaction underpriced' })
    expect(await add({ ...cheap, tipWei: 110n })).toEqual({ state: 'added' })
    expect(pool.size).toBe(1)
    expect(selected()[0]).toMatchObject({ maxPriorityFeePerGas: 110n })
  })
})

test('a transaction is added and announced only once', async () => {
  const announced: TypedTransaction[] = []
  pool.onAdded((transaction) => announced.push(transaction))
  const transaction = send({ from: 0, nonce: 0n })
  expect(await Promise.all([pool.add(transaction), pool.add(transaction)])).toEqual([
    { state: 'added' },
    { state: 'known' },
  ])
  expect(announced).toEqual([transaction])
  expect(pool.get(transaction.hash())).toBe(transaction)
})

describe('selecting transactions for a block', () => {
  test('orders them by nonce for one sender, and by fee among senders', async () => {
    await add({ from: 0, nonce: 1n, tipWei: 900n })
    await add({ from: 0, nonce: 0n, tipWei: 100n })
    await add({ from: 1, nonce: 0n, tipWei: 500n })
    await add({ from: 2, nonce: 0n, tipWei: 500n })
    expect(
      selected().map(({ nonce, ...rest }) => [nonce, 'maxPriorityFeePerGas' in rest && rest.maxPriorityFeePerGas]),
    ).toEqual([
      [0n, 500n],
      [0n, 500n],
      [0n, 100n],
      [1n, 900n],
    ])
  })

  test('skips transactions after a missing nonce or with a fee below the base fee', async () => {
    await add({ from: 0, nonce: 0n })
    await add({ from: 0, nonce: 2n })
    await add({ from: 1, nonce: 0n, tipWei: 1n, maxFeeWei: baseFeePerGas - 1n })
    expect(selected().map(({ nonce }) => nonce)).toEqual([0n])
    expect(await pool.nextNonce(addressOf(0))).toBe(1n)
    await add({ from: 0, nonce: 1n })
    expect(selected().map(({ nonce }) => nonce)).toEqual([0n, 1n, 2n])
    expect(await pool.nextNonce(addressOf(0))).toBe(3n)
  })

  test('respects the gas limit', async () => {
    await add({ from: 0, nonce: 0n, gasLimit: 60_000n, tipWei: 9n })
    await add({ from: 1, nonce: 0n, gasLimit: 50_000n, tipWei: 8n })
    await add({ from: 2, nonce: 0n, gasLimit: 21_000n, tipWei: 7n })
    expect(selected(100_000n).map(({ gasLimit }) => gasLimit)).toEqual([60_000n, 21_000n])
  })
})

describe('a full pool', () => {
  test('evicts the transactions with the lowest fees, highest nonce first, and refuses lower offers', async () => {
    for (let nonce = 0n; nonce < 50n; nonce++) {
      await add({ from: 0, nonce, tipWei: 100n })
      await add({ from: 1, nonce, tipWei: 200n })
    }
    expect(pool.size).toBe(100)
    expect(await add({ from: 2, nonce: 0n, tipWei: 100n })).toEqual({ state: 'refused', reason: 'txpool is full' })
    expect(await add({ from: 2, nonce: 0n, tipWei: 101n })).toEqual({ state: 'added' })
    expect(pool.size).toBe(100)
    expect(await pool.nextNonce(addressOf(0))).toBe(49n)
    expect(await pool.nextNonce(addressOf(1))).toBe(50n)
  })

  test('evicts transactions after a missing nonce regardless of their fee, and refuses more of them', async () => {
    for (let nonce = 1n; nonce <= 100n; nonce++) await add({ from: 0, nonce, tipWei: 500n })
    expect(await add({ from: 1, nonce: 1n, tipWei: 900n })).toEqual({ state: 'refused', reason: 'txpool is full' })
    expect(await add({ from: 1, nonce: 0n, tipWei: 1n })).toEqual({ state: 'added' })
    expect(await add({ from: 1, nonce: 1n, tipWei: 1n })).toEqual({ state: 'added' })
    expect(pool.size).toBe(100)
    expect(selected().map(({ nonce }) => nonce)).toEqual([0n, 1n])
  })
})

test('reports what a full pool evicts', async () => {
  const evicted: unknown[] = []
  await using small = new TransactionPool({
    ledger,
    maxTransactions: 1,
    onEvicted: (entries) => evicted.push(...entries.map(({ transaction }) => transaction)),
  })
  const cheap = send({ from: 0, nonce: 0n, tipWei: 1n })
  await small.add(cheap)
  await small.add(send({ from: 1, nonce: 0n, tipWei: 2n }))
  expect(evicted).toEqual([cheap])
})

test('limits the total size of all transactions and of those of one sender', async () => {
  await using small = new TransactionPool({ ledger, maxTransactions: 100, maxBytes: 1_000 })
  const results = []
  for (let nonce = 0n; nonce < 3n; nonce++) results.push(await small.add(send({ from: 0, nonce })))
  expect(results.at(-1)).toEqual({ state: 'refused', reason: 'account limit exceeded' })
  for (let from = 1; from < 10; from++) await small.add(send({ from, nonce: 0n, tipWei: BigInt(from) }))
  const bytes = small.all().reduce((total, transaction) => total + transaction.serialize().length, 0)
  expect(bytes).toBeGreaterThan(800)
  expect(bytes).toBeLessThanOrEqual(1_000)
})

test('one sender may fill a quarter of the pool with consecutive nonces, and can close a gap at that limit', async () => {
  await using large = new TransactionPool({ ledger, maxTransactions: 4_200 })
  const offer = (nonce: bigint) => large.add(send({ from: 0, nonce }))
  expect(await offer(1_025n)).toEqual({ state: 'refused', reason: 'nonce too high: next nonce 0, tx nonce 1025' })
  for (let nonce = 0n; nonce < 1_050n; nonce++) if (nonce !== 1_040n) await offer(nonce)
  expect(await offer(1_050n)).toEqual({ state: 'refused', reason: 'account limit exceeded' })
  expect(await offer(1_040n)).toEqual({ state: 'added' })
  expect(large.size).toBe(1_050)
})

test('a transaction after a missing nonce expires, an executable one does not', async () => {
  let nowMs = 0
  await using limited = new TransactionPool({
    ...{ ledger, maxTransactions: 100, lifetimeMs: 1_000_000, clock: () => nowMs },
  })
  await limited.add(send({ from: 0, nonce: 0n }))
  await limited.add(send({ from: 0, nonce: 2n }))
  nowMs = 900_000
  await extend(ledger, ledger.head)
  expect(limited.size).toBe(2)
  nowMs = 1_100_000
  await extend(ledger, ledger.head)
  expect(limited.all().map(({ nonce }) => nonce)).toEqual([0n])
})

describe('when the head changes', () => {
  test('included transactions and those with used nonces are removed', async () => {
    await add({ from: 0, nonce: 0n })
    await add({ from: 0, nonce: 1n })
    await add({ from: 1, nonce: 0n })
    // The block contains another transaction with nonce 0.
    const other = send({ from: 0, nonce: 0n, valueWei: 77n })
    await extend(ledger, ledger.head, { transactions: [other] })
    expect(pool.size).toBe(2)
    expect(selected().map(({ nonce }) => nonce)).toEqual([1n, 0n])
    expect(await pool.nextNonce(addressOf(0))).toBe(2n)
  })

  test('transactions that exceed the new balance are removed', async () => {
    await add({ from: 0, nonce: 1n, valueWei: 6n * 10n ** 23n })
    await extend(ledger, ledger.head, { transactions: [send({ from: 0, nonce: 0n, valueWei: 6n * 10n ** 23n })] })
    await expect.poll(() => pool.size).toBe(0)
  })

  test('transactions of dropped blocks that do not fit are added once there is room', async () => {
    await using small = new TransactionPool({ ledger, maxTransactions: 1 })
    const [first, second] = [send({ from: 0, nonce: 0n }), send({ from: 0, nonce: 1n })]
    await extend(ledger, ledger.genesis, { transactions: [first, second] })
    const rival = await extend(ledger, await extend(ledger, ledger.genesis, { coinbase: new Uint8Array(20).fill(2) }))
    await expect.poll(() => small.get(first.hash())).toBeDefined()
    expect(small.size).toBe(1)
    await extend(ledger, rival, { transactions: [first] })
    await expect.poll(() => small.get(second.hash())).toBeDefined()
  })

  test('transactions of dropped blocks are added again unless the new chain includes them', async () => {
    const lost = send({ from: 0, nonce: 0n })
    const kept = send({ from: 1, nonce: 0n })
    await extend(ledger, ledger.genesis, { transactions: [lost, kept] })
    await add({ from: 0, nonce: 1n })
    const rival = await extend(ledger, ledger.genesis, { transactions: [kept], coinbase: new Uint8Array(20).fill(2) })
    await extend(ledger, rival)
    await expect.poll(() => pool.size).toBe(2)
    expect(selected().map((transaction) => transaction.nonce)).toEqual([0n, 1n])
    expect(pool.get(lost.hash())).toBeDefined()
    expect(pool.get(kept.hash())).toBeUndefined()
  })
})

test('the pool never exceeds its limit, and a block can execute all selected transactions', async () => {
  const arrivals = fc.array(
    fc.record({
      from: fc.nat(4),
      nonce: fc.bigInt({ min: 0n, max: 6n }),
      tipWei: fc.bigInt({ min: 1n, max: 30n }),
      mine: fc.boolean(),
    }),
    { maxLength: 40 },
  )
  await fc.assert(
    fc.asyncProperty(arrivals, async (sent) => {
      await using chain = await openTestLedger()
      await using small = new TransactionPool({ ledger: chain, maxTransactions: 12 })
      for (const { mine, ...fields } of sent) {
        await small.add(transfer(chain, fields))
        expect(small.size).toBeLessThanOrEqual(12)
        if (!mine) continue
        const transactions = small.select({ gasLimit: 30_000_000n, baseFeePerGas })
        const size = small.size
        const { block, skipped } = await chain.assemble({
          parent: chain.head,
          coinbase: new Uint8Array(20),
          timestampSeconds: chain.head.header.timestamp + 2n,
          transactions,
        })
        expect(skipped).toEqual([])
        expect(block.transactions).toHaveLength(transactions.length)
        await extend(chain, chain.head, { transactions })
        expect(small.size).toBe(size - transactions.length)
      }
    }),
    { numRuns: generatedInputs(15) },
  )
})
