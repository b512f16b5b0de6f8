import { omitEmpty } from '@windlass/contract/omit-empty'
import { isRecord, recordAt, valueAt } from '@windlass/stack/path'
import type { ICronJob } from 'kubernetes-models/batch/v1'
import type { INetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1'
import type { IPodTemplateSpec } from 'kubernetes-models/v1'
import {
  type ComponentContext,
  type ComponentObjects,
  chartPodLabels,
  type ObjectContext,
} from '../../object/context.ts'
import { podTemplateOf } from '../../object/demand.ts'
import type { KubernetesObject, Manifest } from '../../object/object.ts'
import { meshJobAnnotations } from '../pods/mesh.ts'

/** The objects as written in the description, placed in the namespace of the stack and labelled as its own. */
export function manifestObjects(context: ComponentContext<'manifests'>): ComponentObjects {
  return { objects: context.component.objects.map((object) => namespacedObject(context, withoutServerFields(object))) }
}

/**
 * The object without what an API server adds. One that was copied from a cluster has these fields: another cluster refuses
 * them, or deletes the object because its owner is missing.
 */
function withoutServerFields(object: KubernetesObject): KubernetesObject {
  const copy = structuredClone(object) as KubernetesObject & Record<string, unknown>
  for (const path of serverFields) {
    const holder = valueAt(copy, path.slice(0, -1))
    if (isRecord(holder)) delete holder[path.at(-1) ?? '']
  }
  if (copy.kind === 'Service' && valueAt(copy, ['spec', 'clusterIP']) !== 'None')
    for (const field of ['clusterIP', 'clusterIPs']) delete recordAt(copy, ['spec'])[field]
  if (copy.kind === 'Job' && valueAt(copy, ['spec', 'manualSelector']) !== true) {
    delete recordAt(copy, ['spec'])['selector']
    const labels = recordAt(copy, ['spec', 'template', 'metadata', 'labels'])
    for (const name of ['controller-uid', 'job-name']) {
      delete labels[name]
      delete labels[`batch.kubernetes.io/${name}`]
    }
  }
  return copy
}

const serverFields = [
  ...['creationTimestamp', 'deletionGracePeriodSeconds', 'deletionTimestamp', 'generation', 'managedFields'],
  ...['ownerReferences', 'resourceVersion', 'selfLink', 'uid'],
]
  .map((field) => ['metadata', field])
  .concat([
    ['status'],
    ['metadata', 'annotations', 'kubectl.kubernetes.io/last-applied-configuration'],
    ['metadata', 'annotations', 'deployment.kubernetes.io/revision'],
    ['spec', 'template', 'metadata', 'creationTimestamp'],
  ])

/**
 * The object in the namespace and with the labels of a component. Its own labels win, because others may select it by them:
 * a ServiceMonitor finds a Service so. The mesh of the namespace also proxies its pods.
 */
function namespacedObject({ stack, namespace, labels }: ObjectContext, object: KubernetesObject): KubernetesObject {
  const { metadata, kind } = object
  const scoped = clusterKinds.has(kind) ? metadata : { ...metadata, namespace }
  const placed = { ...object, metadata: { ...scoped, labels: { ...labels, ...metadata.labels } } }
  if (stack.mesh === 'none' || !jobKinds.has(kind)) return placed
  return withPodMetadata(placed, { labels: {}, annotations: meshJobAnnotations(stack.mesh) })
}

const jobKinds: ReadonlySet<string> = new Set(['Job', 'CronJob'])

/** Kinds whose objects belong to no namespace. */
const clusterKinds: ReadonlySet<string> = new Set([
  'APIService',
  'ClusterIssuer',
  'ClusterRole',
  'ClusterRoleBinding',
  'ClusterSecretStore',
  'CustomResourceDefinition',
  'GatewayClass',
  'IngressClass',
  'MutatingWebhookConfiguration',
  'Namespace',
  'PersistentVolume',
  'PriorityClass',
  'StorageClass',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
  'ValidatingWebhookConfiguration',
  'VolumeSnapshotClass',
])

/** Adds labels, and annotations that are not set yet, to the pods of an object, if it has any. */
function withPodMetadata(
  object: KubernetesObject,
  added: Required<Pick<NonNullable<IPodTemplateSpec['metadata']>, 'labels' | 'annotations'>>,
): KubernetesObject {
  const template = podTemplateOf(object)
  if (template === undefined) return object
  const { metadata } = template
  const labels = { ...metadata?.labels, ...added.labels }
  const annotations = { ...added.annotations, ...metadata?.annotations }
  const changed: IPodTemplateSpec = { ...template, metadata: { ...metadata, ...omitEmpty({ labels, annotations }) } }
  const { spec } = object as ICronJob
  if (object.kind !== 'CronJob') return { ...object, spec: { ...spec, template: changed } } as KubernetesObject
  const jobTemplate = { ...spec?.jobTemplate, spec: { ...spec?.jobTemplate.spec, template: changed } }
  return { ...object, spec: { ...spec, jobTemplate } } as KubernetesObject
}

/**
 * The objects of a chart, with a label on its pods by which network policies select them. Only the chart knows who may
 * call its pods and what they call outside the stack, so all of this is allowed.
 */
export function chartObjects(context: ComponentContext<'chart'>): ComponentObjects {
  const { component, namespace, name, objectName, labels } = context
  if (component.objects === undefined) throw new Error(`the chart of \`${name}\` was not rendered`)
  const podLabels = chartPodLabels(name)
  const policy: Manifest<INetworkPolicy> = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: `${objectName}-chart`, namespace, labels },
    spec: { podSelector: { matchLabels: podLabels }, policyTypes: ['Ingress', 'Egress'], ingress: [{}], egress: [{}] },
  }
  return {
    objects: [
      policy,
      ...component.objects.map((object) =>
        withPodMetadata(namespacedObject(context, object), { labels: podLabels, annotations: {} }),
      ),
    ],
  }
}
