import type { GateState } from '@windlass/facts/gate-state'
import { firstLine } from '@windlass/interfaces/log-text'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import type { AnyOperation, VolumeOperation } from '../plan/action-operation.ts'
import type { Operation } from '../plan/plan.ts'
import { scheduleOf } from '../plan/scheduled-jobs.ts'
import { runAnyGate } from '../traffic/canary-gates.ts'
import { replacementDecisions, type WaitContext } from './replacement-decision.ts'

/**
 * Yields what an operation waits for that another command has begun, as that command reports it. Changes nothing. Ends
 * once a gate has passed or failed; a change is followed until `signal` aborts.
 */
export async function* operationWaits(operation: Operation, context: WaitContext): AsyncGenerator<GateState> {
  if (operation.kind === 'gate') {
    for await (const { state, reason } of runAnyGate({ ...context, rendered: context.plan.rendered, operation })) {
      yield { state, reason }
      if (state === 'pass' || state === 'fail') return
    }
    return
  }
  if (operation.kind === 'replace-replica')
    for await (const decision of replacementDecisions(operation, context))
      if (decision.state === 'waiting') yield decision
  if (operation.kind !== 'back-up') yield* changeWaits(operation, context)
}

/** An operation that changes something: everything but a gate, and work on volumes, which reports its waits itself. */
export type ChangeOperation = Exclude<AnyOperation, { kind: 'gate' } | VolumeOperation>

/** Yields what a change in progress waits for, each time it differs, until `signal` aborts. */
export async function* changeWaits(operation: ChangeOperation, context: WaitContext): AsyncGenerator<GateState> {
  const { target, signal } = context
  let last: string | undefined
  for await (const observation of target.watch({ signal })) {
    const reason = reasonIn(operation, observation, context)
    if (reason === last) continue
    last = reason
    yield { state: 'waiting', reason }
  }
}

function reasonIn(operation: ChangeOperation, { resources }: Observation, { plan }: WaitContext): string {
  const { resource: id } = operation
  const observed = resources.find((resource) => resource.id === id)
  switch (operation.kind) {
    case 'replace-replica': {
      const replica = observed?.replicas.find(({ ordinal }) => ordinal === operation.ordinal)
      if (replica === undefined) return `replica ${operation.ordinal} does not exist yet`
      const wanted = plan.rendered.resources.find((resource) => resource.id === id)?.digest
      if (replica.readiness.state !== 'ready') return stateOf(replica.name, replica)
      return `${replica.name} ${replica.digest === wanted ? 'has started' : 'still runs another revision'}`
    }
    case 'restart-replica': {
      if (scheduleOf(plan.rendered, id)) return `the run of ${operation.name} has not ended yet`
      const replica = observed?.replicas.find(({ name }) => name === operation.name)
      return replica ? stateOf(replica.name, replica) : `the successor of ${operation.name} has not started yet`
    }
    case 'remove':
      if (operation.givesBack) return `${id} is being handed back to its owners`
      return endingOf(id, observed)
    case 'apply':
      if (observed?.digest === '') return endingOf(id, observed)
      return 'the target has not accepted the change yet'
    case 'stop-replicas':
    case 'start-replicas': {
      const replica = observed?.replicas.find(({ name }) => operation.replicas.some((one) => one.name === name))
      return replica ? stateOf(replica.name, replica) : 'the target has not completed the change yet'
    }
    case 'grow-volumes':
      return 'the volumes do not have their new size yet'
  }
}

/** Says why a resource is not gone yet. */
function endingOf(id: string, observed: ObservedResource | undefined): string {
  const [first, ...others] = observed?.replicas ?? []
  if (first === undefined) return `${id} is still being deleted`
  const more = others.length === 0 ? '' : `, and ${others.length} more`
  return `${stateOf(first.name, first)}${more}`
}

function stateOf(name: string, { readiness }: Pick<ObservedReplica, 'readiness'>): string {
  const { state, reason, detail, condition } = readiness
  const finding = firstLine(detail)
  return `${name} is ${condition.kind === 'draining' ? 'stopping' : `${state} (${reason})`}${finding === '' ? '' : `: ${finding}`}`
}
