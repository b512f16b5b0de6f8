import { nodeMetrics } from '@windlass/chain/schemas/node-metrics'
import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import { kubeStateMetrics, prometheusMetrics } from '@windlass/interfaces/foreign-metrics'
import { recordedMetrics } from '../promql/recorded-metrics.ts'
import { select } from '../promql/select.ts'
import { apiRoutes, podsOfStack } from '../promql/series-labels.ts'
import { above, noneSoFar, type Panel, query, type Row, stat, table, timeseries } from './panel.ts'
import { type PanelBounds, panelBounds } from './panel-bounds.ts'
import { by, percentile, rate, share, sumBy } from './queries.ts'
import { podNamesOf, type Subjects } from './subject.ts'
import { inNamespace } from './variables.ts'

/** Whether the stack works: one row per part of it. The dashboard of each part has the details. */
export function overviewRows(subjects: Subjects): Row[] {
  const bounds = panelBounds(subjects)
  const { chains, detectors } = subjects
  return [
    { title: 'Health', panels: healthPanels(subjects, bounds) },
    ...(chains.length > 0 ? [{ title: 'Chain', panels: chainPanels(subjects, bounds) }] : []),
    ...(detectors.length > 0 ? [{ title: 'Detector', panels: detectorPanels(subjects, bounds) }] : []),
    { title: 'Resources', panels: resourcePanels(subjects, bounds) },
  ]
}

function healthPanels({ stack, namespace }: Subjects, bounds: PanelBounds): Panel[] {
  const firing = { ...inNamespace, alertstate: 'firing' } as const
  const pods = { ...inNamespace, pod: podsOfStack(namespace, stack.name).pod } as const
  const alerts = (severity: 'critical' | 'warning') =>
    `sum (${select(prometheusMetrics.alerts, { ...firing, severity })})`
  return [
    stat('Critical alerts', 'Alerts that need attention now.', {
      bounds: above({ critical: 1 }),
      whenEmpty: '0',
      queries: [query(alerts('critical'))],
    }),
    stat('Warnings', 'Alerts that can wait until morning.', {
      bounds: above({ warning: 1 }),
      whenEmpty: '0',
      queries: [query(alerts('warning'))],
    }),
    stat('Pods ready', 'Pods that are ready for requests.', {
      queries: [query(`sum (${select(kubeStateMetrics.podReady, { ...pods, condition: 'true' })})`)],
    }),
    stat('Pods pending', 'Pods that have not started: no machine has room, or a volume or an image is missing.', {
      bounds: above({ warning: 1 }),
      queries: [query(`sum (${select(kubeStateMetrics.podPhase, { ...pods, phase: 'Pending' })})`)],
    }),
    stat('Most restarts in an hour', 'Restarts of the container that restarted most often.', {
      bounds: bounds.restarts,
      queries: [query(`max (increase(${select(kubeStateMetrics.containerRestarts, pods)}[1h]))`)],
    }),
    stat('Fullest volume', 'Usage of the fullest volume.', {
      unit: 'percentunit',
      bounds: bounds.volumeUsed,
      queries: [query(`max (${select(recordedMetrics.volumeUsedRatio, inNamespace)})`)],
    }),
    table('Alerts', 'All firing alerts. The runbook of each alert says what to do.', {
      columns: { alertname: 'Alert', severity: 'Severity', pod: 'Pod' },
      queries: [query(`max by (alertname, severity, pod) (${select(prometheusMetrics.alerts, firing)})`)],
    }),
  ]
}

