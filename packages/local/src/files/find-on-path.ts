import { delimiter, join } from 'node:path'
import { fileAt, isExecutable, realDirectory } from './file-facts.ts'

/** Version managers link a directory for each shell, so that is resolved. The link of a virtual environment must stay. */
export function findOnPath(name: string, path: string): string | undefined {
  const directory = path.split(delimiter).find((candidate) => {
    const stats = candidate.startsWith('/') ? fileAt(join(candidate, name)) : undefined
    return stats !== undefined && isExecutable(stats)
  })
  return directory && join(realDirectory(directory), name)
}
