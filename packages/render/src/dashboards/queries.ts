import { type Matchers, type Named, select } from '../promql/select.ts'
import { type Query, query } from './panel.ts'
import { inPods } from './variables.ts'

type Selection = { readonly labels?: readonly string[]; readonly matchers?: Matchers }

/** Growth of a counter per second, at the resolution of the panel; by default that of the selected pods. */
export function rate(counter: Named, matchers: Matchers = inPods): string {
  return `rate(${select(counter, matchers)}[$__rate_interval])`
}

/** A query whose series differ in these labels, which are its legend. */
export function by(labels: readonly string[], expression: string, name?: string): Query {
  return query(expression, { name, labels })
}

/** The value of a metric in each selected pod. */
export function perPod(metric: Named, name?: string): Query {
  return by(['pod'], select(metric, inPods), name)
}

/** The sum of the series for each combination of these labels. */
export function sumBy(labels: readonly string[], series: string, name?: string): Query {
  return by(labels, `sum by (${labels.join(', ')}) (${series})`, name)
}

/** Growth of a counter of the selected pods per second, for each combination of these labels. */
export function perSecond(labels: readonly string[], counter: Named): Query {
  return { ...sumBy(labels, rate(counter)), unit: 'cps' }
}

export function perMinute(labels: readonly string[], counter: Named): Query {
  return { ...by(labels, `${perSecond(labels, counter).text} * 60`), unit: 'cpm' }
}

/** A part relative to its whole, for each combination of these labels. */
export function ratio(labels: readonly string[], part: string, whole: string): Query {
  return { ...by(labels, `${part} / ${whole}`), unit: 'percentunit' }
}

/** The sum of some series relative to the sum of others. */
export function share(name: string, part: string, whole: string): Query {
  return { ...query(`sum (${part}) / sum (${whole})`, { name }), unit: 'percentunit' }
}

/** A percentile of a histogram of seconds: in total, or for each combination of `labels`. */
export function percentile(rank: number, histogram: Named, { labels = [], matchers = inPods }: Selection = {}): Query {
  const buckets = sumBy(['le', ...labels], rate({ name: `${histogram.name}_bucket` }, matchers))
  const name = labels.length === 0 ? `p${rank}` : undefined
  return { ...by(labels, `histogram_quantile(${rank / 100}, ${buckets.text})`, name), unit: 's' }
}

export function percentiles(histogram: Named, matchers: Matchers = inPods): Query[] {
  return [50, 95, 99].map((rank) => percentile(rank, histogram, { matchers }))
}
