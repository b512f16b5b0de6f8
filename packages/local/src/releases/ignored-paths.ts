import { join, relative } from 'node:path'
import { isDisposable, isSkippedName } from '../code/file-kinds.ts'
import { entriesOf, isDirectory, isInside, upFrom } from '../files/file-facts.ts'
import { unignoredFiles } from './list-sources.ts'

/** Lists the existing paths in a directory that a release leaves out because they are ignored, and that may hold data. */
export function ignoredPaths(directory: string): readonly string[] {
  const copied = new Set([directory, ...[...unignoredFiles(directory)].flatMap(upFrom)])
  const mayHoldData = (path: string) =>
    isDirectory(path)
      ? entriesOf(path).length > 0 && !isDisposable(`${relative(directory, path)}/`)
      : !isDisposable(relative(directory, path))
  return [...copied]
    .filter((path) => isInside(path, directory) && isDirectory(path))
    .flatMap(entriesOf)
    .filter(({ name }) => !isSkippedName(name))
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => !copied.has(path) && mayHoldData(path))
}
