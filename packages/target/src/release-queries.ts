import type { CommandSecret } from '@windlass/interfaces/gate-spec'
import type { SafetyAnswer } from '@windlass/interfaces/safety-answer'
import type { Resource } from './resource.ts'

/** The queries of the safety rules before a release. A target omits those that do not apply to it. */
export interface ReleaseQueries {
  /** The permissions that the user lacks for these changes, in words: `patch namespaces in the cluster`. */
  missingPermissions?(changes: readonly PlannedChange[], signal: AbortSignal): Promise<readonly string[]>
  /** Whether the account is one that deploys, and not one that only reads. */
  mayWrite?(signal: AbortSignal): Promise<boolean>
  /** The kinds of these resources that neither the cluster nor the resources themselves define. */
  missingKinds?(resources: readonly Resource[], signal: AbortSignal): Promise<readonly MissingKind[]>
  /** Whether the cluster lacks the class of an Ingress or a Gateway. */
  lacksClassOf?(object: unknown, signal: AbortSignal): Promise<SafetyAnswer<{ readonly name: string }>>
  /** Whether the cluster lacks a Gateway. */
  lacksGateway?(
    gateway: { readonly name: string; readonly namespace: string },
    signal: AbortSignal,
  ): Promise<SafetyAnswer>
  /** Returns the image of a CronJob if its registry says that it does not have it, and `undefined` in every other case. */
  missingImageOf?(cronJob: Resource, signal: AbortSignal): Promise<string | undefined>
  /** Finds the secrets of a release whose values match, in every source that can be read without a change. */
  findSecretKeys?(query: SecretQuery): Promise<readonly FoundSecretKey[]>
  /** Finds those in secret stores that `findSecretKeys` cannot read yet. It creates temporary objects, so it needs the lock. */
  previewSecretKeys?(query: SecretQuery): Promise<SecretPreview>
  /** The names of the pods that others run in the namespace. */
  podsOfOthers?(signal: AbortSignal): Promise<readonly string[]>
  /** Whether a password fails to open the keystore at `path`, on the machine of the command. */
  isWrongPassword?(path: string, password: CommandSecret): Promise<SafetyAnswer>
  /** Whether two revisions differ only in installed programs, which no rollback brings back. */
  differOnlyInPrograms?(one: Resource, other: Resource): boolean
  /** Finds the programs of a resource that could not start on this machine now. `clients` are further ones that it starts. */
  missingPrograms?(resource: Resource, clients?: readonly string[]): readonly MissingProgram[]
  /** Finds the images of a stored resource that this machine no longer has. */
  missingImages?(resource: Resource): readonly MissingImage[]
  /** Lists the files of a stored resource that this machine can no longer restore. */
  damagedCode?(resource: Resource): Promise<readonly string[]>
  /** Says why no backup can be taken on this machine. Returns `undefined` if its tools are in place. */
  whyNoBackups?(): string | undefined
  /** Says why the program of an upgrade could not start. Returns `undefined` if no reason is found. */
  whyUpgradeCannotStart?(node: UpgradedNode): string | undefined
  /** Finds the completed jobs that need one of these resources, if that has lost its data on all replicas since. */
  lostSetups?(resources: readonly Resource[]): Promise<readonly LostSetup[]>
  /**
   * Lists the changes between two versions of a job with outputs that call for another run: none if its outputs still hold.
   * Returns `undefined` if the job has not completed.
   */
  rerunCauses?(id: string, versions: JobVersions): Promise<RerunCauses | undefined>
  /** Forgets the losses of a job, whose work the user has found to be back. */
  forgetLostSetups?(component: string): void
  /** Finds the jobs that have run again after such a loss. */
  repeatedSetups?(): readonly RepeatedSetup[]
  /** Compares the directory of a service that runs in place with its release, which was deployed at `sinceMs`. */
  inPlaceChanges?(service: Resource, sinceMs: number): Promise<InPlaceChanges>
}

export interface SecretQuery {
  readonly resources: readonly Resource[]
  /** The last deployed release, with the time at which it ended. */
  readonly deployed?: { readonly resources: readonly Resource[]; readonly atMs: number } | undefined
  readonly matches: (value: string) => boolean
  readonly signal: AbortSignal
}

export interface FoundSecretKey {
  /** What gets the value, in words: a component, or `The Secret keys`. */
  readonly holder: string
  readonly key: string
  /** Where the value comes from, in words: `the variable API_KEY`. */
  readonly source?: string
  /** Whether the holder has this value already. */
  readonly isLive: boolean
  readonly isEmpty?: boolean
  /** Whether the Secret in the cluster has another value that is no match itself. */
  readonly replacesValue?: boolean
}

export interface SecretPreview {
  readonly keys: readonly FoundSecretKey[]
  /** The names of the ExternalSecrets whose values did not arrive. */
  readonly unread: readonly string[]
}

export interface MissingProgram {
  readonly component: string
  readonly program: string
  readonly reason: string
  /** Whether the stack file says where the program lies, by a path or a PATH of its own. */
  readonly isOfProject: boolean
  /** Whether it is the first command of `prepare`. */
  readonly isOfBuild: boolean
}

export interface MissingImage {
  readonly component: string
  /** Downloads the image. It is omitted if no registry can have it. */
  readonly pull: (() => void) | undefined
}

export interface LostSetup {
  /** The ids of the job, and of the resource that has lost its data. */
  readonly job: string
  readonly store: string
  readonly atMs: number
  /** Whether the data may still exist, on a disk that is not mounted. */
  readonly isUnmounted: boolean
  /** Whether the target runs the job again as soon as the resource is applied, whatever a plan says. */
  readonly runsAgain?: boolean
}

export interface RepeatedSetup extends Omit<LostSetup, 'isUnmounted' | 'runsAgain'> {
  /** The text of the outputs of each run since the loss. */
  readonly outputs: readonly string[]
}

export interface InPlaceChanges {
  /** Whether the sources differ from those of the release. */
  readonly hasEdits: boolean
  /** The folders of build output that may have been built from other sources. */
  readonly outputs: readonly string[]
  /** The files that the service loads, and that a job has written in a run that was rolled back. */
  readonly jobFiles?: readonly string[] | undefined
}

/** A resource that a release changes, by its id. */
export interface PlannedChange {
  readonly id: string
  readonly change: 'create' | 'update' | 'delete'
}

/** A kind that a release needs and the cluster does not support. */
export interface MissingKind {
  readonly apiVersion: string
  readonly kind: string
  readonly component: string
  /** What defines the kind, if that is known. */
  readonly provider: string | undefined
  /** Whether an operator that the release installs may define the kind once it runs. */
  readonly mayArrive?: true | undefined
}

/** The commands of a node before and after its upgrade. */
export interface UpgradedNode {
  readonly directory?: string | undefined
  readonly env: Readonly<Record<string, string>>
  readonly run?: readonly string[] | undefined
  readonly upgrade?: { readonly run?: readonly string[] | undefined } | undefined
}

/** All resources of the release in which a job has completed, and of the desired one. */
export interface JobVersions {
  readonly previous: readonly Resource[]
  readonly desired: readonly Resource[]
}

export interface RerunCauses {
  /** The changed files, relative to the directory of the job. */
  readonly files: readonly string[]
  /** The other changes in words, such as `its command`. */
  readonly settings: readonly string[]
}
