/**
 * Units as Grafana names them: `short` abbreviates millions to Mil and `none` does not, `cps` and `cpm` are counts per
 * second and per minute, `Hs` is hashes per second.
 */
type Unit =
  | 'none'
  | 'short'
  | 'percentunit'
  | 'percent'
  | 's'
  | 'd'
  | 'bytes'
  | 'binBps'
  | 'cps'
  | 'cpm'
  | 'reqps'
  | 'Hs'

/** Shown if a missing series is good news: the counted event has not happened since the start. */
export const noneSoFar = 'none so far'

/** A panel of a dashboard, before it is placed on the grid. */
export interface Panel {
  readonly type: 'timeseries' | 'stat' | 'table' | 'logs'
  readonly title: string
  /** Explains the value shown and when to worry. */
  readonly description: string
  readonly queries: readonly Query[]
  /** In grid columns, of 24. */
  readonly width: number
  readonly height: number
  /** Time series and single values have a unit, by default that of their first query, and may have bounds and a maximum. */
  readonly unit?: Unit
  readonly bounds?: Bounds
  readonly max?: number
  /** Shown if the query returns no series. */
  readonly whenEmpty?: string
  /** Whether the axis of a time series starts at 0 instead of at the lowest value. */
  readonly fromZero?: boolean
  /** Text to show in place of a single value. */
  readonly words?: Readonly<Record<number, string>>
  /** Column titles of a table by label, in display order. */
  readonly columns?: Readonly<Record<string, string>>
}

export interface Row {
  readonly title: string
  readonly panels: readonly Panel[]
}

/** The other fields of a panel, of which the size has a default. */
type Settings = Omit<Panel, 'type' | 'title' | 'description' | 'width' | 'height'> &
  Partial<Pick<Panel, 'width' | 'height'>>

function panelOf(defaults: Pick<Panel, 'type' | 'width' | 'height' | 'fromZero'>) {
  return (title: string, description: string, settings: Settings): Panel => ({
    title,
    description,
    unit: settings.queries[0]?.unit ?? 'short',
    whenEmpty: 'no data',
    ...defaults,
    ...settings,
  })
}

/** Values over time, by default plain numbers in a third of the width. */
export const timeseries = panelOf({ type: 'timeseries', width: 8, height: 8, fromZero: true })

/** The last value, by default a plain number in a sixth of the width. */
export const stat = panelOf({ type: 'stat', width: 4, height: 4 })

/** One line for each current series. */
export const table = panelOf({ type: 'table', width: 24, height: 7 })

/** Log lines from Loki. */
export const logs = panelOf({ type: 'logs', width: 24, height: 12 })

/** A query of a panel to one of its data sources. */
export interface Query {
  readonly text: string
  /** Legend of each series, with labels as `{{pod}}`. */
  readonly legend: string
  readonly unit?: Unit | undefined
}

/** Legend of series of which each pod has one. */
export const named = { labels: ['pod'] } as const

/** A query whose legend is `name` followed by the values of `labels`. The series must have these labels. */
export function query(
  expression: string,
  legend: { readonly name?: string | undefined; readonly labels?: readonly string[] } = {},
): Query {
  const labels = (legend.labels ?? []).map((label) => `{{${label}}}`)
  return { text: expression, legend: [...(legend.name === undefined ? [] : [legend.name]), ...labels].join(' ') }
}

/** The values at which a panel turns to warning and to critical: the same at which alerts fire. */
interface Bounds {
  /** Which side of a bound is the bad one. */
  readonly bad: 'above' | 'below'
  readonly warning?: number
  readonly critical?: number
}

type Steps = Omit<Bounds, 'bad'>

export function above(steps: Steps): Bounds {
  return { bad: 'above', ...steps }
}

export function below(steps: Steps): Bounds {
  return { bad: 'below', ...steps }
}

/** The bounds as Grafana threshold steps: each colour applies from its value up, and the first has no lower limit. */
export function thresholdsOf(bounds: Bounds | undefined) {
  const { bad = 'above', warning, critical } = bounds ?? {}
  const marks = [
    ...(warning === undefined ? [] : [{ value: warning, color: 'orange' }]),
    ...(critical === undefined ? [] : [{ value: critical, color: 'red' }]),
  ]
  if (bad === 'above') return { mode: 'absolute', steps: [{ value: null, color: 'green' }, ...marks] }
  // Here each colour ends at its mark, and the next one starts there.
  const upwards = marks.toReversed()
  const colors = [...upwards.map(({ color }) => color), 'green']
  return {
    mode: 'absolute',
    steps: colors.map((color, index) => ({ value: upwards[index - 1]?.value ?? null, color })),
  }
}
