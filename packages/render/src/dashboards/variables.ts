import { kubeStateMetrics } from '@windlass/interfaces/foreign-metrics'
import { select } from '../promql/select.ts'

/** The Prometheus data source that the viewer selects. */
export const prometheusSource = { type: 'prometheus', uid: '$datasource' } as const

/** The Loki data source that the viewer selects. */
export const lokiSource = { type: 'loki', uid: '$logs' } as const

/** Matches the series of the selected namespace. */
export const inNamespace = { namespace: '$namespace' } as const

/** Matches the series of the selected pods in the selected namespace. */
export const inPods = { namespace: '$namespace', pod: { matches: '$pod' } } as const

export function datasourceVariable(type: 'prometheus' | 'loki') {
  const [name, label] = type === 'prometheus' ? ['datasource', 'Prometheus'] : ['logs', 'Loki']
  return { type: 'datasource', name, label, query: type, refresh: 1, hide: 0, multi: false, includeAll: false }
}

/** Lists the namespaces that have pods; the namespace of the stack is the default. */
export function namespaceVariable(namespace: string) {
  return {
    ...valuesOf('namespace', 'Namespace', select(kubeStateMetrics.podReady)),
    current: { selected: true, text: namespace, value: namespace },
    multi: false,
    includeAll: false,
  }
}

/** Lists the pods of the selected namespace whose names match; by default all are selected. */
export function podVariable(names: string) {
  return {
    ...valuesOf('pod', 'Pod', select(kubeStateMetrics.podReady, { ...inNamespace, pod: { matches: names } })),
    current: { selected: true, text: ['All'], value: ['$__all'] },
    multi: true,
    includeAll: true,
    allValue: names,
  }
}

function valuesOf(name: string, title: string, vector: string) {
  const query = `label_values(${vector}, ${name})`
  return {
    type: 'query',
    name,
    label: title,
    datasource: prometheusSource,
    query,
    // Reload the values whenever the time range changes, and sort them by name.
    refresh: 2,
    sort: 1,
    hide: 0,
  }
}
