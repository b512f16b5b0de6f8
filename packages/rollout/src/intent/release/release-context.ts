import type { NodeFiles } from '@windlass/data/data-task'
import type { Stack } from '@windlass/stack/stack'
import type { Observation } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import type { Changed } from '../../change/change.ts'
import type { ChangeContext, HeldChangeContext } from '../../change/change-context.ts'
import type { ChangeHeading } from '../../change/hold-locks.ts'
import type { ChangeRequest, Draft, DraftOptions, Proposal } from '../../change/intent.ts'
import type { Circumstances } from '../../decision/decide.ts'
import type { Evidence } from '../../findings/collect-evidence.ts'
import type { Aftermath } from '../../findings/paragraph.ts'
import type { Operation, Plan, ReleasePurpose } from '../../plan/plan.ts'
import type { FactRecorder } from '../../records/fact-recorder.ts'
import type { UsableHistory } from '../../records/history.ts'
import type { Journal } from '../../records/journal.ts'
import type { Release } from '../../records/release.ts'
import type { ReleaseDetails } from '../../records/release-details.ts'
import type { Migrations } from '../../run/migrations.ts'
import type { Checked } from '../../safety/check-plan.ts'
import type { DueUpgrade, ReleaseFacts } from '../../safety/release/release-facts.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import type { DecidedFault } from '../../verdict/decision/circumstances.ts'
import type { BackupPlan } from './data/plan-backups.ts'

/** A change context whose lock is held, with the environment that its releases are recorded for. */
export interface LockedContext extends HeldChangeContext {
  readonly environment: string
}

/** One release from its first change to its end. */
export interface ReleaseRun extends LockedContext, Pick<WantedRelease, 'keptInUndo'> {
  /** Absolute path of the stack file that is deployed. */
  readonly file: string | undefined
  readonly release: Release
  readonly plan: Plan & Checked
  /** What the user describes now. Its `migrates` also applies to the jobs of stored releases. */
  readonly current: DescribedRelease
  /** The recent history before this release, oldest first. */
  readonly releases: readonly Release[]
  /**
   * The release to roll back to on failure; if undefined, nothing was there before, and everything that was created is
   * removed.
   */
  readonly fallback: Fallback | undefined
  /** Observed before the plan runs. A rollback never removes anything that exists then. */
  readonly before: Observation
  /** Earlier releases that may have left resources behind. */
  readonly unfinished: readonly Release[]
  readonly facts: FactRecorder
  /** Whether the same change has replaced data before this release began. */
  readonly followsRestore: boolean
  /** What keeps the release from being rolled back, whatever its fault is. */
  readonly obstacles: Pick<Circumstances, 'isPastHalt' | 'followsRestore' | 'onlyResumes' | 'isRollbackOff'>
  /** The ids of the workloads that the release switches to a copy of their data. */
  readonly movedWorkloads: readonly string[] | undefined
  readonly journal: Journal
  readonly migrations: Migrations
  /**
   * The removals of obsolete resources, which run after the result is recorded. The release is final by then, so a rollback never has to
   * recreate them. If they are interrupted, the next release completes them.
   */
  readonly removals: readonly Operation[]
  /** Limits the plan and its confirmation, not a rollback. */
  readonly timeoutMs: number | undefined
  /** Whether no release was running before. */
  readonly isFirst: boolean
}

/** Says how a release has ended. */
export interface ReleaseEnd {
  /** `unchanged`: everything ran as wanted already. Any other state is the `status` of the release. */
  readonly state: 'unchanged' | 'deployed' | 'applied' | 'failed' | 'rolled-back' | 'rollback-failed' | 'interrupted'
  readonly release: Release
  /** These texts explain the end. Unlike the paragraph of the release, they repeat no list of the verdict. */
  readonly remarks?: readonly string[]
  /** Only a failure has evidence. */
  readonly evidence?: Evidence | undefined
  /** Says how that failure was handled. The first remark is then the paragraph about both. */
  readonly aftermath?: Aftermath | undefined
  /** What the table has decided about its failure. */
  readonly decided?: DecidedFault | undefined
  /** A failed rollback is tried again with the jobs of these components, which it had skipped. */
  readonly reruns?: readonly string[] | undefined
}

