import { describe, expect, test } from 'vitest'
import { createProgressWatch } from './node-health.ts'

function createTestProgress() {
  let nowMs = 0
  const progress = createProgressWatch(6_000, () => nowMs)
  return {
    progress,
    /** Advances the clock, records the heads and returns the state. */
    after(seconds: number, own: bigint, best: bigint) {
      nowMs += seconds * 1000
      progress.sample({ ownTotalDifficulty: own, bestTotalDifficulty: best })
      return progress.read().state
    },
  }
}

describe('local progress', () => {
  test('is moving while the head of the node changes', () => {
    const { after } = createTestProgress()
    expect(after(0, 10n, 10n)).toBe('moving')
    expect(after(5, 20n, 20n)).toBe('moving')
  })

  test('is waiting while no head changes', () => {
    const { after } = createTestProgress()
    after(0, 10n, 10n)
    expect(after(3_600, 10n, 10n)).toBe('waiting')
  })

  test('is stuck if peers advance and the node does not follow in time', () => {
    const { after } = createTestProgress()
    after(0, 10n, 10n)
    expect(after(2, 10n, 11n)).toBe('moving')
    expect(after(6, 10n, 12n)).toBe('moving')
    expect(after(1, 10n, 12n)).toBe('stuck')
  })

  test('is moving again once the node follows', () => {
    const { after } = createTestProgress()
    after(0, 10n, 10n)
    after(1, 10n, 11n)
    expect(after(10, 10n, 11n)).toBe('stuck')
    expect(after(1, 11n, 12n)).toBe('moving')
  })

  test('is waiting if the network stalls while the node is behind', () => {
    const { after } = createTestProgress()
    after(0, 10n, 12n)
    expect(after(100, 10n, 12n)).toBe('waiting')
  })

  test('is waiting if the peer that was ahead has disconnected', () => {
    const { after } = createTestProgress()
    after(0, 10n, 10n)
    after(1, 10n, 11n)
    after(2, 10n, 10n)
    expect(after(100, 10n, 10n)).toBe('waiting')
  })
})
