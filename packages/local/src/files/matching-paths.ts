import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { entriesOf } from './file-facts.ts'

/**
 * Lists the paths below `root` that match a pattern of words, dots and `*`. As in a glob, a `*` skips hidden names and enters no link.
 * Loading and running `globSync` would take a fifteenth of a command's time.
 */
export function matchingPaths(root: string, pattern: string): readonly string[] {
  const [first = '', ...rest] = pattern.split('/')
  if (rest.length === 0 && !first.includes('*')) return existsSync(join(root, first)) ? [first] : []
  const names = first.includes('*') ? matchingNames(root, first, rest.length > 0) : [first]
  if (rest.length === 0) return names
  return names.flatMap((name) => matchingPaths(join(root, name), rest.join('/')).map((path) => `${name}/${path}`))
}

function matchingNames(directory: string, pattern: string, onlyDirectories: boolean): readonly string[] {
  const expression = new RegExp(`^(?!\\.)${pattern.replaceAll('.', '\\.').replaceAll('*', '.+')}$`)
  return entriesOf(directory)
    .filter((entry) => expression.test(entry.name) && (entry.isDirectory() || !onlyDirectories))
    .map(({ name }) => name)
}
