import { lstatSync } from 'node:fs'
import { join, matchesGlob, relative, resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { dotenvFiles, isDotenv } from '../code/file-kinds.ts'
import { chosenBy } from '../code/list-code.ts'
import { packageIn } from '../code/named-files.ts'
import { walkDirectory } from '../code/walk-directory.ts'
import { fileAt, ifReadable, inRealDirectory, isInside, realDirectory, upFrom } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { runCommandSync } from '../run-command.ts'
import type { SourceRule } from '../state/release-directories.ts'

const maxSourceFiles = 100_000

/** Lists the absolute paths of the files and links that a rule selects. Throws `LOCAL_SOURCES_REFUSED` if they are too many. */
export function listSources(home: Home, rule: SourceRule): readonly string[] {
  const { directory, files, listed = [] } = rule
  const isDefault = files === undefined || (files.length > 0 && files.every((entry) => entry.startsWith('!')))
  const chosen = isDefault
    ? [directory, ...dotenvFiles.map((name) => join(directory, name)).filter(fileAt)]
    : chosenBy(files, directory)
  const isForbidden = forbiddenPaths(home, rule)
  const isOmitted = omittedPaths(rule)
  const found = new Set<string>()
  for (const root of [...chosen, ...chosenBy(listed, directory), ...workspaceFiles(rule)])
    for (const path of ifReadable(() => lstatSync(root))?.isDirectory() ? unignoredFiles(root) : [root]) {
      if (!isForbidden(path) && !isOmitted(path)) found.add(path)
      if (found.size > maxSourceFiles)
        throw sourcesRefused(
          `${directory} has more than ${maxSourceFiles.toLocaleString('en')} source files.`,
          'List the sources under `files`, or the rest in .gitignore.',
        )
    }
  return [...found]
}

/** Matches the manifests and the configuration in the root of a workspace, by their relative paths. */
const rootFile = new RegExp(
  `^(${[
    /package(-lock)?\.json|npm-shrinkwrap\.json|pnpm-[\w-]+\.yaml|yarn\.lock|bun\.lockb?|\.pnpmfile\.[cm]js/,
    /\.[\w-]+rc(\.\w+)?|\.gitignore|\.node-version|\.tool-versions|[\w.-]+\.config(\.\w+)+/,
    /([jt]sconfig[\w.-]*|turbo|nx|lerna|biome)\.jsonc?|(foundry|bunfig)\.toml|remappings\.txt/,
    /(patches|\.yarn\/(releases|plugins|patches|cache))\/.+/,
  ]
    .map(({ source }) => source)
    .join('|')})$`,
)

/** Lists the files that a component takes from its workspace. They include neither ignored files nor a `.env`. */
function workspaceFiles({ directory, workspace }: SourceRule): readonly string[] {
  if (workspace === undefined) return []
  const root = resolve(directory, workspace.root)
  const scripts = Object(packageIn(root)['scripts'])
  const installScripts = ['preinstall', 'install', 'postinstall', 'prepare']
    .flatMap((name) => String(scripts[name] ?? '').split(/[\s;&|'"]+/))
    .map((word) => resolve(root, word))
  const needed = [...workspace.members, ...workspace.manifests].map((name) => resolve(directory, name))
  const isNeeded = (path: string) =>
    rootFile.test(relative(root, path)) ||
    installScripts.includes(path) ||
    (needed.some((place) => isInside(path, place)) && !isInside(path, directory))
  return [...new Set(unignoredFiles(root))].filter((path) => isNeeded(path) && !isDotenv(path))
}

export function sourcesRefused(message: string, hint: string): CodedError {
  return new CodedError('LOCAL_SOURCES_REFUSED', message, { hint })
}

/** Returns a test for the paths that no setting can copy: secrets, keys, the stack file and the state of Windlass. */
export function forbiddenPaths(home: Home, { excluded }: SourceRule): (path: string) => boolean {
  const { root: _, ...state } = home
  const places = [...excluded, ...Object.values(state)].flatMap((path) => [inRealDirectory(path), realDirectory(path)])
  const distinct = [...new Set(places)]
  return (path) => distinct.some((place) => isInside(path, place))
}

/** Returns a test for the paths that the user keeps out of a release: under `shared`, or with `!` under `files`. */
export function omittedPaths({ directory, files = [], shared }: SourceRule): (path: string) => boolean {
  const negated = files.filter((entry) => entry.startsWith('!')).map((entry) => entry.slice(1))
  const places = [...shared, ...negated].map((entry) => resolve(directory, entry))
  const patterns = negated.filter((entry) => /[*?[{]/.test(entry)).map((entry) => join(entry))
  return (path) =>
    places.some((place) => isInside(path.replace(sqliteSuffix, ''), place) || path === place) ||
    patterns.some((pattern) => matchesGlob(relative(directory, path), pattern))
}

/** SQLite keeps these files beside the real path of its database. */
const sqliteSuffix = /-(journal|wal|shm)$/

/** The walk also works without Git. Only Git knows the files that were added by force, and the user's own ignore file. */
export function* unignoredFiles(root: string): Generator<string> {
  yield* gitFiles(root, ['--cached'])
  const ignored = new Set(
    gitFiles(root, ['--others', '--ignored', '--exclude-standard', '--directory']).filter(
      (path) => !isInside(root, path),
    ),
  )
  for (const { kind, path } of walkDirectory(root))
    if (kind !== 'directory' && !upFrom(path).some((place) => ignored.has(place))) yield path
}

/** Runs `git ls-files`, without the variables through which a hook points to its own repository. */
function gitFiles(directory: string, options: readonly string[]): readonly string[] {
  const unset = ['GIT_DIR', 'GIT_WORK_TREE', 'GIT_INDEX_FILE'].flatMap((name) => ['-u', name])
  const { state, stdout } = runCommandSync(['env', ...unset, 'git', 'ls-files', '-z', ...options], { cwd: directory })
  const names = state === 'succeeded' ? stdout.split('\0').filter(Boolean) : []
  return names.map((name) => resolve(directory, name))
}
