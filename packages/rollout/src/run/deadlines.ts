import { paceSeconds, upgradeHorizonBlocks } from '@windlass/facts/chain-times'
import type { Deadlines } from '@windlass/target/deadlines'
import type { Rendered } from '@windlass/target/resource'
import { isInGroup } from '@windlass/target/resource-id'
import type { AnyOperation } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { OperationOf } from '../plan/plan.ts'
import { scheduleOf } from '../plan/scheduled-jobs.ts'

export const defaultDeadlines: Deadlines = {
  applyMs: 60_000,
  replaceMs: 90_000,
  removeMs: 60_000,
  gateMs: 90_000,
}

/** Kubernetes needs a moment to act on the deadline of a Job. The gate waits for that, to report it as the cause. */
const jobStopMs = 5_000
const chainGateBlocks = 40
/** Work on data takes as long as the data needs. */
const dataWorkMs = 7 * 86_400_000

/**
 * Time limit of one operation. The readiness of a chain's nodes depends on its blocks, so its readiness gate gets as
 * much time as its chain gate.
 */
export function deadlineMs(operation: AnyOperation, rendered: Rendered, deadlines: Deadlines): number {
  const { resource: id } = operation
  const workload = rendered.workloads.find(({ resource, trial: canary }) => resource === id || canary?.resource === id)
  const turnoverMs = workload?.turnoverMs ?? 0
  switch (operation.kind) {
    case 'apply':
      return deadlines.applyMs
    case 'stop-replicas':
    case 'start-replicas':
    case 'replace-replica':
      return Math.max(deadlines.replaceMs, turnoverMs)
    case 'restart-replica':
      // A scheduled job has a time limit of its own.
      return operation.task || scheduleOf(rendered, id) ? dataWorkMs : Math.max(deadlines.replaceMs, turnoverMs)
    case 'back-up':
    case 'fill-volumes':
    case 'discard-volumes':
    case 'exchange-volumes':
    case 'reset-directory':
    case 'mark-copies':
    case 'drill':
      return dataWorkMs
    case 'remove':
    case 'grow-volumes':
      return deadlines.removeMs
    case 'gate': {
      if (operation.gate.kind === 'traffic') return 2 * (operation.gate.trial.stepMs + operation.gate.trial.keepMs)
      if (operation.gate.kind === 'usual-requests') return deadlines.gateMs + operation.gate.trial.stepMs
      if (operation.gate.kind === 'validator-duties')
        return Math.max(deadlines.gateMs, turnoverMs) + operation.gate.waitMs
      if (workload?.rolling.kind === 'once')
        return Math.max(deadlines.gateMs, workload.rolling.withinMs + (isInGroup(id, 'batch') ? jobStopMs : 0))
      const gates = [operation.gate, ...(workload?.gates ?? [])]
      return Math.max(deadlines.gateMs, turnoverMs) + Math.max(0, ...gates.map(chainTimeMs))
    }
  }
}

/** Returns how long a check of a run waits for a failure to pass, given the patience that it usually has. */
export function patienceMsOf(run: { readonly deadlines?: Partial<Deadlines> | undefined }, usualMs: number): number {
  return Math.min(usualMs, run.deadlines?.maxPatienceMs ?? usualMs)
}

/** Names the setting that extends the time limit of an operation, if there is one. */
export function limitHint(operation: AnyOperation, rendered: Rendered): string | undefined {
  const raise = (setting: string) => `If it is only slow, raise ${setting}.`
  if (['replace-replica', 'restart-replica', 'stop-replicas'].includes(operation.kind))
    return raise('`pod.drainSeconds` for a slow stop, or `pod.startupSeconds` for a slow start')
  if (operation.kind !== 'gate' || operation.gate.kind === 'traffic') return undefined
  const workload = rendered.workloads.find(({ resource }) => resource === operation.resource)
  // A cluster reports the deadline of a Job itself, and a new one would kill a migration.
  if (workload?.rolling.kind === 'once' && !isInGroup(operation.resource, 'batch'))
    return raise('`deadlineSeconds` of the job')
  return raise(
    chainGateOf(workload)?.custom?.halt
      ? '`upgrade.resumeSeconds`'
      : '`timeouts.readySeconds` of its entry under `environments`',
  )
}

/** An operation that stops replicas outlasts the time that their own revision gives them to drain. */
export function stopDeadlineMs({ kind }: AnyOperation, drainMs: number, { removeMs }: Deadlines): number {
  const stops = ['remove', 'replace-replica', 'restart-replica', 'stop-replicas'].includes(kind)
  return stops && drainMs > 0 ? drainMs + removeMs / 2 : 0
}

function chainTimeMs(gate: OperationOf<'gate'>['gate']): number {
  if (gate.kind !== 'chain') return 0
  // Blocks until the chain has passed an upgrade, at half of its target speed.
  const upgradeBlocks = gate.upgradeHeights.length > 0 ? 2 * (upgradeHorizonBlocks + 2) : 0
  const blockSeconds = gate.observeBlocks > 0 ? gate.blockTimeSeconds : paceSeconds(gate)
  return (chainGateBlocks + upgradeBlocks) * blockSeconds * 1000 + (gate.custom?.halt?.resumeMs ?? 0)
}
