import { CodedError } from '@windlass/errors/coded-error'
import type { GateScope } from '@windlass/facts/gate-scope'
import { mayServe } from '@windlass/facts/quorum'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { followsPassword } from '@windlass/target/pod-traits'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { isKind } from '@windlass/target/resource-id'
import { commandNameOf } from '@windlass/target/workload-names'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { membersOf, quorumOf } from '../plan/members.ts'
import { operationOn, type PlanContext, planContext } from '../plan/plan-context.ts'
import { orderResources } from '../plan/release/resource-order.ts'
import { hasFixedOrdinals, serves, stoppedNotes } from '../plan/replica-state.ts'
import { gateOperations } from '../plan/resource/gate-operations.ts'
import { replacedReplicas } from '../plan/resource/outside-stops.ts'
import { replicaOfJob, scheduleOf } from '../plan/scheduled-jobs.ts'
import { isRouting } from '../plan/transition/open-first.ts'
import { isScaledToZero, leftAtZero, type ReleaseWorkload, workloadsOf } from '../plan/workloads.ts'
import { followersIn } from './followers.ts'

/** The replicas that one name on the command line means. */
export interface ReplicaChoice {
  /** All components if omitted. */
  readonly component?: string | undefined
  /** The id of the only workload of the component that is meant. */
  readonly resource?: string | undefined
  /** Ordinal of the only replica to restart. */
  readonly replica?: number | undefined
  /** The name of the replica to restart, if the component has several workloads. */
  readonly replicaName?: string | undefined
}

export interface RestartOptions extends ReplicaChoice {
  readonly rendered: Rendered
  readonly observation: Observation
  /** The choices of further names. They share one plan, so that the safety rules judge them together. */
  readonly further?: readonly ReplicaChoice[] | undefined
}

/** Returns the choices that mean this resource, or replicas of it. */
export function choicesOf(
  options: RestartOptions,
  { id, component }: Pick<Resource, 'id' | 'component'>,
): readonly ReplicaChoice[] {
  return [options, ...(options.further ?? [])].filter(
    (choice) => (choice.component ?? component) === component && (choice.resource ?? id) === id,
  )
}

export function isChosen(
  choices: readonly ReplicaChoice[],
  { ordinal, name }: Pick<ObservedReplica, 'ordinal' | 'name'>,
): boolean {
  return choices.some(({ replica = ordinal, replicaName = name }) => replica === ordinal && replicaName === name)
}

/** Whether the controller of an object from manifests or a chart starts a stopped replica again. */
export const restartsPods = (id: string) => isKind(id, 'Deployment', 'StatefulSet', 'DaemonSet')

/**
 * Plans a restart. Pure.
 *
 * Components restart in the order of a deploy. A finished job runs again only if it is named. Replicas that do not serve
 * come first and together, because they may need each other. The others follow one at a time, each after the gates of
 * the one before. Throws `ROLLOUT_UNFINISHED` for a replica of another release.
 */
