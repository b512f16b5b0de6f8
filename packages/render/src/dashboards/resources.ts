import { kubeletMetrics, kubeStateMetrics } from '@windlass/interfaces/foreign-metrics'
import { scalingTargets } from '../promql/custom-metrics.ts'
import { type Named, select } from '../promql/select.ts'
import { claimsOf } from '../promql/series-labels.ts'
import { above, below, logs, type Panel, query, type Row, stat, table, timeseries } from './panel.ts'
import { panelBounds } from './panel-bounds.ts'
import { by, rate, ratio, sumBy } from './queries.ts'
import { inContainers, resourcePanels, volumePanels } from './resource-panels.ts'
import { type Autoscaled, podNamesOf, type Subjects } from './subject.ts'
import { inNamespace, inPods } from './variables.ts'

/** Resource usage of every pod and volume of a stack, compared with its requests and limits. */
export function resourceRows(subjects: Subjects): Row[] {
  const { stack, namespace, monitoring } = subjects
  const bounds = panelBounds(subjects)
  return [
    { title: 'Workloads', panels: workloadPanels(stack.name) },
    { title: 'CPU, memory and network', panels: [...resourcePanels(bounds), ...requestPanels()] },
    { title: 'Disk', panels: volumePanels(bounds, claimsOf(namespace, stack.name).persistentvolumeclaim) },
    ...(monitoring.loki === undefined ? [] : [{ title: 'Logs', panels: logPanels() }]),
  ]
}

function workloadPanels(stack: string): Panel[] {
  const missing = (label: string, ...desiredAndAvailable: readonly Named[]) => {
    const workloads = { ...inNamespace, [label]: { matches: `${stack}-.+` } }
    return by(
      [label],
      desiredAndAvailable.map((metric) => `max by (${label}) (${select(metric, workloads)})`).join(' - '),
    )
  }
  const reasons = (metric: Named) => query(`max by (pod, container, reason) (${select(metric, inPods)} > 0)`)
  return [
    timeseries('Replicas missing', 'Desired replicas that are not available, by workload.', {
      width: 12,
      queries: [
        missing('deployment', kubeStateMetrics.deploymentReplicas, kubeStateMetrics.deploymentAvailableReplicas),
        missing('statefulset', kubeStateMetrics.statefulSetReplicas, kubeStateMetrics.statefulSetReadyReplicas),
      ],
    }),
    timeseries('Pods by phase', 'Pods that are pending, running, succeeded or failed.', {
      width: 12,
      queries: [sumBy(['phase'], select(kubeStateMetrics.podPhase, inPods))],
    }),
    table('Waiting containers', 'Containers that are not running, and why.', {
      width: 12,
      columns: { pod: 'Pod', container: 'Container', reason: 'Reason' },
      queries: [reasons(kubeStateMetrics.containerWaitingReason)],
    }),
    table(
      'Terminated containers',
      'Why running containers last terminated; OOMKilled means that a container exceeded its memory limit.',
      {
        width: 12,
        columns: { pod: 'Pod', container: 'Container', reason: 'Reason' },
        queries: [reasons(kubeStateMetrics.containerLastTerminatedReason)],
      },
    ),
  ]
}

function requestPanels(): Panel[] {
  const requested = (resource: 'cpu' | 'memory') =>
    `sum by (pod) (${select(kubeStateMetrics.containerResourceRequests, { ...inPods, resource })})`
  const cpu = `sum by (pod) (${rate(kubeletMetrics.containerCpuUsage, inContainers)})`
  const memory = `sum by (pod) (${select(kubeletMetrics.containerMemoryWorkingSet, inContainers)})`
  return [
    timeseries(
      'CPU / request',
      'CPU usage of each pod, relative to its request. Far below 100 % the request is too high; above, it uses spare capacity.',
      { queries: [ratio(['pod'], cpu, requested('cpu'))] },
    ),
    timeseries(
      'Memory / request',
      'Memory usage of each pod, relative to its request. Above 100 %, the pod is among the first to be evicted.',
      { queries: [ratio(['pod'], memory, requested('memory'))] },
    ),
  ]
}

