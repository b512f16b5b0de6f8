import { type ChainProgress, collectChainFacts } from '@windlass/facts/chain-facts'
import { nodeFindings } from '@windlass/facts/chain-findings'
import { followChain } from '@windlass/facts/follow-chain'
import { judgeChain } from '@windlass/facts/judge-chain'
import type { CallReply } from '@windlass/interfaces/caller'
import type { Target } from '@windlass/target/target'
import { describe, expect, it } from 'vitest'
import { hashOf } from '../../../testing/recorded-facts.ts'
import { SimulatedClock } from '../../../testing/simulated-clock.ts'
import { chainGate } from '../../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../../testing/simulated-target.ts'
import { SimulatedWorld } from '../../../testing/simulated-world.ts'

/** The answers of one node's clients at one moment; the rest of their answers is that of a healthy node. */
interface Moment {
  readonly height: number
  readonly executionPeers?: number
  readonly beaconPeers?: number
  readonly distance?: number
  readonly isOptimistic?: boolean
  readonly isOffline?: boolean
  readonly isPruned?: boolean
  /** Blocks from this height on are its own. */
  readonly ownFrom?: number
  readonly finalHeight?: number
  readonly isBeaconDown?: boolean
  /** Blocks that the execution client has yet to fetch. */
  readonly missing?: number
  readonly chainId?: number
}

const slotSeconds = 3
const spec = { ...chainGate, source: 'ethereum', blockTimeSeconds: slotSeconds } as const

const json = (value: unknown): CallReply => ({ status: 200, body: JSON.stringify(value) })
const hex = (value: number) => `0x${value.toString(16)}`

/** Answers in the form of go-ethereum 1.17.10 and Lodestar 1.5.1. */
function answer(moment: Moment, path: string, body: string | undefined): CallReply {
  const { height, executionPeers = 2, beaconPeers = 2, distance = 0, isOptimistic = false, finalHeight } = moment
  if (moment.isBeaconDown && path !== '/') throw new Error('connection refused')
  if (path === '/eth/v1/node/syncing') {
    const head = { head_slot: String(height), sync_distance: String(distance) }
    return json({
      data: { ...head, is_syncing: distance > 8, is_optimistic: isOptimistic, el_offline: moment.isOffline },
    })
  }
  if (path === '/eth/v1/node/peers?state=connected') {
    const peers = Array.from({ length: beaconPeers }, (_, peer) => ({
      peer_id: `16Uiu2HAm${peer}`,
      enr: '',
      last_seen_p2p_address: `/ip4/10.77.${peer}.2/tcp/9000`,
      state: 'connected',
      direction: 'inbound',
    }))
    return json({ data: peers, meta: { count: beaconPeers } })
  }
  const block = (at: number) => ({
    number: hex(at),
    hash: hashOf(at, at >= (moment.ownFrom ?? Number.POSITIVE_INFINITY) ? 'b' : 'a'),
    timestamp: hex(at * slotSeconds),
  })
  const calls: { id: number; method: string; params: string[] }[] = JSON.parse(body ?? '[]')
  return json(
    calls.map(({ id, method, params: [tag = ''] }) => {
      const reply = { jsonrpc: '2.0', id }
      if (method === 'web3_clientVersion') return { ...reply, result: 'Geth/v1.17.10-stable/linux-amd64/go1.25.1' }
      if (method === 'eth_chainId') return { ...reply, result: hex(moment.chainId ?? 1337) }
      if (method === 'eth_blockNumber') return { ...reply, result: hex(height) }
      if (method === 'net_peerCount') return { ...reply, result: hex(executionPeers) }
      if (method === 'eth_syncing')
        return { ...reply, result: moment.missing ? { currentBlock: '0x0', highestBlock: hex(moment.missing) } : false }
      if (method === 'eth_getBlockTransactionCountByNumber') return { ...reply, result: '0x0' }
      if (tag === 'finalized' && finalHeight === undefined)
        return { ...reply, error: { code: -39001, message: 'finalized block not found' } }
      if (tag === '0x0' && moment.isPruned)
        return { ...reply, error: { code: 4444, message: 'pruned history unavailable' } }
      const at = tag === 'latest' ? height : tag === 'finalized' ? Number(finalHeight) : Number(tag)
      return { ...reply, result: at <= height ? block(at) : null }
    }),
  )
}

