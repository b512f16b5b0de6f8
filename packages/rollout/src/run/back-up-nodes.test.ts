import type { Target } from '@windlass/target/target'
import type { BackupRequest } from '@windlass/target/volumes'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { chainGate, workload } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { backUpNodes } from './back-up-nodes.ts'

const requests = {
  head: { get: '/status', height: 'result.sync_info.latest_block_height', hash: 'hash' },
  hash: { get: '/{height}', value: 'hash' },
  peers: { get: '/status', value: 'peers' },
}
const node = simulatedResource({ id: 'sim/node', body: goodBody })
const gate = { ...chainGate, blockTimeSeconds: 1, custom: { quorum: 'none', requests } } as const
const rendered = { resources: [node], workloads: [{ ...workload(node, 2), gates: [gate] }] }

interface Course {
  /** The seconds after its copy for which the first node keeps its old height, and lacks a peer. */
  readonly behind?: number
  readonly alone?: number
  readonly blocksPerSecond?: number
  readonly atHalt?: 'hangs' | 'has exited'
}

/** Backs up two nodes, and returns the simulated seconds between the end of the first copy and the start of the second. */
async function pauseSeconds({ behind = 0, alone = 0, blocksPerSecond = 1, atHalt }: Course): Promise<number> {
  const { clock, target: simulated } = simulate()
  const { signal } = new AbortController()
  const copyMs = 60_000
  const returnsAtMs = clock.nowMs() + copyMs
  const sinceReturn = () => (clock.nowMs() - returnsAtMs) / 1_000
  const replicas = [0, 1].map((ordinal) => ({ ordinal, name: `node-${ordinal}` }))
  let seconds = Number.NaN
  const target = {
    records: simulated.records,
    observe: async () => ({ resources: [{ id: node.id, replicas }] }),
    async call(call: { replica: number; request: { path: string }; signal: AbortSignal }) {
      if (atHalt === 'hangs') await clock.sleep({ ms: copyMs, signal: call.signal })
      if (atHalt) throw new Error('connection refused')
      const isWithin = (limit: number) => call.replica === 0 && sinceReturn() >= 0 && sinceReturn() < limit
      const height = isWithin(behind) ? 40 : 100 + Math.floor(sinceReturn() * blocksPerSecond)
      const status = {
        hash: call.request.path,
        peers: isWithin(alone) ? 1 : 2,
        result: { sync_info: { latest_block_height: height } },
      }
      return { status: 200, body: JSON.stringify(status) }
    },
    volumes: {
      backedUp: () => [{ resource: node.id, stopsReplicas: true }],
      async takeBackup({ inTurn = (_, copy) => copy() }: BackupRequest) {
        await inTurn('node-0', () => clock.sleep({ ms: copyMs, signal }))
        seconds = sinceReturn()
      },
    },
  } as unknown as Target
  await backUpNodes(
    { target, clock, signal, rendered, component: 'node', report() {} },
    node.id,
    atHalt && { isHalted: true },
  )
  return seconds
}

test.each<[string, Course, number]>([
  ['catches up', { behind: 10 }, 12],
  ['gets its validator back', { alone: 15 }, 17],
  ['has lost a peer for good', { alone: 1e6 }, 30],
  ['belongs to a chain that stands still', { blocksPerSecond: 0 }, 30],
  ['has exited at its halt height', { atHalt: 'has exited' }, 0],
])('the backup goes on after a node that %s', async (_, course, seconds) => {
  expect(await pauseSeconds(course)).toBeCloseTo(seconds, 0)
})

test.each<[Course, string]>([
  [{ behind: 1e6 }, 'node-0 does not catch up'],
  [{ atHalt: 'hangs' }, 'node-0 hangs'],
])('the backup ends at a node with %j', async (course, message) => {
  await expect(pauseSeconds(course)).rejects.toThrow(message)
})
