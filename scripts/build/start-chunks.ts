import { join } from 'node:path'
import type { CodeSplittingGroup } from 'rolldown'

const root = join(import.meta.dirname, '../..')

/** The most frequent commands load these modules. */
const startModules = [
  'windlass/src/main.ts',
  'windlass/src/program/program.ts',
  'windlass/src/commands/health.ts',
  'windlass/src/commands/status.ts',
  'windlass/src/commands/deploy.ts',
  'windlass/src/target/open-local.ts',
  'stack/src/load/load-stack.ts',
].map((path) => join(root, 'packages', path))

/**
 * Puts the code of the most frequent commands into few files. The bundler would split it into hundreds, one for each
 * combination of commands, and Node.js would spend a fifth of a command's time on finding and linking them.
 *
 * Modules share a file if the same start modules need them, so the files import each other without cycles.
 */
export function startChunks(): CodeSplittingGroup {
  let ofStarts: readonly ReadonlySet<string>[] | undefined
  return {
    includeDependenciesRecursively: false,
    name(id, graph) {
      ofStarts ??= startModules.map((start) => reachedFrom(start, (one) => graph.getModuleInfo(one)?.importedIds ?? []))
      if (graph.getModuleInfo(id)?.isEntry || !ofStarts.some((modules) => modules.has(id))) return null
      return `start-${ofStarts.map((modules) => Number(modules.has(id))).join('')}`
    },
  }
}

function reachedFrom(start: string, importsOf: (id: string) => readonly string[]): ReadonlySet<string> {
  const reached = new Set([start])
  for (const id of reached) for (const imported of importsOf(id)) reached.add(imported)
  return reached
}
