import type { Caller } from '@windlass/interfaces/caller'
import type { Builds } from './builds.ts'
import type { Claim, DataState } from './claims/claim.ts'
import type { Cluster, EndingPods, OtherPods, Services } from './cluster-groups.ts'
import type { DatabaseIdentity } from './database-identity.ts'
import type { FieldOwner } from './difference.ts'
import type { NodeTask, SignerSearch } from './ethereum-operations.ts'
import type { Routes } from './ingress-route.ts'
import type { JobRuns, Keys, Machine, Programs } from './local-groups.ts'
import type { MigrationJob } from './migration-job.ts'
import type { Observation, ProbeAnswer } from './observation.ts'
import type { RecordStore } from './records/record-store.ts'
import type { FoundSecretKey, SecretQuery } from './release-queries.ts'
import type { AppliedResource, Resource } from './resource.ts'
import type { Survey, SurveyPart } from './survey.ts'
import type { TestPods } from './test-pods.ts'
import type { VolumeOperations } from './volumes.ts'

export interface ObserveOptions {
  readonly wanted?: readonly Resource[]
  /**
   * The resources of the running release, and then those of unfinished ones. The fields that the applied version has and the wanted
   * one lacks are removed, even if others share them. If none of them is the applied version, the first one counts.
   */
  readonly previous?: readonly Resource[]
  readonly compare?: 'all' | 'present'
  /** Leaves out what can take seconds: memory usage, and reasons for which replicas have to be asked. */
  readonly isQuick?: boolean
  /** Whether the caller asks repeatedly. The result may then lag by a moment, and lack memory usage. */
  readonly isPolled?: boolean
  readonly signal: AbortSignal
}

/**
 * A place where a release runs: processes on this host, or a namespace of a Kubernetes cluster.
 *
 * Every method can be repeated after any failure or `kill -9`, including its own, and ends in the same state.
 */
export interface Target extends Caller {
  /** Shown in the first line of every command's output: `local (~/.windlass)`. */
  readonly description: string
  readonly records: RecordStore
  readonly lock: LeaseLock

  // A target has a group as a whole, or not at all. Both kinds of targets have these:
  readonly volumes?: Volumes | undefined
  readonly probation?: Probation | undefined
  readonly routes?: Routes | undefined

  // Only a cluster has these:
  readonly cluster?: Cluster | undefined
  readonly services?: Services | undefined
  readonly otherPods?: OtherPods | undefined
  readonly endingPods?: EndingPods | undefined
  readonly testPods?: TestPods | undefined

  // Only this machine has these:
  readonly keys?: Keys | undefined
  readonly programs?: Programs | undefined
  readonly jobRuns?: JobRuns | undefined
  readonly machine?: Machine | undefined
  readonly builds?: Builds | undefined

  /**
   * With `wanted`, also reports what applying these resources would change, if the target can tell; with
   * `compare: 'present'` only for existing ones. Changes nothing.
   */
  observe(options: ObserveOptions): Promise<Observation>

  /**
   * Every currently applied resource, in a form that the target can restore. Replaces the history if that is lost; only
   * the history has `needs` and `phase`.
   */
  applied(options: { readonly signal: AbortSignal }): Promise<readonly AppliedResource[]>

  /**
   * Resource usage of the release. Parts that cannot be read are reported as gaps. Throws only the reason of `signal`.
   */
  survey(options: { readonly parts: readonly SurveyPart[]; readonly signal: AbortSignal }): Promise<Survey>

  /** Says what a place for data holds, also if no resource uses it any more. */
  inspectData(options: { readonly claim: Claim; readonly signal: AbortSignal }): Promise<DataState>

  /** Finds the secrets of a release whose values match, in every source that can be read without a change. */
  findSecretKeys(query: SecretQuery): Promise<readonly FoundSecretKey[]>

  /** Finds those of these replicas whose `lastVote` guards nothing. */
  unseenVotes(voters: readonly string[], signal: AbortSignal): Promise<readonly UnseenVote[]>

  /** The validators of Ethereum that can be seen from here, those of other stacks included. */
  signers(signal: AbortSignal): Promise<SignerSearch>

  /** Yields the current observation, then each change; ends when `signal` aborts. */
  watch(options: { readonly signal: AbortSignal }): AsyncIterable<Observation>

