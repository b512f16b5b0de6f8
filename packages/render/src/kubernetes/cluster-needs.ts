import { backupsOf } from '@windlass/stack/backups'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { secretSourceSchema } from '@windlass/stack/secret'
import type { Stack } from '@windlass/stack/stack'
import { providerOf } from '@windlass/target/kind-providers'
import type { ICustomResourceDefinition } from 'kubernetes-models/apiextensions.k8s.io/v1'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IHorizontalPodAutoscaler } from 'kubernetes-models/autoscaling/v2'
import type { IIngress } from 'kubernetes-models/networking.k8s.io/v1'
import type { IRole } from 'kubernetes-models/rbac.authorization.k8s.io/v1'
import type { IStorageClass } from 'kubernetes-models/storage.k8s.io/v1'
import type { IPersistentVolumeClaim, IService } from 'kubernetes-models/v1'
import type { KubernetesObject } from '../object/object.ts'
import { renderKubernetes } from './render-kubernetes.ts'

/** Something that a cluster must have for a stack, and that the stack does not install. */
export interface ClusterNeed {
  readonly what: string
  /** Empty if all of them need it. */
  readonly components: readonly string[]
}

/** What a stack needs in its cluster, in the order in which its objects are applied. It asks no cluster. */
export function clusterNeeds(stack: Stack): readonly ClusterNeed[] {
  const { resources } = renderKubernetes({ stack })
  const installed = new Set(resources.flatMap(({ body }) => installedBy(body as KubernetesObject)))
  const needed = [
    ...resources.flatMap(({ component, body }) =>
      neededBy(body as KubernetesObject).map((what) => ({ what, component })),
    ),
    ...Object.entries(stack.components).flatMap(([component, settings]) =>
      neededByComponent(stack, settings, installed).map((what) => ({ what, component })),
    ),
    ...[...backupsOf(stack)].flatMap(([component, backup]) =>
      neededByBackup(backup).map((what) => ({ what, component })),
    ),
  ].filter(({ what }) => !installed.has(what))
  const needs = [...Map.groupBy(needed, ({ what }) => what)].map(([what, users]) => ({
    what,
    components: what === policyPlugin ? [] : [...new Set(users.map(({ component }) => component))],
  }))
  return stack.mesh === 'none' ? needs : [...needs, { what: `the service mesh ${stack.mesh}`, components: [] }]
}

function neededByComponent(stack: Stack, component: Component, installed: ReadonlySet<string>): readonly string[] {
  const secrets = secretsNamedBy(component).filter(({ name }) => !installed.has(`the Secret ${name}`))
  return [
    ...secrets.flatMap(({ name, key }) => [
      `the Secret ${name}`,
      ...(key ? [`in the Secret ${name}: the key ${key}`] : []),
    ]),
    ...(component.kind === 'detector' ? brokerNeeds(stack, component) : []),
  ]
}

interface NamedSecret {
  readonly name: string
  readonly key?: string | undefined
}

/** Lists the Secrets that a component expects in its namespace. */
function secretsNamedBy(component: Component): readonly NamedSecret[] {
  const { slack, pagerduty } = component.kind === 'monitoring' ? component.alerts : {}
  const certificate =
    component.kind === 'ingress' && component.tls && 'secret' in component.tls ? [component.tls.secret] : []
  const logins = 'pod' in component ? (component.pod.pullSecrets ?? []) : []
  return [
    ...existingSources(component),
    ...[slack, pagerduty].flatMap((receiver) => receiver?.secret ?? []),
    ...[...certificate, ...logins].map((name) => ({ name })),
  ]
}

/** Sources of secrets occur in many settings, but not in what a program or a chart gets as it is. */
function existingSources(settings: unknown, field = ''): readonly NamedSecret[] {
  if (typeof settings !== 'object' || settings === null || ['config', 'objects', 'values'].includes(field)) return []
  const source = 'from' in settings ? secretSourceSchema.safeParse(settings).data : undefined
  // The source of `keys` stands for one key of each node.
  if (source?.from === 'existing') return [{ name: source.name, key: field === 'keys' ? undefined : source.key }]
  return Object.entries(settings).flatMap(([inner, value]) => existingSources(value, inner))
}

function neededByBackup(backup: {
  readonly method: string
  readonly snapshotClass?: string | undefined
  readonly copies?: { readonly class?: string | undefined } | undefined
}): readonly string[] {
  const { snapshotClass, copies } = backup
  return [
    ...(snapshotClass ? [`the VolumeSnapshotClass ${snapshotClass}`] : []),
    ...(copies?.class ? [storageClass(copies.class)] : []),
  ]
}

const policyPlugin = 'a network plugin that enforces network policies (optional: without one, no connection is denied)'

const metricsServers: Readonly<Record<string, string>> = {
  Resource: 'metrics-server',
  ContainerResource: 'metrics-server',
  Pods: 'prometheus-adapter',
  Object: 'prometheus-adapter',
  External: 'a server of external metrics, such as KEDA',
}

function installedBy(object: KubernetesObject): readonly string[] {
  const { kind, metadata } = object
  if (kind === 'StorageClass') return [storageClass(metadata.name)]
  if (kind === 'CustomResourceDefinition')
    return providersOf([(object as unknown as ICustomResourceDefinition).spec.group])
  return [`the ${kind} ${metadata.name}`]
}

