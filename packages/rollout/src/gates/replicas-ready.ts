import { type GateReport, type GateState, type ReplicaFact, worstVerdict } from '@windlass/facts/gate-state'
import type { GateSpec } from '@windlass/interfaces/gate-spec'
import { firstLine } from '@windlass/interfaces/log-text'
import { crashOf, hasCondition, hasDoppelganger, isBlockedBy } from '@windlass/target/condition'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { hasSpareReplica } from '@windlass/target/process-set'
import type { Resource, Workload } from '@windlass/target/resource'
import { isInGroup, isKind, objectName } from '@windlass/target/resource-id'
import { storeAwayAt, storesBeside } from '../plan/data/absent-stores.ts'
import { failedExtras, replicaCount } from '../plan/replica-state.ts'
import { EarlyExits } from './early-exits.ts'
import { type Gate, type GateContext, rolloutOf } from './gate.ts'

type Spec = Extract<GateSpec, { kind: 'replicas-ready' }>

/** The condition of a failure in which another tool has undone the rollout. */
export const undoneCondition = 'UndoneByOthers'

/**
 * Passes once the resource, or each replica in scope, runs the wanted revision and is ready, and surplus replicas are
 * gone. Watches the target, never polls.
 */
export const replicasReady: Gate<Spec> = async function* (context) {
  const { target, signal, operation, rendered } = context
  const resource = rendered.resources.find((candidate) => candidate.id === operation.resource)
  if (!resource) return
  const described = rolloutOf(context)
  /** A replica that this plan starts may still be reported as stopped at first. */
  const unstopped = new Set<string>()
  const followsStart = operation.after.includes(`start:${resource.id}`)
  // The stop after a doppelganger outlasts `down`, so such a replica may never be seen running.
  const staysStopped = (one: ObservedReplica) => unstopped.has(one.name) || (hasDoppelganger(one) && !followsStart)
  // Include data stores that this plan does not change, because an interrupted release may have taken one down.
  const stores = storesBeside(rendered, resource.id)
  const earlyExits = context.awaitedByExits && new EarlyExits(resource.digest, context.awaitedByExits)
  const mayHavePredecessor = operation.scope.kind === 'replicas' && hasSpareReplica(resource.body)
  let wasApplied = false
  const rivals = new RoomRivals(resource.id)
  for await (const observation of target.watch({ signal })) {
    const observed = observation.resources.find((candidate) => candidate.id === resource.id)
    const isUndone = wasApplied && isOtherVersion(resource, observed)
    wasApplied ||= observed?.digest === resource.digest
    const awaitingRoom = rivals.judge(observation)
    const workload = described && withDesiredReplicas(described, observed)
    const wanted = mayHavePredecessor ? undefined : (workload?.maxReplicas ?? workload?.replicas)
    const ordinals = workload && ordinalsNow(context, workload, observed)
    for (const { name } of observed?.replicas ?? []) unstopped.add(name)
    const isJudged = (one: ObservedReplica) => ordinals?.includes(one.ordinal) ?? hasDoppelganger(one)
    const stopped = observed?.stopped?.find((one) => staysStopped(one) && isJudged(one))
    const excuse = excuseOfCrashes(observed, stores, observation)
    const crashLoop = observed && earlyExits?.judge(observed, observation)
    if (stopped) yield { state: 'fail', reason: `${stopped.name} ${stopped.readiness.detail}` }
    else if (isUndone) yield { state: 'fail', reason: undoneText(resource), condition: undoneCondition }
    else if (awaitingRoom) yield awaitingRoom
    else if (excuse) yield { state: 'waiting', reason: excuse }
    else if (crashLoop) yield { state: 'fail', reason: crashLoop, condition: 'CrashLoop' }
    else yield judgeReplicas({ resource, observed, ordinals, wanted })
  }
}

/** Whether a workload in a cluster has another version than the desired one. `kubectl rollout undo` brings its old digest back. */
function isOtherVersion({ id, digest }: Resource, observed: ObservedResource | undefined): boolean {
  return isInGroup(id, 'apps') && observed !== undefined && observed.digest !== '' && observed.digest !== digest
}

function undoneText({ id }: Resource): string {
  return `${objectName(id)} was set back to an earlier version during its rollout, as by \`kubectl rollout undo\``
}

/** Gives a Deployment the number of replicas that its controller aims at, because others may scale it during a release. */
function withDesiredReplicas(workload: Workload, observed: ObservedResource | undefined): Workload {
  const replicas = observed?.desiredReplicas
  const isFixed = workload.maxReplicas === undefined && isKind(workload.resource, 'Deployment')
  return isFixed && replicas ? { ...workload, replicas } : workload
}

