import { keepsData } from '@windlass/interfaces/keeps-data'
import { firstLine } from '@windlass/interfaces/log-text'
import { worstState } from '@windlass/rollout/finding'
import type { ReleaseHealth } from '@windlass/rollout/health'
import type { Release } from '@windlass/rollout/release'
import { idleStateOf, type ReleaseStatusReport, type ReplicaStatus, stateOf } from '@windlass/rollout/status'
import { routedAddresses } from '@windlass/stack/routed-addresses'
import type { Stack } from '@windlass/stack/stack'
import { phases, type Workload } from '@windlass/target/resource'
import type { Amounts } from '@windlass/target/survey'
import type { Component, Replica, Use } from '../dashboard-state.ts'

/** Kinds of components that consist of settings only. */
const withoutPrograms: ReadonlySet<string> = new Set(['ingress', 'monitoring', 'manifests'])

/** The components of a stack file, before anything is known of what runs. */
export function describedComponents({ components }: Stack): readonly Component[] {
  return inOrder(
    Object.entries(components).map(([name, component]) => ({
      name,
      kind: component.kind,
      phase: component.phase,
      replicas: [],
      canScale: false,
      links: [],
      runs: !withoutPrograms.has(component.kind),
      wanted: 'replicas' in component ? component.replicas : 1,
    })),
  )
}

/** The components of a release with their replicas, and those of the one that is replacing it. */
export function presentComponents(options: {
  readonly release: Release | undefined
  readonly next: Release | undefined
  readonly releases: readonly Release[]
  /** Left out while it is not known what runs. */
  readonly status?: ReleaseStatusReport | undefined
}): readonly Component[] {
  const { release, next, status, releases } = options
  const made = [next, release].filter((one) => one !== undefined)
  const described = { ...release?.description?.components, ...next?.description?.components }
  const target = made[0]?.description?.target ?? 'local'
  const running = Map.groupBy(status?.replicas ?? [], ({ component }) => component)
  const resources = made.toReversed().flatMap(({ rendered }) => rendered.resources)
  const phaseOf = new Map(resources.map(({ component, phase }) => [component, phase]))
  const external = release?.description?.externalChains ?? {}
  const tried = new Set(next?.rendered.workloads.map(({ trial: canary }) => canary?.component))
  const changedAtMs = new Map(
    releases.flatMap(({ operations, createdAtMs }) =>
      operations.filter(({ kind }) => kind !== 'gate').map(({ component }) => [component, createdAtMs] as const),
    ),
  )
  const findingsOf = Map.groupBy(status?.findings ?? [], ({ component }) => component)
  const used = usesOf(status?.health)
  return inOrder(
    [...new Set([...phaseOf.keys(), ...running.keys()])].map((name) => {
      const kind = (described[name] ?? external[name])?.kind
      const present = running.get(name) ?? []
      const newest = Math.max(...present.map(({ release: number = 0 }) => number))
      // Earlier runs of a job are over.
      const replicas = kind === 'job' ? present.filter(({ release: number = 0 }) => number === newest) : present
      const maker = made.find(({ rendered }) => rendered.resources.some(({ component }) => component === name))
      const workloads = maker?.rendered.workloads.filter(({ component }) => component === name) ?? []
      const findings = findingsOf.get(name) ?? []
      const worst = worstState(findings)
      const objects = status?.workloads?.filter(({ component }) => component === name) ?? []
      const withoutRollout = objects.filter(({ resource }) => !workloads.some((one) => one.resource === resource))
      const down = withoutRollout.filter(({ serving, desired }) => serving === 0 && desired > 0)
      const idle = objects.filter(({ pods }) => pods.length === 0)
      return {
        name,
        kind,
        phase:
          phaseOf.get(name) ??
          external[name]?.client ??
          (made.length === 0 ? 'running' : tried.has(name) ? 'new version' : 'left over'),
        runs: workloads.length > 0 || replicas.length > 0 || objects.some(({ desired }) => desired > 0),
        idleState: [...new Set(idle.map(idleStateOf))].join(', ') || undefined,
        downWorkloads: down.length > 0 ? down.map((one) => one.name) : undefined,
        canScale: canScale(described[name]),
        links: linksOf(name, { components: described, target }, replicas),
        problem: worst === 'healthy' ? undefined : worst,
        wanted: withoutRollout.reduce(
          (total, { desired }) => total + desired,
          wantedReplicas(workloads, replicas.length - objects.flatMap(({ pods }) => pods).length),
        ),
        replicas: replicas.map((replica) => ({
          ...replicaOf(replica, used.get(replica.replica) ?? {}, changedAtMs.get(name)),
          hasProblem: findings.some((finding) => finding.replica === replica.replica),
        })),
      }
    }),
  )
}

