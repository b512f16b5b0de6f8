import { expect, test } from 'vitest'
import type { Detector } from '../analyse/detector.ts'
import { readyChecks } from './health-checks.ts'

test.each(['away', 'reading'])('a topic that is %s reports all of its recent problems', (phase) => {
  const nowMs = 7_200_000
  const state = {
    phase,
    lagMessages: 0,
    losses: [
      { message: 'the history is lost', atMs: nowMs },
      { message: 'Kafka deleted 7 messages', atMs: nowMs },
      { message: 'long ago', atMs: 0 },
    ],
  }
  const sources = [{ kind: 'kafka', name: 'topic', work: 'both', state }]
  const detector = {
    announcements: { contracts: new Set() },
    model: {},
    sources,
    failureOf: () => undefined,
  } as unknown as Detector
  expect(readyChecks({ detector, redis: undefined, nowMs })[1]).toMatchObject({
    isDegraded: true,
    reason: expect.stringMatching(/the history is lost; Kafka deleted 7 messages$/),
  })
})
