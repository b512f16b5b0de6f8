import type { IServiceMonitor } from '@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/ServiceMonitor'
import type { Component } from '@windlass/stack/component'
import { executionMetrics } from '../../ethereum-clients.ts'
import { type ComponentContext, objectNameOf } from '../../object/context.ts'
import type { Manifest } from '../../object/object.ts'
import { serviceOf } from '../../object/service-names.ts'
import { componentLabel } from '../objects/services.ts'

/** The scrape targets for the Prometheus operator: one monitor per component that exports metrics, sorted by name. */
export function serviceMonitors(context: ComponentContext<'monitoring'>): readonly Manifest<IServiceMonitor>[] {
  const { stack, namespace, labels, component: monitoring } = context
  return Object.entries(stack.components)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, component]) => {
      const endpoint = metricsEndpoint(component)
      if (endpoint === undefined) return []
      const execution = component.kind === 'chain' && executionMetrics[component.client]
      const endpoints = execution ? [endpoint, { port: 'metrics', path: execution.path }] : [endpoint]
      const isCompared = 'rollout' in component && component.rollout?.queries !== undefined
      return {
        apiVersion: 'monitoring.coreos.com/v1',
        kind: 'ServiceMonitor',
        metadata: { name: objectNameOf(stack, name), namespace, labels: { ...labels, ...monitoring.labels } },
        spec: {
          selector: { matchLabels: { [componentLabel]: name } },
          namespaceSelector: { matchNames: [namespace] },
          endpoints: endpoints.map(({ port, path }) => ({
            port,
            path,
            interval: `${monitoring.scrapeIntervalSeconds}s`,
            relabelings: [
              {
                // Several Services lead to the same pods. Only one of them is kept, so that each pod is scraped once.
                action: 'keep',
                sourceLabels: ['__meta_kubernetes_service_name'],
                regex: `${serviceOf(stack, name, port).name}${isCompared ? '(-next)?' : ''}`,
              },
            ],
          })),
        },
      }
    })
}

/** The endpoint at which the replicas of a component serve their metrics. */
interface MetricsEndpoint {
  /** Name of the port. */
  readonly port: string
  readonly path: string
}

/** The metrics endpoint of a component; undefined if it exports no metrics. */
export function metricsEndpoint(component: Component): MetricsEndpoint | undefined {
  switch (component.kind) {
    case 'chain':
      return { port: component.beacon ? 'beacon-metrics' : 'metrics', path: '/metrics' }
    case 'cache':
      return { port: 'metrics', path: '/metrics' }
    case 'detector':
      return { port: 'api', path: '/api/metrics' }
    case 'service':
    case 'database':
      return component.metrics
    default:
      return undefined
  }
}
