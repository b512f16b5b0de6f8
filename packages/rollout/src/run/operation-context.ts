import type { Clock } from '@windlass/facts/clock'
import type { GateReport, GateState, Unverified } from '@windlass/facts/gate-state'
import type { EarlierNodes } from '@windlass/facts/node-baseline'
import type { KeyedNode } from '@windlass/facts/shared-keys'
import type { Deadlines } from '@windlass/target/deadlines'
import type { MigrationJob } from '@windlass/target/migration-job'
import type { Target } from '@windlass/target/target'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { OperationOf } from '../plan/plan.ts'
import type { TargetContext } from '../store/target-context.ts'
import type { ReleaseNumbers } from '../traffic/canary-gates.ts'
import type { Migrations } from './migrations.ts'
import type { VolumeWork } from './volume-operations.ts'

/** Runs the operation `back-up` of a release. */
export type BackUpStep = (operation: OperationOf<'back-up'>, work: VolumeWork & TargetContext) => Promise<void>

export interface OperationContext {
  readonly backUp?: BackUpStep | undefined
  readonly plan: RunnablePlan
  readonly numbers?: ReleaseNumbers | undefined
  /** The nodes of chains before the run changed them, by resource; omitted if gates do not compare with them. */
  readonly earlierNodes?: Map<string, EarlierNodes> | undefined
  readonly disputed?: Set<string> | undefined
  readonly keySharers?: KeyedNode[] | undefined
  readonly migrations?: Migrations | undefined
  readonly migrationJobs?: ReadonlyMap<string, MigrationJob> | undefined
  /** Time limit for the whole plan. */
  readonly timeoutMs?: number | undefined
  readonly deadlines?: Partial<Deadlines> | undefined
  readonly target: Target
  readonly clock: Clock
  /** Aborts observing and waiting, but no change. */
  readonly stopSignal: AbortSignal
  /** Aborts a change in progress: its time limit has expired, or the lock is lost. */
  readonly abandonSignal: AbortSignal
  /** Receives the current finding, or the condition that is waited for. */
  readonly report: (progress: OperationProgress) => void
  /** Receives what a gate has passed without seeing it. */
  readonly onUnverified?: (unverified: Unverified, gate: OperationOf<'gate'>) => void
}

export type OperationProgress = GateState & Pick<GateReport, 'facts' | 'isProvisioning' | 'isUntimed'>

export type OperationResult =
  | {
      readonly state: 'done'
      readonly report?: GateReport
      /** Deleted objects that still exist, and what blocks their deletion, in words. */
      readonly left?: readonly string[]
    }
  | { readonly state: 'skipped'; readonly reason: string }
  /** A gate, or the wait before a change, found a problem that waiting cannot solve. */
  | ({ readonly state: 'failed'; readonly detail: string } & Pick<GateReport, 'excuse' | 'condition'>)
