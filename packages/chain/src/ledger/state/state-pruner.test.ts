import type { Block } from '@ethereumjs/block'
import { createAddressFromString } from '@ethereumjs/util'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../testing/start-test-node.ts'
import { blockOn, extend, openTestLedger, testRules, transfer } from '../../../testing/test-ledger.ts'
import { developmentAccount } from '../../development-account.ts'
import { stateStartRecord } from '../chain-records.ts'
import { openDatabase } from '../database.ts'
import type { Ledger } from '../ledger.ts'

const receiver = createAddressFromString(developmentAccount(9).address).bytes
const stateWindowBlocks = 4

let directory: Awaited<ReturnType<typeof temporaryDirectory>>
beforeEach(async () => {
  directory = await temporaryDirectory()
})
afterEach(() => directory[Symbol.asyncDispose]())

/** Imports a block that changes accounts, so that its state adds records. */
async function grow(ledger: Ledger): Promise<void> {
  const nonce = ledger.head.header.number
  await extend(ledger, ledger.head, { transactions: [0, 1, 2].map((from) => transfer(ledger, { from, nonce })) })
}

/** Leaves a data directory as a node that was killed at the start of pruning the states below a height. */
async function interruptPruning(dataDir: string, startsAt: bigint): Promise<void> {
  const database = await openDatabase(dataDir)
  await database.batch([stateStartRecord(startsAt)])
  await database.close()
}

async function countStateRecords(dataDir: string): Promise<number> {
  const database = new ClassicLevel<Uint8Array, Uint8Array>(dataDir, { keyEncoding: 'view', valueEncoding: 'view' })
  try {
    return (await database.keys({ gte: Buffer.from('s'), lt: Buffer.from('t') }).all()).length
  } finally {
    await database.close()
  }
}

test('removes the states below the window except that of genesis, while the chain grows', async () => {
  const dataDir = directory.path
  let lateBranch: Block
  {
    await using archive = await openTestLedger({ dataDir })
    while (archive.head.header.number < 10n) await grow(archive)
    lateBranch = await blockOn(archive, archive.head, { coinbase: new Uint8Array(20).fill(2) })
    while (archive.head.header.number < 40n) await grow(archive)
  }
  const before = await countStateRecords(dataDir)
  {
    await using ledger = await openTestLedger({ dataDir, stateWindowBlocks })
    const old = await ledger.blockByNumber(10n)
    if (!old) throw new Error('block 10 is missing')
    await expect
      .poll(async () => {
        await grow(ledger)
        return ledger.stateStart
      })
      .toBeGreaterThan(38n)
    expect(() => ledger.stateAt(old)).toThrow(expect.objectContaining({ code: 'CHAIN_STATE_PRUNED' }))
    expect(await ledger.importBlock({ block: lateBranch, source: 'sync' })).toMatchObject({
      refusal: { reason: 'pruned-parent' },
    })
    const received = ledger.stateAt(ledger.head).account(receiver).balance
    expect(received - ledger.stateAt(ledger.genesis).account(receiver).balance).toBe(3n * ledger.head.header.number)
  }
  expect(await countStateRecords(dataDir)).toBeLessThan(before / 2)
  await using reopened = await openTestLedger({ dataDir })
  expect(reopened.rewind).toBeUndefined()
  await grow(reopened)
  expect(reopened.stateStart).toBeGreaterThan(38n)
})

test('a state whose removal was interrupted is neither read nor used by a rewind', async () => {
  const dataDir = directory.path
  {
    await using archive = await openTestLedger({ dataDir })
    while (archive.head.header.number < 6n) await grow(archive)
  }
  await interruptPruning(dataDir, 5n)
  {
    await using ledger = await openTestLedger({ dataDir })
    const old = await ledger.blockByNumber(4n)
    if (!old) throw new Error('block 4 is missing')
    expect(() => ledger.stateAt(old)).toThrow(expect.objectContaining({ code: 'CHAIN_STATE_PRUNED' }))
  }
  const rules = testRules({ upgrades: [{ height: 4, gasLimit: 20_000_000 }] })
  await using ledger = await openTestLedger({ dataDir, rules })
  expect(ledger.rewind).toMatchObject({ from: 6n, to: 0n })
  await grow(ledger)
  await grow(ledger)
  expect(ledger.stateAt(ledger.head).account(receiver).nonce).toBe(0n)
})
