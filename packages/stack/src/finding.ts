import { distance } from 'fastest-levenshtein'
import type { Path } from './path.ts'

/** An error rejects the description; a warning is only reported. */
export type Severity = 'error' | 'warning'

/** A problem at a path of the description, before it is resolved to a file and line. */
export interface StackFinding {
  readonly path: Path
  /** Whether the problem is the key at `path` or, by default, its value. */
  readonly at?: 'key' | 'value' | undefined
  readonly message: string
  readonly hint: string
  /** Defaults to `error`. */
  readonly severity?: Severity
  /** `check` reports this warning as a note, which `--strict` ignores. */
  readonly isNote?: true
  /** The warning describes a limit that no edit of the file lifts, so only `check` reports it. */
  readonly isStanding?: true
  readonly allowed?: readonly string[] | undefined
  /** The allowed value or known name that was most likely intended. */
  readonly nearest?: string | undefined
}

/** A longer list of names is of no use, and a file may have a mistake in each of thousands of components. */
const maxAllowed = 50

/** The allowed values, unless they are many, and the one nearest to `name`, for a {@link StackFinding}. */
export function alternatives(name: string, allowed: readonly string[]): Pick<StackFinding, 'allowed' | 'nearest'> {
  const isShort = allowed.length > 0 && allowed.length <= maxAllowed
  return { allowed: isShort ? allowed : undefined, nearest: nearest(name, allowed) }
}

/** The most likely intended one of `names`, if `name` is close enough to be a typo. */
export function nearest(name: string, names: readonly string[]): string | undefined {
  const written = name.toLowerCase()
  let fewest = Math.max(2, Math.floor(name.length / 3)) + 1
  let slip: string | undefined
  for (const candidate of names) {
    if (Math.abs(candidate.length - written.length) >= fewest) continue
    const slips = distance(written, candidate.toLowerCase())
    if (slips >= fewest || slips >= candidate.length) continue
    slip = candidate
    fewest = slips
  }
  // `blockTime` for `blockTimeSeconds`: too different for a typo, but a correct prefix.
  return slip ?? names.find((candidate) => written.length > 2 && candidate.toLowerCase().startsWith(written))
}
