import type { Claim } from './claims/claim.ts'
import type {
  InPlaceChanges,
  JobVersions,
  LostSetup,
  MissingImage,
  MissingProgram,
  RepeatedSetup,
  RerunCauses,
  UpgradedNode,
} from './release-queries.ts'
import type { Resource } from './resource.ts'
import type { VoterFile } from './voter-file.ts'

/** The signing keys on this machine, and what else may use them. */
export interface Keys {
  /** The signing keys in a file or directory, by their content. */
  findKeys(path: string): readonly Claim[]
  /** The CometBFT keys in a place. */
  findVoters(claim: Claim): readonly VoterFile[]
  /** Whether the target itself compares the votes of a signer before each start of its process. */
  readonly guardsStarts: boolean
  /** The running containers of the compose services of the release that Windlass has not started; `undefined` if unknown. */
  secondInstances(): readonly { readonly service: string; readonly container: string }[] | undefined
}

/** The programs of revisions on this machine. */
export interface Programs {
  /** Finds the programs of a resource that could not start on this machine now. `clients` are further ones that it starts. */
  missingPrograms(resource: Resource, clients?: readonly string[]): readonly MissingProgram[]
  /** Lists the files of a stored resource that this machine can no longer restore. */
  damagedCode(resource: Resource): Promise<readonly string[]>
  /** Whether two revisions differ only in installed programs, which no rollback brings back. */
  differOnlyInPrograms(one: Resource, other: Resource): boolean
}

/** What this machine remembers of the runs of jobs. */
export interface JobRuns {
  /**
   * Lists the changes between two versions of a job with outputs that call for another run: none if its outputs still hold.
   * Returns `undefined` if the job has not completed.
   */
  rerunCauses(id: string, versions: JobVersions): Promise<RerunCauses | undefined>
  /** Whether a job has completed, and the desired version differs from that one only in its retries or the values of its secrets. */
  isCompletedVersion(id: string, versions: JobVersions): Promise<boolean>
  /** Makes the values of a release the outputs of a job again, and keeps a copy of those that it has written since. */
  restoreOutputs(resource: string, values: Readonly<Record<string, string>>): void
  /** Finds the completed jobs that need one of these resources, if that has lost its data on all replicas since. */
  lostSetups(resources: readonly Resource[]): Promise<readonly LostSetup[]>
  /** Finds the jobs that have run again after such a loss. */
  repeatedSetups(): readonly RepeatedSetup[]
  /** Forgets the losses of a job, whose work the user has found to be back. */
  forgetLostSetups(component: string): void
}

/** The images, tools and files that others can change on this machine. */
export interface Machine {
  /** Finds the images of a stored resource, or of some of its replicas, that this machine no longer has. */
  missingImages(resource: Resource, replicas?: readonly string[]): readonly MissingImage[]
  /** Says why no backup can be taken on this machine. Returns `undefined` if its tools are in place. */
  whyNoBackups(): string | undefined
  /** Says why the program of an upgrade could not start. Returns `undefined` if no reason is found. */
  whyUpgradeCannotStart(node: UpgradedNode): string | undefined
  /** Whether the Cosmovisor of a replica has the program for an upgrade plan. */
  stagedProgram(replica: string, plan: string): 'ready' | 'missing' | 'unknown'
  /** The name of the folder in which it looks for that program. */
  upgradeFolder(replica: string, plan: string): string
  /** Compares the directory of a service that runs in place with its release, which was deployed at `sinceMs`. */
  inPlaceChanges(service: Resource, sinceMs: number): Promise<InPlaceChanges>
  /** Says where replicas may see other files than their release has, each with the command that would verify it. */
  unverifiedFiles(options: {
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
}
