import { hasCondition, isOnLostMachine } from '@windlass/target/condition'
import type { Observation, ObservedReplica, ObservedResource, Readiness } from '@windlass/target/observation'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import { commandNameOf } from '@windlass/target/workload-names'

/** The replicas of one workload, compared with the wanted state. Ordinals are in ascending order. */
export interface ReplicaComparison {
  /** Ready, on any revision. Includes replicas of unknown state, since they may be serving. */
  readonly serving: readonly number[]
  /** Stopped by a user; these are in no other list. */
  readonly stopped: readonly number[]
  /** These replicas are not created yet. */
  readonly missing: readonly number[]
  /** Beyond the wanted number. */
  readonly extra: readonly number[]
  /** These replicas run another revision than the wanted one. */
  readonly stale: readonly number[]
  /** These replicas have failed on the wanted revision. */
  readonly failed: readonly number[]
  /** These replicas run the wanted revision, and are neither ready nor failed. */
  readonly starting: readonly number[]
}

export function compareReplicas(options: {
  readonly resource: Resource
  readonly workload: Workload
  readonly observed: ObservedResource | undefined
  /** Whether replicas of the revision applied last must restart; `undefined` if unknown. */
  readonly restarts?: boolean | undefined
  /** Ordinals of replicas that are not repaired. */
  readonly unrepaired?: ReadonlySet<number>
}): ReplicaComparison {
  const { resource, workload, observed, restarts, unrepaired } = options
  const wanted = unstoppedOrdinals(workload.replicas, observed)
  const replicas = observed?.replicas ?? []
  const byOrdinal = new Map(replicas.map((replica) => [replica.ordinal, replica]))
  const where = (matches: (replica: ObservedReplica) => boolean) =>
    wanted.filter((ordinal) => {
      const replica = byOrdinal.get(ordinal)
      return replica !== undefined && matches(replica)
    })
  const current = (replica: ObservedReplica) =>
    restarts !== undefined && replica.digest === observed?.digest ? !restarts : replica.digest === resource.digest
  const state = (replica: ObservedReplica) => replica.readiness.state
  const extra = replicas.filter((replica) => replica.ordinal >= workload.replicas)
  return {
    serving: where((replica) => state(replica) === 'ready' || state(replica) === 'unknown'),
    stopped: (observed?.stopped ?? []).map(({ ordinal }) => ordinal).filter((ordinal) => ordinal < workload.replicas),
    missing: wanted.filter((ordinal) => !byOrdinal.has(ordinal)),
    extra: extra.map((replica) => replica.ordinal),
    stale: where((replica) => !current(replica)),
    failed: where((replica) => current(replica) && state(replica) === 'failed' && !unrepaired?.has(replica.ordinal)),
    starting: where((replica) => current(replica) && state(replica) !== 'failed' && state(replica) !== 'ready'),
  }
}

/** The ordinals below `count` of the replicas that no user has stopped. */
export function unstoppedOrdinals(count: number, observed: ObservedResource | undefined): number[] {
  const ordinals = Array.from({ length: count }, (_, ordinal) => ordinal)
  return ordinals.filter((ordinal) => !observed?.stopped?.some((replica) => replica.ordinal === ordinal))
}

/** Whether each replica keeps its ordinal, and so can be replaced alone. Those of a Deployment are numbered by their age. */
export function hasFixedOrdinals(workload: Workload | undefined): boolean {
  return workload?.rolling.kind === 'one-at-a-time' || workload?.rolling.kind === 'in-turn'
}

/** Whether a user has stopped all replicas of a resource. */
export function isAllStopped(observed: ObservedResource | undefined): boolean {
  return observed?.stopped !== undefined && observed.replicas.length === 0
}

/** Returns the name of a workload that `resource` needs, and that a user has stopped. No deploy or rollback starts it. */
export function stoppedNeed(
  resource: string | undefined,
  { resources }: Rendered,
  observation: Observation | undefined,
): string | undefined {
  const needed = new Set(resources.find(({ id }) => id === resource)?.needs)
  for (const need of needed) for (const next of resources.find(({ id }) => id === need)?.needs ?? []) needed.add(next)
  const observed = observation?.resources ?? []
  const stopped = observed.find((one) => needed.has(one.id) && isAllStopped(one))
  return stopped && commandNameOf(stopped, observed)
}

