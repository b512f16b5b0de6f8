import type { SignsElsewhere } from '@windlass/interfaces/safety-answer'
import type { Holder } from '@windlass/target/claim'
import { awaitsKeyCheck, hasCondition } from '@windlass/target/condition'
import type { ObservedReplica } from '@windlass/target/observation'
import type { AnyOperation } from '../../plan/action-operation.ts'
import type { ChangeFacts } from '../apply-rules.ts'
import { startsReplicas } from '../plan-effects.ts'
import { replicasOf, type Situation } from '../situation.ts'

/** The chain's answer about the keys that one replica would start with. */
export interface KeyStart {
  readonly name: string
  readonly answer: SignsElsewhere
  /** Whether the start is refused if no witness responds: the key is new, or its replica was stopped by name. */
  readonly needsAnswer: boolean
  /** What to do after the other signer has been stopped. */
  readonly remedy: string
  /** Whether the replica runs, or may start by itself, although its key signs elsewhere. */
  readonly isUnstopped?: boolean
}

/** A replica that a plan starts. If it is neither running nor stopped, it is new or its stack was down. */
export interface StartingReplica {
  readonly name: string
  readonly isRunning: boolean
  /** Whether it is meant to run, but has crashed or cannot start. */
  readonly isDown: boolean
  readonly stopped: ObservedReplica | undefined
  readonly hasLostPower: boolean
}

/** Lists the replicas of a holder that a plan starts or restarts. Pure. */
export function startingReplicas({ plan, situation }: ChangeFacts, holder: Holder): readonly StartingReplica[] {
  const operations = plan.operations.filter(
    ({ kind, resource }) => resource === holder.resource && startsReplicas[kind],
  )
  const { replicas = [], stopped = [] } = situation.observation.resources.find(({ id }) => id === holder.resource) ?? {}
  const observed = [...replicas, ...stopped]
  const named = holder.addresses.filter(({ kind }) => kind === 'replica')
  // The pods of a cluster have no names before they exist.
  const candidates = [named, observed].find((list) => list.length > 0) ?? [holder]
  const kept = plan.keptStops?.filter((stop) => stop.holder === holder.id) ?? []
  if (kept.length > 0 && kept.length >= holder.replicas) return []
  return candidates.flatMap(({ name }) => {
    if (kept.some((stop) => stop.name === name)) return []
    const replica = observed.find((one) => one.name === name)
    const isStopped = replica !== undefined && stopped.includes(replica)
    const starts = (operation: AnyOperation) => {
      if (operation.kind === 'start-replicas') return operation.replicas.some((one) => one.name === name)
      return !isStopped && (!('ordinal' in operation) || operation.ordinal === replica?.ordinal)
    }
    if (!operations.some(starts)) return []
    const isRunning = replica !== undefined && !isStopped && !situation.observation.isAllStopped
    return {
      name,
      isRunning,
      isDown: isRunning && isDown(replica),
      stopped: isStopped ? replica : undefined,
      hasLostPower: replica !== undefined && hasLostPower(replica),
    }
  })
}

/** Whether a replica has not run since its supervisor has ended. */
export function hasLostPower(replica: ObservedReplica): boolean {
  const { condition } = replica.readiness
  return awaitsKeyCheck(replica) || (condition.kind === 'down' && condition.hasNoSupervisor === true)
}

/** Whether a replica has crashed or cannot start. One in a crash loop looks like a starting one during each attempt. */
export function isDown(replica: ObservedReplica): boolean {
  const isRetrying = replica.restarts > 0 && hasCondition(replica, 'starting', 'probe-fails')
  return isRetrying || hasCondition(replica, 'crashed', 'exited', 'down', 'blocked')
}

/** The known keys of the holders that run. Their signatures are this stack's own. */
export function runningKeys(situation: Situation): readonly string[] {
  if (situation.observation.isAllStopped) return []
  const running = situation.present.filter((one) => one.signs !== 'no' && replicasOf(situation, one).length > 0)
  return running.flatMap(({ keys }) => keys)
}

/** A time by which the signers that no longer run had certainly ended. */
export function latestEndMs({ releases, observation }: Situation, holder: Holder): number {
  const isKnown = observation.resources.some(({ id }) => id === holder.resource)
  const last = releases?.at(-1)
  // A workload that was deleted by hand, or lost with its machine, has signed beyond its last release.
  const wasRemoved =
    !observation.isAllStopped && (isKnown || !last?.rendered.resources.some(({ id }) => id === holder.resource))
  return (wasRemoved ? last?.finishedAtMs : undefined) ?? observation.atMs
}
