import { lstatSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { isRecord } from '@windlass/interfaces/json-text'
import { digestOf } from '@windlass/target/canonical-json'
import { entriesOf, fileAt, ifReadable, isDirectory, upFrom } from '../files/file-facts.ts'
import { packageIn } from './named-files.ts'

/** A link in `node_modules` to a package of the user's own, as workspaces and `npm link` make them. */
export interface LinkedPackage {
  readonly link: string
  readonly directory: string
}

/** The user's own packages that the code of a directory uses, and those that these use. */
export function linkedPackages(root: string): readonly LinkedPackage[] {
  const found = new Map<string, string>()
  const visit = (directory: string): void => {
    for (const link of packagePaths(directory)) {
      if (found.has(link) || !ifReadable(() => lstatSync(link))?.isSymbolicLink()) continue
      const target = ifReadable(() => realpathSync(link))
      if (target === undefined || target.includes('/node_modules/') || !isDirectory(target)) continue
      found.set(link, target)
      visit(target)
    }
  }
  visit(root)
  return [...found].map(([link, directory]) => ({ link, directory }))
}

/** A digest of the names and versions of the packages for Node.js and Python in a directory; `undefined` if it has none. */
export function packagesDigest(directory: string): string | undefined {
  const versions = [
    ...packagePaths(directory).map((path) => `${path.replace(/.*\/node_modules\//, '')}@${packageIn(path)['version']}`),
    ...pythonPackages(directory),
  ]
  return versions.length === 0 ? undefined : digestOf(versions.toSorted()).slice(0, 16)
}

/** All packages in the directory's own `node_modules`, and those of its package.json that are installed further up. */
function packagePaths(directory: string): readonly string[] {
  const own = namesIn(join(directory, 'node_modules'))
  const { dependencies, devDependencies } = packageIn(directory)
  const listed = [dependencies, devDependencies].flatMap((names) => (isRecord(names) ? Object.keys(names) : []))
  const places = upFrom(directory).map((above) => join(above, 'node_modules'))
  return [...new Set([...own, ...listed])].flatMap(
    (name) => places.map((place) => join(place, name)).find(isDirectory) ?? [],
  )
}

function namesIn(modules: string): readonly string[] {
  return entriesOf(modules).flatMap(({ name }) => {
    if (name.startsWith('.')) return []
    return name.startsWith('@') ? entriesOf(join(modules, name)).map((inner) => `${name}/${inner.name}`) : [name]
  })
}

/** `flask-3.1.0.dist-info`, for each package of a virtual environment in the directory. */
function pythonPackages(directory: string): readonly string[] {
  const libraries = entriesOf(directory)
    .filter((entry) => entry.isDirectory() && fileAt(join(directory, entry.name, 'pyvenv.cfg')))
    .map(({ name }) => join(directory, name, 'lib'))
  return libraries
    .flatMap((library) => entriesOf(library).flatMap(({ name }) => entriesOf(join(library, name, 'site-packages'))))
    .map(({ name }) => name)
    .filter((name) => name.endsWith('.dist-info'))
}
