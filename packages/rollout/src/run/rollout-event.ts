import type { GateFacts, GateState } from '@windlass/facts/gate-state'
import { z } from 'zod'
import type { AnyOperation } from '../plan/action-operation.ts'
import type { ReleasePurpose } from '../plan/plan.ts'

/** The plan that is being run. */
export type Stage = 'release' | 'rollback' | 'removal' | 'verification' | 'action'

interface Timed {
  readonly atMs: number
}

interface OperationEvent extends Timed {
  readonly stage: Stage
  readonly operation: string
  readonly kind: AnyOperation['kind']
  readonly component: string
  readonly phase: string
}

/** Events of a rollout, for reporters, the evidence and tests. */
export type RolloutEvent =
  /** The number of the release is known and nothing has been changed yet. */
  | (Timed & {
      readonly type: 'release-started'
      readonly release: number
      readonly intent: ReleasePurpose
      /** The changes of the release, in the words of the history. */
      readonly changes?: readonly string[]
      /** The Git commit in words: `commit 4f2a91c`. */
      readonly commit?: string | undefined
    })
  /** The plan is refused for a reason that may pass, so it is made again for a while. */
  | (Timed & { readonly type: 'plan-delayed'; readonly reason: string })
  | (Timed & { readonly type: 'release-taken-over'; readonly release: number })
  | (Timed & {
      readonly type: 'plan-started'
      readonly stage: Stage
      readonly operations: number
      readonly components?: readonly ComponentChange[]
      /** Warnings of the plan, which do not stop it. */
      readonly warnings: readonly string[]
    })
  | (Timed & { readonly type: 'phase-started'; readonly stage: Stage; readonly phase: string })
  | (Timed & {
      readonly type: 'phase-finished'
      readonly stage: Stage
      readonly phase: string
      readonly tookMs: number
    })
  | (OperationEvent & { readonly type: 'operation-started'; readonly reason: string })
  /** The current finding of a gate, or the condition that a change waits for. */
  | (OperationEvent & {
      readonly type: 'operation-progress'
      readonly verdict: GateState
      /** The operation has waited for the right moment, and only begins now. */
      readonly endsDelay?: true | undefined
      readonly facts?: GateFacts | undefined
    })
  | (OperationEvent & {
      readonly type: 'operation-finished'
      readonly tookMs: number
      /** The final verdict of a gate. */
      readonly verdict?: GateState
      readonly facts?: GateFacts | undefined
      /** Says why the operation turned out to be unnecessary. */
      readonly skipped?: string
      /** Deleted objects that still exist, in words: a warning. */
      readonly left?: readonly string[]
    })
  | (OperationEvent & {
      readonly type: 'operation-failed'
      readonly tookMs: number
      readonly failure: Failure
      /** This is set if the plan goes on, because it does not concern the component. */
      readonly isExcused?: true | undefined
    })
  /** Stopped because something else failed or the user interrupted. */
  | (OperationEvent & { readonly type: 'operation-stopped'; readonly tookMs: number; readonly detail: string })
  | (Timed & {
      readonly type: 'evidence-written'
      readonly evidence: string
      readonly cause: string
      readonly paragraph: string
    })
  /** The evidence could not be written; the rollback continues. */
  | (Timed & { readonly type: 'evidence-lost'; readonly evidence: string; readonly detail: string })
  /** Something that later commands read, such as `the verdict`, could not be written; the change continues. */
  | (Timed & { readonly type: 'record-lost'; readonly what: string; readonly detail: string })
  /** The watcher cannot read the running release; the change has gone on all the same. */
  | (Timed & { readonly type: 'watcher-blind'; readonly reason: string })
  /** `to` is omitted if there is no release to roll back to: everything is then removed. */
  | (Timed & {
      readonly type: 'rollback-started'
      readonly from: number
      readonly to?: number | undefined
      readonly cause: string
    })
  /** The replicas of a rollback have passed their gates, and are now observed. */
  | (Timed & { readonly type: 'rollback-serving'; readonly reason: string })
  /** A service that follows a chain is waited for, or is catching up. */
  | (Timed & { readonly type: 'follower-progress'; readonly component: string; readonly reason: string })
  /** A route or a check is waited for. */
  | (Timed & { readonly type: 'route-progress'; readonly component: string; readonly reason: string })
  /** The rollback leaves a chain as it is. */
  | (Timed & { readonly type: 'chain-kept'; readonly component: string; readonly reason: string })
  | (Timed & { readonly type: 'release-finished'; readonly release: number; readonly status: string })

export type Emit = (event: RolloutEvent) => void

/** Describes why a run stopped. The release, the events and the evidence all store it. */
export const failureSchema = z.strictObject({
  /** Id of the operation; omitted if no single operation is to blame. */
  operation: z.string().optional(),
  component: z.string().optional(),
  resource: z.string().optional(),
  /** Replicas that were being replaced or judged. */
  ordinals: z.array(z.int()),
  cause: z.enum([
    /** A gate found a problem that waiting cannot solve. */
    'gate-failed',
    /** A gate or a change did not finish within its time limit. */
    'deadline',
    /** The target could not perform the operation. */
    'target-error',
  ]),
  /** Code of the target's `CodedError`, if there is one. */
  code: z.string().optional(),
  /** Reason of the readiness that caused the failure: `ImageNotFound`. */
  condition: z.string().optional(),
  /** The replicas are not at fault if this is set. Stored releases and `--json` have the field under this name. */
  excuse: z.enum(['stalled-network']).optional(),
  /** The finding, or the condition that was waited for, in words. */
  detail: z.string(),
  /** Suggested remedy. */
  hint: z.string().optional(),
  atMs: z.number(),
})

export type Failure = z.infer<typeof failureSchema>

/** Says what a plan does to one component, for reports with one line for each. */
export interface ComponentChange {
  readonly component: string
  /** The names of the replicas, if an action concerns only some of them. */
  readonly replicas?: readonly string[] | undefined
  readonly effect:
    | 'created'
    | 'started'
    | 'restarted'
    | 'restored'
    | 'updated'
    | 'adopted'
    | 'done'
    | 'stopped'
    | 'removed'
  /** The change is complete after this many operations, including its gates. */
  readonly operations: number
  /** Whether all its replicas end before the next ones start. */
  readonly hasOutage: boolean
  /** Whether its objects only leave the release, and keep running. */
  readonly isHandedBack?: true | undefined
}
