import { createBlockHeader, type HeaderData } from '@ethereumjs/block'
import { expect, test } from 'vitest'
import { testRules } from '../../../testing/test-ledger.ts'
import { developmentAccount } from '../../development-account.ts'
import { createProofOfWorkEngine, genesisOfRules, nextDifficulty } from './engine.ts'
import { maxHash } from './seal.ts'

const engine = createProofOfWorkEngine(testRules())

test('a seal needs a difficulty, and only a wrong proof counts as forged', () => {
  const check = (fields: HeaderData) =>
    engine.checkSeal(createBlockHeader({ difficulty: 1n, ...fields }, { skipConsensusFormatValidation: true }))
  expect(check({ extraData: new Uint8Array(32) })).toBeUndefined()
  expect(check({ difficulty: 0n })).toEqual({ reason: 'difficulty', detail: 'difficulty is zero' })
  expect(check({ mixHash: new Uint8Array(32).fill(1) })).toMatchObject({ isForged: true })
  expect(check({ difficulty: 2n ** 248n })).toMatchObject({
    isForged: true,
    detail: expect.stringMatching(/ 0x0{62}ff /),
  })
  expect(maxHash(1n).toString(16)).toBe('f'.repeat(64))
})

test('a node leaves its branch only for a heavier one', () => {
  const tip = (totalDifficulty: bigint) => ({ totalDifficulty, height: 1n, hash: new Uint8Array(32) })
  expect([4n, 5n, 6n].map((weight) => engine.prefers(tip(weight), tip(5n)))).toEqual([false, false, true])
})

test('genesis funds the development accounts, unless `alloc` sets their balance', () => {
  const [first, second] = [developmentAccount(0).address, developmentAccount(1).address]
  const { accounts } = genesisOfRules(testRules({ developmentAccounts: 2, alloc: { [second]: '7' } }))
  expect(accounts.map(({ address, balance, storage }) => [address.toString(), balance, storage])).toEqual([
    [first, 10n ** 24n, []],
    [second, 7n, []],
  ])
})

// Nodes that round differently refuse each other's blocks.
test('the difficulty is exactly that of the released versions', () => {
  const rules = testRules({ blockTimeSeconds: 2 })
  const after = (timestamp: bigint) => nextDifficulty(rules, { number: 2n, difficulty: 1_000_000_007n, timestamp }, 0n)
  expect([0n, 1n, 2n, 3n, 7n, 20n].map(after)).toEqual([
    1_029_373_177n,
    1_014_587_410n,
    1_000_000_007n,
    985_702_521n,
    930_450_445n,
    771_087_651n,
  ])
})
