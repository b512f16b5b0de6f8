/** A metric that a Windlass process promises to export: the name and labels that rules and panels may use. */
export interface Metric {
  /** Prometheus name, with its unit as suffix; `_total` only for counters. */
  readonly name: string
  readonly type: 'gauge' | 'counter' | 'histogram'
  readonly help: string
  readonly labels: readonly string[]
  /** Upper bounds of a histogram's buckets, in the metric's unit. */
  readonly buckets?: readonly number[]
}

/** Metrics by the name used in code. */
export type MetricCatalogue = Readonly<Record<string, Metric>>

export function counter<const Labels extends readonly string[]>(name: string, help: string, ...labels: Labels) {
  return { name, type: 'counter', help, labels } as const
}

export function gauge<const Labels extends readonly string[]>(name: string, help: string, ...labels: Labels) {
  return { name, type: 'gauge', help, labels } as const
}

export function histogram<const Labels extends readonly string[]>(
  name: string,
  help: string,
  buckets: readonly number[],
  ...labels: Labels
) {
  return { name, type: 'histogram', help, labels, buckets } as const
}
