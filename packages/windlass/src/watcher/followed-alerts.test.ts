import type { NewEvent, Watch } from '@windlass/rollout/watch'
import { watchStateSchema } from '@windlass/rollout/watch-state'
import { expect, test } from 'vitest'
import { messageOf } from './alert-messages.ts'
import { FollowedAlerts } from './followed-alerts.ts'

const inBlock = (height: number, timestamp: number) =>
  ({ hash: `0x${height}`, blockHash: `0x${height}`, blockNumber: `${height}`, timestamp, severity: 'high' }) as const

test.for([
  { where: 'in a later block', height: 11, timestamp: 112, sent: ['over'] },
  { where: 'in a later block of the same second', height: 11, timestamp: 100, sent: ['over'] },
  { where: 'in an earlier block of the same second', height: 9, timestamp: 100, sent: [] },
  { where: 'on the chain before a reset', height: 24, timestamp: 50, sent: [] },
])('a recovery $where sends $sent', ({ height, timestamp, sent }) => {
  const types: string[] = []
  const watch = { state: watchStateSchema.parse({ sinceMs: 0 }), announce: ({ type }: NewEvent) => types.push(type) }
  const followed = new FollowedAlerts(watch as unknown as Watch, 'detector')
  const alert = { ...inBlock(10, 100), conditions: ['low'] }
  followed.add({ id: 'a', atMs: 0, ...messageOf('detector', alert, []) }, [alert])
  followed.recover([{ ...inBlock(height, timestamp), recovery: { condition: 'low', severity: 'high' } }], 0)
  expect(types).toEqual(sent)
})
