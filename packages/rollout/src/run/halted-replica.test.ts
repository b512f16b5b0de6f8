import { systemClock as clock } from '@windlass/facts/clock'
import type { Target } from '@windlass/target/target'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { chainGate, workload } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { untilReplicaHalts } from './halted-replica.ts'

const head = { get: '/status', height: 'result.sync_info.latest_block_height' }
const requests = { head, hash: { get: '/{height}', value: 'hash' } }
const custom = { quorum: 'none', requests, halt: { height: 50, resumeMs: 1 } } as const
const node = simulatedResource({ id: 'sim/node', body: goodBody })
const rendered = { resources: [node], workloads: [{ ...workload(node, 1), gates: [{ ...chainGate, custom }] }] }

test.each([
  ['INF committed state block_app_hash=AB height=31 module=state', false],
  ['INF ABCI Replay Blocks appHeight=31 module=consensus stateHeight=31 storeHeight=31', false],
  ['INF committed state block_app_hash=AB height=49 module=state', true],
  ['ERR UPGRADE "v2" NEEDED at height: 50', true],
  ['exiting', true],
])('a crashing node that has logged `%s` gets the program for height 50: %s', async (text, isReplaced) => {
  const replicas = [{ name: 'node-0', ordinal: 0, digest: 'old', readiness: { state: 'failed' } }]
  const target = {
    observe: async () => ({ resources: [{ id: node.id, replicas }] }),
    call: () => Promise.reject(new Error('connection refused')),
    logs: () => [{ text }],
  } as unknown as Target
  const plan = { rendered, halted: new Map([[node.id, 'old']]) }
  const { signal } = new AbortController()
  const waits = untilReplicaHalts({ resource: node.id, component: 'node', ordinal: 0 }, { target, clock, signal, plan })
  expect((await waits.next()).value).toEqual(isReplaced || expect.objectContaining({ state: 'waiting' }))
})

test.each([
  ['is stuck while all upgraded nodes crash', ['failed', 'failed'], 0, 'fail'],
  ['gets blocks while all upgraded nodes crash', ['failed', 'failed'], 1, 'waiting'],
  ['is stuck while one upgraded node migrates', ['failed', 'progressing'], 0, 'waiting'],
])('the wait for a node that %s', async (_, states, blocksPerPoll, expected) => {
  const upgraded = states.map((state, at) => ({
    name: `node-${at + 1}`,
    ordinal: at + 1,
    digest: node.digest,
    readiness: { state, detail: 'panic: no upgrade handler' },
  }))
  const replicas = [{ name: 'node-0', ordinal: 0, digest: 'old', readiness: { state: 'ready' } }, ...upgraded]
  let polls = 0
  const status = () => ({ hash: 'ab', result: { sync_info: { latest_block_height: 30 + polls * blocksPerPoll } } })
  const target = {
    observe: async () => ({ resources: [{ id: node.id, replicas }] }),
    call: async () => ({ status: 200, body: JSON.stringify(status()) }),
  } as unknown as Target
  const context = {
    target,
    clock: simulate().clock,
    signal: new AbortController().signal,
    plan: { rendered, halted: new Map([[node.id, 'old']]) },
  }
  const waits = untilReplicaHalts({ resource: node.id, component: 'node', ordinal: 0 }, context)
  const reason = expect.stringMatching(/node-0 is at height 3.*node-1: panic: no upgrade handler/)
  expect((await waits.next()).value).toEqual({ state: 'waiting', reason })
  polls++
  await context.clock.sleep({ ms: 600_000, signal: context.signal })
  expect((await waits.next()).value).toEqual({ state: expected, reason })
})
