/** One metric with its samples, as in the Prometheus text format. */
export interface MetricFamily {
  readonly name: string
  readonly type: string
  readonly help: string
  readonly samples: readonly Sample[]
}

/** One sample line. Its name is that of the family, possibly with the suffix `_bucket`, `_sum` or `_count`. */
export interface Sample {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly value: string
}

/** Parses the output of an exporter into metrics, in their order. Throws on a malformed line. */
export function readExposition(text: string): MetricFamily[] {
  const families: { name: string; type: string; help: string; samples: Sample[] }[] = []
  for (const line of text.split('\n')) {
    const [, keyword, name = '', rest = ''] = /^# (HELP|TYPE) (\S+) ?(.*)$/.exec(line) ?? []
    if (keyword !== undefined) {
      const known = families.find((family) => family.name === name)
      const family = known ?? { name, type: 'untyped', help: '', samples: [] }
      if (known === undefined) families.push(family)
      if (keyword === 'TYPE') family.type = rest
      else family.help = rest
    } else if (line !== '' && !line.startsWith('#')) {
      const family = families.at(-1)
      const sample = readSample(line)
      if (family === undefined || !sample.name.startsWith(family.name))
        throw new Error(`no metric for this line: ${line}`)
      family.samples.push(sample)
    }
  }
  return families
}

/** Formats metrics in the Prometheus text format. */
export function writeExposition(families: readonly MetricFamily[]): string {
  return families
    .map(({ name, type, help, samples }) => {
      const lines = samples.map(({ name, labels, value }) => `${name}${writeLabels(labels)} ${value}\n`)
      return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`
    })
    .join('')
}

function readSample(line: string): Sample {
  const [, name, labels = '', value] = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)(?: \d+)?$/.exec(line) ?? []
  if (name === undefined || value === undefined) throw new Error(`not a sample: ${line}`)
  const pairs = labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)
  return { name, value, labels: Object.fromEntries(Array.from(pairs, ([, label = '', text = '']) => [label, text])) }
}

function writeLabels(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${text}"`)
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}
