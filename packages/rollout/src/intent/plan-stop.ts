import { CodedError } from '@windlass/errors/coded-error'
import { isHeldForVotes } from '@windlass/target/condition'
import type { ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { isJobWorkload, type Resource, type Workload } from '@windlass/target/resource'
import { objectName } from '@windlass/target/resource-id'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import { membersOf } from '../plan/members.ts'
import { operationOn, planContext } from '../plan/plan-context.ts'
import { orderResources } from '../plan/release/resource-order.ts'
import { isAllStopped } from '../plan/replica-state.ts'
import { gateOperations } from '../plan/resource/gate-operations.ts'
import { replicaOfJob, resumptionInWords, scheduleOf } from '../plan/scheduled-jobs.ts'
import { leftAtZero } from '../plan/workloads.ts'
import { consentsOf } from '../store/consent.ts'
import { followersIn } from './followers.ts'
import {
  choicesOf,
  chosenAtZero,
  isChosen,
  type ReplicaChoice,
  type RestartOptions,
  restartsPods,
} from './plan-restart.ts'

type Replica = Pick<ObservedReplica, 'ordinal' | 'name'>

interface Stoppable {
  readonly resource: Resource
  readonly workload: Workload | undefined
  readonly observed: ObservedResource
  readonly choices: readonly ReplicaChoice[]
}

/** Plans to stop a component or one of its replicas until it is started again. Pure. Throws `ROLLOUT_NOT_STOPPABLE`. */
export function planStop(options: RestartOptions): RunnablePlan {
  const { rendered } = options
  const operations: AnyOperation[] = []
  const warnings: string[] = []
  const stoppable = stoppableOf(options)
  refuseSeveralChains(stoppable)
  for (const { resource, workload, observed, choices } of stoppable.toReversed()) {
    // To stop what Docker or the vote guard has stopped confirms that stop.
    const confirmed = observed.stopped?.filter(
      (replica) => !replica.isStoppedOutside && !isHeldForVotes(replica) && !replica.replacement?.isRunning,
    )
    const isScheduled = scheduleOf(rendered, resource.id) !== undefined
    const members = isScheduled
      ? [replicaOfJob(observed)]
      : [...membersOf(workload, observed), ...absentPods(options, resource)]
    const running = members.filter((member) => !isAmong(confirmed, member))
    const replicas = chosenOf(running, choices)
    // A workload without replicas may still have pods that drain.
    const isSettled = isAllStopped(observed) && confirmed?.length === observed.stopped?.length
    if (isSettled || (replicas.length === 0 && choices.every(({ replica }) => replica !== undefined))) continue
    if (replicas.length === running.length && !isScheduled) warnings.push(...clientWarnings(resource, options))
    operations.push({
      id: `stop:${resource.id}`,
      kind: 'stop-replicas',
      ...operationOn(
        resource,
        operations.map(({ id }) => id),
      ),
      reason: `stopping ${namesOf(replicas) || resource.component}`,
      replicas,
    })
  }
  return { rendered, operations, warnings }
}

/**
 * Plans to start stopped replicas, or `only` those with these names. Those of a component start together, because they may need
 * each other to become ready. Pure.
 */
export function planStart(options: RestartOptions, only?: ReadonlySet<string>): RunnablePlan {
  const { rendered, observation } = options
  const context = planContext({ rendered, observation, intent: { kind: 'deploy' } })
  const notes: string[] = []
  const unverified = chosenAtZero(options).map(leftAtZero)
  const operations: AnyOperation[] = []
  for (const { resource, workload, observed, choices } of stoppableOf(options)) {
    const replicas = chosenOf(observed.stopped ?? [], choices).filter(({ name }) => only?.has(name) ?? true)
    const id = `start:${resource.id}`
    if (replicas.length === 0 && observed.isStartedOutside) {
      const name = objectName(resource.id)
      unverified.push({
        what: `${name} was started outside Windlass, so no gate has checked it`,
        command: 'windlass verify',
        kind: 'unobserved',
      })
      const reason = `ending the stop of ${name}, which runs already`
      operations.push({ id, kind: 'start-replicas', ...operationOn(resource, []), reason, replicas })
    }
    if (replicas.length === 0) continue
    const reason = `starting ${namesOf(replicas)}`
    // A node does not wait, because the gates of its peers may need its vote.
    const needed = chainGateOf(workload) ? [] : resource.needs
    const after = operations
      .filter((one) => one.component !== resource.component && needed.includes(one.resource))
      .map((one) => one.id)
    operations.push({ id, kind: 'start-replicas', ...operationOn(resource, after), reason, replicas })
    const schedule = scheduleOf(rendered, resource.id)
    if (schedule) {
      notes.push(resumptionInWords(schedule, observed, observation.atMs))
      continue
    }
    const left = observed.stopped?.filter((replica) => !isAmong(replicas, replica)) ?? []
    const started = observed.stopped?.filter((replica) => isAmong(replicas, replica)) ?? []
    const stopped = left.length > 0 ? left : undefined
    context.observed.set(resource.id, { ...observed, replicas: [...observed.replicas, ...started], stopped })
    // A chain may need the nodes that stay stopped.
    const gated = { ...context, consents: consentsOf({ acceptStalledNetwork: stopped !== undefined }) }
    operations.push(...gateOperations({ context: gated, resource, workload, after: [id] }, { kind: 'component' }))
    const names = new Set(replicas.map(({ name }) => name))
    for (const follower of rendered.resources.flatMap((other) => followersIn(other, rendered.resources, names)))
      context.warnings.push(`${follower} is attached to the stopped container: run \`windlass restart ${follower}\`.`)
  }
  return { rendered, operations, warnings: context.warnings, unverified, notes }
}

/** The resources of the chosen components whose replicas run permanently or on a schedule, in the order of a deploy. */
function stoppableOf(options: RestartOptions): readonly Stoppable[] {
  const { rendered, observation, further = [] } = options
  const found = orderResources(rendered.resources).flatMap((resource) => {
    const observed = observation.resources.find(({ id }) => id === resource.id)
    const workload = rendered.workloads.find((candidate) => candidate.resource === resource.id)
    const isPermanent = workload ? workload.rolling.kind !== 'once' : restartsPods(resource.id)
    const schedule = scheduleOf(rendered, resource.id)
    // `start` must not resume a job that its own manifest suspends.
    const isStoppable = schedule ? !schedule.suspend : isPermanent
    const choices = choicesOf(options, resource)
    return choices.length > 0 && observed && isStoppable ? [{ resource, workload, observed, choices }] : []
  })
  const unmatched = [options, ...further].find((one) => !found.some(({ choices }) => choices.includes(one)))
  if (unmatched === undefined) return found
  const { component } = unmatched
  if (component === undefined)
    throw new CodedError('ROLLOUT_NO_RELEASE', 'No release runs here.', { hint: 'Start one with `windlass up`.' })
  throw new CodedError(
    'ROLLOUT_NOT_STOPPABLE',
    `The release has no replicas of ${component} that run permanently or on an active schedule.`,
    {
      hint: `Nothing was changed. To switch a job off, set \`enabled: false\` and deploy; \`windlass restart ${component}\` runs it again.`,
    },
  )
}

/** Lists the pods that a workload without a rollout has lost by being scaled to zero. `start` brings back as many. */
function absentPods(options: RestartOptions, { id }: Resource): readonly Replica[] {
  const workload = chosenAtZero(options).find(({ resource }) => resource === id)
  if (workload === undefined || workload.rollout) return []
  const pods = Array.from({ length: workload.desired }, (_, ordinal) => ({
    ordinal,
    name: `${workload.name}-${ordinal}`,
  }))
  return pods.filter((pod) => !isAmong(workload.observed?.replicas, pod))
}

/** The quorum is judged for each component, but the nodes of several may vote on one chain. */
function refuseSeveralChains(stoppable: readonly Stoppable[]): void {
  const chains = new Set(
    stoppable.flatMap(({ resource, workload }) => (chainGateOf(workload) ? resource.component : [])),
  )
  if (chains.size < 2) return
  throw new CodedError('ROLLOUT_NOT_STOPPABLE', `The nodes of ${[...chains].join(', ')} may share one quorum.`, {
    hint: 'Nothing was changed. Stop one of these components at a time.',
  })
}

function chosenOf(replicas: readonly Replica[], choices: readonly ReplicaChoice[]): Replica[] {
  return replicas.filter((replica) => isChosen(choices, replica)).map(({ ordinal, name }) => ({ ordinal, name }))
}

function isAmong(replicas: readonly Replica[] | undefined, { ordinal }: Replica): boolean {
  return replicas?.some((replica) => replica.ordinal === ordinal) ?? false
}

function namesOf(replicas: readonly Replica[]): string {
  return replicas.map(({ name }) => name).join(', ')
}

function clientWarnings({ id, component }: Resource, options: RestartOptions): string[] {
  const clients = options.rendered.resources.filter(
    (other) => other.component !== component && other.needs.includes(id) && choicesOf(options, other).length === 0,
  )
  const runs = (client: Resource) =>
    !isJobWorkload(options.rendered, client.id) &&
    !isAllStopped(options.observation.resources.find((one) => one.id === client.id))
  const names = new Set(clients.filter(runs).map((client) => client.component))
  return [...names].map((name) => `${name} needs ${component}, and is not stopped with it.`)
}
