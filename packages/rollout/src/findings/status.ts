import { mayFail } from '@windlass/errors/may-fail'
import { answeringNodes } from '@windlass/facts/chain-facts'
import { whyNotServing } from '@windlass/facts/chain-problems'
import { ingressUrls } from '@windlass/stack/routed-addresses'
import {
  type Observation,
  type ObservedReplica,
  type Readiness,
  type ReportedReadiness,
  withCondition,
  withoutCondition,
} from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { workloadsAmong } from '@windlass/target/workload-names'
import { serves } from '../plan/replica-state.ts'
import { workloadsOf } from '../plan/workloads.ts'
import { expectedRelease, readHistory } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import type { TargetContext } from '../store/target-context.ts'
import { essentialFindings } from './essential-findings.ts'
import { findProblems } from './find-problems.ts'
import type { Finding } from './finding.ts'
import { positionOf } from './followers.ts'
import { judgeHealth, type ReleaseHealth } from './health.ts'
import { type NetworkStatus, networksIn } from './networks.ts'
import { type ReleaseSnapshot, type SnapshotOptions, takeSnapshot } from './snapshot.ts'

/** One replica, as a row of a table. */
export interface ReplicaStatus {
  readonly component: string
  readonly replica: string
  readonly ordinal: number
  readonly readiness: Readiness
  /** Number of the release whose revision the replica runs; omitted if no stored release contains it. */
  readonly release?: number | undefined
  /** The container that compose has started in the place of a stopped replica. */
  readonly replacement?: ObservedReplica['replacement'] | undefined
  readonly restarts: number
  readonly lastEnd?: ObservedReplica['lastEnd'] | undefined
  /** Time in its present state. */
  readonly ageMs: number
  readonly memoryBytes?: number | undefined
  /** Only a chain node or a follower that answers has a height. */
  readonly height?: number | undefined
  /** How far a follower is behind its chain. */
  readonly lagBlocks?: number | undefined
  readonly peers?: number | undefined
  /** Named ports as seen from this host. */
  readonly addresses: Readonly<Record<string, string>>
  /** The ingress of one machine answers only under the names of its hosts, at these addresses. */
  readonly urls?: readonly string[] | undefined
}

/** One workload of a cluster, as a row of a table. A missing object has no readiness. */
interface WorkloadStatus {
  readonly resource: string
  readonly component: string
  readonly kind: string
  readonly name: string
  readonly readiness?: ReportedReadiness | undefined
  readonly pods: readonly string[]
  readonly serving: number
  readonly desired: number
  /** Whether its replicas have rows of their own because `windlass stop` has stopped them. */
  readonly isStopped?: true | undefined
}

export interface ReleaseStatusReport {
  readonly health: ReleaseHealth
  /** All problems, including those that follow from others. */
  readonly findings: readonly Finding[]
  /** The problems that `status` and the page list. Those that only follow from others are left out. */
  readonly problems: readonly Finding[]
  /** The list follows the description, then the ordinals. It is empty if the target could not be observed. */
  readonly replicas: readonly ReplicaStatus[]
  /** The workloads of a cluster that have no rollout, or lack all their pods; omitted if there are none. */
  readonly workloads?: readonly WorkloadStatus[] | undefined
  /** The chains of Windlass's own nodes; omitted if there are none. */
  readonly networks?: readonly NetworkStatus[] | undefined
  /** The status of each monitor; omitted if there are none. */
  readonly monitors?: ReleaseSnapshot['monitors']
  /** The daily limits of the detectors' own addresses; omitted if there are none. */
  readonly limits?: ReleaseSnapshot['limits']
  readonly alarms?: ReleaseSnapshot['alarms']
  readonly topics?: ReleaseSnapshot['topics']
  readonly deploy?: ReleaseSnapshot['deploy']
  /** The ids of the Deployments whose update a deploy holds at its first new pod; omitted if there are none. */
  readonly pausedUpdates?: readonly string[] | undefined
}

