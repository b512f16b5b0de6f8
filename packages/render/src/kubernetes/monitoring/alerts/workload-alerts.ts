import { alertBounds } from '@windlass/interfaces/alert-bounds'
import {
  kubeletMetrics,
  kubeStateMetrics,
  prometheusMetrics,
  redisExporterMetrics,
} from '@windlass/interfaces/foreign-metrics'
import type { Backup } from '@windlass/stack/backup'
import type { ComponentOf } from '@windlass/stack/component'
import { recordedMetrics } from '../../../promql/recorded-metrics.ts'
import { type Named, select } from '../../../promql/select.ts'
import type { Claims, Pods } from '../../../promql/series-labels.ts'
import type { Alert } from './alert.ts'

type Thresholds = ComponentOf<'monitoring'>['thresholds']

/** Alerts about pods of any kind. The names of all workloads start with `prefix`. */
export function workloadAlerts(pods: Pods, prefix: string, thresholds: Thresholds): readonly Alert[] {
  const { namespace } = pods
  const names = { matches: `${prefix}.+` }
  const deploymentSeries = (metric: Named) =>
    `max by (namespace, deployment) (${select(metric, { namespace, deployment: names })})`
  const statefulSetSeries = (metric: Named) =>
    `max by (namespace, statefulset) (${select(metric, { namespace, statefulset: names })})`
  const notReady = `max by (namespace, pod) (${select(kubeStateMetrics.podReady, { ...pods, condition: 'true' })} == 0)`
  const ended = `max by (namespace, pod) (${select(kubeStateMetrics.podPhase, { ...pods, phase: { matches: 'Succeeded|Failed' } })} == 1)`
  const restarts = `increase(${select(kubeStateMetrics.containerRestarts, pods)}[1h])`
  return [
    {
      name: 'ComponentUnavailable',
      expr: [
        `${deploymentSeries(kubeStateMetrics.deploymentAvailableReplicas)} == 0 and ${deploymentSeries(kubeStateMetrics.deploymentReplicas)} > 0`,
        `${statefulSetSeries(kubeStateMetrics.statefulSetReadyReplicas)} == 0 and ${statefulSetSeries(kubeStateMetrics.statefulSetReplicas)} > 0`,
      ].join(' or '),
      forMinutes: 2,
      severity: 'critical',
      summary: 'No replica of {{ $labels.deployment }}{{ $labels.statefulset }} is ready',
      description: 'The component is completely unavailable.',
    },
    {
      name: 'PodNotReady',
      expr: `${notReady} unless on (namespace, pod) ${ended}`,
      forMinutes: 15,
      summary: 'Pod {{ $labels.pod }} has not been ready for 15 minutes',
      description: 'It does not start or is not ready, so one replica is missing.',
    },
    {
      // Pods that the API server refuses to create: no alert about a pod can detect them.
      name: 'PodMissing',
      expr: [
        `${deploymentSeries(kubeStateMetrics.deploymentCreatedReplicas)} < ${deploymentSeries(kubeStateMetrics.deploymentReplicas)}`,
        `${statefulSetSeries(kubeStateMetrics.statefulSetCreatedReplicas)} < ${statefulSetSeries(kubeStateMetrics.statefulSetReplicas)}`,
      ].join(' or '),
      forMinutes: 5,
      summary: '{{ $labels.deployment }}{{ $labels.statefulset }} has only {{ $value }} of its pods',
      description:
        'Kubernetes cannot create a pod: a quota, an admission policy or a missing service account prevents it.',
    },
    {
      name: 'ContainerRestarting',
      expr: `sum by (namespace, pod, container) (${restarts}) >= ${thresholds.restartsPerHour}`,
      forMinutes: 1,
      summary:
        'Container {{ $labels.container }} of {{ $labels.pod }} restarted {{ $value | humanize }} times in an hour',
      description: 'It crashes, exceeds its memory limit, or fails its live probe.',
    },
    {
      name: 'ContainerCpuHigh',
      expr: `${select(recordedMetrics.cpuOfLimit, pods)} > ${alertBounds.ofLimit}`,
      forMinutes: 5,
      summary:
        'Container {{ $labels.container }} of {{ $labels.pod }} uses {{ $value | humanizePercentage }} of its CPU',
      description: 'At its limit it is throttled, and everything it does takes longer.',
    },
    {
      name: 'ContainerMemoryHigh',
      expr: `${select(recordedMetrics.memoryOfLimit, pods)} > ${alertBounds.ofLimit}`,
      forMinutes: 5,
      summary:
        'Container {{ $labels.container }} of {{ $labels.pod }} uses {{ $value | humanizePercentage }} of its memory',
      description: 'At its limit it is killed.',
    },
  ]
}

/** Replicas whose metrics endpoint does not answer. */
export function targetDown(pods: Pods): Alert {
  return {
    name: 'TargetDown',
    expr: `max by (namespace, pod) (${select(prometheusMetrics.up, pods)} == 0)`,
    forMinutes: 5,
    summary: 'The metrics of {{ $labels.pod }} cannot be scraped',
    description: 'The replica hangs or cannot be reached. Other alerts do not cover it meanwhile.',
  }
}

