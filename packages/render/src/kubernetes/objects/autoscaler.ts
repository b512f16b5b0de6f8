import type { ComponentOf } from '@windlass/stack/component'
import type { IHorizontalPodAutoscaler, IMetricSpec } from 'kubernetes-models/autoscaling/v2'
import type { ObjectContext } from '../../object/context.ts'
import type { Manifest } from '../../object/object.ts'
import { type ScalingTarget, scalingTargets } from '../../promql/custom-metrics.ts'

/**
 * Scales replicas by load, if the description asks for it. Per minute it adds half of them or two, whichever is more.
 * Per two minutes it removes half of them or one, whichever is less, and only once fewer have been enough for
 * `scaleDownWindowSeconds`.
 */
export function autoscaler(
  context: ObjectContext & { readonly component: ComponentOf<'chain' | 'detector' | 'service'> },
  kind: 'StatefulSet' | 'Deployment',
): readonly Manifest<IHorizontalPodAutoscaler>[] {
  const { component, namespace, labels, objectName: name } = context
  const { autoscaling } = component
  if (autoscaling === undefined) return []
  return [
    {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name, namespace, labels },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind, name },
        minReplicas: component.replicas,
        maxReplicas: autoscaling.maxReplicas,
        metrics: [
          usage('cpu', autoscaling.cpuPercent),
          // Clients of Ethereum fill their memory with caches, whatever their load.
          ...('beacon' in component && component.beacon ? [] : [usage('memory', autoscaling.memoryPercent)]),
          ...scalingTargets(component).map(podMetric),
        ],
        behavior: {
          scaleUp: {
            stabilizationWindowSeconds: 0,
            selectPolicy: 'Max',
            policies: [
              { type: 'Percent', value: 50, periodSeconds: 60 },
              { type: 'Pods', value: 2, periodSeconds: 60 },
            ],
          },
          scaleDown: {
            stabilizationWindowSeconds: autoscaling.scaleDownWindowSeconds,
            selectPolicy: 'Min',
            policies: [
              { type: 'Percent', value: 50, periodSeconds: 120 },
              { type: 'Pods', value: 1, periodSeconds: 120 },
            ],
          },
        },
      },
    },
  ]
}

function usage(name: 'cpu' | 'memory', averageUtilization: number): IMetricSpec {
  return { type: 'Resource', resource: { name, target: { type: 'Utilization', averageUtilization } } }
}

function podMetric({ metric: { name }, target }: ScalingTarget): IMetricSpec {
  return { type: 'Pods', pods: { metric: { name }, target: { type: 'AverageValue', averageValue: String(target) } } }
}
