import { describe, expect, test } from 'vitest'
import { type ReadinessFacts, readinessChecks } from './node-health.ts'

const ready: ReadinessFacts = {
  peers: 2,
  minPeers: 1,
  hadPeers: true,
  uptimeMs: 60_000,
  standalone: false,
  maxLagBlocks: 5,
  agreement: { shared: 2, refused: 0, outvoted: false, lagBlocks: 0, bestTotalDifficulty: 10n },
  progress: { state: 'moving', leftBehindMs: 0 },
  headAgeMs: 1_000,
  clockAheadMs: 0,
  lastRefusal: undefined,
}

function failing(changed: Partial<ReadinessFacts>): string[] {
  return readinessChecks({ ...ready, ...changed }).flatMap(({ name, state }) => (state === 'fail' ? name : []))
}

describe('readiness', () => {
  test('is given if the node has peers and their head, rules and time', () => {
    expect(failing({})).toEqual([])
  })

  test('requires peers, unless no bootstrap peer is configured', () => {
    expect(failing({ peers: 0 })).toEqual(['peers'])
    expect(failing({ peers: 0, standalone: true })).toEqual([])
  })

  test('is lost by a node that needs no peers, once it is cut off and its head stands still', () => {
    const alone = { peers: 0, minPeers: 0, progress: { state: 'waiting', leftBehindMs: 0 } } as const
    expect(failing(alone)).toEqual(['peers'])
    expect(failing({ ...alone, hadPeers: false })).toEqual([])
    expect(failing({ ...alone, progress: ready.progress })).toEqual([])
  })

  test('is not claimed by a node that needs no peers, before it has had time to find them', () => {
    const started = { peers: 0, minPeers: 0, hadPeers: false, uptimeMs: 400 }
    expect(failing(started)).toEqual(['peers'])
    expect(failing({ ...started, standalone: true })).toEqual([])
    expect(failing({ ...started, peers: 1, hadPeers: true })).toEqual([])
  })

  test('allows a lag up to the limit', () => {
    expect(failing({ agreement: { ...ready.agreement, lagBlocks: 5 } })).toEqual([])
    expect(failing({ agreement: { ...ready.agreement, lagBlocks: 6 } })).toEqual(['lag'])
  })

  test('is kept while the whole network stalls, and lost if only this node is stuck', () => {
    expect(failing({ progress: { state: 'waiting', leftBehindMs: 0 } })).toEqual([])
    expect(failing({ progress: { state: 'stuck', leftBehindMs: 8e3 } })).toEqual(['progress'])
  })

  test('judges the head by its own time, which may be in the future after the clock was set back', () => {
    const reasonOf = (headAgeMs: number) =>
      readinessChecks({ ...ready, headAgeMs }).find(({ name }) => name === 'progress')?.reason
    expect(reasonOf(18_000)).toBe('the head is 18 s old')
    expect(reasonOf(-7_182_000)).toMatch(/^the time of the head is 7182 s ahead of the clock$/)
  })

  test('is lost if the clock is wrong, and the reason contains the error and the remedy', () => {
    expect(failing({ clockAheadMs: -9_000 })).toEqual([])
    const clock = readinessChecks({ ...ready, clockAheadMs: -62_000 }).find(({ name }) => name === 'clock')
    expect(clock).toMatchObject({ state: 'fail', reason: expect.stringMatching(/62 s behind .* synchronise it/) })
  })

  test('is lost if the node is outvoted, and the reason names the refused block', () => {
    const lastRefusal = {
      height: 7n,
      hash: new Uint8Array(32),
      reason: 'gas-limit',
      detail: 'expected 1, found 2',
      atMs: 0,
    }
    const agreement = { ...ready.agreement, shared: 0, refused: 2, outvoted: true }
    const checks = readinessChecks({ ...ready, agreement, lastRefusal })
    expect(checks.find(({ state }) => state === 'fail')).toEqual({
      name: 'agreement',
      state: 'fail',
      reason: '0 peers share this chain, 2 are on one that this node refuses (block 7: gas-limit: expected 1, found 2)',
    })
  })
})
