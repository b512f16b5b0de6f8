import { posix } from 'node:path'

/** The files that may hold the patterns of a context. The first one that exists counts. */
export const ignoreFiles = ['.containerignore', '.dockerignore']

/** The patterns of a `.dockerignore`. Paths are relative to the context, with `/`. */
export interface IgnorePatterns {
  ignores(path: string): boolean
  /** Whether an exception may bring back something below an ignored directory. */
  reachesInto(directory: string): boolean
}

/**
 * Unlike those of Git, these patterns begin at the top, and an exception works below an ignored directory. The last one that
 * matches a path or one of its directories decides.
 *
 * Source: Docker's manual, "Build context", ".dockerignore files".
 */
export function ignorePatterns(lines: readonly string[]): IgnorePatterns {
  const rules = lines
    .filter((line) => !line.startsWith('#') && line.trim() !== '')
    .map((line) => {
      const isException = line.trim().startsWith('!')
      const pattern = posix.normalize(line.trim().replace(/^!\s*/, '')).replaceAll(/^\/|\/$/g, '')
      return { isException, start: pattern.split(/[*?[\\]/, 1)[0] ?? '', expression: expressionOf(pattern) }
    })
  return {
    ignores: (path) => rules.findLast(({ expression }) => expression.test(path))?.isException === false,
    reachesInto: (directory) =>
      rules.some(
        ({ isException, start }) => isException && (start.startsWith(`${directory}/`) || directory.startsWith(start)),
      ),
  }
}

const wildcards: Readonly<Record<string, string>> = { '**/': '(.*/)?', '**': '.*', '*': '[^/]*', '?': '[^/]' }

function expressionOf(pattern: string): RegExp {
  const source = pattern.replaceAll(/\*\*\/?|\[[^\]]+\]|\\?./gs, (part) => {
    if (part.startsWith('[') && part.length > 1) return part
    return wildcards[part] ?? part.slice(-1).replace(/[\\^$.*+?()[\]{}|]/, '\\$&')
  })
  return new RegExp(`^${source}(/|$)`, 's')
}
