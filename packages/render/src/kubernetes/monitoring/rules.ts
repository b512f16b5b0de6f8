import type { IPrometheusRule } from '@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PrometheusRule'
import { nodeMetrics } from '@windlass/chain/schemas/node-metrics'
import { kubeletMetrics, kubeStateMetrics } from '@windlass/interfaces/foreign-metrics'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Component } from '@windlass/stack/component'
import { type ComponentContext, objectNameOf } from '../../object/context.ts'
import type { Manifest } from '../../object/object.ts'
import { validatorOf } from '../../object/with-validators.ts'
import { recordedMetrics } from '../../promql/recorded-metrics.ts'
import { select } from '../../promql/select.ts'
import { type Claims, claimsOf, type Pods, podsOf, podsOfStack } from '../../promql/series-labels.ts'
import { type Alert, runbookPage } from './alerts/alert.ts'
import { chainAlerts } from './alerts/chain-alerts.ts'
import { detectorAlerts } from './alerts/detector-alerts.ts'
import { missingAlerts } from './alerts/missing-alerts.ts'
import { validatorAlerts } from './alerts/validator-alerts.ts'
import {
  autoscalerAtMaximum,
  backupAlerts,
  cacheAlerts,
  targetDown,
  volumeAlerts,
  workloadAlerts,
} from './alerts/workload-alerts.ts'
import { metricsEndpoint } from './service-monitors.ts'

type MonitoringContext = Pick<ComponentContext<'monitoring'>, 'stack' | 'namespace' | 'component'>

/** Rules in the form that Prometheus reads from a file and its operator from an object. */
export interface RuleGroup {
  readonly name: string
  readonly interval?: string
  readonly rules: readonly Rule[]
}

export type Rule = { readonly record: string; readonly expr: string } | AlertingRule

