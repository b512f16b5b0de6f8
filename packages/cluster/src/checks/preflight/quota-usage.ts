import { quantityOf } from '@windlass/interfaces/quantities'
import { meets } from '@windlass/target/label-selector'
import type { Rendered } from '@windlass/target/resource'
import type { IContainer, IPodSpec, IResourceQuotaSpec, IService, IServiceSpec } from 'kubernetes-models/v1'
import { bodiesOf, type Claim, type PodGroup, podGroups, standaloneClaims } from './rendered-pods.ts'

/** The resources that a pod requests from its node. */
export interface Demand {
  /** Whole thousandths of a CPU, so that sums are exact. */
  readonly cpuMillis: number
  readonly memoryBytes: number
}

const noDemand: Demand = { cpuMillis: 0, memoryBytes: 0 }

export function addDemand(a: Demand, b: Demand): Demand {
  return { cpuMillis: a.cpuMillis + b.cpuMillis, memoryBytes: a.memoryBytes + b.memoryBytes }
}

export function sumDemand(demands: readonly Demand[]): Demand {
  return demands.reduce(addDemand, noDemand)
}

function maxDemand(a: Demand, b: Demand): Demand {
  return { cpuMillis: Math.max(a.cpuMillis, b.cpuMillis), memoryBytes: Math.max(a.memoryBytes, b.memoryBytes) }
}

/**
 * Requests of a pod as the scheduler counts them: the sum of the containers that run together or, if that is more, an
 * init container with the sidecars that were started before it.
 *
 * Source: KEP-753, "Sidecar containers", resource usage calculation.
 */
export function podDemand({ containers, initContainers = [], overhead = {} }: IPodSpec): Demand {
  let staying = noDemand
  let preparing = noDemand
  for (const container of initContainers) {
    const demand = containerDemand(container)
    if (container.restartPolicy === 'Always') staying = addDemand(staying, demand)
    preparing = maxDemand(preparing, container.restartPolicy === 'Always' ? staying : addDemand(staying, demand))
  }
  const running = addDemand(sumDemand(containers.map(containerDemand)), staying)
  return addDemand(maxDemand(running, preparing), demandOf(overhead))
}

/** Without a request, the limit counts as the request. */
function containerDemand({ resources = {} }: IContainer): Demand {
  return demandOf({ ...resources.limits, ...resources.requests })
}

/** Reads quantities by resource, as written in objects. */
export function demandOf(quantities: Readonly<Record<string, string | number | undefined>>): Demand {
  return {
    cpuMillis: Math.round(quantityOf(quantities['cpu'] ?? 0) * 1_000),
    memoryBytes: quantityOf(quantities['memory'] ?? 0),
  }
}

const gibibyte = 2 ** 30

/** `1.5 CPUs and 3.2Gi` */
export function demandInWords({ cpuMillis, memoryBytes }: Demand): string {
  return `${rounded(cpuMillis / 1_000)} CPUs and ${rounded(memoryBytes / gibibyte)}Gi`
}

function rounded(value: number): string {
  return String(Math.round(value * 100) / 100)
}

/** Objects that a quota counts, each pod, claim and Service once. */
export interface Counted {
  readonly pods: readonly IPodSpec[]
  readonly claims: readonly Claim[]
  readonly services: readonly IServiceSpec[]
}

/** Amounts by their names in quotas: `requests.memory` in bytes, `limits.cpu` in CPUs, `pods`. */
export type Usage = Readonly<Record<string, number>>

/** How much of a quota these objects use. */
export function usageOf(quota: IResourceQuotaSpec, { pods, claims, services }: Counted): Usage {
  const usage = podUsage(pods.filter((pod) => isInScope(quota, pod)))
  // With a scope, a quota applies only to some pods, and to no other objects.
  const isScoped = [...(quota.scopes ?? []), ...(quota.scopeSelector?.matchExpressions ?? [])].length > 0
  return isScoped ? usage : { ...usage, ...claimUsage(claims), ...serviceUsage(services) }
}

function podUsage(pods: readonly IPodSpec[]): Usage {
  const requests = sumDemand(pods.map(podDemand))
  const limits = sumDemand(
    pods.flatMap(({ containers }) => containers.map(({ resources }) => demandOf(resources?.limits ?? {}))),
  )
  return {
    'requests.cpu': requests.cpuMillis / 1_000,
    cpu: requests.cpuMillis / 1_000,
    'requests.memory': requests.memoryBytes,
    memory: requests.memoryBytes,
    'limits.cpu': limits.cpuMillis / 1_000,
    'limits.memory': limits.memoryBytes,
    pods: pods.length,
    'count/pods': pods.length,
  }
}