function neededBy(object: KubernetesObject): readonly string[] {
  const { labels = {}, annotations = {} } = object.metadata
  const issuer = annotations['cert-manager.io/cluster-issuer']
  return [
    ...providersOf([object.apiVersion]),
    ...neededByKind(object),
    ...(issuer === undefined ? [] : [...providersOf(['cert-manager.io']), `the ClusterIssuer ${issuer}`]),
    ...('grafana_dashboard' in labels ? ['Grafana with its sidecar for dashboards'] : []),
  ]
}

interface Reference {
  readonly kind?: string
  readonly name: string
}

/** The fields of custom resources that name what is outside the release. */
interface Referring {
  readonly spec?: {
    readonly gatewayClassName?: string
    readonly issuerRef?: Reference
    readonly secretStoreRef?: Reference
    readonly data?: readonly {
      readonly sourceRef?: { readonly storeRef?: Reference }
      readonly remoteRef?: { readonly key: string; readonly property?: string }
    }[]
  }
}

function neededByKind(object: KubernetesObject): readonly string[] {
  const { gatewayClassName, issuerRef } = (object as Referring).spec ?? {}
  switch (object.kind) {
    case 'StatefulSet':
      return (object as IStatefulSet).spec?.volumeClaimTemplates?.flatMap(neededByClaim) ?? []
    case 'PersistentVolumeClaim':
      return neededByClaim(object as IPersistentVolumeClaim)
    case 'StorageClass':
      return [`the storage driver ${(object as unknown as IStorageClass).provisioner}`]
    case 'Service':
      return (object as IService).spec?.type === 'LoadBalancer' ? ['load balancers'] : []
    case 'NetworkPolicy':
      return [policyPlugin]
    case 'Ingress': {
      const name = (object as IIngress).spec?.ingressClassName
      return [name === undefined ? 'a default ingress class' : `an ingress controller of the class ${name}`]
    }
    case 'Gateway':
      return gatewayClassName === undefined ? [] : [`a gateway controller of the class ${gatewayClassName}`]
    case 'HorizontalPodAutoscaler': {
      const metrics = (object as IHorizontalPodAutoscaler).spec?.metrics ?? [{ type: 'Resource' }]
      return metrics.flatMap(({ type }) => metricsServers[type] ?? [])
    }
    case 'Role':
      return takesSnapshots(object as IRole) ? providersOf([snapshotGroup]) : []
    case 'PrometheusRule':
      return /\bkube_/.test(JSON.stringify(object)) ? ['kube-state-metrics'] : []
    case 'Certificate':
      return issuerRef === undefined ? [] : [`the ${issuerRef.kind ?? 'Issuer'} ${issuerRef.name}`]
    case 'ExternalSecret':
      return neededFromStores(object as Referring)
    default:
      return []
  }
}

function neededFromStores({ spec: { secretStoreRef, data = [] } = {} }: Referring): readonly string[] {
  const stores = [secretStoreRef, ...data.map(({ sourceRef }) => sourceRef?.storeRef)].flatMap((store) =>
    store === undefined ? [] : [`the ${store.kind ?? 'SecretStore'} ${store.name}`],
  )
  const entries = data.flatMap(({ sourceRef, remoteRef }) => {
    const store = sourceRef?.storeRef ?? secretStoreRef
    if (store === undefined || remoteRef === undefined) return []
    return `in ${store.name}: the entry ${remoteRef.key}${remoteRef.property ? ` with the property ${remoteRef.property}` : ''}`
  })
  return [...stores, ...entries]
}

const snapshotGroup = 'snapshot.storage.k8s.io'

/** Snapshots are no objects of a release, but the pod that backs up has the right to create them. */
function takesSnapshots({ rules = [] }: IRole): boolean {
  return rules.some(({ apiGroups = [], verbs }) => apiGroups.includes(snapshotGroup) && verbs.includes('create'))
}

/** A claim with an empty class takes a volume that exists. */
function neededByClaim({ spec }: Pick<IPersistentVolumeClaim, 'spec'>): readonly string[] {
  const name = spec?.storageClassName
  if (name === '') return []
  return [name === undefined ? 'a default storage class' : storageClass(name)]
}

const storageClass = (name: string) => `the storage class ${name}`

function providersOf(groups: readonly string[]): readonly string[] {
  return groups.flatMap((group) => providerOf(group) ?? [])
}

/** Lists the topics, groups and permissions that a detector needs at brokers outside the stack. */
function brokerNeeds({ components }: Stack, { sources, role, config }: ComponentOf<'detector'>): readonly string[] {
  return sources
    .filter((source) => source.kind === 'kafka')
    .flatMap(({ component, topic, groupId, deadLetterTopic = `${topic}-dead-letter` }, index) => {
      const broker = components[component]
      if (broker?.kind !== 'broker' || broker.form !== 'external') return []
      const consumed = [
        `the topic ${topic} (Read)`,
        `the topic ${deadLetterTopic} (Write)`,
        `the group ${groupId} (Read)`,
        ...(config.parallelScoring ? [`the group ${groupId}-scoring (Read)`] : []),
        `the transactional IDs with the prefix ${groupId}- (Write)`,
      ]
      // Models and scores are stored beside the first topic.
      const shared = [
        `the compacted topic ${topic}-models with one partition (Read, Write; Create if it is missing)`,
        `the groups with the prefix ${topic}-models- (Read)`,
        ...(config.scoreLogDays === 0
          ? []
          : [`the topic ${topic}-scores (Read, Write, Create; AlterConfigs for its retention)`]),
      ]
      return [...(role === 'api' ? [] : consumed), ...(index === 0 ? shared : [])].map(
        (need) => `at ${component}: ${need}`,
      )
    })
}
