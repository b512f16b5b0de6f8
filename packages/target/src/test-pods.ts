import type { FieldOwner } from './difference.ts'
import type { Resource } from './resource.ts'

/**
 * Runs the next version of a Deployment in a pod that gets no clients. The Deployment itself does not change. Observations show the pod
 * as its `testPod`, and it is called by its name like any replica.
 */
export interface TestPods {
  /** Starts a pod with the template that applying the Deployment would give it. The pod ends by itself after `lifetimeMs`. */
  start(request: {
    readonly resource: Resource
    /** The fields of other managers that the apply takes over, or removes. */
    readonly takes: readonly FieldOwner[]
    readonly lifetimeMs: number
    readonly signal: AbortSignal
  }): Promise<TestPodStart>
  /** Deletes a test pod, and waits for its end, because it may hold what its successor needs. That is skipped if the successor `isUrgent`. */
  remove(request: {
    readonly name: string
    readonly isUrgent?: boolean | undefined
    readonly signal: AbortSignal
  }): Promise<void>
  /**
   * Deletes the test pods of the stack, without waiting. If other commands have left any, `findSpared` names those of them that stay.
   * Only the holder of the lock may call this.
   */
  removeAll(request: { findSpared(): Promise<readonly string[]>; readonly signal: AbortSignal }): Promise<void>
}

export type TestPodStart =
  | { readonly state: 'started'; readonly name: string }
  /** The `reason` follows the word "because". With `no-room`, the pod may fit once others have ended. */
  | { readonly state: 'refused' | 'no-room'; readonly reason: string }