/** The usage of all claims together, and that of each storage class under the name of the class. */
function claimUsage(claims: Counted['claims']): Usage {
  const storage = (some: Counted['claims']) => some.reduce((sum, { size }) => sum + quantityOf(size), 0)
  const byClass = Map.groupBy(claims, ({ storageClassName }) => storageClassName)
  const classUsage = [...byClass].flatMap(([name, some]) => [
    [`${name}.storageclass.storage.k8s.io/requests.storage`, storage(some)] as const,
    [`${name}.storageclass.storage.k8s.io/persistentvolumeclaims`, some.length] as const,
  ])
  return {
    'requests.storage': storage(claims),
    persistentvolumeclaims: claims.length,
    'count/persistentvolumeclaims': claims.length,
    ...Object.fromEntries(classUsage),
  }
}

/** A load balancer also gets a node port for each of its ports, unless it says otherwise. */
function serviceUsage(services: readonly IServiceSpec[]): Usage {
  const balancers = services.filter(({ type }) => type === 'LoadBalancer')
  const withNodePorts = services.filter(
    ({ type, allocateLoadBalancerNodePorts = true }) =>
      type === 'NodePort' || (type === 'LoadBalancer' && allocateLoadBalancerNodePorts),
  )
  return {
    services: services.length,
    'count/services': services.length,
    'services.loadbalancers': balancers.length,
    'services.nodeports': withNodePorts.reduce((sum, { ports = [] }) => sum + ports.length, 0),
  }
}

/**
 * Whether a quota counts a pod: the pod must match all of its scopes.
 *
 * Source: https://kubernetes.io/docs/concepts/policy/resource-quotas/#quota-scopes
 */
function isInScope({ scopes = [], scopeSelector }: IResourceQuotaSpec, pod: IPodSpec): boolean {
  const named = scopes.map((scopeName) => ({ scopeName, operator: 'Exists' }))
  return [...named, ...(scopeSelector?.matchExpressions ?? [])].every(({ scopeName, ...requirement }) => {
    switch (scopeName) {
      case 'Terminating':
        return pod.activeDeadlineSeconds !== undefined
      case 'NotTerminating':
        return pod.activeDeadlineSeconds === undefined
      case 'BestEffort':
        return isBestEffort(pod)
      case 'NotBestEffort':
        return !isBestEffort(pod)
      case 'PriorityClass':
        return meets(pod.priorityClassName, requirement)
      default:
        // Pods of a release have no affinity to pods of other namespaces, and the other scope is for claims.
        return false
    }
  })
}

function isBestEffort(pod: IPodSpec): boolean {
  const { cpuMillis, memoryBytes } = podDemand(pod)
  return cpuMillis + memoryBytes === 0
}

/** The objects of a release that quotas count. */
export interface CountedRelease {
  /** The described number of replicas, plus the replicas that an update starts beside them. */
  readonly least: Counted
  /** The same, plus all replicas that autoscalers may add. */
  readonly most: Counted
}

/** `defaultClass` is the storage class that the cluster gives to claims without one. */
export function countedRelease(
  { resources }: Pick<Rendered, 'resources'>,
  defaultClass: string | undefined,
): CountedRelease {
  const groups = podGroups({ resources })
  const claims = standaloneClaims({ resources })
  const services = bodiesOf<IService>({ resources }, 'Service').flatMap(({ spec }) => spec ?? [])
  const counted = (grown: boolean): Counted => ({
    pods: groups.flatMap((group) =>
      Array.from({ length: countOf(group, grown) + group.surge }, () => group.template.spec),
    ),
    claims: [...claims, ...groups.flatMap((group) => claimsOf(group, countOf(group, grown)))].map(
      ({ storageClassName = defaultClass, ...claim }) => ({ ...claim, storageClassName }),
    ),
    services,
  })
  return { least: counted(false), most: counted(true) }
}

/** Pods of a DaemonSet are not counted: the future number of nodes is unknown. */
function countOf({ replicas, growth }: PodGroup, grown: boolean): number {
  return replicas === 'each-machine' ? 0 : replicas + (grown ? growth : 0)
}

/** Named as by the StatefulSet: `data-xai-blockchain-node-0`. */
function claimsOf({ name, claims }: PodGroup, replicas: number): readonly Claim[] {
  return Array.from({ length: replicas }, (_, ordinal) =>
    claims.map((claim) => ({ ...claim, name: `${claim.name}-${name}-${ordinal}` })),
  ).flat()
}