async function look(moments: readonly Moment[], atSeconds = 0, reference?: Moment | 'away') {
  const clock = new SimulatedClock()
  const target = new SimulatedTarget(new SimulatedWorld(clock))
  target.call = async ({ replica, request }) => answer(moments[replica] ?? { height: 0 }, request.path, request.body)
  const callReference: Target['callReference'] = async (_, { path, body }) =>
    typeof reference === 'object' ? answer(reference, path, body) : Promise.reject(new Error('no connection'))
  const replicas = moments.map((_, ordinal) => ({ ordinal, name: `node-${ordinal}` }))
  const { signal } = new AbortController()
  const facts = await collectChainFacts({
    target: Object.assign(target, { callReference }),
    clock,
    signal,
    component: 'node',
    spec: { ...spec, reference: reference && 'https://other.example.org' },
    replicas,
  })
  return { ...facts, atMs: atSeconds * 1000 }
}

/** The verdict of the gate after it saw these moments, with the time of each in seconds. */
async function judge(looks: readonly (readonly [number, readonly Moment[], (Moment | 'away')?])[]) {
  let progress: ChainProgress | undefined
  for (const [atSeconds, moments, reference] of looks)
    progress = followChain({ before: progress, facts: await look(moments, atSeconds, reference), spec })
  if (!progress) throw new Error('nothing was observed')
  const subjects = progress.latest.nodes.map(({ ordinal }) => ordinal)
  return judgeChain({ progress, spec, scope: { kind: 'component' }, subjects, stalledNetwork: 'fail' })
}

const three = (height: number, third: Partial<Moment> = {}) => [{ height }, { height }, { height, ...third }]

