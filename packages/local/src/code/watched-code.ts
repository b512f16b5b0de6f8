import { fileAt, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import type { Sources } from '../state/release-directories.ts'
import { mayBeCode } from './list-code.ts'
import type { Manifest } from './manifest.ts'
import { walkDirectory } from './walk-directory.ts'

/** The files of a release as they were when it was read. */
export interface WatchedCode {
  readonly manifests: readonly Manifest[]
  /** The sources of the components with `prepare`. */
  readonly sources?: readonly Sources[]
  /** Maps the directory of each image to its files, each with its size and times. */
  readonly images: ReadonlyMap<string, ReadonlyMap<string, string>>
}

/** Lists what an image is built from. */
export function imageFiles(home: Home, directory: string): { files: Map<string, string>; directories: string[] } {
  const isAllowed = mayBeCode(home, { excluded: [] })
  const found = [...walkDirectory(realDirectory(directory), 'image')].filter(({ path }) => isAllowed(path))
  const files = found.flatMap(({ kind, path }) => {
    const stats = kind === 'file' ? fileAt(path) : undefined
    return stats ? [[path, `${stats.size} ${stats.mtimeMs}`] as const] : []
  })
  return {
    files: new Map(files),
    directories: found.filter(({ kind }) => kind === 'directory').map(({ path }) => path),
  }
}
