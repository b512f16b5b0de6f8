/** Condition for a label: equal or not equal to a value, or matched by a regular expression for the whole value. */
export type Matcher = string | { readonly not: string } | { readonly matches: string }

export type Matchers = Readonly<Record<string, Matcher | undefined>>

/** A metric that a catalogue of `contract` or a recording rule names. */
export interface Named {
  readonly name: string
}

/** The series of a metric whose labels match, as PromQL. */
export function select({ name }: Named, matchers: Matchers = {}): string {
  const conditions = Object.entries(matchers).flatMap(([label, matcher]) => {
    if (matcher === undefined) return []
    if (typeof matcher === 'string') return `${label}=${JSON.stringify(matcher)}`
    return 'not' in matcher
      ? `${label}!=${JSON.stringify(matcher.not)}`
      : `${label}=~${JSON.stringify(matcher.matches)}`
  })
  return conditions.length === 0 ? name : `${name}{${conditions.join(',')}}`
}

/** The buckets of a histogram: counters with the label `le`. */
export function bucketsOf(metric: Named, matchers?: Matchers): string {
  return select({ name: `${metric.name}_bucket` }, matchers)
}