describe('a node of go-ethereum and Lodestar', () => {
  it('has its state from both clients', async () => {
    const [node] = (await look([{ height: 40, executionPeers: 1, distance: 1, finalHeight: 16 }])).nodes
    expect(node).toMatchObject({
      state: 'answers',
      notReady: [],
      status: {
        version: 'Geth/v1.17.10-stable/linux-amd64/go1.25.1',
        chainId: 1337,
        genesisHash: hashOf(0),
        height: 40,
        headHash: hashOf(40),
        headTimestampSeconds: 120,
        finalizedHeight: 16,
        peers: [{ id: '16Uiu2HAm0', address: '/ip4/10.77.0.2/tcp/9000' }],
        beacon: { distanceSlots: 1, isUnverified: false },
      },
    })
  })

  it('answers although its first blocks are pruned', async () => {
    expect((await look([{ height: 40, isPruned: true }])).nodes).toMatchObject([{ status: { height: 40 } }])
  })

  it('does not answer if one of the clients does not', async () => {
    expect((await look([{ height: 40, isBeaconDown: true }])).nodes).toEqual([
      {
        state: 'silent',
        ordinal: 0,
        name: 'node-0',
        reason: 'its consensus client does not answer: connection refused',
      },
    ])
  })

  it('passes the gate although slots stay empty', async () => {
    const looks = [
      [0, three(60)],
      [12, three(60)],
      [15, three(61)],
      [21, three(62)],
    ] as const
    expect(await judge(looks)).toMatchObject({ state: 'pass', reason: 'one chain at height 62' })
  })

  it('has to catch up after a restart, when go-ethereum calls itself synced', async () => {
    const verdict = await judge([[0, three(60, { height: 36, distance: 62 })]])
    expect(verdict).toMatchObject({ state: 'waiting', reason: expect.stringContaining('24 blocks behind') })
  })

  it.each([
    { slotsPerSecond: 2, state: 'waiting' },
    { slotsPerSecond: 0, state: 'fail' },
  ])('whose consensus client replays $slotsPerSecond slots a second: $state', async ({ slotsPerSecond, state }) => {
    const moments = (at: number) => three(220 + at / 3, { height: 157, distance: 224 - slotsPerSecond * at })
    expect(await judge([0, 15, 30, 45, 60].map((at) => [at, moments(at)] as const))).toMatchObject({ state })
  })

  it('fails while it builds a chain of its own, although it has its peers and hardly lags', async () => {
    const cutOff = (height: number, own: number) => three(height, { height: own, ownFrom: 12 })
    expect(
      await judge([
        [0, cutOff(16, 13)],
        [3, cutOff(16, 13)],
      ]),
    ).toMatchObject({
      state: 'waiting',
      reason: expect.stringContaining('node-2 has different blocks than the others'),
    })
    expect(
      await judge([
        [0, cutOff(16, 13)],
        [12, cutOff(17, 14)],
      ]),
    ).toMatchObject({
      state: 'fail',
      reason: 'node-2 is on a different chain than the other nodes, at least from height 13 on',
    })
  })

  it.each([
    { lonely: { executionPeers: 0 }, client: 'execution' },
    { lonely: { beaconPeers: 0 }, client: 'consensus' },
  ])('fails if its $client client finds no peers', async ({ lonely, client }) => {
    expect(
      await judge([
        [0, three(60, lonely)],
        [15, three(65, lonely)],
        [30, three(70, lonely)],
      ]),
    ).toMatchObject({
      state: 'fail',
      reason: `node-2 has 0 of at least 1 peers: the ${client} client has no peers, for 30 s`,
    })
  })

  it('may take minutes to find the peers of a public network', async () => {
    const alone = (looks: number) =>
      Array.from({ length: looks }, (_, at) => [10 * at, [{ height: at, beaconPeers: 0 }]] as const)
    expect(await judge(alone(30))).toMatchObject({ state: 'waiting' })
    expect(await judge(alone(32))).toMatchObject({
      state: 'fail',
      reason: 'node-0 has 0 of at least 1 peers: the consensus client has no peers, for 310 s',
    })
  })

  it('is not taken for a stalled network while it has no peers', async () => {
    const looks = Array.from({ length: 10 }, (_, at) => [10 * at, [{ height: 60, beaconPeers: 0 }]] as const)
    expect(await judge(looks)).toMatchObject({ state: 'waiting', reason: expect.stringContaining('has no peers') })
  })

  it('does not pass as a long sync while it creeps a few slots behind', async () => {
    const looks = [0, 15, 30, 45].map((at) => [at, [{ height: 60 + at / 3, distance: at < 45 ? 20 : 19 }]] as const)
    expect(await judge(looks)).toMatchObject({
      state: 'waiting',
      reason: 'node-0 is at 75, 19 slots behind its network',
    })
  })

  it.each([
    { alone: { distance: 5000 }, reason: 'node-0 is at 90, 5000 slots behind its network' },
    { alone: { isOptimistic: true }, reason: 'the execution client of node-0 has not verified the newest blocks' },
  ])('is behind although no other node of the stack is ahead: $reason', async ({ alone, reason }) => {
    const looks = [
      [0, [{ height: 60, ...alone }]],
      [3, [{ height: 90, ...alone }]],
    ] as const
    expect(await judge(looks)).toMatchObject({ state: 'waiting', reason })
    const facts = await look([{ height: 90, ...alone }], 275)
    expect(nodeFindings({ component: 'node', resource: 'processes/node', spec, facts })).toMatchObject([
      { cause: 'behind', replica: 'node-0', facts: reason },
    ])
  })

  it('may need a day for its first sync, which the gate tells and does not wait for', async () => {
    const looks = [0, 10, 20, 30, 40].map((at) => {
      const moment = { height: 0, isOptimistic: true, missing: 20_000_000 - 400 * at }
      return [at, [moment, moment]] as const
    })
    expect(await judge(looks.slice(0, 2))).toMatchObject({
      state: 'waiting',
      reason: expect.stringContaining('node-0 is at 0 and has yet to fetch 19,996,000 blocks'),
    })
    expect(await judge(looks)).toMatchObject({
      state: 'pass',
      reason: expect.stringContaining(
        'node-1 syncs: 19,984,000 blocks are missing, it adds 400 a second, about 14 hours remain',
      ),
    })
  })

  it('keeps a first sync in which no number falls, beside nodes that go on', async () => {
    const syncing = { height: 0, isOptimistic: true, missing: 24_000_000 }
    const looks = Array.from({ length: 14 }, (_, step) => [10 * step, three(500 + 3 * step, syncing)] as const)
    expect(await judge(looks.slice(0, 10))).toMatchObject({ state: 'waiting' })
    expect(await judge(looks)).toMatchObject({ state: 'pass', reason: expect.stringContaining('node-2 syncs') })
  })

  it.each([
    { isOffline: false, state: 'pass', reason: 'does not say yet how far it is' },
    { isOffline: true, state: 'waiting', reason: 'the consensus client cannot reach the execution client' },
  ])('reports no progress at the beginning of its first sync: $reason', async ({ isOffline, state, reason }) => {
    const looks = Array.from(
      { length: 13 },
      (_, at) => [10 * at, [{ height: 0, isOptimistic: true, isOffline }]] as const,
    )
    expect(await judge(looks)).toMatchObject({ state, reason: expect.stringContaining(reason) })
  })

  it('is reported with a network whose blocks do not become final', async () => {
    const facts = await look([{ height: 300, finalHeight: 96 }], 901)
    expect(nodeFindings({ component: 'node', resource: 'processes/node', spec, facts })).toMatchObject([
      { cause: 'stalled-network', state: 'degraded', facts: expect.stringContaining('final since height 96') },
    ])
  })

  it('does not make the network look stalled while its first sync takes long', async () => {
    const looks = [0, 15, 30, 45, 60, 75].map((at) => [at, [{ height: 0, isOptimistic: true }]] as const)
    expect(await judge(looks)).toMatchObject({
      state: 'waiting',
      reason: expect.stringContaining('the execution client of node-0 has not verified the newest blocks'),
    })
  })
})

