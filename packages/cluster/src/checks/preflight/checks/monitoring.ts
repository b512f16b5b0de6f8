import { type LabelSelector, selects } from '@windlass/target/label-selector'
import type { Rendered } from '@windlass/target/resource'
import type { LiveObject } from '../../../api/live/live-object.ts'
import { type CheckResult, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import { bodiesOf, namespaceLabels } from '../rendered-pods.ts'

interface Monitor {
  readonly kind: 'ServiceMonitor' | 'PodMonitor' | 'PrometheusRule'
  readonly metadata: { readonly labels?: Readonly<Record<string, string>> }
}

/** The selectors of a Prometheus for each kind of object. */
const selectors = {
  ServiceMonitor: ['serviceMonitorSelector', 'serviceMonitorNamespaceSelector'],
  PodMonitor: ['podMonitorSelector', 'podMonitorNamespaceSelector'],
  PrometheusRule: ['ruleSelector', 'ruleNamespaceSelector'],
} as const

type Selector = (typeof selectors)[keyof typeof selectors][number]

interface Prometheus extends LiveObject {
  readonly spec?: { readonly [S in Selector]?: LabelSelector | null }
}

/** Checks that the release has monitoring, and that a Prometheus of the cluster reads it. */
export async function checkMonitoring(
  facts: ClusterFacts,
  { resources }: Pick<Rendered, 'resources'>,
): Promise<CheckResult> {
  const objects = bodiesOf<Monitor>({ resources }, 'ServiceMonitor', 'PodMonitor', 'PrometheusRule')
  if (!objects.some(({ kind }) => kind !== 'PrometheusRule')) return checkOf(id, [notDescribed], '')
  const prometheuses = await facts.ifAllowed<Prometheus>('/apis/monitoring.coreos.com/v1/prometheuses')
  const labels = {
    'kubernetes.io/metadata.name': facts.scope.namespace,
    ...(await facts.namespace())?.metadata.labels,
    ...namespaceLabels({ resources }),
  }
  const namespace = { name: facts.scope.namespace, labels }
  const misses = (prometheuses ?? []).map((prometheus) => ({
    prometheus,
    missed: objects.flatMap((object) => missedBy(prometheus, object, namespace) ?? []),
  }))
  const reader = misses.find(({ missed }) => missed.length === 0)?.prometheus
  const findings = reader ? [] : [unread(prometheuses, new Set(misses.flatMap(({ missed }) => missed)))]
  return checkOf(id, findings, `The Prometheus ${reader?.metadata.name} scrapes the release.`)
}

/** The selector with which a Prometheus excludes an object; `undefined` if it reads the object. */
function missedBy(
  { metadata, spec = {} }: Prometheus,
  object: Monitor,
  namespace: { readonly name: string; readonly labels: Readonly<Record<string, string>> },
): Selector | undefined {
  const [objectSelector, namespaceSelector] = selectors[object.kind]
  // Without an object selector, a Prometheus reads no objects; without a namespace selector, only its own namespace.
  const chosen = spec[objectSelector]
  if (!chosen || !selects(chosen, object.metadata.labels ?? {})) return objectSelector
  const namespaces = spec[namespaceSelector]
  const reads = namespaces ? selects(namespaces, namespace.labels) : metadata.namespace === namespace.name
  return reads ? undefined : namespaceSelector
}

const id = 'monitoring'

const notDescribed: Problem = warns(
  'The stack has no monitoring, so no metrics are kept, and only a watcher can report failures.',
  'Add a component of `kind: monitoring`.',
)

function unread(prometheuses: readonly Prometheus[] | undefined, missed: ReadonlySet<Selector>): Problem {
  if (prometheuses === undefined)
    return warns(
      'Cannot check whether a Prometheus scrapes the release.',
      'Grant `list` of prometheuses.monitoring.coreos.com.',
    )
  if (prometheuses.length === 0)
    return warns(
      'The cluster has no Prometheus managed by the Prometheus operator, so the release is not monitored.',
      'Install the operator and create a Prometheus.',
    )
  const names = prometheuses.map(({ metadata }) => metadata.name).join(', ')
  const byNamespace = [...missed].every((selector) => selector.endsWith('NamespaceSelector'))
  return warns(
    `No Prometheus in the cluster (${names}) selects the ${byNamespace ? 'namespace' : 'labels'} of the release: ${[...missed].join(', ')}.`,
    byNamespace
      ? 'Extend these selectors to the namespace; without one, a Prometheus only uses its own namespace.'
      : 'Set `labels` of the monitoring component to labels that match the selectors.',
  )
}
