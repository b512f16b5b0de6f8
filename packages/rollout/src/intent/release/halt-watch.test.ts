import { systemClock as clock } from '@windlass/facts/clock'
import type { Observation } from '@windlass/target/observation'
import type { Target } from '@windlass/target/target'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { chainGate, workload } from '../../../testing/simulated-release.ts'
import { HaltWatch } from './halt-watch.ts'

const head = { get: '/status', height: 'result.sync_info.latest_block_height' }
const custom = { quorum: 'none', requests: { head, hash: { get: '/{height}', value: 'hash' } } } as const
const node = simulatedResource({ id: 'sim/node', body: goodBody })

test.for([
  ['failed', 50, 'pass'],
  ['failed', 49, 'unknown'],
  ['failed', 51, 'unknown'],
  ['progressing', 50, 'unknown'],
])('for a halt at 50, a %s node that has stored block %i gives %s', async ([state, stored, expected], { signal }) => {
  const replicas = [{ name: 'node-0', ordinal: 0, readiness: { state } }]
  const observation = { resources: [{ id: node.id, replicas }] } as unknown as Observation
  const target = {
    call: () => Promise.reject(new Error('connection refused')),
    logs: () => [{ text: `INF ABCI Replay Blocks appHeight=0 module=consensus storeHeight=${stored}` }],
  } as unknown as Target
  const watch = new HaltWatch({ height: 50, workloads: [{ ...workload(node, 1), gates: [{ ...chainGate, custom }] }] })
  expect(await watch.look({ target, clock, signal }, observation)).toMatchObject({ state: expected })
})
