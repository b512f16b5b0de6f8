import { createHash } from 'node:crypto'
import { resolve } from 'node:path'
import { isInside } from '../files/file-facts.ts'
import { isDocument, isSource } from './file-kinds.ts'
import { chosenBy } from './list-code.ts'
import type { Manifest } from './manifest.ts'
import { namedFiles } from './named-files.ts'

const emptyHash = createHash('sha256').digest('hex')

/**
 * Whether a file differs between two versions only as an empty marker that was created or deleted, such as a lock or a heartbeat.
 * Creating one writes no page, so the write counts of Linux cannot show whether a program did it.
 */
export function isMarkerChange(name: string, known: Manifest, present: Manifest): boolean {
  const { directory, command, follows, listed = [] } = present.rule
  const [file, other] = [known, present].flatMap(({ files }) => files[name] ?? [])
  if (follows !== 'directory' || file?.hash !== emptyHash || other !== undefined) return false
  if (isSource(name, file.isExecutable) || isDocument(name)) return false
  const path = resolve(directory, name)
  return ![...namedFiles(command, directory), ...chosenBy(listed, directory)].some((named) => isInside(path, named))
}
