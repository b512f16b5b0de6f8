import { open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type ConsensusRules, rulesAt } from '@windlass/interfaces/consensus-rules'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import {
  blockOn,
  extend,
  extendBy,
  openTestLedger,
  temporaryDirectory,
  testRules,
  transfer,
} from '../../testing/test-ledger.ts'
import { checkDataDirectory } from '../node/data-directory.ts'
import { recordKeys } from './chain-records.ts'
import { hasDroppedWrites, openDatabase, reopenDatabase } from './database.ts'
import { followDatabaseLog } from './database-log.ts'
import type { Ledger } from './ledger.ts'

let dataDir: string

beforeEach(async () => {
  dataDir = join(await temporaryDirectory(), 'ledger')
})

afterEach(async () => {
  await rm(join(dataDir, '..'), { recursive: true, force: true })
})

/** Opens the ledger of the test, runs `act` on it and closes it. */
async function visit<Result>(rules: ConsensusRules, act: (ledger: Ledger) => Promise<Result>): Promise<Result> {
  await using ledger = await openTestLedger({ rules, dataDir })
  return await act(ledger)
}

test('the genesis hash depends on the rules at height 0 and not on later upgrades', async () => {
  await using one = await openTestLedger()
  await using same = await openTestLedger({ rules: testRules({ upgrades: [{ height: 9, gasLimit: 6_000_000 }] }) })
  await using other = await openTestLedger({ rules: testRules({ blockRewardWei: '1' }) })
  expect(same.genesis.hash()).toEqual(one.genesis.hash())
  expect(other.genesis.hash()).not.toEqual(one.genesis.hash())
})

test('a reopened ledger continues from its head', async () => {
  const transaction = await visit(testRules(), async (ledger) => {
    const sent = transfer(ledger, { from: 0, nonce: 0n })
    await extend(ledger, ledger.genesis, { transactions: [sent] })
    await extendBy(ledger, ledger.head, 3)
    return sent
  })
  await visit(testRules(), async (ledger) => {
    expect(ledger.rewind).toBeUndefined()
    expect(ledger.head.header.number).toBe(4n)
    expect((await ledger.transaction(transaction.hash()))?.receipts[0]?.cumulativeBlockGasUsed).toBe(21_000n)
    await extend(ledger, ledger.head, { transactions: [transfer(ledger, { from: 0, nonce: 1n })] })
  })
})

test.each([
  ['its directory', /^$/],
  ['its log', /\.log$/],
])('an open ledger accepts no block after %s was deleted', async (_, pattern) => {
  await visit(testRules(), async (ledger) => {
    await extendBy(ledger, ledger.genesis, 2)
    for (const name of ['', ...(await readdir(dataDir))].filter((one) => pattern.test(one)))
      await rm(join(dataDir, name), { recursive: true })
    await expect(extend(ledger, ledger.head)).rejects.toMatchObject({ code: 'CHAIN_DATA_VANISHED' })
    expect(ledger.head.header.number).toBe(2n)
  })
})

test('a log that the database has replaced is no loss', async () => {
  await using database = await openDatabase(dataDir)
  await using log = await followDatabaseLog(dataDir)
  const first = (await readdir(dataDir)).find((name) => name.endsWith('.log'))
  for (let key = 0; key < 30; key++) {
    await database.put(Uint8Array.of(key), new Uint8Array(2 ** 20))
    expect(await log.loss()).toBeUndefined()
  }
  expect(await readdir(dataDir)).not.toContain(first)
  await reopenDatabase(database)
  expect(await log.loss()).toBeUndefined()
})

test('opening a ledger that is already open fails and names the lock', async () => {
  await visit(testRules(), async () => {
    await expect(openTestLedger({ dataDir })).rejects.toMatchObject({
      code: 'CHAIN_DATA_LOCKED',
      message: `another process holds the lock ${dataDir}/LOCK`,
    })
  })
})

