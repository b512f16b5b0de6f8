import { type Condition, decodeReason } from './condition.ts'
import type { ResourceDifference } from './difference.ts'

/** A snapshot of the target's state. */
export interface Observation {
  readonly atMs: number
  readonly resources: readonly ObservedResource[]
  /** Findings about the target itself: a supervisor that died, a node that is not ready. */
  readonly warnings: readonly string[]
  /** The warnings about nodes which do not answer. */
  readonly lostNodes?: readonly string[] | undefined
  /** Whether nothing runs on the one machine of the stack, as after a reboot. A warning says so. */
  readonly isAllStopped?: boolean | undefined
  /** The replicas whose keys the target checks before their next start, because of a power cut. They may have been removed since. */
  readonly unclearedKeys?: readonly string[] | undefined
  /** When the Docker engine of the machine was last found to be down, or to have restarted. */
  readonly engineOutageAtMs?: number | undefined
  /** Conditions that machines of the release report: `node3 has DiskPressure: …`. The replicas there may still serve. */
  readonly machineProblems?: readonly string[] | undefined
  /** How the ids of resources begin that the user may not see: they may exist or not. */
  readonly hidden?: readonly string[] | undefined
  /** The requested resources that applying would change; omitted if the target cannot tell. */
  readonly differences?: readonly ResourceDifference[]
  /** Names the fields that were added by hand to the requested resources and that stay, each with the command that removes it. */
  readonly keptFields?: readonly string[] | undefined
  /** The state directory that this one is a copy of, if that still exists. */
  readonly original?: string | undefined
  /** Id of a requested quota that has no room for new replicas while the present ones still run. */
  readonly tightQuota?: string | undefined
  /** A quota has room for only this many of the requested Deployments to start their extra pods at once. */
  readonly roomForUpdates?: number | undefined
  /** The files of a program that applying its resource would change, by the id of that resource. */
  readonly fileChanges?: Readonly<Record<string, readonly FileChange[]>> | undefined
  /** The replicas of the requested resources that have lost their data, also since `down`, with the paths or volumes that held it. */
  readonly vanishedData?: readonly VanishedData[] | undefined
  /** Where a resource has files that it wrote beside its code, and that none of the requested resources would get, by its id. */
  readonly leftFiles?: Readonly<Record<string, string>> | undefined
  /** Warnings for a plan with the requested resources that only the target can give. */
  readonly advice?: readonly string[] | undefined
}

/** A file in two versions; `from` or `to` is omitted where it does not exist. */
export interface FileChange {
  readonly path: string
  readonly from?: string | undefined
  readonly to?: string | undefined
}

/** Parts of a release that health reports separately. */
export type Area = 'namespace' | 'workloads' | 'services' | 'ingress' | 'volumes'

export interface ObservedResource {
  readonly id: string
  readonly component: string
  /** The area that health reports it under; omitted if it belongs to none. */
  readonly area?: Area | undefined
  /** Digest of the last applied version; empty if it has been removed but it or its replicas still exist. */
  readonly digest: string
  /** Whether the target can restore the state that the resource had before a release adopted it. */
  readonly isAdopted?: true | undefined
  /** Whether Windlass holds its rolling update, to check the first new replica. */
  readonly isOnProbation?: true | undefined
  readonly readiness: Readiness
  readonly replicas: readonly ObservedReplica[]
  /** The pod that tests its next version without clients. It is no replica, and counts as ready once its containers are. */
  readonly testPod?: ObservedReplica | undefined
  /** How many replicas its controller aims at now, without stopped ones. Only a cluster tells. */
  readonly desiredReplicas?: number | undefined
  /** Whether it still has the mark of a stop, although others have scaled it up since. */
  readonly isStartedOutside?: true | undefined
  /** The replicas that a user has stopped and that have ended. They are not among `replicas`. */
  readonly stopped?: readonly ObservedReplica[] | undefined
}