function chainPanels({ namespace, chains }: Subjects, bounds: PanelBounds): Panel[] {
  const pods = { ...inNamespace, pod: { matches: podNamesOf(namespace, chains) } } as const
  return [
    stat('Nodes up', 'Nodes that answer. A chain needs at least two.', {
      bounds: bounds.nodesUp,
      queries: [query(`sum (${select(prometheusMetrics.up, pods)})`)],
    }),
    stat('Height', 'Height of the chain.', {
      unit: 'none',
      queries: [query(`max (${select(nodeMetrics.chainHeight, pods)})`)],
    }),
    stat('Since the last block', 'Age of the newest head.', {
      unit: 's',
      bounds: bounds.secondsSinceBlock,
      queries: [query(`time() - max (${select(nodeMetrics.headTimestamp, pods)})`)],
    }),
    stat('Highest lag', 'Lag of the slowest synced node, in blocks.', {
      bounds: bounds.syncLag,
      queries: [query(`max (${select(recordedMetrics.syncedLag, pods)})`)],
    }),
    stat('Fewest peers', 'Peers of the node with the fewest.', {
      bounds: bounds.peers,
      queries: [query(`min (${select(nodeMetrics.connectedPeers, pods)})`)],
    }),
    stat('Pending transactions', 'Size of the largest pool.', {
      bounds: bounds.pool,
      queries: [query(`max (${select(nodeMetrics.txPoolSize, pods)})`)],
    }),
    timeseries('Block production', 'Blocks per minute added to the chain.', {
      unit: 'cpm',
      width: 12,
      queries: [query(`max (deriv(${select(nodeMetrics.chainHeight, pods)}[10m])) * 60`, { name: 'blocks' })],
    }),
    timeseries('Transaction rate', 'Transactions per second in canonical blocks.', {
      unit: 'cps',
      width: 12,
      queries: [query(`max (${rate(nodeMetrics.txProcessed, pods)})`, { name: 'transactions' })],
    }),
  ]
}

function detectorPanels({ namespace, detectors, consumers }: Subjects, bounds: PanelBounds): Panel[] {
  const pods = { ...inNamespace, pod: { matches: podNamesOf(namespace, detectors) } } as const
  const api = { ...pods, ...apiRoutes } as const
  const failed = rate(detectorMetrics.httpRequests, { ...api, status: { matches: '5..' } })
  const requests = rate(detectorMetrics.httpRequests, api)
  return [
    timeseries('Transactions and anomalies', 'Transactions scored per second, and anomalies among them.', {
      unit: 'cps',
      queries: [
        query(`sum (${rate(detectorMetrics.transactionsProcessed, pods)})`, { name: 'scored' }),
        query(`sum (${rate(detectorMetrics.anomaliesDetected, pods)})`, { name: 'anomalies' }),
      ],
    }),
    timeseries('Failed requests', 'Percentage of API requests answered with status 5xx.', {
      whenEmpty: noneSoFar,
      bounds: bounds.apiErrors,
      queries: [share('failed', failed, requests)],
    }),
    timeseries('Latency', "95th percentile of the API's response time.", {
      bounds: bounds.apiLatency,
      queries: [percentile(95, detectorMetrics.httpRequestDuration, { matchers: api })],
    }),
    ...(consumers.length === 0
      ? []
      : [
          timeseries('Consumer lag', 'Lag of all consumers together, in messages.', {
            width: 24,
            bounds: bounds.consumerLag,
            queries: [sumBy(['topic'], `max by (topic, partition) (${select(detectorMetrics.consumerLag, pods)})`)],
          }),
        ]),
  ]
}

function resourcePanels({ stack, namespace, backedUp }: Subjects, bounds: PanelBounds): Panel[] {
  const pods = { ...inNamespace, pod: podsOfStack(namespace, stack.name).pod } as const
  return [
    timeseries('CPU / limit', 'CPU usage of each container, relative to its limit.', {
      unit: 'percentunit',
      bounds: bounds.ofLimit,
      queries: [by(['pod'], `max by (pod) (${select(recordedMetrics.cpuOfLimit, pods)})`)],
    }),
    timeseries('Memory / limit', 'Memory usage of each container, relative to its limit.', {
      unit: 'percentunit',
      bounds: bounds.ofLimit,
      queries: [by(['pod'], `max by (pod) (${select(recordedMetrics.memoryOfLimit, pods)})`)],
    }),
    ...(backedUp.length === 0
      ? []
      : [
          timeseries(
            'Since the last backup',
            'Age of the last successful backup; before the first, age of the backup schedule.',
            {
              unit: 's',
              bounds: bounds.backupAge,
              queries: [by(['cronjob'], backupAge(backedUp.map(({ objectName }) => `${objectName}-backup`)))],
            },
          ),
        ]),
  ]
}

function backupAge(cronJobs: readonly string[]) {
  const scope = { ...inNamespace, cronjob: { matches: cronJobs.join('|') } } as const
  const succeeded = `max by (cronjob) (${select(kubeStateMetrics.cronJobLastSuccess, scope)})`
  return `time() - (${succeeded} or max by (cronjob) (${select(kubeStateMetrics.cronJobCreated, scope)}))`
}
