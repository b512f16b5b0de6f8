import { expect, test } from 'vitest'
import type { Anomaly } from '../store/scored-transaction.ts'
import { AlertsToday } from './alerts-today.ts'

const hourMs = 3_600_000

function alert(hash: string, hour: number, fields: Partial<Anomaly> = {}): Anomaly {
  return { transaction: { hash }, source: 'node', scoredAtMs: hour * hourMs, ...fields } as Anomaly
}

test('counts each alert of a source once, for 24 hours', () => {
  const today = new AlertsToday()
  today.add([alert('0x1', 0), alert('0x2', 5), alert('0x3', 5, { source: 'topic' })])
  today.add([alert('0x2', 6), alert('0x4', 6, { isTest: true }), alert('0x5', 6, { replay: 'repeated' })])
  expect([23, 24, 29].map((hour) => today.of('node', hour * hourMs))).toEqual([2, 1, 0])
})
