import type { CallOptions } from '@windlass/interfaces/caller'
import { nodeStatusPath } from '@windlass/interfaces/node-status'
import { expect, test } from 'vitest'
import { systemClock } from '../clock.ts'
import { askHandover, type OwnNode } from './handover.ts'

/** Stands in for a node of 0.6.0, which has no route for a handover. It and its peers add a block at each look. */
function earlierNode(peers: readonly { readonly height: number; readonly chain: string }[], pace: number): OwnNode {
  let looks = -1
  const call = async ({ request }: CallOptions) => {
    if (request.path !== nodeStatusPath) return { status: 404, body: '{}' }
    looks++
    const heads = peers.map((peer) => ({ ...peer, height: peer.height + pace * looks }))
    const status = { name: 'node-0', height: 10 + looks, headHash: '0x', peers: heads, lagBlocks: 0, syncing: false }
    return { status: 200, body: JSON.stringify(status) }
  }
  const clock = {
    ...systemClock,
    sleep: (wait) => systemClock.sleep(wait.ms === 1_000 ? { ...wait, ms: 0 } : wait),
  } satisfies typeof systemClock
  const place = { component: 'node', name: 'node-0', ordinal: 0, spec: { metricsPort: 'metrics' } }
  return { ...place, target: { call }, clock, signal: new AbortController().signal } as unknown as OwnNode
}

test.each([
  ['follows a little behind', [{ height: 7, chain: 'shared' }], 1, 10],
  ['stands still', [{ height: 7, chain: 'shared' }], 0, 7],
  ['has another chain', [{ height: 20, chain: 'refused' }], 1, 0],
])('an earlier node is judged by its status if its peer %s', async (_, peers, pace, heldHeight) => {
  expect(await askHandover(earlierNode(peers, pace), 'check')).toEqual({ height: 10, heldHeight })
})