  /**
   * Makes `resource` the wanted state. Returns when the target has accepted it, not when it is ready.
   *
   * `all` moves every replica to it. `hold` leaves replicas of an older revision unchanged (new ones are started), and
   * {@link Target.replaceReplica} then moves them one by one. Fields that other managers have set are taken over only
   * if `takes` names them, and removed if the resource lacks them. With `adopts`, an object that others created is adopted: its former state is recorded so that
   * it can be restored. With `hasRun`, a job counts as completed without running, and has no outputs.
   */
  apply(options: {
    readonly resource: Resource
    readonly replicas: 'all' | 'hold'
    readonly takes?: readonly FieldOwner[]
    readonly adopts?: true | undefined
    readonly hasRun?: true | undefined
    readonly migration?: MigrationJob | undefined
    /** Whether a job that was removed runs even if the target remembers that this revision has completed. */
    readonly runsAgain?: boolean | undefined
    /** Whether the last run of a job counts for this revision too, as long as the data that it has set up exists. */
    readonly keepsOutputs?: boolean | undefined
    /** Whether replicas with backups may start without the data that they have lost. */
    readonly acceptsNewData?: boolean | undefined
    /** These replicas do not exist yet, and are created as stopped. A cluster can do that only for all replicas of a workload. */
    readonly stopped?: readonly KeptStop[] | undefined
    readonly signal: AbortSignal
  }): Promise<void>

  /**
   * Drains the replicas of the resource `id`, then stops and removes it; succeeds if it is already gone. With
   * `replicas: 'keep'` they continue to run and are adopted when it is applied again. With `replicas: 'give-up-lost'`
   * it does not wait for replicas that cannot end, for example on a lost node; if that node is only disconnected, they
   * may still run. With `restores` the object is released instead: it stays, belongs to no release, and gets back the
   * state it had before it was adopted.
   *
   * Returns the objects whose deletion is blocked, each with the reason in words. That can take any time, but none of
   * their processes runs.
   */
  remove(options: {
    readonly id: string
    readonly volumes: 'keep' | 'delete'
    readonly replicas?: 'keep' | 'give-up-lost' | undefined
    readonly restores?: true | undefined
    /** Whether the resource will be applied again, and then keeps a number of replicas that others have chosen. */
    readonly isCreatedAgain?: boolean | undefined
    readonly signal: AbortSignal
  }): Promise<readonly string[]>

  /** Gets a new result of the probe that decides the readiness of a replica. One that has no probe, or has completed, passes. */
  probeReplica(replica: ProbedReplica): Promise<ProbeAnswer>
  /** Identifies the data of the PostgreSQL that runs in a replica. Returns undefined if none does. */
  databaseIdentity(replica: ProbedReplica): Promise<DatabaseIdentity | undefined>

  /** Grows the volumes of a resource to the wanted size; larger ones stay as they are. */
  growVolumes(options: { readonly resource: Resource; readonly signal: AbortSignal }): Promise<void>

  /** Moves exactly one replica to the applied revision: drains, stops and starts it. Returns when it has started. */
  replaceReplica(options: {
    readonly id: string
    readonly ordinal: number
    /** Whether it must not wait for other replacements, because its chain stands at a halt height. */
    readonly isHalted?: boolean | undefined
    /** Whether its controller decides when the successor starts, which may be after this has returned. */
    readonly keepsStrategy?: boolean | undefined
    /** Whether it may start without the data that it has lost, although it has backups. */
    readonly acceptsNewData?: boolean | undefined
    readonly migration?: MigrationJob | undefined
    readonly signal: AbortSignal
  }): Promise<void>

  /**
   * Drains and stops the replica `name`, and returns when its successor has started in the same revision. A job runs again.
   * A scheduled job runs now, even if it is stopped: the call returns when that run has succeeded, and throws if it fails.
   */
  restartReplica(options: {
    readonly id: string
    readonly ordinal: number
    readonly name: string
    /** Whether all replicas restart, each after its successor is ready, if there is room for that. */
    readonly surges?: boolean | undefined
    readonly migration?: MigrationJob | undefined
    readonly signal: AbortSignal
  }): Promise<void>

  /**
   * Drains replicas, and returns when they have ended. They stay stopped, also if their resource is applied again, until
   * they are started or their resource is removed.
   */
  stopReplicas(choice: ReplicasToStop): Promise<void>

  /** Lets stopped replicas start in the applied revision. */
  startReplicas(choice: ChosenReplicas): Promise<void>

