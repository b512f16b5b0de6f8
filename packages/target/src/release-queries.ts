import type { Resource } from './resource.ts'

/* The arguments and results of the queries that safety rules make before a release. */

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
