import type { SourceStatus, StreamStatus } from '@windlass/interfaces/stream-status'
import { expect, test } from 'vitest'
import { lagFindings, topicLines } from './consumer-lag.ts'
import { metricsIn } from './subjects/detector-findings.ts'

function statusWith(source: Partial<SourceStatus>): StreamStatus {
  const sources: SourceStatus[] = [{ kind: 'kafka', name: 'chain', phase: 'reading', transactionsScored: 0, ...source }]
  return { model: null, sources, transactionsScored: 0, anomalies: 0 }
}

const parallel = { rulesLagMessages: 0 }

test.each([
  ['kafka_consumer_lag', [[0, 1]], {}, 'do not help without `config.parallelScoring`'],
  ['kafka_consumer_lag', [[0, 1]], parallel, 'More consumers would help, up to 2'],
  ['kafka_consumer_lag', [[0], [1]], parallel, 'only with more partitions'],
  ['kafka_rules_lag', [[0, 1], []], parallel, 'One consumer runs the rules'],
])('says whether more consumers help against %s with the partitions %j and %j', (metric, shares, source, advice) => {
  const readings = shares.map((partitions) => ({
    component: 'consumer',
    status: statusWith(source),
    ...metricsIn(partitions.map((partition) => `${metric}{topic="chain",partition="${partition}"} 900`).join('\n')),
  }))
  expect(lagFindings(readings)).toMatchObject([
    { facts: expect.stringContaining('1800 messages behind'), likely: expect.stringContaining(advice) },
  ])
})

test('the status shows both lags, or that the rules are off', () => {
  expect(topicLines(statusWith({ lagMessages: 3, rulesLagMessages: 70 }))).toEqual([
    'topic chain: scoring is 3 messages behind, the rules 70',
  ])
  expect(topicLines(statusWith({ lagMessages: 3, areRulesOff: true }))).toEqual([
    expect.stringContaining('rules are switched off'),
  ])
})
