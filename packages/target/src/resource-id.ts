/* The id of a Kubernetes object is `API_VERSION/KIND/NAME`, and that of a process set is `processes/NAME`. */

const apiVersions = {
  ConfigMap: 'v1',
  DaemonSet: 'apps/v1',
  Deployment: 'apps/v1',
  Job: 'batch/v1',
  Namespace: 'v1',
  Secret: 'v1',
  Service: 'v1',
  StatefulSet: 'apps/v1',
} as const

type BuiltInKind = keyof typeof apiVersions

export type KindName =
  | BuiltInKind
  | ('CronJob' | 'CustomResourceDefinition' | 'LimitRange' | 'NetworkPolicy' | 'PriorityClass' | 'ResourceQuota')
  | ('Gateway' | 'HTTPRoute' | 'Ingress' | 'IngressRoute' | 'Middleware' | 'TraefikService')
  | ('ClusterRole' | 'ClusterRoleBinding' | 'Role' | 'RoleBinding' | 'ServiceAccount')
  | ('HorizontalPodAutoscaler' | 'PersistentVolume' | 'PersistentVolumeClaim')

/** Returns the id of an object of one of Kubernetes' own kinds. */
export function objectId(kind: BuiltInKind, name: string): string {
  return `${apiVersions[kind]}/${kind}/${name}`
}

/** Whether an object has one of these kinds of Kubernetes itself. A Service of Knative is no `Service`. */
export function isKind(id: string, ...kinds: readonly BuiltInKind[]): boolean {
  return kinds.some((kind) => id.startsWith(objectId(kind, '')))
}

/** Whether the kind of an object has one of these names, in any API group and version. */
export function hasKindName(id: string, ...names: readonly KindName[]): boolean {
  return names.some((name) => id.includes(`/${name}/`))
}

/** Whether an object belongs to one of these API groups, in any version. */
export function isInGroup(id: string, ...groups: readonly ('apps' | 'autoscaling' | 'batch')[]): boolean {
  return groups.some((group) => id.startsWith(`${group}/`))
}

/** Whether an object keeps pods running, as a Deployment, a StatefulSet or a DaemonSet does. */
export function isPodController(id: string): boolean {
  return id.startsWith('apps/v1/')
}

/** Whether a resource runs on this machine, and not in a cluster. */
export function isProcessSet(id: string): boolean {
  return id.startsWith('processes/')
}

/** Whether this is the id of an Ingress or an HTTPRoute. */
export function isRouteObject(id: string): boolean {
  return hasKindName(id, 'Ingress', 'HTTPRoute')
}

/** Returns the kind of an object without its group, or `processes`. */
export function kindInId(id: string): string {
  return id.split('/').at(-2) ?? ''
}

export function nameInId(id: string): string {
  return id.slice(id.lastIndexOf('/') + 1)
}

/** Returns the kind and name of the object with this id: `Deployment web`. */
export function objectName(id: string): string {
  return id.split('/').slice(-2).join(' ')
}

/** Returns the id of a ConfigMap or Secret without the digest that ends its name. Other ids stay as they are. */
export function withoutContentHash(id: string): string {
  return id.replace(/^(v1\/(?:ConfigMap|Secret)\/.+)-[0-9a-f]{8,}$/, '$1')
}

/** Returns what the ids of all versions of an object share. ConfigMaps, Secrets and Jobs are named after their content. */
export function identityOf(id: string): string {
  return withoutContentHash(id).replace(/^(batch\/v1\/Job\/.+)-[0-9a-f]{8}$/, '$1')
}

/** Returns an id without the version of its API. An object has one identity in all versions. */
export function withoutVersion(id: string): string {
  return id.replace(/(^|\/)v\d+((alpha|beta)\d+)?\//, '$1')
}
