import { CodedError } from '@windlass/errors/coded-error'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { BackedUpComponent, BackedUpReplica } from '@windlass/target/volumes'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import { planContext } from '../plan/plan-context.ts'
import { gateOperations } from '../plan/resource/gate-operations.ts'
import type { ComponentRestore } from '../store/restore-record.ts'
import { planRestore } from './plan-restore.ts'

/** One node, and the component that it belongs to. */
export interface DataNode {
  readonly backedUp: BackedUpComponent
  readonly replica: BackedUpReplica
}

interface ResyncPlanOptions {
  readonly rendered: Rendered
  readonly observation: Observation
  readonly resync: ComponentRestore
  readonly node: DataNode
  /** A sibling that runs, and that stops while it is copied. */
  readonly stoppedDonor?: DataNode | undefined
}

/** Plans a resync: a restore from a sibling or an archive, followed by the gates of the node. Pure. */
export function planResync(options: ResyncPlanOptions): RunnablePlan {
  const { rendered, observation, resync, node, stoppedDonor } = options
  const { name } = node.replica
  const hasSiblings = node.backedUp.replicas.length > 1
  const { operations } = planRestore({ ...options, restores: [resync] })
  const isStopped = stateOf(observation, node) === 'stopped'
  // The donor may have no peer but the broken node, so it need not follow the chain yet.
  const donorGates = stoppedDonor ? gatesOf(options, stoppedDonor).slice(0, 1) : []
  const steps = [
    operations.filter(({ kind }) => kind === 'fill-volumes'),
    donorGates,
    operations.filter(({ kind }) => kind === 'exchange-volumes'),
    isStopped ? [] : gatesOf(options, node),
  ].filter((step) => step.length > 0)

  const warnings: string[] = []
  const spec = chainGateOf(rendered.workloads.find(({ resource }) => resource === node.backedUp.resource))
  if (stoppedDonor)
    warnings.push(
      `${stoppedDonor.replica.name} is stopped while its data is copied. A validator that has no other working sentry misses blocks meanwhile.`,
    )
  if (!hasSiblings && spec?.reference === undefined && resync.restore.source?.kind === 'archive')
    warnings.push(`${name} has no sibling and no \`reference\`, so no other node confirms the blocks of the archive.`)
  return {
    rendered,
    warnings,
    operations: steps.flatMap((step, index) =>
      step.map((operation) => ({ ...operation, after: steps[index - 1]?.map(({ id }) => id) ?? [] })),
    ),
  }
}

/** The gates of one node, that of its readiness first. */
export function gatesOf(
  { rendered, observation }: Pick<ResyncPlanOptions, 'rendered' | 'observation'>,
  { backedUp, replica }: DataNode,
): AnyOperation[] {
  const context = planContext({ rendered, observation, intent: { kind: 'deploy' } })
  const resource = rendered.resources.find(({ id }) => id === backedUp.resource)
  const workload = rendered.workloads.find((candidate) => candidate.resource === backedUp.resource)
  if (resource === undefined) return []
  const ordinals = [replica.ordinal]
  return gateOperations({ context, resource, workload, after: [] }, { kind: 'replicas', ordinals, moved: ordinals })
}

export function stateOf({ resources }: Observation, { backedUp, replica }: DataNode): 'ready' | 'stopped' | 'other' {
  const { replicas = [], stopped = [] } = resources.find(({ id }) => id === backedUp.resource) ?? {}
  if (stopped.some(({ name }) => name === replica.name)) return 'stopped'
  return replicas.some(({ name, readiness }) => name === replica.name && readiness.state === 'ready')
    ? 'ready'
    : 'other'
}

export function cannotResync(message: string, hint: string): CodedError {
  return new CodedError('ROLLOUT_CANNOT_RESYNC', message, { hint: `Nothing was changed. ${hint}` })
}