  /** Restarts an Ethereum node with a task, and returns its result: the task's first word, exit code and last lines. */
  runTask(task: NodeTask): Promise<string>

  /** The file of outputs that a job has written in its last run; `null` if the target no longer has that run. */
  readOutputs(options: {
    readonly component: string
    /** Id of the version of the job. */
    readonly resource: string
    readonly signal: AbortSignal
  }): Promise<string | null>

  logs(options: LogOptions): AsyncIterable<LogLine>

  /** Everything that explains the current state of one component, as file name → content, for an evidence bundle. */
  evidence(options: {
    readonly component: string
    readonly signal: AbortSignal
  }): Promise<Readonly<Record<string, string>>>
}

/**
 * Limits the harm of a revision until its first replica has passed its checks. On one machine, that replica gets no clients while an
 * old one serves. In a cluster, a Deployment keeps its old pods, until the probation ends or another revision is applied. It must
 * begin before the revision is applied, and runs out soon after the process has died.
 */
export interface Probation {
  begin(resource: Resource, signal: AbortSignal): Promise<void>
  end(resource: Resource, signal: AbortSignal): Promise<void>
}

export interface UnseenVote {
  readonly replica: string
  readonly path: string
}

/** Some replicas of the resource `id`. */
export interface ChosenReplicas {
  readonly id: string
  readonly ordinals: readonly number[]
  readonly signal: AbortSignal
}

/** A stop that outlasts the removal of its replica. */
export interface KeptStop extends Pick<ReplicasToStop, 'guardsKey'> {
  readonly ordinal: number
  /** Whether its key has voted elsewhere, which stays a problem until the replica is started. */
  readonly isHeld?: boolean
}

export interface ReplicasToStop extends ChosenReplicas {
  /** Whether a start could sign twice, so that the container engine must not end the stop. */
  readonly guardsKey?: boolean | undefined
}

/** The replica `name` of the resource `id`. */
export interface ProbedReplica {
  readonly id: string
  readonly name: string
  readonly signal: AbortSignal
}

export interface Volumes extends VolumeOperations<Target> {
  /** Held by a drill instead of the lock of the release. */
  readonly drillLock: LeaseLock
}

/** One log line of a replica. */
export interface LogLine {
  readonly component: string
  /** The CronJob of which the replica is a run. */
  readonly cronJob?: string | undefined
  readonly replica: string
  readonly text: string
  /** The time of the line, in ms since 1970. A message of the target about a missing log has no time. */
  readonly timeMs?: number | undefined
  /** Whether the time was not recorded. The line was then written at `timeMs` or before. */
  readonly isTimeEstimated?: true | undefined
}

export interface LogOptions {
  /** If omitted, all components. */
  readonly component?: string
  readonly replica?: number
  /** Number of lines from the end of each replica's log to start with. */
  readonly tailLines: number
  /** Leaves out lines that are known to be older than this. */
  readonly sinceMs?: number | undefined
  /** Continue with new lines until `signal` aborts. */
  readonly follow: boolean
  /** Lines of the previous run instead of the current one. */
  readonly previous?: boolean
  readonly signal: AbortSignal
}

/** The current holder of the lock of a release. */
export interface LeaseHolder {
  /** A name that people recognise: command, user, host and process id. */
  readonly holder: string
  readonly acquiredAtMs: number
  readonly expiresAtMs: number
}

export type LeaseResult =
  /** `wasFree`: no expired lease was taken over. Only a lock that outlives its holder tells. */
  | { readonly state: 'acquired'; readonly lease: Lease; readonly wasFree?: boolean }
  | { readonly state: 'held'; readonly by: LeaseHolder }

/** Held until released, or until it expires without renewal. */
export interface Lease extends AsyncDisposable {
  readonly holder: string
  /** Aborted, with the reason, as soon as another holder has taken the lease. */
  readonly lost: AbortSignal
  /** Moves the expiry to `ttlMs` from now. */
  renew(): Promise<void>
}

/** One lock per release. An expired lease, or one whose holder is known to be dead, is taken over. */
export interface LeaseLock {
  /** Set if the death of a holder shows only in that its lease is no longer renewed. */
  readonly outlivesHolder?: true | undefined
  acquire(options: {
    readonly holder: string
    readonly ttlMs: number
    readonly signal: AbortSignal
  }): Promise<LeaseResult>
  /** The current holder; does not acquire the lock. */
  inspect(options: { readonly signal: AbortSignal }): Promise<LeaseHolder | undefined>
}
