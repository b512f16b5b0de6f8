import type { Holder } from './file-holders.ts'
import type { BuiltFiles } from './inventory.ts'
import type { ReleasePaths } from './release-paths.ts'
import type { WrittenEntries } from './written-entries.ts'

/** A holder while it takes part in an exchange of written files. */
export interface Party extends Holder {
  /** Whether a process runs in it, or is about to. Only such a release receives files. */
  readonly isActive: boolean
  readonly isRunning: boolean
  readonly paths: ReleasePaths
  readonly built: BuiltFiles | undefined
  /** Its entries when the exchange began. */
  readonly entries: WrittenEntries
  /** Its stamps when the exchange ends. */
  readonly nextStamps: Map<string, string>
  /** The entries that could not be passed on. They stay when it retires. */
  readonly unpassed: Set<string>
}

export interface Exchange {
  readonly parties: readonly Party[]
  /** The directory for the versions of files that lose against another one. It exists only if there are any. */
  readonly keptPlace: string
  /** The directories that have received a name, which must be on disk before a record says so. */
  readonly changedDirectories: Set<string>
}

/** Whether two builds had the same content under a name. */
export function haveSameBuiltFile(name: string, one: Party, other: Party): boolean {
  const hash = one.built?.hashOf(name)
  return hash !== undefined && hash === other.built?.hashOf(name)
}
