import type { GateReport } from '@windlass/facts/gate-state'
import type { EarlierNodes } from '@windlass/facts/node-baseline'
import { callReplica, type ReplicaReply } from '@windlass/facts/replica-call'
import type { KeyedNode } from '@windlass/facts/shared-keys'
import type { GateSpec } from '@windlass/interfaces/gate-spec'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import type { OperationOf } from '../plan/plan.ts'
import { workloadsOf } from '../plan/workloads.ts'
import type { TargetContext } from '../store/target-context.ts'

/** Input of a gate. */
export interface GateContext<Spec extends GateSpec = GateSpec> extends TargetContext {
  readonly rendered: Rendered
  /** The nodes of a chain before the release; omitted if they need not stay as they were. */
  readonly earlier?: EarlierNodes | undefined
  /** Holds the ids of the chains whose disagreement with their references is not the fault of the plan. Gates add to it. */
  readonly disputed?: Set<string> | undefined
  /** A gate that fails for a shared validator key adds the nodes that report it. */
  readonly keySharers?: KeyedNode[] | undefined
  /** Ordinals of the replicas that a rollback replaces; omitted for other changes, and if it replaces all at once. */
  readonly restored?: readonly number[] | undefined
  /** Whether the plan adds the resource, so that its rollback would remove it. */
  readonly isAdded?: boolean | undefined
  /** Once these services are ready, a few equal exits fail a replica. If omitted, it gets its whole restart budget. */
  readonly awaitedByExits?: readonly Resource[] | undefined
  readonly operation: OperationOf<'gate'> & { readonly gate: Spec }
}

/** Yields reports until the gate passes, fails, or `signal` aborts. A gate never changes anything. */
export type Gate<Spec extends GateSpec> = (context: GateContext<Spec>) => AsyncIterable<GateReport>

/** Returns the rollout of the workload that a gate judges. Without one, the gate judges the resource as a whole. */
export function rolloutOf({ rendered, operation }: GateContext): Workload | undefined {
  return workloadsOf(rendered).find(({ resource }) => resource === operation.resource)?.rollout
}

/** Ordinals that the gate judges; for an autoscaled workload, only of replicas that always exist. */
export function scopedOrdinals(context: GateContext): readonly number[] {
  const { scope } = context.operation
  if (scope.kind === 'replicas') return scope.ordinals
  return Array.from({ length: rolloutOf(context)?.replicas ?? 0 }, (_, ordinal) => ordinal)
}

/** Requests a path of the gate's port from every replica in scope. */
export function requestFromEach(
  context: GateContext<Extract<GateSpec, { readonly port: string }>>,
  path: string,
): Promise<readonly ReplicaReply[]> {
  const { target, clock, signal, operation } = context
  const { component, gate } = operation
  const call = { target, clock, signal, component, port: gate.port, request: { method: 'GET', path } } as const
  return Promise.all(scopedOrdinals(context).map((ordinal) => callReplica({ ...call, ordinal })))
}
