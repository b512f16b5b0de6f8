import type { NodeFiles } from '@windlass/data/data-task'
import type { DescribedRelease } from '@windlass/target/holders-of'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { Changed } from '../../change/change.ts'
import type { ChangeContext, HeldChangeContext } from '../../change/change-context.ts'
import type { DraftOptions, Intent } from '../../change/intent.ts'
import type { Evidence } from '../../findings/collect-evidence.ts'
import type { Aftermath } from '../../findings/paragraph.ts'
import type { Plan, ReleasePurpose } from '../../plan/plan.ts'
import type { FactRecorder } from '../../records/fact-recorder.ts'
import type { Release } from '../../records/release.ts'
import type { ReleaseDetails } from '../../records/release-details.ts'
import type { Checked } from '../../safety/check-plan.ts'
import type { ReleaseFacts } from '../../safety/release/release-facts.ts'
import type { DecidedFault } from '../../verdict/decision/circumstances.ts'
import type { BackupPlan } from './data/plan-backups.ts'

/** A change context whose lock is held, with the environment that its releases are recorded for. */
export interface LockedContext extends HeldChangeContext {
  readonly environment: string
}

/** One release from its first change to its end. */
export interface ReleaseRun extends LockedContext {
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

export type ReleaseIntent = Intent<Plan, ReleaseEnd>

export type DeployResult = Changed<Plan, ReleaseEnd>

/** A release does this between its check and its first operation. In a dry run it only says what it would do. */
export type Preparation = (facts: PreparationFacts) => void | Promise<void>

export interface PreparationFacts extends ReleaseFacts, DraftOptions {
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
  /** Besides these components, the release touches only those whose resources it changes. */
  readonly only?: readonly string[] | undefined
  readonly rendered: Rendered
  /**
   * The description that `rendered` comes from, stored with the release for later changes. Plain JSON, without secrets.
   */
  readonly description: unknown
  /** Absolute path of the stack file that it was read from. */
  readonly file?: string | undefined
  /** The description in the stack file now, if the release is not made from all of that file. */
  readonly fileDescription?: unknown
  readonly details?: ReleaseDetails | undefined
  readonly environment: string
  readonly intent: ReleasePurpose
  /** Warnings found before planning; they become part of the plan. */
  readonly warnings?: readonly string[]
}

/** The files of the nodes of a component, and whether anything says where their keys are; `undefined` if it is no chain. */
export type FilesOf = (
  component: string,
) =>
  | (NodeFiles & { readonly isListed: boolean; readonly optionalDirectories?: readonly string[] | undefined })
  | undefined