export async function statusOf(
  options: TargetContext &
    Pick<SnapshotOptions, 'sparesRoutes' | 'readChecks'> & {
      /** `everything` adds endpoints and usage to the health. */
      readonly depth?: SnapshotOptions['depth']
    },
): Promise<ReleaseStatusReport> {
  return await statusWithReleases(await takeSnapshot({ depth: 'replicas', asksDetectors: true, ...options }), options)
}

/** Returns the status in a snapshot, and reads older releases if a replica stems from one of them. */
export async function statusWithReleases(
  seen: ReleaseSnapshot,
  { target, signal }: TargetContext,
): Promise<ReleaseStatusReport> {
  const recent = seen.releases ?? []
  if (replicaRows(seen, recent).every(({ release }) => release !== undefined)) return statusIn(seen)
  // If old releases cannot be read, report the status without their numbers.
  const all = await readHistory({ records: target.records, signal, known: recent }).catch(mayFail({ signal }))
  return statusIn(seen, all?.releases)
}

/** Returns what keeps the tested monitor from matching. Unchecked monitors, and the faults of other monitors, are warnings. */
export async function sightOfMonitor(
  context: TargetContext,
  tested: string | undefined,
): Promise<{ readonly problems: readonly string[]; readonly warnings: readonly string[] }> {
  const seen = await takeSnapshot({ ...context, depth: 'replicas', asksDetectors: true, sparesRoutes: true })
  const { monitors = [], detectors = [] } = seen
  const views = monitors.filter(({ name }) => name === tested)
  const findings = detectors.filter(({ cause }) => cause !== 'receiver-down')
  const own = findings.filter(({ replica, subject }) =>
    views.some((view) => view.replica === replica && (subject === view.name || subject === view.source)),
  )
  const isAbsent = tested !== undefined && views.length === 0
  const concerns = monitors.flatMap(({ name, warning, unchecked }) => [
    ...(warning ? [`monitor ${name}: ${warning}`] : []),
    ...(unchecked && own.length === 0 ? [`monitor ${name} is not checked: ${unchecked}`] : []),
  ])
  return {
    problems: isAbsent
      ? [`no ready replica runs the monitor ${tested}; see \`windlass health\``]
      : own.map(({ facts }) => facts),
    warnings: [...findings.filter((one) => !own.includes(one)).map(({ facts }) => facts), ...new Set(concerns)],
  }
}

/** The status as far as one snapshot shows it. */
export function statusIn(seen: ReleaseSnapshot, releases = seen.releases ?? []): ReleaseStatusReport {
  const workloads = seen.observation ? workloadRows(expectedRelease(releases)?.rendered, seen.observation) : []
  const findings = findProblems(seen).filter(({ state }) => state !== 'healthy')
  const networks = networksIn(seen)
  const paused = seen.observation?.resources.filter(({ isOnProbation }) => isOnProbation) ?? []
  return {
    health: judgeHealth(seen),
    findings,
    problems: essentialFindings(findings),
    replicas: [...replicaRows(seen, releases), ...externalRows(seen)],
    workloads: workloads.length > 0 ? workloads : undefined,
    networks: networks.length > 0 ? networks : undefined,
    monitors: seen.monitors,
    limits: seen.limits,
    alarms: seen.alarms,
    topics: seen.topics,
    deploy: seen.deploy,
    pausedUpdates: paused.length > 0 ? paused.map(({ id }) => id) : undefined,
  }
}

/** Returns the state that `status` and the page show for a replica. */
export function stateOf(replica: ReplicaStatus): Readiness['state'] | 'stopped' | 'done' {
  const { condition, state } = replica.readiness
  if (condition.kind === 'stopped') return 'stopped'
  if (state === 'ready' && condition.kind === 'completed') return 'done'
  return serves(replica) ? 'ready' : state
}

/** Returns the state that `status` and the page show for a workload that has no replicas. */
export function idleStateOf({ kind, readiness, desired }: WorkloadStatus): string {
  if (readiness?.state !== 'ready') return readiness?.state ?? 'missing'
  if (kind === 'CronJob') return 'scheduled'
  return desired > 0 ? 'scaled to zero' : 'no replicas'
}