/** Returns a reason to tolerate crashes while one of the `stores` was down. They count once a run that started after its recovery fails. */
export function excuseOfCrashes(
  observed: ObservedResource | undefined,
  stores: readonly string[],
  observation: Observation,
): string | undefined {
  const failed = observed?.replicas.filter(({ readiness }) => readiness.state === 'failed') ?? []
  if (failed.length === 0 || failed.map(crashOf).some((crash) => !crash || crash.isOutOfMemory)) return undefined
  const store = storeAwayAt(Math.max(...failed.map(({ readiness }) => readiness.sinceMs)), stores, observation)
  return store && `${failed.map(({ name }) => name).join(', ')} exited while ${objectName(store)} was away`
}

/**
 * The ordinals to judge now: an autoscaler may have changed their number since the gate started. Replicas that it has
 * added do not fail the release.
 */
function ordinalsNow(
  context: GateContext,
  workload: Workload,
  observed: ObservedResource | undefined,
): readonly number[] {
  const { scope } = context.operation
  const count = replicaCount(workload, observed)
  const spared = failedExtras(workload, observed)
  const isJudged = (ordinal: number) => ordinal < count && !spared.has(ordinal)
  if (scope.kind !== 'replicas') return Array.from({ length: count }, (_, ordinal) => ordinal).filter(isJudged)
  return workload.maxReplicas === undefined ? scope.ordinals : scope.ordinals.filter(isJudged)
}

/** `ordinals` is `undefined` for a resource without replicas. */
export function judgeReplicas(options: {
  readonly resource: Resource
  readonly observed: ObservedResource | undefined
  readonly ordinals: readonly number[] | undefined
  /** Wanted number of replicas; the gate waits until those beyond it are gone. */
  readonly wanted: number | undefined
}): GateReport {
  const { resource, observed, ordinals, wanted = Number.POSITIVE_INFINITY } = options
  if (!observed) return { state: 'waiting', reason: `${resource.id} does not exist yet` }
  if (!ordinals) return judgeResource(resource, observed)

  const replicas = ordinals.map((ordinal) => observed.replicas.find((replica) => replica.ordinal === ordinal))
  const verdicts = replicas.map((replica, index) =>
    judgeReplica(resource, replica, replica?.name ?? `replica ${ordinals[index]}`),
  )
  const isUpdating = observed.replicas.some(({ digest }) => digest !== resource.digest)
  const surplus = observed.replicas
    .filter((replica) => replica.ordinal >= wanted)
    .map((replica) => judgeSurplus(resource, replica, isUpdating))
  const isBehind = replicas.some((replica) => replica?.digest !== resource.digest)
  const worst = worstVerdict([...verdicts, ...surplus, ...(isBehind ? judgeWithout(resource, observed) : [])])
  const reason = worst.state === 'pass' ? `${ordinals.length} of ${ordinals.length} replicas are ready` : worst.reason
  const isSuccessor = ({ ordinal, digest, readiness }: ObservedReplica) =>
    ordinal >= wanted && digest === resource.digest && readiness.state === 'ready'
  const condition = worst.state === 'fail' ? conditionOf(resource, observed) : undefined
  return {
    state: worst.state,
    reason,
    ...provisioningOf(replicas),
    condition,
    facts: {
      kind: 'replicas',
      replicas: replicas.map((replica, index) => replicaFact(resource, replica, ordinals[index] ?? 0)),
      isTakingOver: (isUpdating && observed.replicas.some(isSuccessor)) || undefined,
    },
  }
}

/** Reason of the failure on the wanted revision: of a replica, or else of the resource that gets no replicas. */
function conditionOf({ digest }: Resource, observed: ObservedResource): string | undefined {
  const judged = [...observed.replicas.filter((replica) => replica.digest === digest), observed]
  return judged.find(({ readiness }) => readiness.state === 'failed')?.readiness.reason
}

/** The failure of the resource itself, if no replica reports one: its controller is not allowed to create replicas. */
function judgeWithout(resource: Resource, observed: ObservedResource): GateState[] {
  if (observed.digest !== resource.digest || observed.readiness.state !== 'failed') return []
  if (observed.replicas.some(({ readiness }) => readiness.state === 'failed')) return []
  return [judgeResource(resource, observed)]
}

