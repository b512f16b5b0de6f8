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
  power: { get: '/status', value: 'power' },
}
const node = simulatedResource({ id: 'sim/node', body: goodBody })
const validator = simulatedResource({ id: 'sim/validator', body: goodBody, needs: [node.id] })
const gate = { ...chainGate, blockTimeSeconds: 1, custom: { quorum: 'none', requests } } as const
const workloads = [workload(node, 2), workload(validator, 1)].map((one) => ({ ...one, gates: [gate] }))
const rendered = { resources: [node, validator], workloads }

interface Course {
  /** The seconds after its copy for which the first node keeps its old height, and lacks a peer. */
  readonly behind?: number
  readonly alone?: number
  /** The seconds after that copy for which the validator has only the second node as its peer. */
  readonly redials?: number
  readonly power?: number
  readonly blocksPerSecond?: number
  readonly atHalt?: 'hangs' | 'has exited'
}

/** Backs up two nodes, and returns the simulated seconds between the end of the first copy and the start of the second. */
async function pauseSeconds(course: Course): Promise<number> {
  const { behind = 0, alone = 0, redials = 0, power = 10, blocksPerSecond = 1, atHalt } = course
  const { clock, target: simulated } = simulate()
  const { signal } = new AbortController()
  const copyMs = 60_000
  const returnsAtMs = clock.nowMs() + copyMs
  const sinceReturn = () => (clock.nowMs() - returnsAtMs) / 1_000
  const replicas = [0, 1].map((ordinal) => ({ ordinal, name: `node-${ordinal}` }))
  let seconds = Number.NaN
  const target = {
    records: simulated.records,
    observe: async () => ({
      resources: [
        { id: node.id, replicas },
        { id: validator.id, replicas: [{ ordinal: 0, name: 'validator-0' }] },
      ],
    }),
    async call(call: { component: string; replica: number; request: { path: string }; signal: AbortSignal }) {
      if (atHalt === 'hangs') await clock.sleep({ ms: copyMs, signal: call.signal })
      if (atHalt) throw new Error('connection refused')
      const isWithin = (limit: number) => call.replica === 0 && sinceReturn() >= 0 && sinceReturn() < limit
      const isValidator = call.component === validator.component
      const height = isWithin(behind) ? 40 : 100 + Math.floor(sinceReturn() * blocksPerSecond)
      const status = {
        hash: call.request.path,
        peers: isWithin(isValidator ? redials : alone) ? 1 : 2,
        power: isValidator ? power : 0,
        result: { sync_info: { latest_block_height: height } },
      }
      return { status: 200, body: JSON.stringify(status) }
    },
    volumes: {
      backedUp: () => [{ resource: node.id, stopsReplicas: true }],
      async takeBackup({ inTurn = (_, copy) => copy() }: BackupRequest) {
        await inTurn('node-0', () => clock.sleep({ ms: copyMs, signal }))
        await inTurn('node-1', async () => {
          seconds = sinceReturn()
        })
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
  ['is dialled late by its validator', { redials: 100 }, 100],
  ['is never dialled again by a node without a vote', { redials: 1e6, power: 0 }, 2],
  ['belongs to a chain that stands still', { blocksPerSecond: 0 }, 30],
  ['has exited at its halt height', { atHalt: 'has exited' }, 0],
])('the backup goes on after a node that %s', async (_, course, seconds) => {
  expect(await pauseSeconds(course)).toBeCloseTo(seconds, 0)
})

test.each<[Course, string]>([
  [{ behind: 1e6 }, 'node-0 does not catch up'],
  [{ redials: 1e6 }, 'node-1 is not stopped for its backup, because it may be the only peer of validator-0'],
  [{ atHalt: 'hangs' }, 'node-0 hangs'],
])('the backup ends at a node with %j', async (course, message) => {
  await expect(pauseSeconds(course)).rejects.toThrow(message)
})
