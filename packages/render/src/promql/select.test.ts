import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeMetrics } from '@windlass/chain/schemas/node-metrics'
import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import type { Metric } from '@windlass/interfaces/metric'
import { processMetrics } from '@windlass/interfaces/process-metrics'
import { expect, test } from 'vitest'
import { readExposition } from '../../../interfaces/testing/exposition.ts'
import { testStacks } from '../kubernetes/monitoring/testing/test-stacks.ts'
import { renderObjects } from '../kubernetes/render-kubernetes.ts'
import { select } from './select.ts'

const recordings = join(import.meta.dirname, '../../../interfaces/src/fixtures/recordings')

/** Labels that a scrape adds to every series; `le` is that of buckets. */
const common = ['namespace', 'pod', 'service', 'container', 'job', 'instance', 'endpoint', 'node', 'le']

test('selects series by labels with each of the three operators', () => {
  const matchers = { namespace: 'xai', method: { not: 'eth_call' }, code: { matches: '-32.*' }, pod: 'a"b\\d' }
  expect(select(nodeMetrics.rpcErrors, matchers)).toBe(
    String.raw`blockchain_rpc_errors_total{namespace="xai",method!="eth_call",code=~"-32.*",pod="a\"b\\d"}`,
  )
})

test('rules and panels select series only by labels that they have', () => {
  const own = [nodeMetrics, detectorMetrics, processMetrics].flatMap((metrics) => Object.values<Metric>(metrics))
  const recorded = readdirSync(recordings).flatMap((file) =>
    readExposition(readFileSync(join(recordings, file), 'utf8')),
  )
  const labels = new Map([
    ...own.map((metric) => [metric.name, [...metric.labels]] as const),
    ...recorded.map(({ name, samples }) => [name, samples.flatMap((sample) => Object.keys(sample.labels))] as const),
  ])
  const text = JSON.stringify(Object.values(testStacks).map((stack) => renderObjects({ stack }))).replaceAll('\\', '')
  const selectors = [...text.matchAll(/([a-z][a-z0-9_]+?)(?:_bucket|_count)?\{([a-z_]+[!=][^}]*)\}/g)]
  expect(selectors.length).toBeGreaterThan(300)
  for (const [selector, name = '', conditions = ''] of selectors)
    for (const [, label] of conditions.matchAll(/([a-z_]+)(?:=~|!=|=)"/g))
      if (labels.has(name)) expect([...common, ...(labels.get(name) ?? [])], selector).toContain(label)
})