function provisioningOf(judged: readonly (Pick<ObservedReplica, 'readiness'> | undefined)[]): {
  readonly isProvisioning?: true
} {
  return judged.some((one) => one && isBlockedBy(one, 'provisioning', 'adding-machine')) ? { isProvisioning: true } : {}
}

function judgeResource(resource: Resource, observed: ObservedResource): GateReport {
  const { state, reason, detail } = observed.readiness
  if (observed.digest !== resource.digest)
    return { state: 'waiting', reason: `${resource.id} has not been applied yet` }
  if (state === 'ready') return { state: 'pass', reason: `${resource.id} is ready` }
  const verdict = state === 'failed' ? 'fail' : state === 'progressing' ? 'waiting' : 'unknown'
  const found: GateReport = {
    state: verdict,
    reason: `${resource.id} is ${state} (${reason}): ${detail}`,
    ...provisioningOf([observed, ...observed.replicas]),
  }
  return verdict === 'fail' ? { ...found, condition: reason } : found
}

function judgeReplica(resource: Resource, replica: ObservedReplica | undefined, name: string): GateState {
  if (!replica) return { state: 'waiting', reason: `${name} does not exist yet` }
  const { state, reason, detail } = replica.readiness
  // If the state is unknown, the observed revision may be outdated too.
  if (replica.digest !== resource.digest && state !== 'unknown')
    return { state: 'waiting', reason: `${name} still runs another revision` }
  if (state === 'ready') return { state: 'pass', reason: `${name} is ready` }
  const verdict = state === 'failed' ? 'fail' : state === 'progressing' ? 'waiting' : 'unknown'
  // While the gate waits, omit the last log lines: they would be reported again after each restart.
  const shown = verdict === 'fail' ? detail : firstLine(detail)
  return { state: verdict, reason: `${name} is ${state} (${reason})${shown === '' ? '' : `: ${shown}`}` }
}

/** During an update a replica of the wanted revision may run beside the older one that it will replace. */
function judgeSurplus(resource: Resource, replica: ObservedReplica, isUpdating: boolean): GateState {
  const { name, digest, readiness } = replica
  const takesOver = isUpdating && digest === resource.digest
  if (takesOver && readiness.state !== 'ready') return judgeReplica(resource, replica, name)
  if (takesOver) return { state: 'waiting', reason: `${name} is ready to replace an older one` }
  return { state: 'waiting', reason: `${name} is no longer needed and still stopping (${readiness.reason})` }
}

function replicaFact(resource: Resource, replica: ObservedReplica | undefined, ordinal: number): ReplicaFact {
  if (!replica) return { name: `replica ${ordinal}`, state: 'missing', reason: 'Missing', current: false }
  const { state, reason } = replica.readiness
  return { name: replica.name, state, reason, current: replica.digest === resource.digest }
}

/** The old pods of a rollout usually end within this time, and a pod that had no room is then placed. */
const freeingMs = 30_000

/** Follows the rollouts and test pods that use the spare room of a cluster. While they do, a lack of room is no fault of a workload. */
export class RoomRivals {
  readonly #id: string
  #rivals = ''
  #lastSeenMs = Number.NEGATIVE_INFINITY

  constructor(id: string) {
    this.#id = id
  }

  /** Returns the report of a workload that waits for room, and `undefined` if it has room or none will be freed. */
  judge({ resources, atMs }: Observation): GateReport | undefined {
    const rivals = resources
      .filter((one) => one.testPod !== undefined || (one.id !== this.#id && hasExtraPod(one)))
      .map(({ id }) => id)
      .join()
    // The time limit starts again whenever another rollout begins or ends.
    const isUntimed = rivals !== this.#rivals || undefined
    this.#rivals = rivals
    if (rivals !== '') this.#lastSeenMs = atMs
    const observed = resources.find(({ id }) => id === this.#id)
    if (observed === undefined || !lacksRoom(observed) || atMs - this.#lastSeenMs >= freeingMs) return undefined
    return { state: 'waiting', reason: `${objectName(this.#id)} waits for other pods to make room`, isUntimed }
  }
}

function lacksRoom(workload: ObservedResource): boolean {
  return [workload, ...workload.replicas].some((one) => isBlockedBy(one, 'no-room', 'quota'))
}

/** Whether a Deployment runs a new pod beside an old one that it will replace. */
function hasExtraPod(workload: ObservedResource): boolean {
  const { id, readiness, replicas } = workload
  const isRolling = readiness.state === 'progressing' && replicas.some((one) => hasCondition(one, 'outdated'))
  return isKind(id, 'Deployment') && isRolling && !lacksRoom(workload)
}