export interface ObservedReplica {
  readonly ordinal: number
  /** `node-0` */
  readonly name: string
  /** Digest of the resource that this replica actually runs; an older one during a rolling update. */
  readonly digest: string
  readonly readiness: Readiness
  readonly restarts: number
  /** How its previous run ended, if it was restarted: `exited with code 1: no such device`, `was killed (out of memory)`. */
  readonly lastEnd?: { readonly atMs: number; readonly detail: string } | undefined
  /** How long that run had lasted. */
  readonly lastRunMs?: number | undefined
  /** Whether that run was killed at its memory limit. */
  readonly wasOutOfMemory?: true | undefined
  /** If it says that it cannot connect, these are the words of its message that may name a host. */
  readonly unreachableHosts?: readonly string[] | undefined
  /** The paths and volumes that held its data and have vanished. */
  readonly lostData?: readonly string[] | undefined
  /** The files with settings among its data that were edited since its start. */
  readonly editedFiles?: readonly FileChange[] | undefined
  /** Whether it was stopped through Docker, and no user has confirmed that with `windlass stop`. */
  readonly isStoppedOutside?: true | undefined
  /** If it is stopped: the container that compose has started in its place. */
  readonly replacement?: Replacement | undefined
  /** When the target stopped it because its key has voted elsewhere. */
  readonly heldAtMs?: number | undefined
  /** When it was last killed because it had not stopped in time, if the target knows that. */
  readonly killedAtMs?: number | undefined
  /** Resident memory in bytes, if the target knows it. */
  readonly memoryBytes?: number | undefined
  /** Named ports as reachable from this host: `rpc` → `127.0.0.1:8546`. Empty if none is directly reachable. */
  readonly addresses: Readonly<Record<string, string>>
}

/** A container of compose that runs, or has run on other data than the release has. */
export interface Replacement {
  readonly container: string
  readonly isRunning: boolean
  /** The data that the release does not mount, in words: `/srv/pgdata at /var/lib/postgresql/data`. */
  readonly otherData?: string | undefined
}

/**
 * Whether something runs as desired, in the form of `--json`, stored evidence and the status files of supervisors.
 *
 * `failed` will not improve by waiting; `progressing` may; `unknown` means that the state could not be read.
 */
export interface ReportedReadiness {
  readonly state: 'ready' | 'progressing' | 'failed' | 'unknown'
  /** One word in PascalCase for programs: `Ready`, `Starting`, `CrashLoop`, `PortTaken`, `Stopped`. */
  readonly reason: string
  /** The finding in words, with exit code and last log lines if there are any. */
  readonly detail: string
  /** When this state began, in milliseconds since the epoch. */
  readonly sinceMs: number
}

export interface Readiness extends ReportedReadiness {
  readonly condition: Condition
}

/** Adds the condition that the reason stands for, or a more exact one that the target knows. */
export function withCondition(reported: ReportedReadiness, condition = decodeReason(reported.reason)): Readiness {
  return { ...reported, condition }
}

export function withoutCondition({ condition: _, ...reported }: Readiness): ReportedReadiness {
  return reported
}

export const stoppedReason = 'StoppedByUser'

/** The readiness of a replica that a user has stopped, or of a validator that has stopped itself. Plans treat both alike. */
export function stoppedReadiness(
  sinceMs: number,
  by: Extract<Condition, { kind: 'stopped' }>['by'] = 'user',
): Readiness {
  const detail = `${by !== 'user' ? 'has found a doppelganger, and ' : ''}is stopped until \`windlass start\``
  return { state: 'progressing', reason: stoppedReason, detail, sinceMs, condition: { kind: 'stopped', by } }
}

/** The state is `unknown` if the probe could not be run. The detail has no secrets. */
export type ProbeAnswer = { readonly state: 'pass' } | { readonly state: 'fail' | 'unknown'; readonly detail: string }

interface VanishedData {
  readonly replica: string
  readonly places: readonly string[]
  /** The last height of Windlass's own node, and whether it has lost only its newest blocks. */
  readonly chain?: { readonly height: number; readonly hasOlderBlocks: boolean } | undefined
}
