import { kubeletMetrics, kubeStateMetrics } from '@windlass/interfaces/foreign-metrics'
import { processMetrics } from '@windlass/interfaces/process-metrics'
import { recordedMetrics } from '../promql/recorded-metrics.ts'
import { type Matcher, select } from '../promql/select.ts'
import { type Panel, timeseries } from './panel.ts'
import type { PanelBounds } from './panel-bounds.ts'
import { by, perPod, rate, ratio, sumBy } from './queries.ts'
import { inNamespace, inPods } from './variables.ts'

/** Excludes the totals per pod that cAdvisor exports beside the series of containers. */
export const inContainers = { ...inPods, container: { not: '' } } as const

const secondsPerDay = 86_400

/** CPU, memory, network and restarts of the selected pods. */
export function resourcePanels(bounds: PanelBounds): Panel[] {
  const throttled = rate(kubeletMetrics.containerCpuThrottledPeriods, inContainers)
  return [
    timeseries('CPU / limit', 'CPU usage of each container, relative to its limit. At 100 % it is throttled.', {
      unit: 'percentunit',
      bounds: bounds.ofLimit,
      queries: [by(['pod', 'container'], select(recordedMetrics.cpuOfLimit, inPods))],
    }),
    timeseries('Memory / limit', 'Memory usage of each container, relative to its limit. At 100 % it is killed.', {
      unit: 'percentunit',
      bounds: bounds.ofLimit,
      queries: [by(['pod', 'container'], select(recordedMetrics.memoryOfLimit, inPods))],
    }),
    timeseries('Restarts in an hour', 'Restarts of each container over the last hour. A healthy stack has none.', {
      bounds: bounds.restarts,
      queries: [by(['pod', 'container'], `increase(${select(kubeStateMetrics.containerRestarts, inPods)}[1h])`)],
    }),
    timeseries('CPU', 'Cores used by each pod.', {
      queries: [sumBy(['pod'], rate(kubeletMetrics.containerCpuUsage, inContainers))],
    }),
    timeseries('Memory', 'Working set of each pod: memory that cannot be reclaimed.', {
      unit: 'bytes',
      queries: [sumBy(['pod'], select(kubeletMetrics.containerMemoryWorkingSet, inContainers))],
    }),
    timeseries('CPU throttling', 'Percentage of scheduling periods in which the CPU limit throttled a container.', {
      queries: [ratio(['pod', 'container'], throttled, rate(kubeletMetrics.containerCpuPeriods, inContainers))],
    }),
    timeseries('Network', 'Bytes received and sent by each pod.', {
      unit: 'binBps',
      queries: [
        sumBy(['pod'], rate(kubeletMetrics.podNetworkReceived), 'in'),
        sumBy(['pod'], rate(kubeletMetrics.podNetworkTransmitted), 'out'),
      ],
    }),
  ]
}

/** Usage, growth and days until full of the volumes of these claims. */
export function volumePanels(bounds: PanelBounds, claims: Matcher): Panel[] {
  const claimLabels = { ...inNamespace, persistentvolumeclaim: claims } as const
  const claim = ['persistentvolumeclaim']
  return [
    timeseries('Disk used', 'Usage of each volume.', {
      unit: 'percentunit',
      max: 1,
      bounds: bounds.volumeUsed,
      queries: [by(claim, select(recordedMetrics.volumeUsedRatio, claimLabels))],
    }),
    timeseries('Disk growth per day', 'Growth of each volume per day, at the rate of the last 6 hours.', {
      unit: 'bytes',
      queries: [by(claim, `${select(recordedMetrics.volumeGrowth, claimLabels)} * ${secondsPerDay}`)],
    }),
    timeseries(
      'Days until the disk is full',
      'At the rate of the last 6 hours; volumes that do not grow are not shown.',
      {
        unit: 'd',
        bounds: bounds.volumeDaysUntilFull,
        queries: [by(claim, select(recordedMetrics.volumeDaysUntilFull, claimLabels))],
      },
    ),
  ]
}

/** Metrics that the Windlass processes in the selected pods export about themselves. */
export function processPanels(): Panel[] {
  return [
    timeseries('Event loop delay', '99th percentile of the event loop delay. Above 0.1 s, responses are slow.', {
      unit: 's',
      queries: [perPod(processMetrics.eventLoopLagP99)],
    }),
    timeseries('Heap', 'Memory used by JavaScript objects. A minimum that rises for days is a leak.', {
      unit: 'bytes',
      queries: [perPod(processMetrics.heapUsed)],
    }),
    timeseries('Uptime', 'Time since each process started.', {
      unit: 's',
      queries: [by(['pod'], `time() - max by (pod) (${select(processMetrics.startTime, inPods)})`)],
    }),
  ]
}