/** An autoscaler that has reached its maximum number of replicas. */
export function autoscalerAtMaximum(namespace: string, prefix: string): Alert {
  const scope = { namespace, horizontalpodautoscaler: { matches: `${prefix}.+` } }
  const wanted = `max by (namespace, horizontalpodautoscaler) (${select(kubeStateMetrics.autoscalerDesiredReplicas, scope)})`
  const most = `max by (namespace, horizontalpodautoscaler) (${select(kubeStateMetrics.autoscalerMaxReplicas, scope)})`
  const least = `max by (namespace, horizontalpodautoscaler) (${select(kubeStateMetrics.autoscalerMinReplicas, scope)})`
  return {
    name: 'AutoscalerAtMaximum',
    // An autoscaler without a range is always at its maximum.
    expr: `${wanted} >= ${most} unless ${least} == ${most}`,
    forMinutes: 30,
    summary: '{{ $labels.horizontalpodautoscaler }} has been at its maximum of {{ $value }} replicas for 30 minutes',
    description: 'Additional load gets no additional replicas.',
  }
}

/**
 * Below this used share, growth is not extrapolated: a node that fetches its chain grows faster than it ever will
 * again.
 */
const foreseenFrom = 0.5

/** Alerts about volumes that are full or will be. */
export function volumeAlerts(claims: Claims, daysUntilFull: number): readonly Alert[] {
  const used = select(recordedMetrics.volumeUsedRatio, claims)
  const available = `predict_linear(${select(kubeletMetrics.volumeAvailable, claims)}[6h], ${daysUntilFull * 86_400})`
  const holds = 'Volume {{ $labels.persistentvolumeclaim }}'
  return [
    {
      name: 'VolumeFillingUp',
      expr: `${used} > ${alertBounds.volumeFilling}`,
      forMinutes: 5,
      summary: `${holds} is {{ $value | humanizePercentage }} full`,
      description: 'Enlarge the volume before it is full.',
    },
    {
      name: 'VolumeAlmostFull',
      expr: `${used} > ${alertBounds.volumeAlmostFull}`,
      forMinutes: 1,
      severity: 'critical',
      summary: `${holds} is {{ $value | humanizePercentage }} full`,
      description: 'When it is full, every program that writes to it stops working.',
    },
    {
      name: 'VolumeFullSoon',
      expr: `min by (namespace, persistentvolumeclaim) (${available}) < 0 and on (namespace, persistentvolumeclaim) ${used} > ${foreseenFrom}`,
      forMinutes: 60,
      summary: `${holds} will be full within ${daysUntilFull} days`,
      description: 'At the growth rate of the last 6 hours.',
    },
  ]
}

/** Alerts about backups that fail, are too old, or are not proven. `cronjob` is the name of the CronJob that makes them. */
export function backupAlerts(namespace: string, cronjob: string, backup: Backup): readonly Alert[] {
  const { cronJobLastSuccess, cronJobCreated, jobStart, jobFailedPods, leaseRenewed } = kubeStateMetrics
  const cronJobSeries = (metric: Named) => `max by (namespace, cronjob) (${select(metric, { namespace, cronjob })})`
  // Before the first success, ages count from the creation of the CronJob.
  const succeeded = `(${cronJobSeries(cronJobLastSuccess)} or ${cronJobSeries(cronJobCreated)})`
  const runs = { namespace, job_name: { matches: `${cronjob}-[0-9]+` } }
  const failed = `max by (namespace) (${select(jobStart, runs)} and on (job_name) ${select(jobFailedPods, runs)} > 0)`
  const drilled = `max by (namespace) (${select(leaseRenewed, { namespace, lease: `${cronjob}-drill` })})`
  const drill: Alert = {
    name: 'BackupNotProven',
    expr: `time() - (${drilled} or on (namespace) ${cronJobSeries(cronJobCreated)}) > ${drillDays * 86_400}`,
    forMinutes: 10,
    summary: `The last drill of ${cronjob} failed, or there was none for ${drillDays} days`,
    description: 'It is not known whether the backups can be restored within their objectives.',
  }
  return [
    {
      name: 'BackupTooOld',
      expr: `time() - ${succeeded} > ${backup.recoveryPointHours * 3600}`,
      forMinutes: 10,
      severity: 'critical',
      summary: 'The last backup of {{ $labels.cronjob }} is {{ $value | humanizeDuration }} old',
      description: `The recovery point objective is ${backup.recoveryPointHours} hours.`,
    },
    {
      name: 'BackupFailed',
      expr: `${succeeded} < on (namespace) group_left () ${failed}`,
      forMinutes: 10,
      summary: 'The last run of {{ $labels.cronjob }} failed',
      description: 'The destination may be full, a password wrong, or the snapshot class missing.',
    },
    ...(backup.method === 'archive' ? [] : [drill]),
  ]
}

/** A month, and some days to repeat a drill that could not start. */
const drillDays = 35

export function cacheAlerts(pods: Pods, cache: ComponentOf<'cache'>): readonly Alert[] {
  const podsWhere = (condition: string) => `max by (namespace, pod) (${condition})`
  const away = podsWhere(`${select(redisExporterMetrics.up, pods)} == 0`)
  const silent = podsWhere(`${select(prometheusMetrics.up, pods)} == 0`)
  const down: Alert = {
    name: 'CacheDown',
    expr: `${away} or ${silent}`,
    forMinutes: 2,
    severity: 'critical',
    summary: 'Redis {{ $labels.pod }} does not answer',
    description: 'Its clients continue without a cache, more slowly, and detector replicas no longer share anomalies.',
  }
  if (!cache.config.persistence) return [down]
  const snapshot = podsWhere(`${select(redisExporterMetrics.snapshotSucceeded, pods)} == 0`)
  const log = podsWhere(`${select(redisExporterMetrics.logWriteSucceeded, pods)} == 0`)
  return [
    down,
    {
      name: 'CacheNotPersisting',
      expr: `${snapshot} or ${log}`,
      forMinutes: 15,
      summary: 'Redis {{ $labels.pod }} cannot write to its disk',
      description: 'Its data will be lost when it restarts, and it may reject writes.',
    },
  ]
}
