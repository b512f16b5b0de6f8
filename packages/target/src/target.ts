import type { Caller } from '@windlass/interfaces/caller'
import type { Builds } from './builds.ts'
import type { Claim, DataState, RunningPod } from './claims/claim.ts'
import type { DatabaseIdentity } from './database-identity.ts'
import type { FieldOwner } from './difference.ts'
import type { NodeTask, SignerSearch } from './ethereum-operations.ts'
import type { ClientResponse, IngressRoute, RouteEndpoint, RouteReply, RouteRequest } from './ingress-route.ts'
import type { FollowedMigration, FollowMigrationOptions, MigrationJob } from './migration-job.ts'
import type { Observation } from './observation.ts'
import type { RecordStore } from './records/record-store.ts'
import type { ReleaseQueries } from './release-queries.ts'
import type { AppliedResource, PodChoice, Resource } from './resource.ts'
import type { Survey, SurveyPart } from './survey.ts'
import type { TestPods } from './test-pods.ts'
import type { VolumeOperations } from './volumes.ts'
import type { VoterFile } from './voter-file.ts'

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
export interface Target extends Caller, ReleaseQueries {
  /** Shown in the first line of every command's output: `local (~/.windlass)`. */
  readonly description: string
  readonly records: RecordStore
  readonly lock: LeaseLock
  /** Targets that keep no backups omit the volumes. */
  readonly volumes?: Volumes | undefined
  readonly probation?: Probation | undefined
  readonly testPods?: TestPods | undefined
  /** Only the local target builds release directories. */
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

  /** The signing keys in a file or directory, by their content. Omitted by targets whose files cannot be read from here. */
  findKeys?(path: string): readonly Claim[]

  /** The CometBFT keys in a place. Omitted like `findKeys`. */
  findVoters?(claim: Claim): readonly VoterFile[]

  /** Whether the target itself compares the votes of a signer before each start of its process. */
  readonly guardsStarts?: boolean

  /** Whether the Cosmovisor of a replica has the program for an upgrade plan. Omitted like `findKeys`. */
  stagedProgram?(replica: string, plan: string): 'ready' | 'missing' | 'unknown'
  /** The name of the folder in which it looks for that program. */
  upgradeFolder?(replica: string, plan: string): string

  /** The lasting pods of the namespace, also those of other deployers. */
  runningPods?(signal: AbortSignal): Promise<readonly RunningPod[] | 'unknown'>

  /** The running containers of the compose services of the release that Windlass has not started; `undefined` if unknown. */
  secondInstances?: () => readonly { readonly service: string; readonly container: string }[] | undefined

  /** Finds those of these replicas whose `lastVote` guards nothing. */
  unseenVotes?(voters: readonly string[], signal: AbortSignal): Promise<readonly UnseenVote[]>

  /** The validators of Ethereum that can be seen from here, those of other stacks included. */
  signers?(signal: AbortSignal): Promise<SignerSearch>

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
  probeReplica?(replica: ProbedReplica): Promise<ProbeAnswer>
  /** Identifies the data of the PostgreSQL that runs in a replica. Returns undefined if none does. */
  databaseIdentity?(replica: ProbedReplica): Promise<DatabaseIdentity | undefined>
  /** Checks that the ports of a Service lead to replicas that listen. */
  probeService?(name: string, signal: AbortSignal): Promise<ProbeAnswer>

  /** Returns access to the pods behind a port of a Service. Requests go to the named pod, or else to any ready one. */
  serviceBackend?(name: string, port: number | string, pod?: string): Pick<IngressRoute, 'askReplicas' | 'backendState'>

  /** Returns the address or host name that a LoadBalancer Service has been given. */
  loadBalancerHost?(name: string, signal: AbortSignal): Promise<string | undefined>

  /** Lists the routes of the observed ingresses, including those of manifests and charts. */
  ingressRoutes?(observation: Observation, signal: AbortSignal): Promise<readonly IngressRoute[]>
  /** Sends a request through a route, as a client does. Throws only the reason of `signal`. */
  callRoute?(
    route: RouteEndpoint,
    request: RouteRequest,
    limits: { readonly timeoutMs: number; readonly signal: AbortSignal },
  ): Promise<RouteReply>

  /**
   * Reads the latest responses to real clients, and with `sinceMs` at least those that are logged since then. Only a target that
   * runs the ingress itself has them.
   */
  clientResponses?(signal: AbortSignal, sinceMs?: number): Promise<readonly ClientResponse[]>

  /** Lists the pods that have left their workload, but may still be finishing requests. */
  drainingPods?(signal: AbortSignal): Promise<readonly string[]>

  /** Yields the names of replicas that are killed because they do not stop in time, if the target forgets that with them. */
  watchKills?(signal: AbortSignal): AsyncIterable<string>

  /** Follows the attempts of a migration job. A cluster deletes an evicted one together with its log. */
  followMigration?(options: FollowMigrationOptions): Promise<FollowedMigration>

  /** Says where replicas may see other files than their release has, each with the command that would verify it. */
  unverifiedFiles?(options: {
    /** If a rollback has just run, this is when its release began. */
    readonly rollbackSinceMs?: number | undefined
  }): Promise<
    readonly {
      readonly what: string
      readonly command: string
      readonly kind: 'changed-files' | 'kept-documents' | 'kept-files' | 'kept-scripts'
      readonly subject?: string
    }[]
  >

  /** Ends the adoption of these resources, whose release has succeeded: they can no longer be restored. */
  completeAdoption?(options: { readonly ids: ReadonlySet<string>; readonly signal: AbortSignal }): Promise<void>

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

  /**
   * Reads a page of running pods outside the release, such as the metrics of the ingress controller, in the order of
   * their names. Omitted by targets without pods.
   */
  askPods?(options: {
    readonly pods: PodChoice
    readonly path: string
    readonly signal: AbortSignal
  }): Promise<readonly string[]>

  /** Sends a request for `host` to each of such pods, and returns the statuses of the answers. */
  probePods?(options: {
    readonly pods: PodChoice
    readonly host: string
    readonly path: string
    readonly signal: AbortSignal
  }): Promise<readonly number[]>

  /** Makes the values of a release the outputs of a job again, and keeps a copy of those that it has written since. */
  restoreOutputs?(resource: string, values: Readonly<Record<string, string>>): void
  /** The file of outputs that a job has written in its last run; `null` if the target no longer has that run. */
  readOutputs?(options: {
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

/** The state is `unknown` if the probe could not be run. The detail has no secrets. */
export type ProbeAnswer = { readonly state: 'pass' } | { readonly state: 'fail' | 'unknown'; readonly detail: string }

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
