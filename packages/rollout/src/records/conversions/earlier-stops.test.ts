import { expect, test } from 'vitest'
import { baselineSchema } from '../../gates/baseline-record.ts'
import { stopsInBaseline, withoutEarlierStops } from './earlier-stops.ts'

const stored = { stoppedForKey: ['node-1'], secondSigners: ['both'], undeclaredSigners: ['bot', 'both'] }

test('a baseline keeps the stops of format 7, and that of the key guard prevails', () => {
  const { replicas, holders } = stopsInBaseline(baselineSchema.parse(stored))
  expect([replicas, Object.fromEntries(holders)]).toEqual([['node-1'], { bot: 'user', both: 'key-guard' }])
})

test('none is left once they are imported', () => {
  expect(stopsInBaseline({ ...stored, ...withoutEarlierStops })).toEqual({ replicas: [], holders: new Map() })
})
