import { kubeletMetrics, kubeStateMetrics } from '@windlass/interfaces/foreign-metrics'
import { recordedMetrics } from '../../../promql/recorded-metrics.ts'
import { select } from '../../../promql/select.ts'
import { type AlertCase, namespace, type RecordingCase } from './alert-case.ts'

const claim = { namespace, persistentvolumeclaim: 'data-demo-node-0' }
const used = select(kubeletMetrics.volumeUsed, claim)
const capacity = select(kubeletMetrics.volumeCapacity, claim)
const available = select(kubeletMetrics.volumeAvailable, claim)
const labels = { persistentvolumeclaim: claim.persistentvolumeclaim }

/** Cases for every stack, since any stack may have volumes. */
export const volumeCases: readonly AlertCase[] = [
  {
    alert: 'VolumeFillingUp',
    fires: { series: { [used]: '86x10', [capacity]: '100x10' }, atMinute: 6, labels },
    quiet: { series: { [used]: '85x10', [capacity]: '100x10' }, atMinute: 10 },
  },
  {
    alert: 'VolumeAlmostFull',
    fires: { series: { [used]: '96x10', [capacity]: '100x10' }, atMinute: 2, labels },
    quiet: { series: { [used]: '95x10', [capacity]: '100x10' }, atMinute: 10 },
  },
  {
    alert: 'VolumeFullSoon',
    fires: {
      series: { [used]: '600+0.1x120', [available]: '400-0.1x120', [capacity]: '1000x120' },
      atMinute: 65,
      labels,
    },
    // A node that fetches its chain into an empty volume grows ten times as fast, but not for long.
    quiet: {
      series: { [used]: '10+1x120', [available]: '990-1x120', [capacity]: '1000x120' },
      atMinute: 120,
    },
  },
]

const cronjob = { namespace, cronjob: 'demo-node-backup' }
const lastSuccess = select(kubeStateMetrics.cronJobLastSuccess, cronjob)
const created = select(kubeStateMetrics.cronJobCreated, cronjob)
const ofBackup = { component: 'node', cronjob: 'demo-node-backup' }
const run = { namespace, job_name: 'demo-node-backup-29000000' }
const failedRun = {
  [select(kubeStateMetrics.jobStart, run)]: '120x20',
  [select(kubeStateMetrics.jobFailedPods, run)]: '1x20',
}
const drilled = select(kubeStateMetrics.leaseRenewed, { namespace, lease: 'demo-node-backup-drill' })
const daysAgo = (days: number) => `${-days * 86_400}x20`

/** Cases for a component with backups. */
export const backupCases: readonly AlertCase[] = [
  {
    alert: 'BackupTooOld',
    fires: { series: { [created]: '0x90', [lastSuccess]: '60x90' }, atMinute: 72, labels: ofBackup },
    quiet: { series: { [created]: '0x90', [lastSuccess]: '60x40 2400x50' }, atMinute: 90 },
  },
  {
    alert: 'BackupTooOld',
    // No backup has ever succeeded.
    fires: { series: { [created]: '0x90' }, atMinute: 71, labels: ofBackup },
    quiet: { series: { [created]: '0x90' }, atMinute: 69 },
  },
  {
    alert: 'BackupFailed',
    fires: { series: { ...failedRun, [created]: '0x20', [lastSuccess]: '60x20' }, atMinute: 11, labels: ofBackup },
    quiet: { series: { ...failedRun, [created]: '0x20', [lastSuccess]: '60x4 300x15' }, atMinute: 11 },
  },
  {
    alert: 'BackupNotProven',
    fires: { series: { [created]: '0x20', [drilled]: daysAgo(36) }, atMinute: 11, labels: { component: 'node' } },
    quiet: { series: { [created]: daysAgo(90), [drilled]: daysAgo(34) }, atMinute: 11 },
  },
  {
    alert: 'BackupNotProven',
    // There never was a drill.
    fires: { series: { [created]: daysAgo(36) }, atMinute: 11, labels: ofBackup },
    quiet: { series: { [created]: daysAgo(34) }, atMinute: 11 },
  },
]

const nameOf = (metric: { readonly name: string }) =>
  `${metric.name}{namespace="${namespace}", persistentvolumeclaim="${claim.persistentvolumeclaim}"}`

export const storageRecordings: readonly RecordingCase[] = [
  {
    query: recordedMetrics.volumeUsedRatio.name,
    series: { [used]: '30x2', [capacity]: '120x2' },
    atMinute: 1,
    samples: { [nameOf(recordedMetrics.volumeUsedRatio)]: 0.25 },
  },
  {
    query: recordedMetrics.volumeGrowth.name,
    series: { [used]: '0+60x60' },
    atMinute: 60,
    samples: { [nameOf(recordedMetrics.volumeGrowth)]: 1 },
  },
  {
    query: recordedMetrics.volumeDaysUntilFull.name,
    series: { [used]: '0+60x60', [available]: '432000x60' },
    atMinute: 60,
    samples: { [nameOf(recordedMetrics.volumeDaysUntilFull)]: 5 },
  },
  {
    query: recordedMetrics.volumeDaysUntilFull.name,
    series: { [used]: '100x60', [available]: '432000x60' },
    atMinute: 60,
    samples: {},
  },
]
