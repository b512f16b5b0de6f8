import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readExposition } from '../testing/exposition.ts'
import { kubeletMetrics, kubeStateMetrics, redisExporterMetrics } from './foreign-metrics.ts'

/** Names of the metrics in the exporter output that `scripts/generate/record-exporters.ts` recorded. */
function recorded(...recordings: readonly string[]): readonly string[] {
  return recordings.flatMap((name) =>
    readExposition(readFileSync(join(import.meta.dirname, 'fixtures/recordings', `${name}.txt`), 'utf8')).map(
      (family) => family.name,
    ),
  )
}

test.each([
  ['redis_exporter', redisExporterMetrics, recorded('redis-exporter')],
  ['kube-state-metrics', kubeStateMetrics, recorded('kube-state-metrics')],
  ['the kubelet', kubeletMetrics, recorded('kubelet', 'cadvisor')],
])('the catalogue of %s has only metrics that it exports', (_, catalogue, names) => {
  expect(names).toEqual(expect.arrayContaining(Object.values(catalogue).map(({ name }) => name)))
})
