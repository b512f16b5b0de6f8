import { CodedError } from '@windlass/errors/coded-error'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { ComponentKind, ComponentOf } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import type { Workload } from '@windlass/target/resource'
import type { KubernetesObject, ObjectMetadata } from './object.ts'

/** Prefix of Windlass's own labels and annotations. */
export const ownPrefix = 'windlass.dev'

/** Namespace, names and labels of a component's objects. */
export interface ObjectContext {
  readonly stack: Stack
  readonly namespace: string
  /** Name in the description: `node`. */
  readonly name: string
  /** Name of its objects: `xai-blockchain-node`. */
  readonly objectName: string
  /** Set on every object of the component. */
  readonly labels: Readonly<Record<string, string>>
  /** The labels that select its pods. */
  readonly selector: Readonly<Record<string, string>>
}

/** A component with its context: the input of every renderer. */
export interface ComponentContext<K extends ComponentKind = ComponentKind> extends ObjectContext {
  readonly component: ComponentOf<K>
}

/** The objects and the workload that a component is rendered to. */
export interface ComponentObjects {
  /** In an order that suits readers. Includes the object whose replicas `workload` refers to. */
  readonly objects: readonly KubernetesObject[]
  /**
   * Ids of Services to switch to the new pods only once all pods are replaced: the old pods lack what the Services now
   * point to.
   */
  readonly switched?: readonly string[] | undefined
  /** Undefined if nothing runs, as for an ingress or monitoring. */
  readonly workload?: Omit<Workload, 'component'> | undefined
}

/** The context of one component of a stack that runs in `namespace`. */
export function contextOf<K extends ComponentKind>(options: {
  readonly stack: Stack
  readonly namespace: string
  readonly name: string
  readonly component: ComponentOf<K>
}): ComponentContext<K> {
  const { stack, name, component } = options
  return {
    ...options,
    objectName: objectNameOf(stack, name),
    labels: labelsOf(stack, name, component.kind),
    selector: selectorOf(stack, name),
  }
}

/** The metadata of an object that has the name of its component. */
export function metadataOf(
  { objectName: name, namespace, labels }: Pick<ObjectContext, 'objectName' | 'namespace' | 'labels'>,
  annotations?: ObjectMetadata['annotations'],
): ObjectMetadata {
  return omitEmpty({ name, namespace, labels, annotations })
}

/** Name of the objects of a component. */
export function objectNameOf(stack: Stack, component: string): string {
  return `${stack.name}-${originalNameOf(stack, component)}`
}

/** Labels of every object; `component` is its owner. */
export function labelsOf(stack: Stack, component: string, kind: string): Readonly<Record<string, string>> {
  return {
    ...selectorOf(stack, component),
    'app.kubernetes.io/component': kind,
    'app.kubernetes.io/part-of': stack.name,
    'app.kubernetes.io/managed-by': 'windlass',
  }
}

/** The labels that select the pods of a component. They never change during its life. */
export function selectorOf(stack: Stack, component: string): Readonly<Record<string, string>> {
  return { 'app.kubernetes.io/name': originalNameOf(stack, component), 'app.kubernetes.io/instance': stack.name }
}

/** Set on the pods of a chart. The chart's own selectors may use any other label. */
export function chartPodLabels(stack: Stack, component: string): Readonly<Record<string, string>> {
  return { [`${ownPrefix}/chart`]: originalNameOf(stack, component) }
}

/** Pods that serve a component without being its replicas: they create its topics or its backups. */
export type Companion = 'topics' | 'backup'

/**
 * The context of companion pods. They have their own names and labels, so that no Service or disruption budget of the
 * component selects them.
 */
export function companionContext(context: ObjectContext, companion: Companion): ObjectContext {
  const { stack, namespace } = context
  const name = `${originalNameOf(stack, context.name)}-${companion}`
  return {
    stack,
    namespace,
    name,
    objectName: `${context.objectName}-${companion}`,
    labels: labelsOf(stack, name, companion),
    selector: selectorOf(stack, name),
  }
}

/** The namespace of a stack's environment. Throws `RENDER_NO_CLUSTER_FORM` for a local environment. */
export function namespaceOf(stack: Stack): string {
  if (stack.target !== 'local') return stack.target.kubernetes.namespace
  throw new CodedError(
    'RENDER_NO_CLUSTER_FORM',
    `Environment \`${stack.environment}\` of ${stack.name} runs on this machine and has no Kubernetes objects.`,
    { hint: 'Use --env to select an environment whose target is kubernetes.' },
  )
}
