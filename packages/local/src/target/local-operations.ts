import type { Rendered, Resource } from '@windlass/target/resource'
import type { remainsOfProjects } from '../compose/leave-project.ts'
import type { EditNotes } from '../in-place/code-advice.ts'
import type { CodeOptions } from '../in-place/prepare-code.ts'
import type { ServerFacts } from '../server/server-facts.ts'
import type { OneOff } from './one-off.ts'
import type { AttachedCommand } from './run-program.ts'

export interface PrepareOptions {
  readonly missing: 'refuse' | 'keep'
  readonly code?: CodeOptions | undefined
}

/** The operations that only a local release has. */
export interface LocalOperations {
  /**
   * Starts a supervisor if something is applied and none runs. It adopts processes that still run and starts the
   * others.
   */
  supervise(options: { readonly signal: AbortSignal }): Promise<void>
  /**
   * Adds the content of programs and images to a release, before it is planned. Throws `LOCAL_SECRET_MISSING` if a secret
   * has no value, unless a missing one may keep the value that runs.
   */
  prepare(rendered: Rendered, options: PrepareOptions): Promise<Rendered>
  /** Gives a resource of an earlier release the secret values that it has in a later one. */
  withSecretsOf(later: Resource, earlier: Resource): Promise<Resource>
  /** Returns a placeholder for `value` in a release. The value is stored separately with the first change. */
  hide(value: string): string
  /** Describes what the last prepared release takes over from compose, if anything runs there, and says whether to ask. */
  takeover(): { readonly lines: readonly string[]; readonly needsConsent: boolean } | undefined
  /** Starts those containers of compose again whose successors are gone, and says which. */
  giveBack(): readonly string[]
  /** Call this method before a removal. The returned function lists what is left of the compose projects. */
  remains(): ReturnType<typeof remainsOfProjects>
  /** Lets systemd continue the release at boot, and supervise it from now on. Returns the name of the unit. */
  startAtBoot(options: { readonly stack: string; readonly signal: AbortSignal }): Promise<string>
  serverFacts(): ServerFacts
  /** Returns the command line that runs `command` in a replica. */
  commandIn(options: { readonly replica: string; readonly command: readonly string[] }): AttachedCommand
  /** Names the processes that run without a record, so that no removal ends them. */
  forgotten(): readonly string[]
  /** Creates a one-off container of a compose service, and returns what runs and then removes it. */
  oneOff(options: OneOff): Promise<AttachedCommand>
  /** Throws if a secret of a release has no value, or its containers cannot run or be backed up. */
  checkNeeds(rendered: Rendered): void
  /** Finds the value of a secret's variable as a deploy would. `released` is the latest release. */
  secretVariable(variable: string, released: Rendered | undefined): string | undefined
  /** Returns the value of the generated secrets with this label. */
  generatedSecret(label: string): string
  /** When the last backup of a component began, or since when it has had a schedule. */
  backedUpAtMs(component: string): number | undefined
  /** The replicas that have a log, also those that no longer run. */
  keptLogs(): readonly { readonly component: string; readonly name: string; readonly ordinal: number }[]
  /** Which files of the release that was prepared last are not deployed. */
  remarks(): readonly string[]
  /** Reports what a user would not expect about the code and data of programs. Paths are relative to a directory. */
  notes(directory: string, edits?: EditNotes): readonly string[]
  /**
   * Begins to compare with the stack file as it is now. The returned function resolves once that has changed, or the code of the
   * release that was prepared last.
   */
  watchCode(stackFile: string | undefined): Promise<(signal: AbortSignal) => Promise<void>>
  /** Kills every process at once, the supervisor included; data and records stay. */
  kill(): void
  /** Deletes data, records and everything else in the home. Throws `LOCAL_STILL_RUNNING` if something runs. */
  deleteHome(options: { readonly signal: AbortSignal }): Promise<void>
}