interface AlertingRule {
  readonly alert: string
  readonly expr: string
  readonly for: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

/** Peers a node should have if the description sets no number. */
const defaultPeers = 45

/**
 * Every rule of a stack: first the recording rules, then the alerts about all of its pods, then those of each
 * component.
 */
export function rulesOf(context: MonitoringContext): readonly RuleGroup[] {
  const { stack, namespace, component: monitoring } = context
  const components = Object.entries(stack.components).toSorted(([a], [b]) => (a < b ? -1 : 1))
  const pods = podsOfStack(namespace, stack.name)
  const prefix = `${stack.name}-`
  const scaled = components.some(([, component]) => 'autoscaling' in component && component.autoscaling !== undefined)
  const recordings = [
    ...saturation(pods, claimsOf(namespace, stack.name)),
    ...components.flatMap(([name, component]) =>
      component.kind === 'chain'
        ? chainPressure(podsOf(namespace, objectNameOf(stack, name)), component.autoscaling?.peers ?? defaultPeers)
        : [],
    ),
  ]
  const general = [
    ...workloadAlerts(pods, prefix, monitoring.thresholds),
    ...volumeAlerts(claimsOf(namespace, stack.name), monitoring.thresholds.volumeDaysUntilFull),
    ...(scaled ? [autoscalerAtMaximum(namespace, prefix)] : []),
  ]
  return [
    {
      name: `${stack.name}-recorded`,
      interval: `${monitoring.scrapeIntervalSeconds}s`,
      rules: recordings.map(({ metric, expr }) => ({ record: metric.name, expr })),
    },
    { name: `${stack.name}-workloads`, rules: general.map((alert) => alertingRule(context, alert)) },
    ...components.flatMap(([name, component]) => {
      const alerts = alertsOf(context, name, component)
      const rules = alerts.map((alert) => alertingRule(context, alert, name))
      return rules.length === 0 ? [] : [{ name: objectNameOf(stack, name), rules }]
    }),
  ]
}

/** The rules of a stack as the object that the Prometheus operator reads. */
export function prometheusRule(context: ComponentContext<'monitoring'>): Manifest<IPrometheusRule> {
  const { namespace, labels, objectName: name, component } = context
  return {
    apiVersion: 'monitoring.coreos.com/v1',
    kind: 'PrometheusRule',
    metadata: { name, namespace, labels: { ...labels, ...component.labels } },
    spec: { groups: rulesOf(context).map((group) => ({ ...group, rules: group.rules.map((rule) => ({ ...rule })) })) },
  }
}

function alertsOf(context: MonitoringContext, name: string, component: Component): readonly Alert[] {
  const { stack, namespace, component: monitoring } = context
  const objectName = objectNameOf(stack, name)
  const pods = podsOf(namespace, objectName)
  const { thresholds } = monitoring
  const backup = 'backup' in component ? component.backup : undefined
  const validator = validatorOf(component)
  return [
    ...(validator?.signing ? validatorAlerts(pods, validator.client) : []),
    ...(component.kind === 'chain' ? chainAlerts(pods, component, thresholds) : []),
    ...(component.kind === 'detector' ? detectorAlerts(pods, component, thresholds) : []),
    ...(component.kind === 'cache' ? cacheAlerts(pods, component) : []),
    // A chain and a cache have their own alert for this.
    ...(component.kind !== 'chain' && component.kind !== 'cache' && metricsEndpoint(component)
      ? [targetDown(pods)]
      : []),
    ...missingAlerts(namespace, objectName, component),
    ...(backup ? backupAlerts(namespace, `${objectName}-backup`, backup) : []),
  ]
}

function alertingRule(context: MonitoringContext, alert: Alert, component?: string): AlertingRule {
  const { stack, namespace, component: monitoring } = context
  return {
    alert: alert.name,
    expr: alert.expr,
    for: `${alert.forMinutes}m`,
    labels: omitEmpty({
      severity: alert.severity ?? 'warning',
      stack: stack.name,
      component,
      // The routes of a namespace only receive alerts with this label, which the result of `absent` may lack.
      namespace,
    }),
    annotations: {
      summary: alert.summary,
      description: alert.description,
      ...runbook(monitoring.runbooks, alert.name),
    },
  }
}

/**
 * Link to the runbook of an alert. If no address serves the runbooks, the link leads to the alert in Prometheus, which
 * shows the path of the page.
 */
function runbook(folder: string, alert: string): { readonly runbook_url: string; readonly runbook?: string } {
  const page = `${folder.replace(/\/$/, '')}/${runbookPage(alert)}`
  if (/^https?:/.test(folder)) return { runbook_url: page }
  return { runbook_url: `{{ $externalURL }}/alerts?search=${alert}`, runbook: page }
}

/** A query whose result is stored under the name of a metric. */
interface Recording {
  readonly metric: (typeof recordedMetrics)[keyof typeof recordedMetrics]
  readonly expr: string
}

const daySeconds = 86_400
/** Maximum peer pressure: even without a single peer, a node requests no more than twice the nodes. */
const mostPressure = 2

/** How close containers are to their limits, and volumes to being full. */
function saturation(pods: Pods, claims: Claims): readonly Recording[] {
  const containers = { ...pods, container: { not: '' } }
  const cpu = `sum by (namespace, pod, container) (rate(${select(kubeletMetrics.containerCpuUsage, containers)}[5m]))`
  const memory = `sum by (namespace, pod, container) (${select(kubeletMetrics.containerMemoryWorkingSet, containers)})`
  const limit = (resource: 'cpu' | 'memory') =>
    `max by (namespace, pod, container) (${select(kubeStateMetrics.containerResourceLimits, { ...pods, resource })})`
  const used = `max by (namespace, persistentvolumeclaim) (${select(kubeletMetrics.volumeUsed, claims)})`
  const capacity = `max by (namespace, persistentvolumeclaim) (${select(kubeletMetrics.volumeCapacity, claims)})`
  const available = `max by (namespace, persistentvolumeclaim) (${select(kubeletMetrics.volumeAvailable, claims)})`
  const growth = `max by (namespace, persistentvolumeclaim) (deriv(${select(kubeletMetrics.volumeUsed, claims)}[6h]))`
  return [
    { metric: recordedMetrics.cpuOfLimit, expr: `${cpu} / ${limit('cpu')}` },
    { metric: recordedMetrics.memoryOfLimit, expr: `${memory} / ${limit('memory')}` },
    { metric: recordedMetrics.volumeUsedRatio, expr: `${used} / ${capacity}` },
    { metric: recordedMetrics.volumeGrowth, expr: growth },
    { metric: recordedMetrics.volumeDaysUntilFull, expr: `${available} / (${growth} > 0) / ${daySeconds}` },
  ]
}

/** The metrics by which a chain is scaled; `peers` is the number of peers that each node should have. */
function chainPressure(pods: Pods, peers: number): readonly Recording[] {
  const connected = `max by (namespace, pod) (${select(nodeMetrics.connectedPeers, pods)})`
  const known = `max by (namespace, pod) (${select(nodeMetrics.knownPeers, pods)})`
  const isWanting = `${connected} < ${peers} and ${known} >= ${peers}`
  const wanting = `clamp_max(${peers} / ${connected}, ${mostPressure}) and (${isWanting})`
  // If there are enough peers, or too few to be found, more nodes do not help, so the pressure is 0. An autoscaler uses
  // the largest number of replicas that any of its metrics requests: a value near 1 would keep it from ever removing a
  // node.
  const content = `${known} * 0`
  const lag = `max by (namespace, pod) (${select(nodeMetrics.syncLag, pods)})`
  const synced = `max by (namespace, pod) (${select(nodeMetrics.synced, pods)})`
  return [
    { metric: recordedMetrics.peerPressure, expr: `${wanting} or ${content}` },
    { metric: recordedMetrics.syncedLag, expr: `${lag} and ${synced} == 1` },
  ]
}
