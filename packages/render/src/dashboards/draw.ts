import { type Panel, type Row, thresholdsOf } from './panel.ts'
import { lokiSource, prometheusSource } from './variables.ts'

/** A row or panel at its grid position, as Grafana stores it. A test compares all fields with Grafana's own schema. */
export function drawn({ id, x, y, w, h, ...subject }: Placed) {
  const place = { id, gridPos: { x, y, w, h } }
  if ('row' in subject) return { ...place, type: 'row', title: subject.row, collapsed: false, panels: [] } as const
  const { type, title, description } = subject.panel
  const datasource = type === 'logs' ? lokiSource : prometheusSource
  return { ...place, type, title, description, datasource, ...contents[type](subject.panel) }
}

const contents = { timeseries: timeseriesPanel, stat: statPanel, table: tablePanel, logs: logsPanel }

function timeseriesPanel(panel: Panel) {
  const { bounds, fromZero } = panel
  return {
    targets: prometheusTargets(panel, { range: true }),
    options: {
      legend: { showLegend: true, displayMode: 'list', placement: 'bottom', calcs: [] },
      tooltip: { mode: 'multi', sort: 'desc' },
    },
    fieldConfig: {
      defaults: {
        ...valueFields(panel),
        color: { mode: 'palette-classic' },
        custom: {
          drawStyle: 'line',
          lineWidth: 1,
          fillOpacity: 8,
          showPoints: 'never',
          spanNulls: false,
          axisSoftMin: fromZero ? 0 : undefined,
          thresholdsStyle: { mode: bounds === undefined ? 'off' : 'dashed' },
        },
      },
      overrides: [],
    },
  }
}

function statPanel(panel: Panel) {
  const { words } = panel
  return {
    targets: prometheusTargets(panel, { instant: true }),
    options: {
      reduceOptions: { calcs: ['lastNotNull'], fields: '', values: false },
      colorMode: 'value',
      graphMode: 'none',
      justifyMode: 'auto',
      orientation: 'auto',
      textMode: 'auto',
      wideLayout: true,
      showPercentChange: false,
      percentChangeColorMode: 'standard',
    },
    fieldConfig: {
      defaults: {
        ...valueFields(panel),
        color: { mode: 'thresholds' },
        mappings: words && [{ type: 'value', options: wordOptions(words) }],
      },
      overrides: [],
    },
  }
}

function wordOptions(words: Readonly<Record<number, string>>) {
  return Object.fromEntries(Object.entries(words).map(([value, text], index) => [value, { text, index }]))
}

function tablePanel(panel: Panel) {
  const { columns = {} } = panel
  const labels = Object.keys(columns)
  return {
    targets: prometheusTargets(panel, { instant: true }).map((target) => ({ ...target, format: 'table' })),
    options: { frameIndex: 0, showHeader: true, cellHeight: 'sm' },
    fieldConfig: {
      defaults: {
        thresholds: thresholdsOf(undefined),
        custom: { align: 'auto', cellOptions: { type: 'auto' }, inspect: false, filterable: true },
      },
      overrides: [],
    },
    transformations: [
      {
        id: 'organize',
        options: {
          excludeByName: { Time: true, Value: true },
          indexByName: Object.fromEntries(labels.map((label, index) => [label, index])),
          renameByName: columns,
        },
      },
    ],
  }
}

function logsPanel({ queries }: Panel) {
  return {
    targets: queries.map(({ text }, index) => ({
      refId: refIdOf(index),
      datasource: lokiSource,
      expr: text,
      queryType: 'range',
      editorMode: 'code',
      maxLines: 500,
    })),
    options: {
      showTime: true,
      showLabels: false,
      showCommonLabels: false,
      showLogContextToggle: false,
      wrapLogMessage: true,
      prettifyLogMessage: false,
      enableLogDetails: true,
      sortOrder: 'Descending',
      dedupStrategy: 'none',
    },
    fieldConfig: { defaults: {}, overrides: [] },
  }
}

function prometheusTargets({ queries }: Panel, kind: { readonly range: true } | { readonly instant: true }) {
  return queries.map(({ text, legend }, index) => ({
    refId: refIdOf(index),
    datasource: prometheusSource,
    expr: text,
    editorMode: 'code',
    ...kind,
    // With an empty legend Grafana shows the whole query; `__auto` shows the labels.
    legendFormat: legend === '' ? '__auto' : legend,
  }))
}

function refIdOf(index: number): string {
  return String.fromCharCode('A'.charCodeAt(0) + index)
}

function valueFields({ unit, max, bounds, whenEmpty }: Panel) {
  return { unit, max, noValue: whenEmpty, thresholds: thresholdsOf(bounds) }
}

/** Columns of a dashboard. */
const gridColumns = 24

type Placed = Readonly<Record<'id' | 'x' | 'y' | 'w' | 'h', number>> &
  ({ readonly row: string } | { readonly panel: Panel })

/** Places rows below one another and their panels from left to right, wrapping when a line is full. Ids start at 1. */
export function placed(rows: readonly Row[]): Placed[] {
  const places: Placed[] = []
  let y = 0
  for (const { title, panels } of rows) {
    places.push({ id: places.length + 1, row: title, x: 0, y, w: gridColumns, h: 1 })
    y += 1
    let x = 0
    let lineHeight = 0
    for (const panel of panels) {
      if (x + panel.width > gridColumns) {
        y += lineHeight
        x = 0
        lineHeight = 0
      }
      places.push({ id: places.length + 1, panel, x, y, w: panel.width, h: panel.height })
      x += panel.width
      lineHeight = Math.max(lineHeight, panel.height)
    }
    y += lineHeight
  }
  return places
}
