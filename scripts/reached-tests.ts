import { globSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = join(import.meta.dirname, '..')

/** Matches a path or an export of our packages in quotes. So it finds imports, and also files that are read or started. */
const reference = /'(@windlass\/[\w/-]+|[\w./-]+\.\w+)'/g
const typeImport = /^import type [^']*'.*$/gm

/**
 * Returns the test files that changed files reach. All paths are relative to the root of the repository.
 *
 * A file reaches the modules that name it, and what these reach. A file of a package that no module names, such as a
 * script or a fixture, reaches all tests of that package. The `--changed` of Vitest would first compile every module.
 */
export function reachedTests(changed: readonly string[]): string[] {
  const modules = globSync('{packages/*/{src,testing},test,scripts,images}/**/*.{ts,tsx}', { cwd: root })
  const tests = modules.filter((module) => module.endsWith('.test.ts'))
  const uses = modules.flatMap((module) => filesNamedIn(module).map((file) => ({ file, module })))
  const usesOf = Map.groupBy(uses, ({ file }) => file)

  const reached = new Set(changed)
  for (const file of reached) for (const { module } of usesOf.get(file) ?? []) reached.add(module)
  const packages = [...reached]
    .filter((file) => !usesOf.has(file) && !file.endsWith('.test.ts'))
    .flatMap((file) => /^packages\/[^/]+\//.exec(file) ?? [])
  return tests.filter((test) => reached.has(test) || packages.some((folder) => test.startsWith(folder)))
}

function filesNamedIn(module: string): string[] {
  const text = readFileSync(join(root, module), 'utf8').replace(typeImport, '')
  return [...text.matchAll(reference)].flatMap(([, name = '']) =>
    name.startsWith('@') ? exportedFile(name) : [join(dirname(module), name)],
  )
}

function exportedFile(name: string): string[] {
  try {
    return [relative(root, fileURLToPath(import.meta.resolve(name)))]
  } catch {
    // The text only looks like an export.
    return []
  }
}
