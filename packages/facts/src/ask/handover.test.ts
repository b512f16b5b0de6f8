import { expect, test } from 'vitest'
import { systemClock } from '../clock.ts'
import { askHandover, type OwnNode } from './handover.ts'

test('a node without the route for a handover is refused as outdated', async () => {
  const target = { call: async () => ({ status: 404, body: '{}' }) }
  const place = { component: 'node', name: 'node-0', ordinal: 0, spec: { metricsPort: 'metrics' } }
  const node = { ...place, target, clock: systemClock, signal: new AbortController().signal } as unknown as OwnNode
  await expect(askHandover(node, 'check')).rejects.toMatchObject({
    code: 'ROLLOUT_OUTDATED_WORKLOAD',
    hint: expect.stringContaining('--update-images'),
  })
})
