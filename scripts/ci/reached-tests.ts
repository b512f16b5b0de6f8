import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = join(import.meta.dirname, '../..')

/** Matches a path or an export of our packages in quotes. So it finds imports, and also files that are read or started. */
const reference = /'(@windlass\/[\w/-]+|[\w./-]+\.\w+)'/g
const typeImport = /^import type [^']*'.*$/gm
/** These files decide how every module is found and run. */
const settings = /^(vitest\.config\.ts|package-lock\.json|(packages\/[^/]+\/)?package\.json)$/

/**
 * Returns the test files that changed files reach. All paths are relative to the root of the repository.
 *
 * A file reaches the modules that name it, and what these reach. A file of a package that no module names, such as a
 * script or a fixture, reaches all tests of that package. The `--changed` of Vitest would first compile every module.
 */
export function reachedTests(changed: readonly string[]): string[] {
  const modules = globSync('{packages/*/{src,testing},test,scripts,images}/**/*.{ts,tsx}', { cwd: root })
  const tests = modules.filter((module) => module.endsWith('.test.ts'))
  if (changed.some((file) => settings.test(file))) return tests
  const uses = modules.flatMap((module) => filesNamedIn(module).map((file) => ({ file, module })))
  const usesOf = Map.groupBy(uses, ({ file }) => file)

  const unnamed = changed.filter((file) => file.endsWith('.md') || !usesOf.has(file))
  const reached = new Set([...changed, ...readersOf(unnamed, modules)])
  for (const file of reached) for (const { module } of usesOf.get(file) ?? []) reached.add(module)
  const setUp = filesNamedIn('vitest.config.ts').filter((file) => file.startsWith('test/support/'))
  // The bundle names every source, so only a change of the harness counts here.
  if (changed.some((file) => file.startsWith('test/support/')) && setUp.some((file) => reached.has(file))) return tests
  const packages = [...reached]
    .filter((file) => !usesOf.has(file) && !file.endsWith('.test.ts'))
    .flatMap((file) => /^packages\/[^/]+\//.exec(file) ?? [])
  return tests.filter((test) => reached.has(test) || packages.some((folder) => test.startsWith(folder)))
}

/** Tests read pages and data by patterns and computed paths. So a module counts if it has the mark of such a file. */
function readersOf(changed: readonly string[], modules: readonly string[]): string[] {
  const marks = [...new Set(changed.filter((file) => !/\.tsx?$/.test(file)).map(markOf))]
  if (marks.length === 0) return []
  return modules
    .filter((module) => module.startsWith('test/') || module.endsWith('.test.ts'))
    .filter((module) => {
      const text = readFileSync(join(root, module), 'utf8')
      return marks.some((mark) => text.includes(mark))
    })
}

/** The mark is the extension of a page, the name of a fixture or a file of a package, and otherwise the top folder. */
function markOf(file: string): string {
  if (file.endsWith('.md')) return '.md'
  const [folder = '', ...rest] = file.replace(/^test\/(cli\/|support\/|local\/nodes\/)?/, '').split('/')
  return folder === 'packages' || rest.length === 0 || rest[0] === 'fixtures' ? basename(file) : folder
}

function filesNamedIn(module: string): string[] {
  const text = readFileSync(join(root, module), 'utf8').replace(typeImport, '')
  return [...text.matchAll(reference)].flatMap(([, name = '']) =>
    name.startsWith('@') ? exportedFile(name) : [join(dirname(module), name)],
  )
}

function exportedFile(name: string): string[] {
  try {
    // The path of a deleted file still leads through the link to its package.
    return [relative(root, fileURLToPath(import.meta.resolve(name))).replace(/^node_modules\/@windlass/, 'packages')]
  } catch {
    // The text only looks like an export.
    return []
  }
}
