import {
  AlertmanagerConfig,
  type IAlertmanagerConfig,
} from '@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1alpha1/AlertmanagerConfig'
import type { IConfigMap } from 'kubernetes-models/v1'
import { describe, expect, it, test } from 'vitest'
import { parse } from 'yaml'
import { everyDashboard, everything, namespace } from '../../dashboards/testing/every-dashboard.ts'
import type { KubernetesObject } from '../../object/object.ts'
import { customMetrics } from '../../promql/custom-metrics.ts'
import { monitoringOf, stackOf, testStacks } from '../monitoring/testing/test-stacks.ts'
import { dashboardConfigMaps, monitoringObjects } from './monitoring.ts'

function rendered(components: Readonly<Record<string, unknown>>): readonly KubernetesObject[] {
  return monitoringObjects(monitoringOf(stackOf({ watch: { kind: 'monitoring' }, ...components }))).objects
}

function ofKind(objects: readonly KubernetesObject[], kind: string): KubernetesObject[] {
  return objects.filter((object) => object.kind === kind)
}

const chain = { kind: 'chain', autoscaling: { maxReplicas: 10 } }
const slack = { channel: '#alerts', secret: { name: 'slack', key: 'webhook' } }
const pagerduty = { secret: { name: 'pagerduty', key: 'integration-key' } }

describe('monitors', () => {
  it('cover each component that exports metrics through one of its Services, with each replica once', () => {
    const monitors = ofKind(rendered(testStacks.detector.components), 'ServiceMonitor')
    expect(monitors.map(({ metadata }) => metadata.name)).toEqual(['demo-api', 'demo-cache', 'demo-consumer'])
    expect(monitors[1]).toMatchObject({
      metadata: { labels: { release: 'prometheus', 'app.kubernetes.io/name': 'watch' } },
      spec: {
        // Other tools overwrite the usual labels: Argo CD, for example, the instance.
        selector: { matchLabels: { 'windlass.dev/component': 'cache' } },
        endpoints: [
          { port: 'metrics', path: '/metrics', interval: '15s', relabelings: [{ regex: 'demo-cache-headless' }] },
        ],
      },
    })
  })

  it('use the path of the component and the interval of the monitoring component', () => {
    const web = { kind: 'service', image: 'web', ports: { http: 80 }, metrics: { port: 'http', path: '/stats' } }
    const monitors = ofKind(
      rendered({ web, watch: { kind: 'monitoring', scrapeIntervalSeconds: 60 } }),
      'ServiceMonitor',
    )
    expect(monitors).toMatchObject([{ spec: { endpoints: [{ port: 'http', path: '/stats', interval: '60s' }] } }])
  })
})

describe('the receivers of alerts', () => {
  const configured = (alerts: unknown) =>
    ofKind(rendered({ node: chain, watch: { kind: 'monitoring', alerts } }), 'AlertmanagerConfig')

  it.each([
    ['Slack', { slack }],
    ['PagerDuty', { pagerduty }],
    ['both', { slack, pagerduty }],
  ])('use references to secrets for %s', (_, alerts) => {
    const configs = configured(alerts) as IAlertmanagerConfig[]
    expect(configs).toHaveLength(Object.keys(alerts).length)
    for (const config of configs) {
      expect(() => new AlertmanagerConfig(config).validate()).not.toThrow()
      expect(config.spec.receivers?.map(({ name }) => name)).toEqual([config.spec.route?.receiver])
    }
  })

  it("send critical alerts to PagerDuty and all alerts to Slack, independently of each other's secrets", () => {
    expect(configured({ slack, pagerduty })).toMatchObject([
      {
        spec: {
          route: expect.not.objectContaining({ matchers: expect.anything() }),
          receivers: [{ slackConfigs: [{ channel: '#alerts', apiURL: { name: 'slack', key: 'webhook' } }] }],
        },
      },
      {
        spec: {
          route: { matchers: [{ name: 'severity', value: 'critical' }] },
          receivers: [{ pagerdutyConfigs: [{ routingKey: { name: 'pagerduty', key: 'integration-key' } }] }],
        },
      },
    ])
  })

  it('are empty if none is configured', () => {
    expect(configured({})).toEqual([])
  })

  it('do not get alerts that another one explains: inhibition rules refer to existing alerts', () => {
    const [config] = configured({ slack })
    const inhibited = (config as IAlertmanagerConfig).spec.inhibitRules?.flatMap(
      ({ sourceMatch = [], targetMatch = [] }) =>
        [...sourceMatch, ...targetMatch].flatMap(({ value = '' }) => value.split('|')),
    )
    const rules = JSON.stringify([testStacks.chain, testStacks.detector].map(({ components }) => rendered(components)))
    for (const alert of new Set(inhibited)) expect(rules).toContain(`"alert":"${alert}"`)
  })
})

