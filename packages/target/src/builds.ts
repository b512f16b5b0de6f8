import type { Resource } from './resource.ts'

/** A build that is running, or that did not succeed. */
export interface BuildAttempt {
  readonly component: string
  /** The command that runs, or that ran last. */
  readonly command: string
  readonly state: 'running' | 'failed' | 'interrupted'
  readonly startedAtMs: number
  /** Whether a later deploy has begun. */
  readonly isSuperseded: boolean
  /** The last lines of the output, with secrets masked. */
  readonly log: readonly string[]
}

/** The release directories of components with `prepare`. Call `build` and `prune` under the lock of the release. */
export interface Builds {
  /** Lists the components without a directory. Only those whose sources this command has read can be built. */
  missing(resources: readonly Resource[]): readonly { readonly component: string; readonly canBuild: boolean }[]

  /** Lists the running build and the unsuccessful ones since the last success of each component, the oldest first. */
  attempts(): readonly BuildAttempt[]

  /** Creates the missing directories, and changes nothing that runs. */
  build(options: {
    readonly resources: readonly Resource[]
    readonly report: (line: string) => void
    readonly signal: AbortSignal
  }): Promise<void>

  /** Deletes old directories, except for those that run and those of the `spared` resources. A failure is only reported. */
  prune(options: {
    readonly spared: () => Promise<readonly Resource[]>
    readonly report: (line: string) => void
  }): Promise<void>
}
