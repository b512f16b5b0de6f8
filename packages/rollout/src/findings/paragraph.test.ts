import { expect, test } from 'vitest'
import { votersGate } from '../../testing/simulated-voters.ts'
import { servingSentence } from './paragraph.ts'

test.each([
  [2, 'node-1 keeps serving.'],
  [60, expect.stringContaining('node-1 runs, but no block is made: validators with 10 of 100')],
])('beside a silent node, a head that is %i s old decides whether blocks are made', (ageSeconds, expected) => {
  const status = {
    height: 9,
    headHash: 'head',
    headTimestampSeconds: 0,
    peers: [{}, {}],
    custom: { id: 'sentry', power: 0 },
  }
  const nodes = [
    { ordinal: 0, name: 'node-0', state: 'silent', reason: 'connection refused' },
    { ordinal: 1, name: 'node-1', state: 'answers', status, notReady: [], hashes: { 9: 'head' } },
  ]
  const voters = [90, 10].map((power) => ({ id: `key-${power}`, power, isSigning: true }))
  // node-0 hangs, and still counts as ready.
  const replicas = nodes.map(({ name }) => ({ name, readiness: { state: 'ready', condition: { kind: 'ready' } } }))
  const input = {
    failure: { resource: 'sim/node' },
    rendered: { workloads: [] },
    observation: { resources: [{ id: 'sim/node', replicas }] },
    chains: [{ resource: 'sim/node', spec: votersGate, facts: { atMs: ageSeconds * 1_000, nodes, voters } }],
  }
  expect(servingSentence({ replica: 'node-2' } as never, input as never, true)).toEqual(expected)
})