function logPanels(): Panel[] {
  const lines = '{namespace="$namespace", pod=~"$pod"}'
  return [
    logs('Errors and warnings', 'Log lines of the selected pods that contain an error or a warning, newest first.', {
      queries: [query(`${lines} |~ "(?i)(error|warn|fatal)"`)],
    }),
    logs('All lines', 'Log lines of the selected pods, newest first.', { queries: [query(lines)] }),
  ]
}

/** One row per autoscaler: current, desired, minimum and maximum replicas, and the metrics it scales on. */
export function autoscalingRows({ namespace, autoscaled }: Subjects): Row[] {
  return autoscaled.map((subject) => ({
    title: subject.name,
    panels: [...replicaPanels(subject.objectName), ...targetPanels(namespace, subject)],
  }))
}

function replicaPanels(autoscaler: string): Panel[] {
  const scope = { ...inNamespace, horizontalpodautoscaler: autoscaler } as const
  const current = select(kubeStateMetrics.autoscalerCurrentReplicas, scope)
  const desired = select(kubeStateMetrics.autoscalerDesiredReplicas, scope)
  const most = select(kubeStateMetrics.autoscalerMaxReplicas, scope)
  const active = { ...scope, condition: 'ScalingActive', status: 'true' } as const
  return [
    timeseries('Replicas', 'Current and desired replicas, between the minimum and the maximum.', {
      width: 16,
      queries: [
        query(`max (${current})`, { name: 'current' }),
        query(`max (${desired})`, { name: 'desired' }),
        query(`max (${select(kubeStateMetrics.autoscalerMinReplicas, scope)})`, { name: 'min' }),
        query(`max (${most})`, { name: 'max' }),
      ],
    }),
    stat('Spare replicas', 'Replicas that can still be added. At 0, additional load gets no additional replicas.', {
      height: 8,
      bounds: below({ warning: 1 }),
      queries: [query(`max (${most}) - max (${desired})`)],
    }),
    stat('Working', 'Whether the autoscaler can read its metrics. If not, it does not scale.', {
      height: 8,
      words: { 0: 'no', 1: 'yes' },
      bounds: below({ critical: 1 }),
      queries: [query(`max (${select(kubeStateMetrics.autoscalerCondition, active)})`)],
    }),
  ]
}

function targetPanels(namespace: string, subject: Autoscaled): Panel[] {
  const { autoscaling } = subject.component
  if (autoscaling === undefined) return []
  const pods = { ...inNamespace, pod: { matches: podNamesOf(namespace, [subject]) } } as const
  return [
    usagePanel(subject.objectName, 'cpu', autoscaling.cpuPercent),
    usagePanel(subject.objectName, 'memory', autoscaling.memoryPercent),
    ...scalingTargets(subject.component).map(({ metric: { name, series, perPod }, target }) =>
      timeseries(name, 'Average over the pods as read by the autoscaler, its target, and the value of each pod.', {
        bounds: above({ warning: target }),
        queries: [
          ...readings(subject.objectName, name, 'average'),
          by(['pod'], `${perPod} by (pod) (${select(series, pods)})`),
        ],
      }),
    ),
  ]
}

function usagePanel(autoscaler: string, resource: 'cpu' | 'memory', percent: number): Panel {
  return timeseries(
    resource === 'cpu' ? 'CPU / request' : 'Memory / request',
    'Usage in percent of the requests as read by the autoscaler, and its target.',
    { unit: 'percent', bounds: above({ warning: percent }), queries: readings(autoscaler, resource, 'utilization') },
  )
}

function readings(autoscaler: string, metric: string, type: 'average' | 'utilization') {
  const metricLabels = { metric_name: metric, metric_target_type: type }
  const scope = { ...inNamespace, horizontalpodautoscaler: autoscaler, ...metricLabels }
  return [
    query(`max (${select(kubeStateMetrics.autoscalerReading, scope)})`, { name: 'read' }),
    query(`max (${select(kubeStateMetrics.autoscalerTarget, scope)})`, { name: 'target' }),
  ]
}