describe('the metrics of autoscalers', () => {
  const adapter = (components: Readonly<Record<string, unknown>>) =>
    ofKind(rendered(components), 'ConfigMap').flatMap((object) => {
      const { data } = object as KubernetesObject & { readonly data: Record<string, string> }
      return data['config.yaml'] === undefined ? [] : [parse(data['config.yaml'])]
    })

  it('are served by the adapter under the names that autoscalers use', () => {
    const [config] = adapter({ node: chain })
    expect(config.rules.map(({ name }: { name: { as: string } }) => name.as)).toEqual([
      customMetrics.peerPressure.name,
      customMetrics.syncedLag.name,
      customMetrics.txPoolSize.name,
    ])
    expect(config.rules[0]).toEqual({
      seriesQuery: 'pod:blockchain_peer_pressure:ratio{namespace!="",pod!=""}',
      resources: { overrides: { namespace: { resource: 'namespace' }, pod: { resource: 'pod' } } },
      name: { as: 'blockchain_peer_pressure' },
      metricsQuery: 'max(<<.Series>>{<<.LabelMatchers>>}) by (<<.GroupBy>>)',
    })
  })

  it('include the total lag of a consumer that scales by it', () => {
    const sources = [{ kind: 'kafka', component: 'kafka' }]
    const kafka = { kind: 'broker', topics: { 'blockchain-transactions': {} } }
    const consumer = { kind: 'detector', role: 'consumer', sources }
    const [config] = adapter({ kafka, consumer: { ...consumer, autoscaling: { maxReplicas: 8, consumerLag: 100 } } })
    expect(config.rules).toMatchObject([
      { name: { as: 'kafka_consumer_lag' }, metricsQuery: 'sum(<<.Series>>{<<.LabelMatchers>>}) by (<<.GroupBy>>)' },
    ])
    expect(adapter({ kafka, consumer: { ...consumer, autoscaling: { maxReplicas: 8 } } })).toEqual([])
  })
})

describe('Grafana', () => {
  const labelled = (watch: object, label: string) =>
    ofKind(rendered({ node: chain, watch: { kind: 'monitoring', ...watch } }), 'ConfigMap').filter(
      ({ metadata }) => metadata.labels?.[label] === '1',
    )

  it('uses Loki as a data source if there is one', () => {
    const loki = { url: 'http://loki.example.com:3100' }
    expect(labelled({}, 'grafana_datasource')).toEqual([])
    const files = labelled({ loki }, 'grafana_datasource').flatMap((one) =>
      Object.entries((one as IConfigMap).data ?? {}),
    )
    expect(files).toEqual([[expect.stringMatching(/^loki-\w{12}\.yaml$/), expect.stringContaining(`url: ${loki.url}`)]])
  })

  it('loads the dashboards', () => {
    const names = labelled({}, 'grafana_dashboard').map(({ metadata }) => metadata.name)
    expect(names).toEqual(expect.arrayContaining(['demo-watch-dashboard-overview', 'demo-watch-dashboard-chain']))
  })
})

const objects = dashboardConfigMaps({
  stack: everything,
  namespace,
  objectName: 'demo-watch',
  labels: { 'app.kubernetes.io/name': 'watch' },
})

describe('the ConfigMaps of dashboards', () => {
  test('are labelled for the Grafana sidecar', () => {
    for (const { metadata } of objects)
      expect(metadata.labels).toEqual({ 'app.kubernetes.io/name': 'watch', grafana_dashboard: '1' })
  })

  test('share no file name and no title with those of another environment', () => {
    const stack = { ...everything, environment: 'other' }
    const others = dashboardConfigMaps({ stack, namespace: 'other', objectName: 'demo-watch', labels: {} })
    const files = [...objects, ...others].flatMap(({ data }) => Object.entries(data ?? {}))
    expect(new Set(files.map(([name]) => name)).size).toBe(2 * objects.length)
    expect(new Set(files.map(([, text]) => JSON.parse(text).title)).size).toBe(2 * objects.length)
  })

  test('contain one dashboard each', () => {
    expect(objects.map(({ metadata, data }) => [metadata.name, Object.keys(data ?? {})])).toEqual(
      everyDashboard.map(({ topic, uid }) => [`demo-watch-dashboard-${topic}`, [`${uid}.json`]]),
    )
    const texts = objects.flatMap(({ data }) => Object.values(data ?? {}))
    expect(texts.map((text) => JSON.parse(text))).toEqual(
      everyDashboard.map(({ dashboard }) => JSON.parse(JSON.stringify(dashboard))),
    )
  })
})
