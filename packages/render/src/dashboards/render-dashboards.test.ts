import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeMetrics } from '@windlass/chain/schemas/node-metrics'
import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import {
  kubeletMetrics,
  kubeStateMetrics,
  prometheusMetrics,
  redisExporterMetrics,
} from '@windlass/interfaces/foreign-metrics'
import type { Metric } from '@windlass/interfaces/metric'
import { processMetrics } from '@windlass/interfaces/process-metrics'
import type { Stack } from '@windlass/stack/stack'
import { Ajv } from 'ajv'
import { describe, expect, test } from 'vitest'
import { hasPromtool, promtool } from '../kubernetes/monitoring/testing/promtool.ts'
import { stackOf, testStacks } from '../kubernetes/monitoring/testing/test-stacks.ts'
import { recordedMetrics } from '../promql/recorded-metrics.ts'
import { renderDashboards } from './render-dashboards.ts'
import {
  describeDashboards,
  everyDashboard,
  everything,
  namespace,
  panelsOf,
  queriesOf,
} from './testing/every-dashboard.ts'

const metricNames = new Set(
  [
    detectorMetrics,
    kubeStateMetrics,
    kubeletMetrics,
    nodeMetrics,
    processMetrics,
    prometheusMetrics,
    recordedMetrics,
    redisExporterMetrics,
  ]
    .flatMap((catalogue): Metric[] => Object.values(catalogue))
    .flatMap(({ name, type }) => (type === 'histogram' ? [`${name}_bucket`, `${name}_count`, `${name}_sum`] : [name])),
)

function topicsOf(stack: Stack): string[] {
  return renderDashboards(stack, namespace).map(({ topic }) => topic)
}

/** The text of all queries of one dashboard. */
function queriesAbout(topic: string): string {
  return everyDashboard
    .filter((rendered) => rendered.topic === topic)
    .flatMap(queriesOf)
    .join('\n')
}

describe('the dashboards of a stack', () => {
  test('cover the components that it has', () => {
    expect(topicsOf(testStacks.chain)).toEqual(['overview', 'chain', 'resources', 'autoscaling'])
    expect(topicsOf(testStacks.detector)).toEqual([
      'overview',
      'detector',
      'consumers',
      'cache',
      'resources',
      'autoscaling',
    ])
    expect(topicsOf(testStacks.services)).toEqual(['overview', 'resources'])
  })

  test('do not exist without monitoring', () => {
    expect(topicsOf(stackOf({ node: { kind: 'chain' } }))).toEqual([])
  })

  test('do not depend on the order of components', () => {
    const reversed = {
      ...everything,
      components: Object.fromEntries(Object.entries(everything.components).toReversed()),
    }
    expect(JSON.stringify(renderDashboards(reversed, namespace))).toBe(JSON.stringify(everyDashboard))
  })

  test('have valid addresses for Grafana that differ between namespaces', () => {
    const elsewhere = renderDashboards(everything, 'another')
    const uids = [...everyDashboard, ...elsewhere].map(({ uid }) => uid)
    expect(new Set(uids).size).toBe(uids.length)
    for (const uid of uids) expect(uid).toMatch(/^[a-z0-9-]{1,40}$/)
  })

  test('link to each other, with the time range and the variables', () => {
    const addresses = everyDashboard.map(({ uid }) => `/d/${uid}`)
    for (const { uid, dashboard } of everyDashboard) {
      expect(dashboard.links.map(({ url }) => url)).toEqual(addresses.filter((address) => address !== `/d/${uid}`))
      expect(dashboard.links.every(({ keepTime, includeVars }) => keepTime && includeVars)).toBe(true)
    }
  })

  test('show every metric of a node, a detector and a cache', () => {
    for (const { name } of Object.values(nodeMetrics)) expect(queriesAbout('chain')).toContain(name)
    const detection = `${queriesAbout('detector')}${queriesAbout('consumers')}${queriesAbout('cache')}`
    for (const metric of Object.values(detectorMetrics))
      if (metric !== detectorMetrics.cacheHitRate) expect(detection).toContain(metric.name)
    for (const { name } of Object.values(redisExporterMetrics)) expect(queriesAbout('cache')).toContain(name)
  })

  test('show logs if there is a Loki', () => {
    const stack = stackOf({ watch: { kind: 'monitoring', loki: { url: 'http://loki.monitoring:3100' } } })
    const [, resources] = renderDashboards(stack, namespace)
    expect(resources?.dashboard.panels.map(({ type }) => type)).toContain('logs')
    expect(resources?.dashboard.templating.list.map(({ query }) => query)).toContain('loki')
  })
})