/** One sentence for each resource with stopped replicas, or with a stop that others have overridden. Names are unique among `all`. */
export function stoppedNotes(
  resources: readonly ObservedResource[],
  all: readonly Pick<Resource, 'id' | 'component'>[] = resources,
): string[] {
  return resources.flatMap(({ id, component, stopped, isStartedOutside }) => {
    if (!stopped && !isStartedOutside) return []
    const name = commandNameOf({ id, component }, all)
    const start = `\`windlass start ${name}\``
    if (stopped?.some(({ replacement }) => replacement))
      return `Compose has replaced the container of ${name}; \`windlass up --detach\` takes it back.`
    if (stopped) return `Stopped until ${start}: ${stopped.map((replica) => replica.name).join(', ')}.`
    return `${name} was scaled up during its stop. Run ${start}, or a later scale to zero counts as that stop.`
  })
}

/** Whether the replica answers clients. One that is about to be replaced serves until then. */
export function serves({ readiness }: Pick<ObservedReplica, 'readiness'>): boolean {
  return readiness.state === 'ready' || readiness.condition.kind === 'outdated'
}

/** Whether the process of a replica lives, and has not ended since it got its revision. */
export function isInFirstRun(replica: ObservedReplica): boolean {
  const lives = hasCondition(
    replica,
    'ready',
    'job-running',
    'starting',
    'probe-fails',
    'never-healthy',
    'unsupervised',
  )
  return lives && replica.restarts === 0
}

/** Warns of the consequences of replacing replicas whose node does not answer. */
export function givenUpWarnings({ resources }: Observation): readonly string[] {
  const replicas = resources.flatMap((resource) => resource.replicas)
  const lost = replicas.filter(isOnLostMachine).map(({ name }) => name)
  if (lost.length === 0) return []
  return [
    `These replicas on machines that do not answer are deleted by force: ${lost.join(', ')}. Make sure that the machines are off. ` +
      'If a machine is only disconnected, its replicas keep running: two may write to one volume, or two nodes may sign with one key.',
  ]
}

/**
 * Number of replicas that a workload should have now: the observed number, since an autoscaler may have set it, limited
 * to the described bounds.
 */
export function replicaCount(
  workload: Workload,
  observed: Pick<ObservedResource, 'replicas' | 'stopped'> | undefined,
): number {
  const { replicas, maxReplicas = replicas } = workload
  const present = (observed?.replicas.length ?? 0) + (observed?.stopped?.length ?? 0)
  return Math.min(Math.max(replicas, present), maxReplicas)
}

/**
 * Ordinals of failed replicas that only an autoscaler has added, such as a node whose key does not exist yet. They
 * neither fail a release nor are repaired by it. Only replicas that are updated one by one keep their ordinals.
 */
export function failedExtras(
  { replicas, maxReplicas, rolling }: Workload,
  observed: Pick<ObservedResource, 'replicas'> | undefined,
): ReadonlySet<number> {
  if (maxReplicas === undefined || rolling.kind !== 'one-at-a-time') return new Set()
  const failed = observed?.replicas.filter(({ readiness }) => readiness.state === 'failed') ?? []
  return new Set(failed.map(({ ordinal }) => ordinal).filter((ordinal) => ordinal >= replicas))
}

/** Digests of the resources that had failed before the plan was made, by resource id. */
export type FailedBefore = ReadonlyMap<string, string>

/**
 * Resources that are as the last good release left them and have failed since: a backup, an object of another
 * controller. A release that does not change such a resource is not to blame for the failure and cannot repair it.
 */
export function failedBefore(good: Rendered | undefined, observation: Observation): FailedBefore {
  return asIn(good, observation, ({ state }) => state === 'failed')
}

/** Resources that are restored to the revision that was not ready before: a rollback does not wait for them. */
export function notReadyBefore(good: Rendered, observation: Observation): FailedBefore {
  return asIn(good, observation, ({ state }) => state !== 'ready')
}

function asIn(
  good: Rendered | undefined,
  { resources }: Observation,
  matches: (readiness: Readiness) => boolean,
): FailedBefore {
  const digests = new Map(good?.resources.map(({ id, digest }) => [id, digest]))
  const found = resources.filter(({ id, digest, readiness }) => matches(readiness) && digests.get(id) === digest)
  return new Map(found.map(({ id, digest }) => [id, digest]))
}