export function planRestart(options: RestartOptions): RunnablePlan {
  const { rendered, observation } = options
  const context = planContext({ rendered, observation, intent: { kind: 'deploy' } })
  const operations: AnyOperation[] = []
  const surging: string[] = []
  const finished: string[] = []
  let after: readonly string[] = []
  for (const resource of restartOrder(rendered, context)) {
    const observed = context.observed.get(resource.id)
    const workload = rendered.workloads.find((candidate) => candidate.resource === resource.id)
    if (observed === undefined) continue
    if (scheduleOf(rendered, resource.id)) {
      if (!isNamedJob(options, resource)) continue
      const job = replicaOfJob(observed)
      const run = { ...restartOperation(resource, job, 0), reason: `${job.name} runs now`, after: [...after] }
      operations.push(run)
      after = [run.id]
      continue
    }
    if (workload === undefined && !restartsPods(resource.id)) continue
    const choices = choicesOf(options, resource)
    const isFinished = workload?.rolling.kind === 'once' && observed.readiness.state === 'ready'
    if (isFinished && choices.every(isWholeStack)) {
      if (choices.length > 0) finished.push(commandNameOf(resource, rendered.resources))
      continue
    }
    const restarted = new Set(operations.flatMap((one) => (one.kind === 'restart-replica' ? one.name : [])))
    const followers = choices.length > 0 ? [] : followersIn(resource, rendered.resources, restarted)
    const chosen = observed.replicas.filter((one) => isChosen(choices, one) || followers.includes(one.name))
    // A safety rule refuses to restart these, so that a command which names one does not succeed without effect.
    const named = choices.filter((choice) => !isWholeStack(choice))
    for (const replaced of replacedReplicas([observed]).filter((one) => isChosen(named, one)))
      operations.push({ ...restartOperation(resource, replaced, 0), after: [...after] })
    const surges = chosen.filter(serves).length === observed.replicas.length && maySurge(resource, rendered)
    if (surges) surging.push(resource.id)
    for (const step of restartSteps({ context, resource, workload, observed, surges }, chosen)) {
      operations.push(...step.map((operation) => ({ ...operation, after: [...after] })))
      after = step.map(({ id }) => id)
    }
  }
  const jobs = workloadsOf(rendered).filter(({ resource }) => scheduleOf(rendered, resource))
  const notes = jobs.flatMap(({ resource: id, component }) => {
    const name = commandNameOf({ id, component }, rendered.resources)
    if (operations.some(({ resource }) => resource === id)) return []
    return choicesOf(options, { id, component }).length > 0
      ? `The scheduled job ${name} runs only by name: \`windlass restart ${name}\`.`
      : []
  })
  if (finished.length > 0)
    notes.push(`Finished jobs run again only by name: \`windlass restart ${finished.join(' ')}\`.`)
  const warnings = [...context.warnings, ...stoppedNotes(observation.resources)]
  return { rendered, operations, warnings, notes, surging, unverified: chosenAtZero(options).map(leftAtZero) }
}

function isWholeStack({ component, resource }: ReplicaChoice): boolean {
  return component === undefined && resource === undefined
}

/** A scheduled job runs only if a name means it alone, and not as a part of a chart or of the whole stack. */
function isNamedJob(options: RestartOptions, resource: Resource): boolean {
  const isAlone = workloadsOf(options.rendered).filter(({ component }) => component === resource.component).length === 1
  return choicesOf(options, resource).some(
    (one) => one.resource !== undefined || (isAlone && one.component !== undefined),
  )
}

/** Orders as a deploy does, but puts serving caches last: until it restarts, a cache accepts both an old and a new password. */
function restartOrder({ resources }: Rendered, { observed }: PlanContext): readonly Resource[] {
  const ordered = orderResources(resources)
  const caches = ordered.filter((one) => followsPassword(one) && observed.get(one.id)?.replicas.every(serves))
  return [...ordered.filter((one) => !caches.includes(one)), ...caches]
}

/** Lists the chosen workloads that others have scaled to zero. Neither a restart nor a start gives them replicas. */
export function chosenAtZero(options: RestartOptions): readonly ReleaseWorkload[] {
  return workloadsOf(options.rendered, options.observation).filter((workload) => {
    const choices = choicesOf(options, { id: workload.resource, component: workload.component })
    // A chosen replica belongs to another workload of the component.
    return isScaledToZero(workload) && choices.some(({ replica }) => replica === undefined)
  })
}

interface Restarted {
  readonly context: PlanContext
  readonly resource: Resource
  readonly workload: Workload | undefined
  readonly observed: ObservedResource
  readonly surges: boolean
}

/** Whether a route depends on a Deployment whose deploys run a further pod. That of a signer is recreated instead. */
function maySurge({ id, body, isGuest }: Resource, { resources }: Rendered): boolean {
  const { kind, spec } = objectBody(body)
  if (kind !== 'Deployment' || isGuest || !spec?.strategy?.rollingUpdate?.maxSurge) return false
  if (spec.template?.spec?.volumes?.some((volume) => 'persistentVolumeClaim' in volume)) return false
  const routed = new Set(resources.map((one) => one.id).filter(isRouting))
  for (const user of routed) for (const need of resources.find((one) => one.id === user)?.needs ?? []) routed.add(need)
  return routed.has(id)
}

