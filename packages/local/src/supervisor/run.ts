import type { ProcessIdentity } from '../processes/process-identity.ts'
import type { DesiredReplica, Launch } from '../state/desired-set.ts'
import type { ProcessExit, ReplicaStatus } from '../state/set-status.ts'

export interface EndOfProcess {
  /** Code and signal are both null if the process was not our child, because only the parent gets them. */
  readonly code: number | null
  readonly signal: string | null
}

/** A running process that a supervisor manages: the leader of a replica's group. */
export interface ProcessHandle {
  readonly identity: ProcessIdentity
  readonly ended: Promise<EndOfProcess>
  /** Resolves when the relay has copied all of its output. */
  readonly relayed: Promise<void>
  /** The free space on the disk of the home; unknown for a process that another supervisor started. */
  readonly freeAtStartBytes?: number
  /** How much of its log was dropped for lack of room. */
  droppedLogBytes?: number
  /** Whether it had already ended when this supervisor started. */
  readonly hasEndedUnseen?: boolean
}

/** A running process and the observations about it. */
export interface Run {
  readonly handle: ProcessHandle
  readonly revision: string
  /** Unknown at first for a process that another supervisor started. */
  launch: Launch | undefined
  /** This is the last desired state of the process. It is kept after its replica has been removed or changed. */
  wanted?: DesiredReplica
  hasEnded: boolean
  wasReady: boolean
  /** Why the clients of a process that has never been ready are still held back. */
  hold?: string | undefined
  /** The process must be restarted for this reason, although it runs. */
  unwell: string | undefined
  watch: AbortController
}

export function newRun(handle: ProcessHandle, revision: string, launch: Launch | undefined): Run {
  return { handle, revision, launch, hasEnded: false, wasReady: false, unwell: undefined, watch: new AbortController() }
}

/** Describes the end of the current run of a replica, for its status. */
export function exitOf(
  { run, digest, revision, startedAtMs }: ReplicaStatus,
  end: EndOfProcess & Pick<ProcessExit, 'pid' | 'cause'>,
): ProcessExit {
  return { run, digest, revision, startedAtMs: startedAtMs ?? 0, endedAtMs: Date.now(), ...end }
}