describe.each(everyDashboard)('the dashboard $topic', (rendered) => {
  const { dashboard } = rendered

  test('has no overlapping panels', () => {
    const taken = new Set<string>()
    for (const { id, gridPos } of dashboard.panels) {
      expect(gridPos.x + gridPos.w, `panel ${id}`).toBeLessThanOrEqual(24)
      for (let x = gridPos.x; x < gridPos.x + gridPos.w; x += 1)
        for (let y = gridPos.y; y < gridPos.y + gridPos.h; y += 1) {
          expect(taken.has(`${x} ${y}`), `panel ${id}`).toBe(false)
          taken.add(`${x} ${y}`)
        }
    }
  })

  test('has no gaps in a row of panels', () => {
    const lines = Map.groupBy(dashboard.panels, ({ gridPos }) => gridPos.y)
    for (const [y, line] of lines) {
      const width = line.reduce((sum, { gridPos }) => sum + gridPos.w, 0)
      expect(width === 24 || lines.get(y)?.at(-1)?.id === lastOfRow(y), `line ${y}`).toBe(true)
    }
  })

  /** Id of the last panel before the next row: only its line may be shorter than the dashboard is wide. */
  function lastOfRow(y: number): number | undefined {
    const next = dashboard.panels.find(({ type, gridPos }) => type === 'row' && gridPos.y > y)
    return dashboard.panels.findLast(({ id }) => next === undefined || id < next.id)?.id
  }

  test('has numbered panels', () => {
    expect(dashboard.panels.map(({ id }) => id)).toEqual(dashboard.panels.map((_, index) => index + 1))
  })

  test('explains every panel and sets its unit', () => {
    for (const { type, title, description, fieldConfig } of panelsOf(rendered)) {
      expect(description, title).toMatch(/\.$/)
      if (type === 'timeseries' || type === 'stat')
        expect(fieldConfig.defaults, title).toHaveProperty('unit', expect.any(String))
    }
  })

  test('uses exactly the variables that it defines', () => {
    const known = dashboard.templating.list.map(({ name }) => name)
    const builtIn = ['__rate_interval', '__range', '__all']
    const text = JSON.stringify([dashboard.panels, dashboard.templating])
    const used = new Set(Array.from(text.matchAll(/\$(\w+)/g), ([, name = '']) => name))
    expect([...used].filter((name) => !builtIn.includes(name)).toSorted()).toEqual(known.toSorted())
  })

  test('queries the selected namespace only', () => {
    for (const expr of queriesOf(rendered)) {
      const withoutTexts = expr.replaceAll(/"[^"]*"/g, (text) => (text === '"$namespace"' ? text : '""'))
      const series = Array.from(withoutTexts.matchAll(/([a-zA-Z_:][\w:]*)(\{namespace="\$namespace")?/g)).filter(
        ([, name = '']) => metricNames.has(name),
      )
      expect(series.length, expr).toBeGreaterThan(0)
      for (const [, , selector] of series) expect(selector, expr).toBeDefined()
    }
  })
})

/** Generated by `scripts/generate/grafana-schema.ts` from the schemas that Grafana publishes. */
const schema = JSON.parse(readFileSync(join(import.meta.dirname, 'fixtures/grafana-dashboard.schema.json'), 'utf8'))
const validate = new Ajv({ allErrors: true, allowUnionTypes: true, discriminator: true }).compile(schema)

const withLogs = renderDashboards(
  stackOf({ watch: { kind: 'monitoring', loki: { url: 'http://loki.monitoring:3100' } } }),
  namespace,
)

function errorsOf(dashboard: unknown): readonly string[] {
  validate(JSON.parse(JSON.stringify(dashboard)))
  return (validate.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`)
}

describe('the schema of Grafana', () => {
  test.each([...everyDashboard, ...withLogs])('accepts $title', ({ dashboard }) => {
    expect(errorsOf(dashboard)).toEqual([])
  })

  test('rejects an unknown field, an invalid value and a missing field', () => {
    const [overview] = everyDashboard
    if (overview === undefined) throw new Error('the overview dashboard is missing')
    const [row, ...panels] = overview.dashboard.panels
    const changed = (change: object) => ({ ...overview.dashboard, panels: [{ ...row, ...change }, ...panels] })
    expect(errorsOf(changed({}))).toEqual([])
    expect(errorsOf(changed({ colapsed: true }))).not.toEqual([])
    expect(errorsOf(changed({ collapsed: 'no' }))).not.toEqual([])
    expect(errorsOf(changed({ id: undefined }))).not.toEqual([])
  })
})

test('a panel is described in one line: its dashboard, title, unit and queries', () => {
  const lines = describeDashboards(everyDashboard)
  expect(lines).toContain('chain | Height | none | blockchain_chain_height{pod=~"$pod"}')
  expect(lines).toContain('overview | Alerts | table | max by (alertname, severity, pod) (ALERTS{alertstate="firing"})')
})

const needsPromtool = hasPromtool ? '' : ' (needs promtool, of the Debian package prometheus)'

/** The expression with Grafana's variables replaced, as Prometheus receives it. */
function asAsked(expr: string): string {
  return expr
    .replaceAll('$__rate_interval', '1m')
    .replaceAll('$__range', '6h')
    .replaceAll('$namespace', 'demo')
    .replaceAll('$pod', '(demo-node-0|demo-node-1)')
}

test.skipIf(!hasPromtool)(`Prometheus parses the query of every panel${needsPromtool}`, () => {
  const rules = everyDashboard
    .flatMap((rendered) => queriesOf(rendered))
    .map((expr, index) => ({ record: `panel:query${index}:value`, expr: asAsked(expr) }))
  expect(rules.length).toBeGreaterThan(100)
  expect(promtool(['check', 'rules', 'rules.yaml'], { 'rules.yaml': { groups: [{ name: 'panels', rules }] } })).toBe('')
})