test('opening a ledger with another genesis fails and names the differences', async () => {
  await visit(testRules(), async (ledger) => extendBy(ledger, ledger.genesis, 2))
  await expect(openTestLedger({ dataDir, rules: testRules({ blockTimeSeconds: 5 }) })).rejects.toMatchObject({
    code: 'CHAIN_GENESIS_DIFFERS',
    message: expect.stringContaining('blockTimeSeconds (2 there, 5 here)'),
  })
  await visit(testRules(), async (ledger) => expect(ledger.head.header.number).toBe(2n))
})

describe('an upgrade', () => {
  const upgraded = (height: number) => testRules({ upgrades: [{ height, gasLimit: 6_000_000 }] })

  test('above the head removes no blocks', async () => {
    await visit(testRules(), async (ledger) => extendBy(ledger, ledger.genesis, 3))
    await visit(upgraded(4), async (ledger) => {
      expect(ledger.rewind).toBeUndefined()
      const block = await extend(ledger, ledger.head)
      expect(block.header.gasLimit).toBe(6_000_000n)
    })
  })

  test('at or below the head removes the blocks from its height on, on every branch', async () => {
    const [fork, side] = await visit(testRules(), async (ledger) => {
      const chain = await extendBy(ledger, ledger.genesis, 5)
      return [chain, await extend(ledger, chain[1] ?? ledger.genesis, { atSeconds: 60n })]
    })
    await visit(upgraded(3), async (ledger) => {
      expect(ledger.rewind).toEqual({
        from: 5n,
        to: 2n,
        reason: 'rules-changed',
        detail: 'the rules differ from height 3: gasLimit was 30000000, is 6000000',
      })
      expect(ledger.head.hash()).toEqual(fork[1]?.hash())
      for (const block of [side, ...fork.slice(2)]) expect(await ledger.blockByHash(block.hash())).toBeUndefined()
      expect(await ledger.blockByNumber(3n)).toBeUndefined()
      await extendBy(ledger, ledger.head, 2)
    })
    await visit(upgraded(3), async (ledger) => {
      expect(ledger.rewind).toBeUndefined()
      expect(ledger.head.header.number).toBe(4n)
    })
  })

  test('removes a lighter branch that is higher than the head', async () => {
    const rules = testRules({ initialDifficultyHexDigits: 3 })
    const side = await visit(rules, async (ledger) => {
      await extendBy(ledger, ledger.genesis, 8)
      let block = ledger.genesis
      for (let height = 1n; height <= 12n; height++)
        block = await extend(ledger, block, { atSeconds: height * 40n, coinbase: new Uint8Array(20).fill(2) })
      expect(ledger.head.header.number).toBe(8n)
      return block
    })
    const upgraded = { ...rules, upgrades: [{ height: 10, gasLimit: 6_000_000 }] }
    await visit(upgraded, async (ledger) => {
      expect(ledger.rewind).toBeUndefined()
      expect(ledger.head.header.number).toBe(8n)
      expect(await ledger.blockByHash(side.hash())).toBeUndefined()
      await extendBy(ledger, ledger.head, 3)
    })
  })

  test('that only the other nodes have makes this node refuse their blocks until it is configured too', async () => {
    await using others = await openTestLedger({ rules: upgraded(3) })
    const theirs = await extendBy(others, others.genesis, 4)
    await visit(testRules(), async (ledger) => {
      const results = []
      for (const block of theirs) results.push(await ledger.importBlock({ block, source: 'gossip' }))
      expect(results.map((result) => result.state)).toEqual(['imported', 'imported', 'refused', 'orphan'])
      expect(ledger.lastRefusal).toMatchObject({
        height: 3n,
        reason: 'gas-limit',
        detail: 'gas limit at height 3: expected 30000000, found 6000000',
      })
      await extendBy(ledger, ledger.head, 4)
    })
    await visit(upgraded(3), async (ledger) => {
      expect(ledger.rewind).toMatchObject({ from: 6n, to: 2n, reason: 'rules-changed' })
      for (const block of theirs.slice(2)) await ledger.importBlock({ block, source: 'sync' })
      expect(ledger.head.hash()).toEqual(others.head.hash())
    })
  })

  test.each([
    ['blockRewardWei', { blockRewardWei: '7' }, 'state-root'],
    ['minimumDifficultyHexDigits', { minimumDifficultyHexDigits: 1.5 }, 'difficulty'],
  ])('of %s splits the chain if a node lacks it', async (_, change, reason) => {
    const rules = testRules({ upgrades: [{ height: 1, ...change }] })
    expect(rulesAt(rules, 1)).toMatchObject(change)
    await using upgraded = await openTestLedger({ rules })
    await using outdated = await openTestLedger()
    const block = await blockOn(upgraded, upgraded.genesis)
    expect(await outdated.importBlock({ block, source: 'gossip' })).toMatchObject({ refusal: { reason, height: 1n } })
  })
})