function workloadRows(rendered: Rendered | undefined, observation: Observation): WorkloadStatus[] {
  return workloadsOf(rendered, observation).flatMap((workload) => {
    const { resource, component, name, rollout, desired, observed } = workload
    const { replicas = [] } = observed ?? {}
    const kind = workloadsAmong([{ id: resource, component }])[0]?.kind
    // A workload with a rollout is already represented by the rows of its replicas.
    if (kind === undefined || (rollout && (replicas.length > 0 || desired === 0))) return []
    const readiness = observed && withoutCondition(observed.readiness)
    const pods = replicas.map((replica) => replica.name)
    const serving = replicas.filter(serves).length
    const isStopped = observed?.stopped?.length ? true : undefined
    return { resource, component, kind, name, readiness, pods, serving, desired, isStopped }
  })
}

/** Builds status rows for external nodes from their responses, since their processes cannot be observed. */
function externalRows({ chains = [], atMs }: ReleaseSnapshot): ReplicaStatus[] {
  return chains.flatMap(({ component, spec, facts }) =>
    (spec.external ? facts.nodes : []).map((node): ReplicaStatus => {
      const detail = whyNotServing(node, facts, spec)
      const status = node.state === 'answers' ? node.status : undefined
      return {
        component,
        replica: node.name,
        ordinal: node.ordinal,
        readiness: withCondition({
          state: detail ? 'failed' : 'ready',
          reason: 'External',
          detail: detail ?? '',
          sinceMs: atMs,
        }),
        restarts: 0,
        ageMs: 0,
        height: status?.height,
        peers: status?.peers.length,
        addresses: {},
      }
    }),
  )
}

function replicaRows(seen: ReleaseSnapshot, releases: readonly Release[]): ReplicaStatus[] {
  const order = expectedRelease(releases)?.rendered.resources.map((resource) => resource.id) ?? []
  const { target, components = {} } = expectedRelease(releases)?.description ?? {}
  const isIngress = (component: string) => target === 'local' && components[component]?.kind === 'ingress'
  const rank = (id: string) => (order.includes(id) ? order.indexOf(id) : order.length)
  const resources = (seen.observation?.resources ?? []).toSorted(
    (a, b) => rank(a.id) - rank(b.id) || (a.id < b.id ? -1 : 1),
  )
  return resources.flatMap((resource) =>
    [...resource.replicas, ...(resource.stopped ?? [])]
      .toSorted((a, b) => a.ordinal - b.ordinal)
      .map((replica): ReplicaStatus => {
        const { name, ordinal, digest, readiness, restarts, lastEnd, memoryBytes, addresses } = replica
        const release = releaseOfDigest(releases, resource.id, digest)
        const chain = seen.chains?.find((candidate) => candidate.resource === resource.id)
        const node = chain && answeringNodes(chain.facts).find((candidate) => candidate.ordinal === ordinal)
        const position = positionOf(seen.followers?.find((follower) => follower.replica === name))
        return {
          component: resource.component,
          replica: name,
          ordinal,
          readiness,
          release,
          replacement: replica.replacement,
          restarts,
          lastEnd,
          ageMs: Math.max(0, seen.atMs - readiness.sinceMs),
          memoryBytes,
          height: node?.status.height ?? position?.height,
          lagBlocks: position?.lagBlocks,
          peers: node?.status.peers.length,
          addresses,
          urls: isIngress(resource.component) ? ingressUrls(components) : undefined,
        }
      }),
  )
}

/** The running release if it contains this revision, else the newest one that does. */
function releaseOfDigest(releases: readonly Release[], id: string, digest: string): number | undefined {
  const has = (release: Release) =>
    release.rendered.resources.some((resource) => resource.id === id && resource.digest === digest)
  const expected = expectedRelease(releases)
  return (expected && has(expected) ? expected : releases.findLast(has))?.number
}
