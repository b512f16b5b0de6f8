import { join, resolve } from 'node:path'
import { dotenvFiles } from '../code/file-kinds.ts'
import type { Manifest } from '../code/manifest.ts'
import type { PresentCode } from '../code/read-code.ts'
import { fileAt } from '../files/file-facts.ts'
import { fileOfName, type Home } from '../files/home.ts'
import type { DesiredSet } from '../state/desired-set.ts'
import { readSetStatus } from '../state/set-status.ts'
import { earlierCode } from './code-copies.ts'

/**
 * Whether a program keeps its digest although it has files that were not stored. Up to format 4, a `.env` was never stored, and up to
 * format 3 few files were. Such a file counts as unchanged if it is older than the process. `known` is the stored manifest.
 */
export async function lacksOnlyUnstoredFiles(
  home: Home,
  desired: DesiredSet | undefined,
  { known, present }: { readonly known: Manifest | undefined; readonly present: PresentCode },
): Promise<boolean> {
  const { rule, files, packages } = present.manifest
  const startedAtMs = desired ? startOf(home, desired) : Number.POSITIVE_INFINITY
  const isOld = (name: string) =>
    (fileAt(resolve(rule.directory, name))?.mtimeMs ?? Number.POSITIVE_INFINITY) < startedAtMs
  if (known) {
    const wasUnstored = (path: string) => dotenvFiles.includes(path) && !known.rule.command.includes(path)
    return (
      known.packages === packages &&
      present.changes.every(({ path, from }) => !from && wasUnstored(path) && isOld(path))
    )
  }
  const launch = desired?.applied[0]?.launch
  if (launch === undefined) return false
  const stored = (await earlierCode({ home, content: launch.content, rule, program: launch }))?.manifest.files ?? {}
  return Object.keys({ ...stored, ...files }).every((name) =>
    stored[name] && files[name] ? stored[name].hash === files[name].hash : isOld(name),
  )
}

/** When the oldest process of a set started, in milliseconds since the epoch. */
function startOf(home: Home, { id }: DesiredSet): number {
  const starts = readSetStatus(home, id)?.replicas.flatMap(({ startedAtMs }) => startedAtMs ?? []) ?? []
  return starts.length > 0 ? Math.min(...starts) : (fileAt(join(home.desired, fileOfName(id)))?.mtimeMs ?? 0)
}
