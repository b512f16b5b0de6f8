import { matchesGlob, relative, resolve } from 'node:path'
import { isInside, upFrom } from '../files/file-facts.ts'
import { isDotenv } from './file-kinds.ts'

/** Whether the entries of `rerunOn` select a file. A list that has only entries with `!` selects all other files. */
export function isListed(name: string, entries: readonly string[], directory: string): boolean {
  const path = resolve(directory, name)
  const matches = (entry: string) => {
    const place = resolve(directory, entry.replace(/^!/, ''))
    const pattern = relative(directory, place)
    return (
      isInside(path, place) ||
      upFrom(path).some((above) => !isInside(directory, above) && matchesGlob(relative(directory, above), pattern))
    )
  }
  const { included, excluded = [] } = Object.groupBy(entries, (entry) =>
    entry.startsWith('!') ? 'excluded' : 'included',
  )
  return (included?.some(matches) ?? true) && !excluded.some(matches)
}

/** Whether a change of this file runs a job without outputs again. A `.env` always does, because it may name another database. */
export function rerunsJob(name: string, entries: readonly string[], directory: string): boolean {
  return isDotenv(name) || isListed(name, entries, directory)
}
