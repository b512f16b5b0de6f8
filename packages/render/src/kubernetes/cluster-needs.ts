import type { Component } from '@windlass/stack/component'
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
      secretsNamedBy(settings).map((name) => ({ what: `the Secret ${name}`, component })),
    ),
  ].filter(({ what }) => !installed.has(what))
  const needs = [...Map.groupBy(needed, ({ what }) => what)].map(([what, users]) => ({
    what,
    components: what === policyPlugin ? [] : [...new Set(users.map(({ component }) => component))],
  }))
  return stack.mesh === 'none' ? needs : [...needs, { what: `the service mesh ${stack.mesh}`, components: [] }]
}

/** The Secrets that a component expects in its namespace. */
function secretsNamedBy(component: Component): readonly string[] {
  const sources = 'secrets' in component ? Object.values(component.secrets) : []
  return [
    ...sources.flatMap((source) => (source.from === 'existing' ? [source.name] : [])),
    ...('pod' in component ? (component.pod.pullSecrets ?? []) : []),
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
    readonly data?: readonly { readonly sourceRef?: { readonly storeRef?: Reference } }[]
  }
}

function neededByKind(object: KubernetesObject): readonly string[] {
  const { gatewayClassName, issuerRef, secretStoreRef, data = [] } = (object as Referring).spec ?? {}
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
      return [secretStoreRef, ...data.map(({ sourceRef }) => sourceRef?.storeRef)].flatMap((store) =>
        store === undefined ? [] : [`the ${store.kind ?? 'SecretStore'} ${store.name}`],
      )
    default:
      return []
  }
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
