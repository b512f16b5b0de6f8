import type { IAlertmanagerConfig } from '@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1alpha1/AlertmanagerConfig'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { ComponentOf } from '@windlass/stack/component'
import type { ComponentContext } from '../../object/context.ts'
import type { Manifest } from '../../object/object.ts'

type Spec = IAlertmanagerConfig['spec']
type Receiver = NonNullable<Spec['receivers']>[number]
type InhibitRule = NonNullable<Spec['inhibitRules']>[number]
type Alerts = ComponentOf<'monitoring'>['alerts']

const critical = { name: 'severity', value: 'critical', matchType: '=' } as const

/**
 * Alerts that another alert of the same namespace and stack explains; both must also agree on the label `equal`, if
 * set.
 */
const explained: readonly { readonly by: string; readonly alerts: readonly string[]; readonly equal?: string }[] = [
  { by: 'ChainPartitioned', alerts: ['ChainNodeDown', 'ChainPeersLow', 'ChainStalled', 'ChainPoolStuck'] },
  { by: 'ChainStalled', alerts: ['ChainPoolStuck'] },
  { by: 'ChainNodeDown', alerts: ['PodNotReady'], equal: 'pod' },
  { by: 'CacheDown', alerts: ['DetectorCacheHitRateLow'] },
  { by: 'VolumeAlmostFull', alerts: ['VolumeFillingUp', 'VolumeFullSoon'], equal: 'persistentvolumeclaim' },
]

/**
 * Receivers of the alerts of a stack: Slack gets all of them, PagerDuty the critical ones.
 *
 * Each receiver has its own object, because the operator ignores a whole object while one of its Secrets is missing.
 * The operator restricts every route to alerts of the object's namespace.
 */
export function alertmanagerConfig(context: ComponentContext<'monitoring'>): readonly Manifest<IAlertmanagerConfig>[] {
  const { objectName, component } = context
  const { slack, pagerduty } = component.alerts
  return [
    slack && configOf(context, objectName, slackReceiver(slack)),
    pagerduty && configOf(context, `${objectName}-pagerduty`, pagerdutyReceiver(pagerduty)),
  ].filter((config) => config !== undefined)
}

function configOf(
  { namespace, labels, component }: ComponentContext<'monitoring'>,
  name: string,
  receiver: Receiver,
): Manifest<IAlertmanagerConfig> {
  return {
    apiVersion: 'monitoring.coreos.com/v1alpha1',
    kind: 'AlertmanagerConfig',
    metadata: { name, namespace, labels: { ...labels, ...component.labels } },
    spec: {
      route: omitEmpty({
        receiver: receiver.name,
        groupBy: ['alertname', 'stack', 'component'],
        groupWait: '30s',
        groupInterval: '5m',
        repeatInterval: '4h',
        matchers: receiver.pagerdutyConfigs && [critical],
      }),
      receivers: [receiver],
      inhibitRules: explained.map(inhibitRule),
    },
  }
}

function slackReceiver({ channel, secret }: NonNullable<Alerts['slack']>): Receiver {
  return {
    name: 'slack',
    slackConfigs: [
      {
        apiURL: { ...secret },
        channel,
        sendResolved: true,
        title: '{{ .Status | toUpper }} {{ .CommonLabels.alertname }} ({{ .CommonLabels.stack }})',
        text: '{{ range .Alerts }}{{ .Annotations.summary }}: {{ .Annotations.runbook_url }}\n{{ end }}',
      },
    ],
  }
}

function pagerdutyReceiver({ secret }: NonNullable<Alerts['pagerduty']>): Receiver {
  return {
    name: 'pagerduty',
    pagerdutyConfigs: [
      {
        routingKey: { ...secret },
        sendResolved: true,
        severity: '{{ .CommonLabels.severity }}',
        description: '{{ .CommonLabels.alertname }} ({{ .CommonLabels.stack }}): {{ .CommonAnnotations.summary }}',
        details: [{ key: 'runbook', value: '{{ .CommonAnnotations.runbook_url }}' }],
      },
    ],
  }
}

function inhibitRule({ by, alerts, equal }: (typeof explained)[number]): InhibitRule {
  return {
    sourceMatch: [{ name: 'alertname', value: by, matchType: '=' }],
    targetMatch: [{ name: 'alertname', value: alerts.join('|'), matchType: '=~' }],
    equal: equal === undefined ? ['namespace', 'stack'] : ['namespace', 'stack', equal],
  }
}
