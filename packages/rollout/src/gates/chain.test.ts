import type { ChainFacts, ChainProgress } from '@windlass/facts/chain-facts'
import { followChain } from '@windlass/facts/follow-chain'
import type { GateScope } from '@windlass/facts/gate-scope'
import { judgeChain } from '@windlass/facts/judge-chain'
import { describe, expect, it } from 'vitest'
import { answering, hashOf, recorded, silent } from '../../testing/recorded-facts.ts'
import { chainGate } from '../../testing/simulated-release.ts'

const spec = { ...chainGate, observeBlocks: 2, upgradeHeights: [] as number[] }

const lookMs = 2_000

/** The verdict after these snapshots of the nodes, when node-0 was just replaced. */
function judge(
  looks: readonly ChainFacts[],
  options: Partial<Parameters<typeof judgeChain>[0]> & {
    readonly upgradeHeights?: readonly number[]
    /** Whether nothing was observed between the snapshots. */
    readonly hasGap?: boolean
  } = {},
) {
  const gate = { ...spec, ...options.spec, upgradeHeights: options.upgradeHeights ?? [] }
  let progress: ChainProgress | undefined
  for (const facts of looks) {
    // Nothing changes until the next snapshot, but the gate looks at the nodes all the time.
    while (progress && !options.hasGap && facts.atMs - progress.latest.atMs > lookMs) {
      const unchanged = { ...progress.latest, atMs: progress.latest.atMs + lookMs }
      progress = followChain({ before: progress, facts: unchanged, spec: gate })
    }
    progress = followChain({ before: progress, facts, spec: gate })
  }
  if (!progress) throw new Error('nothing was observed')
  return judgeChain({
    scope: { kind: 'replicas', ordinals: [0, 1, 2], moved: [0] },
    subjects: [0, 1, 2],
    stalledNetwork: 'fail',
    ...options,
    progress,
    spec: gate,
  })
}

const second = (s: number) => s * 1000
const three = (heights: readonly [number, number, number], more: Parameters<typeof answering>[1] | object = {}) =>
  heights.map((height, ordinal) => answering(ordinal, { height, compared: compared(heights), ...more }))
const compared = (heights: readonly number[]) =>
  heights.flatMap((height) => [0, 1, 2, 3].map((depth) => height - depth))

