import type { Metric, MetricCatalogue } from '@windlass/interfaces/metric'
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client'

/** If the catalogue defines labels, they come first and all of them are required. */
type Arguments<Label extends string, Rest extends unknown[]> = [Label] extends [never]
  ? Rest
  : [labels: Readonly<Record<Label, string | number>>, ...rest: Rest]

/** The methods of a metric, by its type. */
interface Methods<Label extends string> {
  counter: { inc(...values: Arguments<Label, [value?: number]>): void }
  gauge: {
    set(...values: Arguments<Label, [value: number]>): void
    inc(...values: Arguments<Label, [value?: number]>): void
    dec(...values: Arguments<Label, [value?: number]>): void
    /** Removes all label values, so that those of objects that no longer exist are not exported. */
    reset(): void
  }
  histogram: { observe(...values: Arguments<Label, [value: number]>): void }
}

type MetricOf<M extends Metric> = Methods<M['labels'][number]>[M['type']]

/** The metrics of one process. */
export interface Metrics<Catalogue extends MetricCatalogue = MetricCatalogue> {
  /** Each metric of the catalogue, by its name in the code. */
  readonly metric: { readonly [Key in keyof Catalogue]: MetricOf<Catalogue[Key]> }
  readonly registry: Registry
  readonly contentType: string
  /** All metrics in the Prometheus text format. */
  text(): Promise<string>
  /** `listener` runs before each scrape, to set values that are cheaper to read than to track. */
  onScrape(listener: () => void | Promise<void>): void
}

/**
 * Creates the metrics of a catalogue in their own registry, with the default metrics of the process.
 *
 * Metrics without labels are exported from the start, as zero.
 */
export function createMetrics<const Catalogue extends MetricCatalogue>(catalogue: Catalogue): Metrics<Catalogue> {
  const registry = new Registry()
  collectDefaultMetrics({ register: registry })
  const listeners: (() => void | Promise<void>)[] = []
  const metric = Object.fromEntries(
    Object.entries(catalogue).map(([key, definition]) => [key, createMetric(definition, registry)]),
  )
  return {
    // Each entry was created from the definition that its type is derived from.
    metric: metric as Metrics<Catalogue>['metric'],
    registry,
    contentType: registry.contentType,
    async text() {
      for (const listener of listeners) await listener()
      return registry.metrics()
    },
    onScrape: (listener) => void listeners.push(listener),
  }
}

function createMetric({ type, name, help, labels, buckets }: Metric, registry: Registry): object {
  const options = { name, help, labelNames: labels, registers: [registry] }
  if (type === 'counter') return new Counter(options)
  if (type === 'gauge') return new Gauge(options)
  return new Histogram(buckets === undefined ? options : { ...options, buckets: [...buckets] })
}