test('a ledger whose head state is missing rewinds to the last complete state', async () => {
  const chain = await visit(testRules(), async (ledger) => extendBy(ledger, ledger.genesis, 4))
  await removeState(chain.slice(2).map((block) => block.header.stateRoot))
  await visit(testRules(), async (ledger) => {
    expect(ledger.rewind).toEqual({
      from: 4n,
      to: 2n,
      reason: 'state-missing',
      detail: 'the state after height 4 is incomplete',
    })
    for (const block of chain.slice(2))
      expect(await ledger.importBlock({ block, source: 'sync' })).toMatchObject({ state: 'imported' })
  })
})

/** Stores 200 blocks, and overwrites one page of the database's log with zeros. */
async function damageLog(positionOf: (size: number) => number): Promise<void> {
  await visit(testRules(), async (ledger) => extendBy(ledger, ledger.genesis, 200))
  await zeroPageOfLog(positionOf)
}

async function zeroPageOfLog(positionOf: (size: number) => number): Promise<void> {
  const name = (await readdir(dataDir)).find((file) => file.endsWith('.log')) ?? ''
  await using log = await open(join(dataDir, name), 'r+')
  await log.write(Buffer.alloc(4_096), 0, 4_096, positionOf((await log.stat()).size))
}

test('a ledger that has lost blocks in the middle of its log is refused until it is repaired', async () => {
  await damageLog(() => 40_000)
  const refusal = { code: 'CHAIN_DATA_UNREADABLE', message: expect.stringContaining('is damaged') }
  for (let attempt = 0; attempt < 3; attempt++)
    await expect(openTestLedger({ rules: testRules(), dataDir })).rejects.toMatchObject(refusal)
  const signal = new AbortController().signal
  const { wholeTo } = await checkDataDirectory({ dataDir: join(dataDir, '..'), repair: true, signal })
  expect(wholeTo).toBeLessThan(200)
  expect(await visit(testRules(), async ({ head }) => Number(head.header.number))).toBe(wholeTo)
})

test('writes that the database drops when it is reopened are noted for the next start', async () => {
  await using database = await openDatabase(dataDir)
  for (let key = 0; key < 200; key++) await database.put(Uint8Array.of(key), new Uint8Array(500).fill(1))
  await zeroPageOfLog(() => 40_000)
  expect(await hasDroppedWrites(dataDir)).toBe(false)
  await reopenDatabase(database)
  expect(await hasDroppedWrites(dataDir)).toBe(true)
})

test('a ledger that has lost only the end of its log, as in a power cut, opens with fewer blocks', async () => {
  await damageLog((size) => size - 4_096)
  await visit(testRules(), async ({ rewind }) => expect(rewind).toMatchObject({ from: 200n, reason: 'blocks-missing' }))
})

async function removeState(roots: readonly Uint8Array[]): Promise<void> {
  const database = new ClassicLevel<Uint8Array, Uint8Array>(dataDir, { keyEncoding: 'view', valueEncoding: 'view' })
  await database.batch(roots.map((root) => ({ type: 'del', key: recordKeys.state(Buffer.from(root).toString('hex')) })))
  await database.close()
}
