import { describe, expect, test } from 'vitest'
import { createImportOnlyEngine } from '../consensus/import-only/engine.ts'
import { agreementWith } from './agreement.ts'
import type { Peer } from './peers/peer-table.ts'

const { prefers } = createImportOnlyEngine()
const own = { own: { height: 10n, totalDifficulty: 100n, hash: new Uint8Array(32) }, prefers }

function peer(chain: Peer['chain'], height: bigint, options: { undelivered?: boolean } = {}): Peer {
  const head = { hash: new Uint8Array(32), height, totalDifficulty: height * 10n }
  return { id: `${chain}-${height}`, address: '', head, chain, undelivered: options.undelivered ?? false }
}

describe('agreement with peers', () => {
  test('the lag is the distance to the best heavier head', () => {
    const agreement = agreementWith([peer('unknown', 13n), peer('shared', 9n)], own)
    expect(agreement).toMatchObject({ lagBlocks: 3, bestTotalDifficulty: 130n, outvoted: false })
  })

  test('a higher but lighter chain causes no lag', () => {
    const light = { ...peer('unknown', 30n), head: { hash: new Uint8Array(32), height: 30n, totalDifficulty: 90n } }
    expect(agreementWith([light], own).lagBlocks).toBe(0)
  })

  test('without difficulty, a higher chain causes a lag', () => {
    const higher = { ...peer('unknown', 30n), head: { hash: new Uint8Array(32), height: 30n, totalDifficulty: 100n } }
    expect(agreementWith([higher], own).lagBlocks).toBe(20)
  })

  test('a single peer with other rules does not affect a node that shares its chain with the others', () => {
    const agreement = agreementWith([peer('shared', 10n), peer('refused', 40n)], own)
    expect(agreement).toMatchObject({ outvoted: false, lagBlocks: 0, bestTotalDifficulty: 100n })
  })

  test('a node that refuses the chain of most peers is outvoted and lags behind it', () => {
    const agreement = agreementWith([peer('refused', 14n), peer('refused', 13n)], own)
    expect(agreement).toMatchObject({ outvoted: true, lagBlocks: 4, refused: 2, shared: 0 })
  })

  test('of two nodes that refuse each other, the lighter one is outvoted', () => {
    expect(agreementWith([peer('refused', 11n)], own).outvoted).toBe(true)
    expect(agreementWith([peer('refused', 9n)], own).outvoted).toBe(false)
  })

  test('while the own chain advances, the claim of one peer counts for nothing, and that of two does', () => {
    const advancing = { ...own, isAdvancing: true }
    expect(agreementWith([peer('refused', 99n)], advancing)).toMatchObject({ outvoted: false, lagBlocks: 0 })
    expect(agreementWith([peer('unknown', 11n), peer('unknown', 99n)], advancing).lagBlocks).toBe(1)
    expect(agreementWith([peer('refused', 40n), peer('refused', 41n)], advancing).outvoted).toBe(true)
  })

  test('a head that was announced but not delivered does not count', () => {
    expect(agreementWith([peer('unknown', 99n, { undelivered: true })], own).lagBlocks).toBe(0)
  })
})
