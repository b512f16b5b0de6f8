import { CodedError } from '@windlass/errors/coded-error'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { type Adopted, whyUncheckable } from '@windlass/stack/checked-services'
import { clusterKinds } from '@windlass/stack/cluster-kinds'
import type { Component } from '@windlass/stack/component'
import { rulesOf } from '@windlass/stack/namespace-rules'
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
  const { component, name, namespace } = context
  if (component.objects === undefined) throw new Error(`the files of \`${name}\` were not read`)
  refuseUncheckable(name, component)
  if (!isGuest(component))
    return { objects: component.objects.map((object) => namespacedObject(context, withoutServerFields(object))) }
  // An address that the files themselves fix stays.
  const objects = component.objects.map((object) => ('uid' in object.metadata ? withoutServerFields(object) : object))
  return {
    objects: objects
      .filter((object) => !isNamespace(object, namespace))
      .map((object) => userManifestObject(context, object)),
  }
}

function refuseUncheckable(name: string, component: Adopted): void {
  const reason = whyUncheckable(component)
  if (reason !== undefined)
    throw new CodedError('RENDER_NO_SERVICE', `In \`${name}\`, ${reason}.`, {
      hint: `Correct \`components.${name}.checks\`. A check reaches its pods through a Service.`,
      details: { component: name },
    })
}

/** Whether the objects of a component are applied as other tools would apply them, without the labels of a component. */
export function isGuest(component: Component): boolean {
  if (component.kind === 'chart') return component.isGuest === true
  return component.kind === 'manifests' && (component.path !== undefined || component.chains !== undefined)
}

/** Whether this is the namespace of the stack, which the release has once, whichever files describe it. */
export function isNamespace({ kind, metadata }: KubernetesObject, namespace: string): boolean {
  return kind === 'Namespace' && metadata.name === namespace
}

function userManifestObject(
  context: ObjectContext,
  object: KubernetesObject & { readonly status?: unknown },
): KubernetesObject {
  const { status: _, ...described } = object
  return namespacedObject({ ...context, labels: {} }, described)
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
  const placed = { ...object, metadata: { ...scoped, ...omitEmpty({ labels: { ...labels, ...metadata.labels } }) } }
  if (stack.mesh === 'none' || !jobKinds.has(kind)) return placed
  return withPodMetadata(placed, { labels: {}, annotations: meshJobAnnotations(stack.mesh) })
}

const jobKinds: ReadonlySet<string> = new Set(['Job', 'CronJob'])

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
 * call its pods and what they call outside the stack, so all of this is allowed. A user manifest gets the label only if policies need
 * it, because it restarts the pods.
 */
export function chartObjects(context: ComponentContext<'chart'>): ComponentObjects {
  const { component, namespace, name, objectName, labels } = context
  if (component.objects === undefined) throw new Error(`the chart of \`${name}\` was not rendered`)
  refuseUncheckable(name, component)
  const { defaultDeny } = rulesOf(context.stack)
  const placed = isGuest(component)
    ? component.objects.filter((one) => !isNamespace(one, namespace)).map((one) => userManifestObject(context, one))
    : component.objects.map((one) => namespacedObject(context, one))
  if (isGuest(component) && !defaultDeny) return { objects: placed }
  const podLabels = chartPodLabels(context.stack, name)
  const policy: Manifest<INetworkPolicy> = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: `${objectName}-chart`, namespace, labels },
    spec: { podSelector: { matchLabels: podLabels }, policyTypes: ['Ingress', 'Egress'], ingress: [{}], egress: [{}] },
  }
  const labelled = placed.map((object) => withPodMetadata(object, { labels: podLabels, annotations: {} }))
  return { objects: defaultDeny ? [policy, ...labelled] : labelled }
}