/** The operations for one resource; those of a step run at the same time. */
function restartSteps(restarted: Restarted, chosen: readonly ObservedReplica[]): AnyOperation[][] {
  const { context, resource, workload, observed } = restarted
  refuseOtherRevision(resource, chosen)
  const members = membersOf(workload, observed)
  const serving = new Set(members.filter(mayServe).map(({ ordinal }) => ordinal))
  const healthy = chosen.filter(({ ordinal }) => serving.has(ordinal))
  const broken = chosen.filter(({ ordinal }) => !serving.has(ordinal))
  if (healthy.length > 0 && members.length === 1 && !restarted.surges && workload?.rolling.kind !== 'once')
    context.warnings.push(
      `${commandNameOf(resource, [...context.observed.values()])} has one replica and is unavailable while it restarts.`,
    )
  if (chosen.length > 0 && workload?.gates.some(({ kind }) => kind === 'job-outputs'))
    context.warnings.push(
      `${resource.component} runs again, which replaces its outputs. The next deploy passes them on.`,
    )
  // Like a deploy, begin with the last replica of a database: the first one is usually its primary.
  const inTurn = workload?.rolling.kind === 'in-turn' ? healthy.toReversed() : healthy
  const waves = [broken, ...inTurn.map((one) => [one])].filter((wave) => wave.length > 0)

  return waves.flatMap((wave) => {
    const moved = wave.map(({ ordinal }) => ordinal)
    for (const ordinal of moved) serving.add(ordinal)
    const scope: GateScope = hasFixedOrdinals(workload)
      ? { kind: 'replicas', ordinals: [...serving].toSorted((a, b) => a - b), moved }
      : { kind: 'component' }
    // A restart may be the remedy for a chain that produces no blocks, so only its last gate requires them.
    const stalledNetwork = wave === waves.at(-1) ? 'fail' : 'accept'
    const gates = gateOperations({ context, resource, workload, after: [] }, scope).map(
      (gate) => ({ ...gate, id: `${gate.id}:after-${moved.join('+')}`, stalledNetwork }) as AnyOperation,
    )
    return [wave.map((one) => restartOperation(resource, one, quorumOf(workload))), gates]
  })
}

function restartOperation(
  resource: Resource,
  { ordinal, name }: Pick<ObservedReplica, 'ordinal' | 'name'>,
  quorum: number,
): AnyOperation {
  const id = `restart:${resource.id}:${ordinal}`
  return {
    id,
    kind: 'restart-replica',
    ...operationOn(resource, []),
    reason: `${name} restarts`,
    ordinal,
    name,
    quorum,
  }
}

/** A replica that an unfinished release has changed, or has not changed yet, might start in either revision. */
function refuseOtherRevision(resource: Resource, replicas: readonly ObservedReplica[]): void {
  const other = replicas.find(({ digest }) => digest !== resource.digest)
  if (other === undefined) return
  throw new CodedError('ROLLOUT_UNFINISHED', `${other.name} runs another revision than the last release describes.`, {
    hint: 'Nothing was changed. Deploy again or roll back first.',
  })
}

/**
 * Plans to stop one Ethereum node, let it resync or prune, and start it again. Pure. It has no gates, because a sync
 * takes up to a day, in which the lock must be free.
 */
export function planNodeTask(options: {
  readonly rendered: Rendered
  readonly resource: Resource
  readonly replica: Pick<ObservedReplica, 'ordinal' | 'name'>
  readonly task: { readonly id: string; readonly words: readonly string[] }
  /** Says what the node does, in words: `delete old blocks of its chain`. */
  readonly effect: string
}): RunnablePlan {
  const { rendered, resource, replica, task, effect } = options
  const { ordinal, name } = replica
  const operation: AnyOperation = {
    id: `restart:${resource.id}:${ordinal}`,
    kind: 'restart-replica',
    ...operationOn(resource, []),
    reason: `${name} stops to ${effect}`,
    safety: 'irreversible',
    ordinal,
    name,
    quorum: 0,
    task: { id: task.id, words: [...task.words] },
  }
  return { rendered, operations: [operation], warnings: [] }
}
