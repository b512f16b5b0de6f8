import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { nodeMetrics } from '@windlass/chain/schemas/node-metrics'
import { trafficMetrics } from '@windlass/chain/schemas/traffic-metrics'
import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import type { MetricCatalogue } from '@windlass/interfaces/metric'
import { processMetrics } from '@windlass/interfaces/process-metrics'
import { beforeAll, describe, expect, test, vi } from 'vitest'
import { type MetricFamily, readExposition } from '../../../packages/interfaces/testing/exposition.ts'
import type { Place } from './place.ts'

const packages = resolve(import.meta.dirname, '../../../packages')

interface Exporter {
  readonly name: string
  readonly catalogue: MetricCatalogue
  readonly port: 'metrics' | 'trafficMetrics' | 'api'
  readonly path: string
  /** Sources that set its metrics. */
  readonly sources: string
  /** Metric that is above 0 once the program has done some work. */
  readonly atWork: string
}

const exporters: readonly Exporter[] = [
  {
    name: 'a node',
    catalogue: nodeMetrics,
    port: 'metrics',
    path: '/metrics',
    sources: 'chain/src/{node.ts,node/*.ts}',
    atWork: nodeMetrics.txProcessed.name,
  },
  {
    name: 'the traffic generator',
    catalogue: trafficMetrics,
    port: 'trafficMetrics',
    path: '/metrics',
    sources: 'chain/src/traffic/*.ts',
    atWork: trafficMetrics.transfersSent.name,
  },
  {
    name: 'the detector',
    catalogue: detectorMetrics,
    port: 'api',
    path: '/api/metrics',
    sources: 'detect/src/**/*.ts',
    atWork: detectorMetrics.transactionsProcessed.name,
  },
]

async function scrape({ path, atWork }: Exporter, port: number): Promise<readonly MetricFamily[]> {
  const families = readExposition(await (await fetch(`http://127.0.0.1:${port}${path}`)).text())
  const done = families.find((family) => family.name === atWork)?.samples ?? []
  if (!done.some(({ value }) => Number(value) > 0)) throw new Error(`no work was done: ${atWork}`)
  return families
}

/** Compares what the programs of a running stack export with their catalogues. */
export function describeExportedMetrics(placeOf: () => Place): void {
  describe.each(exporters)('the metric catalogue of $name', (exporter) => {
    const { catalogue, port, sources } = exporter
    let exported: readonly MetricFamily[]
    const family = (metric: string) => exported.find((candidate) => candidate.name === metric)

    beforeAll(async () => {
      exported = await vi.waitFor(() => scrape(exporter, placeOf().ports[port]), { timeout: 120_000, interval: 200 })
    })

    test.each([...Object.values(catalogue), ...Object.values(processMetrics)])(
      'describes $name as exported',
      (metric) => {
        expect(family(metric.name)).toMatchObject({ type: metric.type })
        const labels = metric.type === 'histogram' ? [...metric.labels, 'le'] : metric.labels
        for (const sample of family(metric.name)?.samples ?? [])
          expect(Object.keys(sample.labels).filter((label) => !labels.includes(label))).toEqual([])
      },
    )

    test('contains every metric of its program', () => {
      const known = new Set(Object.values(catalogue).map((metric) => metric.name))
      const others = exported.filter((each) => !known.has(each.name) && !/^(process|nodejs)_/.test(each.name))
      expect(others.map((each) => each.name)).toEqual([])
    })

    test('contains no metric that is never set, even if it is exported as zero', () => {
      const code = globSync(sources, { cwd: packages, exclude: (path) => path.endsWith('.test.ts') })
        .map((path) => readFileSync(join(packages, path), 'utf8'))
        .join('\n')
      // A metric is set directly, or passed to a function that sets it.
      const unset = Object.keys(catalogue).filter(
        (key) => !new RegExp(`\\b${key}\\s*\\.(inc|set|observe)\\(|\\(metric\\.${key}\\)`).test(code),
      )
      expect(unset).toEqual([])
    })
  })
}
