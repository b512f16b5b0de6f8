/* A chart or a tree of manifests is one component with many workloads, which commands know by their own names. */

interface Owned {
  readonly id: string
  readonly component: string
}

/** A Deployment, StatefulSet, DaemonSet or CronJob of a release. */
export interface NamedWorkload extends Owned {
  readonly kind: string
  readonly name: string
}

/** Lists the resources that are workloads of Kubernetes. */
export function workloadsAmong(resources: readonly Owned[]): NamedWorkload[] {
  return resources.flatMap(({ id, component }) => {
    const [, kind, name] = /^(?:apps|batch)\/v1\/(Deployment|StatefulSet|DaemonSet|CronJob)\/(.+)$/.exec(id) ?? []
    return kind === undefined || name === undefined ? [] : [{ id, component, kind, name }]
  })
}

function nameWithKind({ kind, name }: NamedWorkload): string {
  return `${kind.toLowerCase()}/${name}`
}

/** Finds the workload that `api` or `deployment/api` means. A name that a component or two workloads have means none. */
export function findWorkload(word: string | undefined, resources: readonly Owned[]): NamedWorkload | undefined {
  if (resources.some(({ component }) => component === word)) return undefined
  const found = workloadsAmong(resources).filter(
    (one) => one.name === word || nameWithKind(one) === word?.toLowerCase(),
  )
  return found.length === 1 ? found[0] : undefined
}

/** Returns the name that makes a command act on this resource and on no other workload. */
export function commandNameOf({ id, component }: Owned, resources: readonly Owned[]): string {
  const ofComponent = workloadsAmong(resources).filter((one) => one.component === component)
  const workload = ofComponent.find((one) => one.id === id)
  if (workload === undefined || ofComponent.length === 1) return component
  return findWorkload(workload.name, resources) ? workload.name : nameWithKind(workload)
}