export interface ReleaseOptions extends Pick<ChangeHeading, 'command'> {
  /**
   * `applied` returns once everything is applied: a failure is not rolled back, and what the release no longer contains stays
   * until it is verified. `verified` is the default.
   */
  readonly until?: 'applied' | 'verified' | undefined
  /** Roll back to the last good release if this one fails; the default. */
  readonly rollbackOnFailure?: boolean
  /** Steps that run before the builds. `precautions` run after them. */
  readonly confirmations?: readonly Precaution[]
  readonly precautions?: readonly Precaution[]
  /** Whether to plan backups of the data that the release may migrate. The precaution `backupFirst` takes those that precede it. */
  readonly backsUp?: boolean | undefined
  /** Shows what the release waits for before it begins. */
  readonly say?: ((line: string) => void) | undefined
  /** The watcher has seen the chains of this upgrade halt, so that the release need not wait for that. */
  readonly dueUpgrade?: DueUpgrade
  /** The ids of resources whose data this change has restored. Such a release is not rolled back. */
  readonly restored?: readonly string[] | undefined
  /** A rollback runs the jobs of these components, although they are assumed to migrate. */
  readonly reruns?: readonly string[]
  /** Whether changed jobs keep their outputs instead of running again. */
  readonly keepsOutputs?: boolean | undefined
  /** Jobs that always keep their outputs, because they are returning to the version that wrote them. */
  readonly revertedJobs?: readonly string[] | undefined
  /** Time limit for all operations together. */
  readonly timeoutMs?: number | undefined
  /**
   * Remove every workload, except its data, before it is applied. Nothing serves meanwhile, and lost replicas are given
   * up.
   */
  readonly recreate?: boolean
  /**
   * Whether this release resumes a stopped one. If so, a failure leaves the working components running, whereas a
   * failed first release is removed entirely.
   */
  readonly continues?: ((stopped: Release) => boolean) | undefined
  /** Whether the release starts what was stopped through Docker, unless that may sign. */
  readonly resumes?: boolean
  /** Number of releases that the history keeps; by default 20. */
  readonly keepReleases?: number
}

/** A request to deploy a release, or to keep the previous one on failure. `up`, `deploy`, `set` and `rollback` make one. */
export interface ReleaseIntent extends ChangeRequest<ReleaseDraft, ReleaseEnd> {
  readonly wanted: WantedRelease
  readonly options: ReleaseOptions
  /** Returns the same intent, which also runs the jobs of these components. */
  withReruns(components: readonly string[]): ReleaseIntent
}

export interface ReleaseDraft extends Draft<Plan> {
  /** What the safety rules and the precautions may know. */
  readonly facts: Omit<ReleaseFacts, 'plan'>
  readonly history: UsableHistory
  /** Whether the last good release of `history` differs from its record, because other components have changed since. */
  readonly isMixed: boolean
  /** The running state as a release, if the history does not describe it. */
  readonly recovered: Release | undefined
  readonly backupPlan: BackupPlan | undefined
}

export type ReleaseProposal = Proposal<Plan, ReleaseDraft>

export type DeployResult = Changed<Plan, ReleaseEnd>

/** A release does this between its check and its first operation. In a dry run it only says what it would do. */
export type Precaution = (facts: PrecautionFacts) => void | Promise<void>

export interface PrecautionFacts extends ReleaseFacts, DraftOptions {
  readonly changeContext: ChangeContext
  readonly backupPlan?: BackupPlan | undefined
  say(line: string): void
}

/** The rollback target of a failed release. */
export interface Fallback {
  readonly release: Release
  /** Whether the target differs from the recorded release of its number. If so, it is recorded once it runs. */
  readonly isMixed: boolean
  /** Whether the failed release only started this stopped release again, so that there is nothing to roll back to. */
  readonly isContinued?: boolean
}

/** Describes what is to run, and why. */
export interface WantedRelease {
  /** Whether it comes from a checkout that has the commit of the running release. */
  readonly followsRunning?: boolean | undefined
  /** Besides the resources of these components, the release touches only those that it changes. */
  readonly only?: readonly string[] | undefined
  readonly rendered: Rendered
  /**
   * The description that `rendered` comes from, stored with the release for later changes. Plain JSON, without secrets.
   */
  readonly description?: Stack | undefined
  /** Absolute path of the stack file that it was read from. */
  readonly file?: string | undefined
  /** The description in the stack file now, if the release is not made from all of that file. */
  readonly fileDescription?: Stack | undefined
  readonly details?: ReleaseDetails | undefined
  /** Whether a rollback gives Secrets their later values, and not those of its destination. */
  readonly keepsSecrets?: boolean | undefined
  readonly environment: string
  readonly intent: ReleasePurpose
  /** Warnings found before planning; they become part of the plan. */
  readonly warnings?: readonly string[]
  /** If the release is undone, these stand for the resources with their id and digest: they have the values and replicas that others have set. */
  readonly keptInUndo?: readonly Resource[] | undefined
}

/** The files of the nodes of a component, and whether anything says where their keys are; `undefined` if it is no chain. */
export type FilesOf = (
  component: string,
) =>
  | (NodeFiles & { readonly isListed: boolean; readonly optionalDirectories?: readonly string[] | undefined })
  | undefined
