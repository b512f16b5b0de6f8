import { existsSync, globSync, readFileSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, join, matchesGlob, relative, resolve } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import { firstListed } from '@windlass/interfaces/wording'
import type { ProcessSet } from '@windlass/target/process-set'
import { isScript, isSkippedName } from '../code/file-kinds.ts'
import { packageIn } from '../code/named-files.ts'
import { entriesOf, fileAt, ifReadable, isDirectory, isInside } from '../files/file-facts.ts'
import type { SourceRule } from '../state/release-directories.ts'
import { sourcesRefused } from './list-sources.ts'

/* Finds what a component needs of the npm, pnpm or Yarn workspace around its directory. */

const pnpmFile = 'pnpm-workspace.yaml'
const dependencyFields = ['dependencies', 'devDependencies', 'optionalDependencies', 'peerDependencies']

const hasManifest = (directory: string) => fileAt(join(directory, 'package.json')) !== undefined

/** Returns the workspace of a directory, or else the package above it. Throws `LOCAL_SOURCES_REFUSED`. */
export async function findWorkspace(directory: string, set: ProcessSet): Promise<SourceRule['workspace']> {
  const own = projectDirectories(directory).find((path) => hasManifest(path) || isWorkspaceRoot(path))
  if (own === undefined || (own !== directory && !usesJavaScript(directory, set))) return undefined
  const found = projectDirectories(own).find(isWorkspaceRoot)
  const all = found === undefined ? [] : await listMembers(found)
  const isMember = found !== undefined && (found === own || all.includes(own))
  const [root, members] = isMember ? [found, all] : [own, []]
  if (root === directory) return undefined
  const needed = withDependencies([root, own], members).filter((path) => path !== root && path !== directory)
  const needsAll = await needsAllManifests(root)
  return {
    root: relative(directory, root),
    members: needed.map((path) => relative(directory, path)).toSorted(),
    manifests: needsAll ? members.map((path) => relative(directory, join(path, 'package.json'))).toSorted() : [],
  }
}

/** Says which members of its workspace a release leaves out, if any. A build may fail for lack of one. */
export async function omittedMembersHint({ directory, workspace }: SourceRule): Promise<readonly string[]> {
  if (workspace === undefined) return []
  const root = resolve(directory, workspace.root)
  const omitted = (await listMembers(root).catch(mayFail({ fallback: [] })))
    .filter((path) => path !== root && !isInside(directory, path))
    .map((path) => relative(directory, path))
    .filter((name) => !workspace.members.includes(name))
  if (omitted.length === 0) return []
  return [
    `The release leaves out these members of the workspace: ${firstListed(omitted)}. If the build needs one, list it under \`files\`: [., ${omitted[0]}].`,
  ]
}

/**
 * Whether the package manager cannot install a workspace that lacks members: Yarn 2 and later, Bun, and pnpm with patches. Others get
 * only the needed members, because they would run the install scripts of the rest without their sources.
 */
async function needsAllManifests(root: string): Promise<boolean> {
  const has = (name: string) => existsSync(join(root, name))
  const hasPatches = (settings: unknown) => settings instanceof Object && 'patchedDependencies' in settings
  return (
    ifReadable(() => readFileSync(join(root, 'yarn.lock'), 'utf8').includes('\n__metadata:')) ||
    ['bun.lock', 'bun.lockb'].some(has) ||
    hasPatches(packageIn(root)['pnpm']) ||
    (has(pnpmFile) && hasPatches(await readYaml(join(root, pnpmFile))))
  )
}

export function isWorkspaceRoot(directory: string): boolean {
  return fileAt(join(directory, pnpmFile)) !== undefined || packageIn(directory)['workspaces'] !== undefined
}

/** Lists the dependencies of all kinds in the package.json of a directory, as names with their version ranges. */
function dependenciesIn(directory: string): readonly (readonly [string, string])[] {
  const manifest = packageIn(directory)
  return dependencyFields
    .flatMap((field) => Object.entries(Object(manifest[field])))
    .map(([name, range]) => [name, String(range)])
}

/** Lists a directory and those above it, up to the top of its repository. A home directory or /tmp is not part of a project. */
function projectDirectories(directory: string): readonly string[] {
  const parent = dirname(directory)
  const isSticky = ((ifReadable(() => statSync(parent).mode) ?? 0) & 0o1000) !== 0
  const isTop = parent === directory || isDirectory(join(directory, '.git')) || parent === homedir() || isSticky
  return isTop ? [directory] : [directory, ...projectDirectories(parent)]
}

/** Whether a directory without a package.json needs the one above it. A Python service in a monorepo does not. */
function usesJavaScript(directory: string, { program, arguments: words, prepare = [] }: ProcessSet): boolean {
  const commands = [program, ...words, ...prepare.flat()].join(' ')
  return (
    /\b(node|node_modules|npm|npx|pnpm|yarn|corepack|bun|tsx)\b/.test(commands) ||
    isScript(program) ||
    entriesOf(directory).some(({ name }) => isScript(name))
  )
}

async function listMembers(root: string): Promise<readonly string[]> {
  const patterns = await memberPatterns(root)
  const manifestOf = (pattern: string) => join(pattern.replace(/^!/, ''), 'package.json')
  const included = patterns.filter((pattern) => !pattern.startsWith('!')).map(manifestOf)
  const excluded = patterns.filter((pattern) => pattern.startsWith('!')).map(manifestOf)
  return globSync(included, { cwd: root, exclude: (name) => isSkippedName(basename(name)) })
    .filter((name) => !excluded.some((pattern) => matchesGlob(name, pattern)))
    .map((name) => resolve(root, dirname(name)))
}

async function memberPatterns(root: string): Promise<readonly string[]> {
  const path = join(root, pnpmFile)
  const settings = existsSync(path) ? await readYaml(path) : packageIn(root)['workspaces']
  const patterns: unknown = Array.isArray(settings) ? settings : Object(settings).packages
  return Array.isArray(patterns) ? patterns.map(String) : []
}

async function readYaml(path: string): Promise<unknown> {
  const { default: yaml } = await import('yaml')
  const document = yaml.parseDocument(readFileSync(path, 'utf8'))
  const [error] = document.errors
  if (error) throw sourcesRefused(`${path} is not valid YAML: ${error.message}`, 'Correct the file.')
  return document.toJS()
}

/** Adds the packages that these depend on, directly or not. The first is the root, and nothing outside it is added. */
function withDependencies(packages: readonly [string, string], members: readonly string[]): readonly string[] {
  const byName = new Map(members.map((path) => [packageIn(path)['name'], path]))
  const found = new Set(packages)
  for (const directory of found)
    for (const [name, range] of dependenciesIn(directory)) {
      const [, path] = /^(?:file:|link:|portal:|workspace:(?=\.))(.+)/.exec(range) ?? []
      const [, alias = name] = /^workspace:(.+)@/.exec(range) ?? []
      const dependency = path === undefined ? byName.get(alias) : resolve(directory, path)
      if (dependency !== undefined && isInside(dependency, packages[0])) found.add(dependency)
    }
  return [...found]
}
