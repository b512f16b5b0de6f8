import { kubeStateMetrics } from '@windlass/interfaces/foreign-metrics'
import type { Component } from '@windlass/stack/component'
import { select } from '../../../promql/select.ts'
import type { Alert } from './alert.ts'

/** Without kube-state-metrics everything would seem to be missing. */
const isExported = `on () count(${select(kubeStateMetrics.podPhase)})`

/** Alerts about the workload and the CronJobs of a component. Once these are gone, no other alert has a series to fire on. */
export function missingAlerts(namespace: string, objectName: string, component: Component): readonly Alert[] {
  const cronJobs = [
    ...(component.kind === 'job' && component.schedule !== undefined ? [objectName] : []),
    ...('backup' in component && component.backup !== undefined ? [`${objectName}-backup`] : []),
  ]
  // An operator names the workloads of its brokers itself.
  const hasWorkload = 'replicas' in component && (component.kind !== 'broker' || component.form === 'brokers')
  const deployment = select(kubeStateMetrics.deploymentReplicas, { namespace, deployment: objectName })
  const statefulSet = select(kubeStateMetrics.statefulSetReplicas, { namespace, statefulset: objectName })
  const workload: Alert = {
    name: 'ComponentMissing',
    expr: `absent(${deployment} > 0 or ${statefulSet} > 0) and ${isExported}`,
    forMinutes: 10,
    severity: 'critical',
    summary: `${objectName} was deleted or scaled to zero`,
    description: 'The component is completely unavailable, and nothing starts it again.',
  }
  return [
    ...(hasWorkload ? [workload] : []),
    ...cronJobs.map((cronjob) => ({
      name: 'CronJobMissing',
      expr: `absent(${select(kubeStateMetrics.cronJobCreated, { namespace, cronjob })}) and ${isExported}`,
      forMinutes: 10,
      summary: `The CronJob ${cronjob} was deleted`,
      description: 'It no longer runs, and no other alert reports that.',
    })),
  ]
}