describe('a reference node', () => {
  const findings = async (moments: readonly Moment[], reference: Moment | 'away') =>
    nodeFindings({ component: 'node', resource: 'node', spec, facts: await look(moments, 180, reference) })
  const astray = (height: number) => ({ height, ownFrom: 50 })

  it('leaves nodes unverified that agree on another chain', async () => {
    const looks = [0, 4].map((more) => [3 * more, Array(3).fill(astray(60 + more)), { height: 60 + more }] as const)
    expect(await judge(looks)).toMatchObject({
      state: 'pass',
      unverified: [{ what: expect.stringContaining('cannot tell who is right') }],
    })
  })

  it('counts more than the majority of the nodes', async () => {
    expect(await findings([astray(60), astray(60), { height: 60 }], { height: 59 })).toMatchObject([
      { replica: 'node-0', facts: 'node-0 has other blocks than the reference node' },
      { replica: 'node-1', cause: 'diverged' },
    ])
  })

  it('shows that the nodes are stuck, and not their network', async () => {
    const looks = [0, 15, 30, 45, 60].map((at) => [at, three(60), { height: 60 + at / 3 }] as const)
    expect(await judge(looks)).toMatchObject({
      state: 'fail',
      reason: expect.stringContaining('node-0 is at 60, 20 blocks behind the reference node'),
    })
  })

  it.each([
    { reference: 'away', reason: 'no connection' },
    { reference: { height: 60, ownFrom: 0, chainId: 1 }, reason: 'it follows the chain 1' },
    { reference: { height: 22 }, reason: 'it is 40 blocks behind' },
  ] as const)('blocks nothing, and is reported, if $reason', async ({ reference, reason }) => {
    const remark = `not compared with the reference node: ${reason}`
    expect(await judge([60, 62].map((height) => [height, three(height), reference]))).toMatchObject({
      state: 'pass',
      facts: { remarks: [remark] },
    })
    expect(await findings(three(62), reference)).toMatchObject([{ state: 'healthy', facts: `node was ${remark}` }])
  })
})