function canScale(component: Stack['components'][string] | undefined): boolean {
  if (component === undefined || !('replicas' in component) || component.kind === 'validator') return false
  const hasBackup = 'backup' in component && component.backup !== undefined
  return component.kind === 'chain' || !(keepsData(component) || hasBackup)
}

/** Only the running replicas are known if the release cannot be read; an autoscaler sets its own number. */
function wantedReplicas(workloads: readonly Workload[], present: number): number {
  if (workloads.length === 0) return present
  const least = workloads.reduce((total, { replicas }) => total + replicas, 0)
  const most = workloads.reduce((total, { replicas, maxReplicas = replicas }) => total + maxReplicas, 0)
  return Math.min(Math.max(least, present), most)
}

function inOrder(components: readonly Component[]): readonly Component[] {
  const order: readonly string[] = phases
  const rankOf = ({ phase }: Component) => (order.includes(phase) ? order.indexOf(phase) : order.length)
  return components.toSorted((one, other) => rankOf(one) - rankOf(other))
}

type Uses = Pick<Replica, 'cpu' | 'memory'>

/** The usage of each replica: the sum of its containers. */
function usesOf(health: ReleaseHealth | undefined): ReadonlyMap<string, Uses> {
  const byReplica = Map.groupBy(health?.survey?.containers ?? [], ({ replica }) => replica)
  return new Map(
    [...byReplica].map(([replica, containers]) => {
      const useOf = (amount: keyof Amounts): Use | undefined => {
        const used = sum(containers.map((container) => container.used[amount]))
        const limit = sum(containers.map((container) => container.limits[amount]))
        return used === undefined ? undefined : { used, limit }
      }
      const [cpu, memory] = [useOf('cpuMillis'), useOf('memoryBytes')]
      return [replica, { cpu, memory }]
    }),
  )
}

/** `undefined` if one of them is: a part is no sum. */
function sum(values: readonly (number | undefined)[]): number | undefined {
  return values.reduce((total, value) => (total === undefined || value === undefined ? undefined : total + value), 0)
}

/** `changedAtMs` is when a release last changed the replica. How an earlier run has ended no longer matters. */
function replicaOf(status: ReplicaStatus, uses: Uses, changedAtMs = 0): Replica {
  const { replica, ordinal, readiness, release, restarts, lastEnd, memoryBytes, addresses } = status
  const { reason, detail, sinceMs } = readiness
  const state = stateOf(status)
  // A replica that has just ended has not been restarted yet.
  const showsEnd = lastEnd && (restarts > 0 || state === 'progressing') && lastEnd.atMs > changedAtMs
  return {
    name: replica,
    ordinal,
    state,
    detail: ['ready', 'done', 'stopped'].includes(state) ? undefined : detail || reason,
    sinceMs,
    release,
    restarts,
    lastEnd: showsEnd ? { ...lastEnd, detail: firstLine(lastEnd.detail) } : undefined,
    lagBlocks: status.lagBlocks,
    cpu: uses.cpu,
    memory: uses.memory ?? (memoryBytes === undefined ? undefined : { used: memoryBytes }),
    addresses,
  }
}

/** Ports of these names speak HTTP to people. */
const webPort = /^(http|web|ui|api)$/

/** Lists the addresses at which a browser reaches a component: its routes, or else the ports of its first replica. */
function linksOf(
  name: string,
  stack: Pick<Stack, 'components' | 'target'>,
  replicas: readonly ReplicaStatus[],
): readonly string[] {
  const routed = replicas[0]?.urls ?? routedAddresses(name, stack)
  if (routed.length > 0 || stack.components[name]?.kind === 'detector') return routed
  return Object.entries(replicas[0]?.addresses ?? {}).flatMap(([port, at]) =>
    webPort.test(port) ? `http://${at}/` : [],
  )
}