describe('the chain gate', () => {
  it('passes once every node has advanced with the others', () => {
    const looks = [recorded(0, three([100, 100, 100])), recorded(second(4), three([102, 102, 102]))]
    expect(judge(looks)).toMatchObject({
      state: 'pass',
      reason: 'one chain at height 102',
      facts: { commonHeight: 102, commonHash: hashOf(102) },
    })
  })

  it('waits until a node has added enough blocks', () => {
    const looks = [recorded(0, three([100, 100, 100])), recorded(second(2), three([101, 101, 101]))]
    expect(judge(looks)).toMatchObject({
      state: 'waiting',
      reason: expect.stringContaining('node-0: 1 of 2'),
    })
  })

  it('waits for a syncing node, and counts its blocks only after that', () => {
    const looks = [
      recorded(0, three([3, 100, 100])),
      recorded(second(1), three([60, 101, 101])),
      recorded(second(2), three([99, 101, 101])),
    ]
    expect(judge(looks.slice(0, 2))).toMatchObject({
      state: 'waiting',
      reason: expect.stringContaining('node-0 is at 60, 41 blocks behind the best head'),
    })
    expect(judge(looks)).toMatchObject({
      state: 'waiting',
      reason: expect.stringContaining('node-0: 0 of 2'),
    })
  })

  it('fails for a node that stands still while the others advance', () => {
    const looks = [recorded(0, three([90, 100, 100])), recorded(second(30), three([90, 115, 115]))]
    expect(judge(looks)).toMatchObject({
      state: 'fail',
      reason:
        'node-0 is at 90, 25 blocks behind the best head; it has not advanced for 30 s, while the others added 15 blocks',
    })
  })

  it('counts a standstill only from the first newer block', () => {
    const looks = [recorded(0, three([100, 100, 100])), recorded(second(30), three([100, 110, 110]))]
    expect(judge(looks)).toMatchObject({ state: 'waiting' })
    expect(judge([...looks, recorded(second(60), three([100, 120, 120]))])).toMatchObject({ state: 'fail' })
  })

  it('does not fail a rollback for a lagging node that it has not changed', () => {
    const looks = [recorded(0, three([100, 100, 90])), recorded(second(30), three([115, 115, 90]))]
    expect(judge(looks, { bystanders: [1, 2] })).toMatchObject({
      state: 'pass',
      unverified: [{ what: expect.stringContaining('node-2, which was not changed, is still 25 blocks behind') }],
    })
    expect(judge(looks, { bystanders: [1] })).toMatchObject({ state: 'fail' })
  })

  it('does not count the time of a restart against a node', () => {
    const starting = (best: number) => [answering(0, { height: 90, peers: 0 }), ...three([best, best, best]).slice(1)]
    const away = recorded(second(15), [silent(0), ...starting(108).slice(1)])
    const looks = [recorded(0, starting(100)), away, recorded(second(30), starting(115))]
    expect(judge(looks)).toMatchObject({ state: 'waiting' })
    expect(judge([...looks, recorded(second(60), starting(130))])).toMatchObject({ state: 'fail' })
    const late = [recorded(0, starting(100)), { ...away, atMs: second(12) }, recorded(second(16), starting(108))]
    expect(judge([...late, recorded(second(21), starting(110))])).toMatchObject({ state: 'fail' })
  })

  it('fails for a node without peers after some time, with its own explanation', () => {
    const lonely = (height: number) => [
      answering(0, { height: 100, peers: 0, notReady: ['dialled 2 addresses, none answered'] }),
      answering(1, { height, compared: [97, 98, 99, 100] }),
      answering(2, { height, compared: [97, 98, 99, 100] }),
    ]
    const looks = [recorded(0, lonely(100)), recorded(second(10), lonely(104)), recorded(second(20), lonely(105))]
    expect(judge(looks.slice(0, 2))).toMatchObject({ state: 'waiting' })
    expect(judge(looks)).toMatchObject({
      state: 'fail',
      reason: 'node-0 has 0 of at least 1 peers: dialled 2 addresses, none answered, for 20 s',
    })
  })

  it('waits for peers of a node that is the first to start', () => {
    const lone = answering(0, { height: 0, peers: 0, notReady: ['0 of 1 peers'] })
    const first = [0, 30].map((s) => recorded(second(s), [lone, silent(1), silent(2)]))
    expect(judge(first).state).not.toBe('fail')
    const joined = [30, 80].map((s) => recorded(second(s), [lone, answering(1, { height: s, peers: 1 }), silent(2)]))
    expect(judge([...first, ...joined])).toMatchObject({
      state: 'fail',
      reason: expect.stringContaining('node-0 has 0 of'),
    })
  })

  it('does not call an isolated node that mines alone a fork', () => {
    const alone = [answering(0, { height: 110, peers: 0, chain: 'b' }), ...three([110, 110, 110]).slice(1)]
    expect(judge([recorded(0, alone), recorded(second(12), alone)])).toMatchObject({
      state: 'waiting',
      reason: expect.stringContaining('node-0 has 0 of at least 1 peers'),
    })
  })

  it('fails for a node that has peers and stays on another chain, but waits for a reorganization', () => {
    const apart = (height: number) => [
      answering(0, { height, chain: 'b', forkHeight: 95 }),
      ...three([height, height, height]).slice(1),
    ]
    const looks = [recorded(0, apart(100)), recorded(second(9), apart(104))]
    expect(judge(looks.slice(0, 1))).toMatchObject({ state: 'waiting' })
    expect(judge(looks)).toMatchObject({
      state: 'fail',
      reason: 'node-0 is on a different chain than the other nodes, at least from height 101 on',
    })
    const reorganised = [104, 106].map((height, index) => recorded(second(5 + index), three([height, height, height])))
    expect(judge([...looks.slice(0, 1), ...reorganised])).toMatchObject({ state: 'pass' })
  })

  it('gives a node on a much shorter branch the time to fetch the other one', () => {
    const behind = (height: number) => [
      answering(0, { height: 56, chain: 'b', forkHeight: 40 }),
      ...three([height, height, height]).slice(1),
    ]
    const looks = [recorded(0, behind(100)), recorded(second(9), behind(104))]
    expect(judge(looks)).toMatchObject({ state: 'waiting' })
    expect(judge([...looks, recorded(second(40), behind(120))])).toMatchObject({ state: 'fail' })
  })

  it('ignores two competing blocks at one height', () => {
    const race = [answering(0, { height: 102, chain: 'b', forkHeight: 102 }), ...three([102, 102, 102]).slice(1)]
    expect(judge([recorded(0, three([100, 100, 100])), recorded(second(20), race)])).toMatchObject({ state: 'pass' })
  })

  it('fails early for a node that rejects a block of the others', () => {
    const lastRefusal = {
      height: 105,
      hash: hashOf(105),
      reason: 'gas-limit',
      detail: 'expected 20, found 30',
      atMs: 0,
    }
    const refusing = (height: number) => [
      answering(0, { height: 104, status: { lastRefusal } }),
      ...three([104, height, height], { compared: [102, 103, 104, 105] }).slice(1),
    ]
    const looks = [recorded(0, refusing(105)), recorded(second(3), refusing(107))]
    expect(judge(looks)).toMatchObject({
      state: 'fail',
      reason: expect.stringContaining('node-0 left the chain at height 105: node-0 rejects block'),
    })
  })

  it('blames the node whose block all others reject', () => {
    const lastRefusal = { height: 105, hash: hashOf(105, 'b'), reason: 'difficulty', detail: 'too low', atMs: 0 }
    const refused = [
      answering(0, { height: 108, chain: 'b', forkHeight: 105, compared: [105] }),
      answering(1, { height: 107, compared: [105], status: { lastRefusal } }),
      answering(2, { height: 107, compared: [105], status: { lastRefusal } }),
    ]
    expect(judge([recorded(0, refused), recorded(second(3), refused)])).toMatchObject({
      state: 'fail',
      reason: expect.stringContaining('node-0 left the chain at height 105: node-1 rejects block'),
    })
  })

  it('ignores a rejected block that no node has', () => {
    const lastRefusal = { height: 99, hash: hashOf(99, 'c'), reason: 'proof-of-work', detail: 'forged', atMs: 0 }
    const looks = [
      recorded(0, three([100, 100, 100], { status: { lastRefusal } })),
      recorded(second(9), three([104, 104, 104], { status: { lastRefusal }, compared: [99, 101, 102, 103, 104] })),
    ]
    expect(judge(looks)).toMatchObject({ state: 'pass' })
  })

  it('distinguishes a stalled network from a bad node, and blames no node', () => {
    const looks = [recorded(0, three([100, 100, 100])), recorded(second(40), three([100, 100, 100]))]
    expect(judge(looks)).toMatchObject({
      state: 'fail',
      excuse: 'stalled-network',
      reason:
        'the network is stalled at height 100: no block for 40 s on any of the 3 nodes that answer; no node is at fault',
    })
    expect(judge(looks.slice(0, 1)).state).toBe('waiting')
  })

  it('suggests interval mining for a single EVM node that has made no block', () => {
    const requests = {
      head: { rpc: 'eth_getBlockByNumber', height: 'height' },
      hash: { get: '/{height}', value: 'hash' },
    }
    const alone = { ...spec, quorum: 1, minPeers: 0, custom: { requests, quorum: 'majority' } } as const
    const reasonAt = (height: number) => {
      const looks = [0, second(120)].map((atMs) => recorded(atMs, [answering(0, { height, peers: 0 })]))
      return judge(looks, { spec: alone, subjects: [0], scope: { kind: 'replicas', ordinals: [0], moved: [0] } }).reason
    }
    expect(reasonAt(0)).toContain('must mine at intervals')
    expect(reasonAt(100)).toContain('no node is at fault')
  })

  it('blames nothing for the time in which it observed nothing, as after a suspension', () => {
    const looks = [recorded(0, three([100, 100, 100])), recorded(second(120), three([100, 100, 100]))]
    expect(judge(looks)).toMatchObject({ state: 'fail' })
    expect(judge(looks, { hasGap: true })).toMatchObject({ state: 'waiting' })
  })

  it('accepts a stalled network if requested', () => {
    const looks = [recorded(0, three([100, 100, 100])), recorded(second(40), three([100, 100, 100]))]
    expect(judge(looks, { stalledNetwork: 'accept' })).toMatchObject({
      state: 'pass',
      reason: expect.stringContaining('despite a stall: the network is stalled'),
    })
  })

  it('does not pass if only one node answers', () => {
    const lone = [answering(0, { height: 100, peers: 1 }), silent(1), silent(2)]
    expect(judge([recorded(0, lone), recorded(second(50), lone)])).toMatchObject({
      state: 'unknown',
      reason: expect.stringContaining('node-1 does not answer: connection refused'),
    })
  })

  it('fails for a node that stays silent', () => {
    const looks = [0, 61].map((s) => recorded(second(s), [silent(0), ...three([0, 100 + s, 100 + s]).slice(1)]))
    expect(judge(looks)).toMatchObject({ state: 'fail', reason: 'node-0 does not answer: connection refused' })
    expect(judge(looks, { turnoverMs: 90_000 }), 'which may take longer to start').toMatchObject({ state: 'unknown' })
  })

  it('keeps watching until all nodes have passed a close rule change', () => {
    const looks = [recorded(0, three([100, 100, 100])), recorded(second(20), three([110, 110, 110]))]
    expect(judge(looks, { upgradeHeights: [112] })).toMatchObject({
      state: 'waiting',
      reason: 'rules change at height 112, which all nodes must pass; the lowest is at 110',
    })
    expect(judge([...looks, recorded(second(28), three([114, 114, 114]))], { upgradeHeights: [112] }).state).toBe(
      'pass',
    )
    expect(judge(looks, { upgradeHeights: [50, 400] }).state).toBe('pass')
  })

  it('does not wait for a broken node at a past rule change if it is still to be replaced', () => {
    const behind = (height: number) => [...three([height, height, height]).slice(0, 2), answering(2, { height: 3 })]
    const looks = [recorded(0, behind(100)), recorded(second(4), behind(102))]
    const scope: GateScope = { kind: 'replicas', ordinals: [0, 1], moved: [0] }
    expect(judge(looks, { scope, subjects: [0, 1], upgradeHeights: [50] })).toMatchObject({ state: 'pass' })
  })

  it('judges only the nodes in scope, by comparison with the others', () => {
    const broken = (height: number) => [...three([height, height, height]).slice(0, 2), silent(2)]
    const looks = [recorded(0, broken(100)), recorded(second(4), broken(102))]
    const scope: GateScope = { kind: 'replicas', ordinals: [0, 1], moved: [0] }
    expect(judge(looks, { scope, subjects: [0, 1] })).toMatchObject({ state: 'pass' })
  })

  it('accepts a chain with a single node', () => {
    const looks = [100, 102].map((height) => recorded(second(height), [answering(0, { height })]))
    expect(judge(looks, { subjects: [0] })).toMatchObject({ state: 'pass' })
  })
})

describe('the network gate before the first replacement', () => {
  const network = { scope: { kind: 'network' } } as const

  it('passes at once if the newest block is recent', () => {
    const looks = [recorded(second(1_000), three([100, 100, 100], { headAtMs: second(995) }))]
    expect(judge(looks, network)).toMatchObject({ state: 'pass', reason: 'the network produces blocks, at height 100' })
  })

  it('waits if the newest block is old, and fails if no other follows', () => {
    const old = (s: number, height = 100) =>
      recorded(second(s), three([height, height, height], { headAtMs: second(100) }))
    expect(judge([old(1_000)], network)).toMatchObject({ state: 'waiting' })
    expect(judge([old(1_000), old(1_002, 101)], network)).toMatchObject({ state: 'pass' })
    expect(judge([old(1_000), old(1_040)], network)).toMatchObject({ state: 'fail', excuse: 'stalled-network' })
  })
})
