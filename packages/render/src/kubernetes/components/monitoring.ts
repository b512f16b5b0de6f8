import type { Component } from '@windlass/stack/component'
import { digestOf } from '@windlass/target/canonical-json'
import type { IConfigMap } from 'kubernetes-models/v1'
import { renderDashboards } from '../../dashboards/render-dashboards.ts'
import type { ComponentContext, ComponentObjects, ObjectContext } from '../../object/context.ts'
import type { Manifest } from '../../object/object.ts'
import { toYaml } from '../../object/yaml.ts'
import { type CustomMetric, customMetrics, scalingTargets } from '../../promql/custom-metrics.ts'
import { select } from '../../promql/select.ts'
import { alertmanagerConfig } from '../monitoring/alertmanager.ts'
import { prometheusRule } from '../monitoring/rules.ts'
import { serviceMonitors } from '../monitoring/service-monitors.ts'

/**
 * All objects that monitor a stack: scrape targets, recording and alerting rules, alert receivers, metrics for
 * autoscalers, the data source for logs, dashboards.
 */
export function monitoringObjects(context: ComponentContext<'monitoring'>): ComponentObjects {
  return {
    objects: [
      ...serviceMonitors(context),
      prometheusRule(context),
      ...alertmanagerConfig(context),
      ...adapterConfig(context),
      ...lokiDataSource(context),
      ...dashboardConfigMaps(context),
    ],
  }
}

/** The Loki of a stack as a data source, if it has one. Grafana's sidecar loads every ConfigMap with this label. */
function lokiDataSource(context: ComponentContext<'monitoring'>): readonly Manifest<IConfigMap>[] {
  const { namespace, labels, objectName, stack, component } = context
  if (component.loki === undefined) return []
  const uid = `loki-${digestOf([namespace, stack.name]).slice(0, 12)}`
  const source = { name: `Loki (${stack.name} in ${namespace})`, uid, type: 'loki', access: 'proxy' }
  return [
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: `${objectName}-loki`, namespace, labels: { ...labels, grafana_datasource: '1' } },
      data: { [`${uid}.yaml`]: toYaml({ apiVersion: 1, datasources: [{ ...source, url: component.loki.url }] }) },
    },
  ]
}

/**
 * The dashboards of a stack as ConfigMaps of its `monitoring` component. Grafana's sidecar loads every ConfigMap with
 * the label `grafana_dashboard`, and writes those of all namespaces into one directory, so each file is named by its uid.
 */
export function dashboardConfigMaps(
  context: Pick<ObjectContext, 'stack' | 'namespace' | 'objectName' | 'labels'>,
): readonly Manifest<IConfigMap>[] {
  const { stack, namespace, objectName, labels } = context
  return renderDashboards(stack, namespace).map(({ topic, uid, dashboard }) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: `${objectName}-dashboard-${topic}`,
      namespace,
      labels: { ...labels, grafana_dashboard: '1' },
    },
    data: { [`${uid}.json`]: `${JSON.stringify(dashboard, null, 2)}\n` },
  }))
}

/**
 * Rules for the metrics that the autoscalers of a stack use. They name no namespace, since each request of an
 * autoscaler does.
 */
function adapterRules(components: Readonly<Record<string, Component>>) {
  const wanted = new Set(
    Object.values(components)
      .flatMap(scalingTargets)
      .map(({ metric }) => metric),
  )
  return Object.values<CustomMetric>(customMetrics)
    .filter((metric) => wanted.has(metric))
    .map(ruleOf)
}

/** The configuration of prometheus-adapter; empty if no autoscaler of the stack needs it. */
function adapterConfig(context: ComponentContext<'monitoring'>): readonly Manifest<IConfigMap>[] {
  const { stack, namespace, labels, objectName } = context
  const rules = adapterRules(stack.components)
  if (rules.length === 0) return []
  return [
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: `${objectName}-adapter`, namespace, labels },
      data: { 'config.yaml': toYaml({ rules }) },
    },
  ]
}

/** A rule of prometheus-adapter: which series are a metric of the custom metrics API, and how it is queried. */
function ruleOf({ name, series, perPod }: CustomMetric) {
  return {
    seriesQuery: select(series, { namespace: { not: '' }, pod: { not: '' } }),
    resources: { overrides: { namespace: { resource: 'namespace' }, pod: { resource: 'pod' } } },
    name: { as: name },
    // The adapter fills in these placeholders for each request.
    metricsQuery: `${perPod}(<<.Series>>{<<.LabelMatchers>>}) by (<<.GroupBy>>)`,
  }
}
