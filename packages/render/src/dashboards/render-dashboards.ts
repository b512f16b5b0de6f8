import type { Stack } from '@windlass/stack/stack'
import { digestOf } from '@windlass/target/canonical-json'
import { podsOfStack } from '../promql/series-labels.ts'
import { cacheRows } from './cache.ts'
import { chainRows } from './chain.ts'
import { consumerRows, detectorRows } from './detector.ts'
import { drawn, placed } from './draw.ts'
import { overviewRows } from './overview.ts'
import type { Row } from './panel.ts'
import { autoscalingRows, resourceRows } from './resources.ts'
import { podNamesOf, type Subjects, subjectsOf } from './subject.ts'
import { datasourceVariable, namespaceVariable, podVariable } from './variables.ts'

export interface RenderedDashboard {
  /** Stays the same as long as a stack of this name is in this namespace. */
  readonly uid: string
  readonly title: string
  /** `chain` */
  readonly topic: string
  readonly dashboard: ReturnType<typeof dashboardOf>
}

interface Drawing {
  /** In lower case, it is the topic and begins the uid. */
  readonly title: string
  readonly description: string
  readonly rows: readonly Row[]
  /** Regular expression for the names of the selectable pods; undefined if the dashboard has no choice of pods. */
  readonly pods?: string
}

/**
 * The dashboards of a monitored stack, only those it has components for. Empty if the stack has no `monitoring`
 * component.
 *
 * Every panel that shows what an alert watches has the bounds of that alert.
 */
export function renderDashboards(stack: Stack, namespace: string): RenderedDashboard[] {
  const monitoring = Object.values(stack.components).find((component) => component.kind === 'monitoring')
  if (monitoring === undefined) return []
  const subjects = subjectsOf(stack, namespace, monitoring)
  const drawings = drawingsOf(subjects)
  return drawings.map((drawing) => {
    const dashboard = dashboardOf(subjects, drawing, drawings)
    return { uid: dashboard.uid, title: dashboard.title, topic: drawing.title.toLowerCase(), dashboard }
  })
}

function drawingsOf(subjects: Subjects): Drawing[] {
  const { stack, namespace, chains, detectors, consumers, caches, autoscaled } = subjects
  const drawings: (Drawing | false)[] = [
    { title: 'Overview', description: 'Whether the stack works.', rows: overviewRows(subjects) },
    chains.length > 0 && {
      title: 'Chain',
      description: 'Nodes, blocks, peers, transactions and JSON-RPC.',
      rows: chainRows(subjects),
      pods: podNamesOf(namespace, chains),
    },
    detectors.length > 0 && {
      title: 'Detector',
      description: 'Scored transactions, anomalies, the API and the buffer.',
      rows: detectorRows(subjects),
      pods: podNamesOf(namespace, detectors),
    },
    consumers.length > 0 && {
      title: 'Consumers',
      description: 'Lag, throughput and dead letters of the consumers.',
      rows: consumerRows(subjects),
      pods: podNamesOf(namespace, consumers),
    },
    caches.length > 0 && {
      title: 'Cache',
      description: 'Redis: hits, memory, keys, persistence.',
      rows: cacheRows(subjects),
      pods: podNamesOf(namespace, caches),
    },
    {
      title: 'Resources',
      description: 'Resource usage of every pod and volume, relative to requests and limits.',
      rows: resourceRows(subjects),
      pods: podsOfStack(namespace, stack.name).pod.matches,
    },
    autoscaled.length > 0 && {
      title: 'Autoscaling',
      description: 'Replicas, and the metrics that autoscalers use.',
      rows: autoscalingRows(subjects),
    },
  ]
  return drawings.filter((drawing) => drawing !== false)
}

function dashboardOf(subjects: Subjects, drawing: Drawing, all: readonly Drawing[]) {
  const { stack } = subjects
  return {
    uid: uidOf(subjects, drawing),
    title: `${stack.name} (${stack.environment}) / ${drawing.title}`,
    description: drawing.description,
    tags: ['windlass', stack.name],
    timezone: 'browser',
    editable: false,
    graphTooltip: 1,
    time: { from: 'now-6h', to: 'now' },
    refresh: '30s',
    // The schema version of Grafana 10.4; later releases migrate it.
    schemaVersion: 39,
    panels: placed(drawing.rows).map(drawn),
    templating: { list: variablesOf(subjects, drawing) },
    annotations: { list: [] },
    links: all.filter((other) => other !== drawing).map((other) => linkTo(subjects, other)),
  }
}

function variablesOf({ namespace, monitoring }: Subjects, { title, pods }: Drawing) {
  return [
    datasourceVariable('prometheus'),
    ...(title === 'Resources' && monitoring.loki !== undefined ? [datasourceVariable('loki')] : []),
    namespaceVariable(namespace),
    ...(pods === undefined ? [] : [podVariable(pods)]),
  ]
}

function linkTo(subjects: Subjects, other: Drawing) {
  return {
    type: 'link',
    title: other.title,
    tooltip: other.description,
    url: `/d/${uidOf(subjects, other)}`,
    icon: 'dashboard',
    tags: [],
    asDropdown: false,
    targetBlank: false,
    keepTime: true,
    includeVars: true,
  }
}

/** Within the 40 characters that Grafana accepts, whatever the names. */
function uidOf({ stack, namespace }: Subjects, { title }: Drawing): string {
  return `${title.toLowerCase()}-${digestOf([namespace, stack.name]).slice(0, 12)}`
}
